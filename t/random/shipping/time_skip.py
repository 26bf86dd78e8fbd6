"""time_skip.py SECONDS [PID]: lets time pass for the programs that load time_skip.so."""

import os
import re
import signal
import struct
import sys
import time
from contextlib import suppress
from pathlib import Path

SKIP_FILE = Path("time-skips")
SKIP = struct.Struct("qq")
SKIPS_MAX = 256
STATE_FIELD = re.compile(r"^(?:State|\w+_ctxt_switches):\s+(\w+)", re.M)


def await_later_file_time() -> int:
    """Wait until a new modification time differs from all earlier ones, and return it."""
    def file_time() -> int:
        Path("tick").touch()
        return Path("tick").stat().st_mtime_ns

    before = file_time()
    while (now := file_time()) == before:
        time.sleep(0.001)
    return now


def thread_states(pids: list[int]) -> list[str]:
    """Return the state and the counts of context switches of each thread."""
    values = []
    for pid in pids:
        for status in Path(f"/proc/{pid}/task").glob("*/status"):
            with suppress(FileNotFoundError, ProcessLookupError):  # The thread has ended.
                values += STATE_FIELD.findall(status.read_text())
    return values


def are_asleep(pids: list[int]) -> bool:
    """Return whether no thread of these processes runs during 20 ms."""
    before = thread_states(pids)
    time.sleep(0.02)
    return not {"R", "D"} & set(before) and thread_states(pids) == before


def skip_time(seconds: int, pid: int | None = None) -> None:
    """Record the skip, and wake the process `pid` so that its timers expire."""
    if not SKIP_FILE.exists():
        SKIP_FILE.write_bytes(bytes(SKIPS_MAX * SKIP.size))
    moments = [moment for moment, _ in SKIP.iter_unpack(SKIP_FILE.read_bytes())]
    if pid is not None:
        os.kill(pid, signal.SIGSTOP)
    with open(SKIP_FILE, "r+b") as file:
        file.seek(moments.index(0) * SKIP.size)
        file.write(SKIP.pack(await_later_file_time(), seconds))
    await_later_file_time()
    if pid is not None:
        os.kill(pid, signal.SIGCONT)


if __name__ == "__main__":
    skip_time(*map(int, sys.argv[1:]))
