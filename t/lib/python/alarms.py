"""Checks that a run without a fault raises no alarm.

The seeds 9, 20, 31 and so on have no fault, and fail on any warning. If the machine
stalls for 2 s, the test counts a fault and ignores the alarms of that run.
"""

import os
import re
import tempfile
import threading
import time

from process import Failure, Process, step

# A daemon marks its routine messages and prints its metrics as JSON. Without -v, a tool
# prints only warnings and errors.
ALARM = re.compile(r"^(?:bk|hub)-[a-z]+: (?!info: ).*", re.M)
# The product may blame a server after 5 s. A request waits for several processes.
STALL_SECONDS = 2


def is_faultless(seed: int) -> bool:
    """t/lib/alarms.c has the same rule."""
    return seed % 11 == 9


class Stalls:
    """Counts how often the test's own machine or disk stood still, which is a fault."""

    count = 0

    @classmethod
    def watch(cls) -> None:
        def probe() -> None:
            with tempfile.TemporaryFile(dir=".") as file:
                before = time.monotonic()
                while True:
                    time.sleep(0.5)
                    os.pwrite(file.fileno(), b"x", 0)
                    os.fdatasync(file.fileno())
                    now = time.monotonic()
                    cls.count += now - before > 0.5 + STALL_SECONDS
                    before = now
        threading.Thread(target=probe, daemon=True).start()


def raise_alarm(text: str) -> None:
    if not Stalls.count:
        raise Failure(f"an alarm without a fault: {text}")
    step(f"the machine has stalled, which may explain this alarm: {text}")


def check_no_alarm(expected: str | None = None) -> None:
    """`expected` matches the warnings that the test's configuration deserves."""
    alarms = [f"{process.name}: {line}" for process in Process.all
              for line in ALARM.findall(process.log())
              if not (expected and re.search(expected, line))]
    if alarms:
        raise_alarm("\n".join(dict.fromkeys(alarms)))
