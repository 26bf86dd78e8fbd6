"""Recognizes Ctrl-C, and limits the time for closing handles after it."""

import math
import sys
import time

# How many seconds closing may keep an interrupted program or a finalizer waiting.
GRACE = 3.0
# The limit after another handle has just used up that time.
SHORT_GRACE = 0.25


def is_ctrl_c(error: BaseException | None) -> bool:
    """Return whether the error is KeyboardInterrupt, or sys.exit() in its handler."""
    if isinstance(error, SystemExit):
        error = error.__context__
    return isinstance(error, KeyboardInterrupt)


def is_cancellation(error: BaseException | None) -> bool:
    """Return whether the error ends only a task, a greenlet or a generator."""
    return not isinstance(error, Exception | KeyboardInterrupt | SystemExit | None)


def ctrl_c_ends_program() -> bool:
    # An interactive session continues after an uncaught exception.
    uncaught = None if hasattr(sys, "ps1") else getattr(sys, "last_value", None)
    return is_ctrl_c(sys.exc_info()[1] or uncaught)


class GracePeriod:
    expired_at = -math.inf

    def deadline(self) -> float:
        now = time.monotonic()
        return now + (SHORT_GRACE if now - self.expired_at < GRACE else GRACE)

    def finish(self, deadline: float) -> None:
        if 0 < deadline <= (now := time.monotonic()):
            self.expired_at = now


grace = GracePeriod()
