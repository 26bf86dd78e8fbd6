"""slow-reader.py PORT READERS IDLE RATE: read responses slowly among idle clients.

Each client sends the file "request", whose response has 5 MB. READERS clients read at
RATE bytes per second until b1.log reports a closed connection, and then at full speed.
IDLE further clients read nothing. The program exits 0 if each reader gets its whole
response, and otherwise 1. It exits 75 instead of 1 if the machine paused it for so long
that it may have seemed stopped.
"""
import os
import socket
import sys
import time
from pathlib import Path

RESPONSE_LENGTH = 5_000_028

port, readers, idle, rate = map(int, sys.argv[1:])
clients = [socket.create_connection(("127.0.0.1", port)) for _ in range(readers + idle)]
read_at = time.monotonic()
for client in clients:
    client.sendall(Path("request").read_bytes())

missing = dict.fromkeys(clients[:readers], RESPONSE_LENGTH)
disconnected = 0
longest_pause = 0.0
while missing:
    for client in list(missing):
        data = client.recv(rate // 10)
        missing[client] -= len(data)
        disconnected += not data
        if not data or missing[client] == 0:
            del missing[client]
    if "does not read its responses" not in Path("b1.log").read_text():
        time.sleep(0.1)
    previous, read_at = read_at, time.monotonic()
    longest_pause = max(longest_pause, read_at - previous)

if disconnected > 0:
    print(f"{disconnected} were disconnected; the longest pause: {longest_pause:.1f} s")
    sys.exit(os.EX_TEMPFAIL if longest_pause > 0.3 else 1)
