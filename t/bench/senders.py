"""Many TCP senders for receiver.bash.

senders.py busy PORT N FILE        each sends its share of the file's lines
senders.py idle PORT N COMMAND...  they stay connected while the command runs
"""
import os
import resource
import select
import socket
import sys


def busy(senders: list[socket.socket], path: str) -> None:
    with open(path, "rb") as file:
        size = os.path.getsize(path)
        poller, shares, start = select.epoll(), {}, 0
        for i, sender in enumerate(senders, 1):
            file.seek(size * i // len(senders))
            file.readline()
            shares[sender.fileno()] = (sender, start, file.tell())
            start = file.tell()
            sender.setblocking(False)
            poller.register(sender, select.EPOLLOUT)
        while shares:
            for fd, _ in poller.poll():
                sender, start, end = shares.pop(fd)
                start += os.sendfile(fd, file.fileno(), start, end - start)
                if start < end:
                    shares[fd] = (sender, start, end)
                else:
                    poller.unregister(fd)
                    sender.shutdown(socket.SHUT_WR)
    for sender in senders:
        sender.setblocking(True)
        sender.recv(1)


def idle(senders: list[socket.socket], *command: str) -> None:
    for sender in senders:
        sender.sendall(b"x" * 100 + b"\nincomplete")
    sys.exit(os.spawnv(os.P_WAIT, command[0], command))


def main(mode: str, port: str, count: str, *rest: str) -> None:
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    senders = [socket.socket() for _ in range(int(count))]
    for sender in senders:
        sender.connect(("127.0.0.1", int(port)))
    if mode == "busy":
        busy(senders, *rest)
    else:
        idle(senders, *rest)


main(*sys.argv[1:])
