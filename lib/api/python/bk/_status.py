"""Makes the exit status of a program show that it has abandoned entries.

An exit hook cannot set the status. However, Python exits 120 if its last flush of
sys.stderr fails. A program that embeds Python only gets an error from Py_FinalizeEx().
"""

import ctypes
import os
import sys
import traceback
from typing import Any

from ._native import libc

# These modules run the exit hooks of a forked child, and then call os._exit().
FORKERS = "multiprocessing.popen_fork", "multiprocessing.forkserver"


class FailingStream:
    """Stands in for sys.stderr until the last flush, which it makes fail."""

    closed = False

    def __init__(self, stream: Any) -> None:
        self.stream = stream

    def __getattr__(self, name: str) -> Any:
        return getattr(self.stream, name)

    def flush(self) -> None:
        is_last = sys.is_finalizing()
        if is_last:
            sys.stderr = self.stream
        if self.stream is not None and not getattr(self.stream, "closed", False):
            self.stream.flush()
        if is_last:
            raise OSError("submitted entries were abandoned")


def fail_exit() -> None:
    """Call this after all exit hooks, because it may end the process at once."""
    if sys.is_finalizing():  # Python may have flushed its streams for the last time.
        if sys.orig_argv:  # A program that embeds Python keeps its status.
            libc["__cxa_atexit"](libc._exit, ctypes.c_void_p(120), None)
        return
    callers = traceback.walk_stack(sys._getframe())
    if any(frame.f_globals.get("__name__") in FORKERS for frame, _ in callers):
        os._exit(1)
    if not isinstance(sys.stderr, FailingStream):
        stream: Any = FailingStream(sys.stderr)
        sys.stderr = stream
