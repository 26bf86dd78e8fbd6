"""Prints random entries in the export format of the systemd journal.

usage: random_journal.py SEED COUNT

The entries avoid the escape sequences that only some releases of systemd remove.
"""

import random
import struct
import sys

TEXT = [b"word", b"Two words", b" ", b"\n", b"\n\n", b"\t", b'"', b"x\\n", b"%s", b"m"]
TEXT += [c.encode() for c in "\xa0\xe9\u4e16\ufdcf\ufdf0\ufffd\U0001f600"]
REMOVED = [b"\r\n", b"\r\r\n", b"\033[1;31m", b"\033[m", b"\033]8;;http://a/\a"]
BINARY = [b"\r", b"\0", b"\a", b"\x7f", b"\033", b"\033[", b"\033[2K", b"\033]0;"]
BINARY += [b"\xff", b"\xc3", b"\xc0\x80", b"\xed\xa0\x80", b"\xf4\x90\x80\x80"]
BINARY += [c.encode() for c in "\x80\x9f\ufdd0\ufdef\ufffe\uffff\U0001fffe"]
SIZES = [1023, 1024, 1126, 1127, 5000, 2**20 - 1, 2**20, 1_200_000]
LABELS = ["_HOSTNAME", "SYSLOG_IDENTIFIER", "_COMM", "_PID", "SYSLOG_PID"]
START = 1_774_740_000_000_000  # Shortly before summer time begins in Europe.


def put(name: str, value: bytes) -> None:
    # The binary form of a field cannot be empty.
    start = b"\n" + struct.pack("<Q", len(value)) if value else b"="
    sys.stdout.buffer.write(name.encode() + start + value + b"\n")


def text() -> bytes:
    pieces = random.choice([TEXT, TEXT + REMOVED, TEXT + REMOVED + BINARY])
    return b"".join(random.choices(pieces, k=random.randrange(7)))


def label() -> bytes:
    return random.choice([b"name", b"42", text(), b"x" * random.choice([299, 300])])


def put_entry(number: int) -> None:
    time = START + number * 9_876_543
    sys.stdout.buffer.write(
        b"__REALTIME_TIMESTAMP=%d\n__MONOTONIC_TIMESTAMP=%d\n_BOOT_ID=%s\n"
        % (time, number + 1, b"1" * 32)
    )
    put("SYSLOG_MESSAGE", b'"MESSAGE":"decoy"')
    if random.random() < 0.5:
        sent = b"%d" % (time - random.randrange(10**14))
        put("_SOURCE_REALTIME_TIMESTAMP", random.choice([sent, sent, b"soon", b""]))
    for name in LABELS:
        for _ in range(random.choice([0, 0, 1, 1, 2])):
            put(name, label())
    if number < len(SIZES):
        put("MESSAGE", b"\1".ljust(SIZES[number], b"x"))
    else:
        for _ in range(random.choice([0, 1, 1, 1, 1, 2, 3])):
            put("MESSAGE", text())
    sys.stdout.buffer.write(b"\n")


if __name__ == "__main__":
    random.seed(int(sys.argv[1]))
    for n in range(int(sys.argv[2])):
        put_entry(n)
