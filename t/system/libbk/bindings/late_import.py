"""Imports the package only during the exit, and abandons entries there.

library-packages.bats runs it. It must not import the module threading before the exit.
"""

import atexit
import gc
import os
import signal
import sys
import time
from typing import Any

way, bookie = sys.argv[1], int(sys.argv[2])
appenders: list[Any] = []


def is_stopped(thread: str) -> bool:
    with open(f"/proc/{bookie}/task/{thread}/status") as status:
        return "(stopped)" in status.read()


def submit() -> None:
    import bk

    appenders.append(bk.connect(timeout="5s").write_log(way))
    appenders[0].append(b"first")
    os.kill(bookie, signal.SIGSTOP)
    while not all(map(is_stopped, os.listdir(f"/proc/{bookie}/task"))):
        time.sleep(0.01)
    appenders[0].submit(b"second")


class Finalized:
    def __call__(self) -> None:
        pass

    def __del__(self) -> None:
        submit()


def prepare() -> None:
    if way == "hook":
        atexit.register(submit)
    elif way == "after-hooks":
        import bk

        bk.connect().close()
        atexit.register(Finalized())
    else:
        gc.collect()
        cycle: list[object] = [Finalized()]
        cycle.append(cycle)


prepare()
