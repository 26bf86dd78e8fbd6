"""slow-reader.py PORT REQUEST_FILE LENGTH LOG: read one response among idle clients.

The program sends the request on 100 connections, and reads only the first one, at about
250 kB/s. Once LOG reports a closed connection, it reads the rest at full speed. It exits
0 if LENGTH bytes arrive, and 1 if fewer arrive. It exits 75 instead of 1 if the machine
paused it for so long that the bookie may have been right to disconnect it.
"""
import os
import socket
import sys
import time
from pathlib import Path

port, request, length, log = sys.argv[1:]
connections = [socket.create_connection(("127.0.0.1", int(port))) for _ in range(100)]
reader = connections[0]
reader.sendall(Path(request).read_bytes())
missing = int(length) - len(reader.recv(1))
read_at = time.monotonic()
longest_pause = 0.0
for idle in connections[1:]:
    idle.sendall(Path(request).read_bytes())

while missing > 0 and (data := reader.recv(25000)):
    missing -= len(data)
    if "does not read its responses" not in Path(log).read_text():
        time.sleep(0.1)
    previous, read_at = read_at, time.monotonic()
    longest_pause = max(longest_pause, read_at - previous)

if missing > 0:
    print(f"{missing} bytes are missing; the longest pause was {longest_pause:.1f} s")
    sys.exit(os.EX_TEMPFAIL if longest_pause > 0.3 else 1)
