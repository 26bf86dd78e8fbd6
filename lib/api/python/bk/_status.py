"""Makes the exit status of a program show that it has abandoned entries.

An exit hook cannot set the status. However, Python exits 120 if its last flush of
sys.stderr fails, and a forked child of multiprocessing exits 1. A program that embeds
Python only gets an error from Py_FinalizeEx().
"""

import sys
from typing import Any


class FailingStream:
    """Stands in for sys.stderr until the last flush, which it makes fail."""

    closed = False

    def __init__(self, stream: Any) -> None:
        self.stream = stream

    def __getattr__(self, name: str) -> Any:
        return getattr(self.stream, name)

    def flush(self) -> None:
        is_last = sys.is_finalizing() or (
            sys._getframe(1).f_code.co_name == "_flush_std_streams")
        if is_last:
            sys.stderr = self.stream
        if self.stream is not None and not getattr(self.stream, "closed", False):
            self.stream.flush()
        if is_last:
            raise OSError("submitted entries were abandoned")


def fail_exit() -> None:
    if not isinstance(sys.stderr, FailingStream):
        stream: Any = FailingStream(sys.stderr)
        sys.stderr = stream
