"""capture.py DIR: saves the packets of the bridge "switch" until it gets SIGTERM.

Each packet is appended to a file in DIR that is named after the lower of its TCP ports,
or to the file "other". The exit status is 1 if the kernel has dropped a packet.
"""

import signal
import socket
import struct
import sys
from pathlib import Path

# These constants of Linux are missing from the module socket.
ETH_P_ALL, SO_RCVBUFFORCE = 3, 33
SOL_PACKET, PACKET_ADD_MEMBERSHIP, PACKET_STATISTICS, PACKET_MR_PROMISC = 263, 1, 6, 1


def file_name(frame: bytes) -> str:
    is_tcp = frame[12:14] == b"\x08\x00" and frame[23] == socket.IPPROTO_TCP
    if not is_tcp:
        return "other"
    return str(min(struct.unpack_from(">HH", frame, 14 + 4 * (frame[14] & 15))))


def main() -> None:
    tap = socket.socket(socket.AF_PACKET, socket.SOCK_RAW)
    tap.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, 64 << 20)
    tap.bind(("switch", ETH_P_ALL))
    tap.setsockopt(SOL_PACKET, PACKET_ADD_MEMBERSHIP, struct.pack(
        "iHH8x", socket.if_nametoindex("switch"), PACKET_MR_PROMISC, 0))

    def finish(*_: object) -> None:
        _, dropped = struct.unpack("II", tap.getsockopt(SOL_PACKET, PACKET_STATISTICS, 8))
        sys.exit(1 if dropped else 0)

    signal.signal(signal.SIGTERM, finish)
    folder = Path(sys.argv[1])
    folder.mkdir()
    while True:
        frame = tap.recv(1 << 20)
        with open(folder / file_name(frame), "ab") as file:
            file.write(frame)


main()
