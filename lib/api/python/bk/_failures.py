"""Reports the exceptions of jobs, which no caller receives."""

import contextlib
import logging
import math
import time

from ._diagnostics import PERIOD, WARNINGS_MAX, report


def describe(error: BaseException) -> str:
    try:
        text = str(error)
    except Exception:
        text = ""
    return type(error).__name__ + (text and ": " + text)


class FailureLog:
    """Passes a limited number of failures to the logger "bk", and prints the others.

    A logging handler may publish each record, and so create another job that fails.
    """

    def __init__(self) -> None:
        self.period_end, self.count = -math.inf, 0

    def log(self, text: str, error: BaseException | None = None) -> None:
        logger, now = logging.getLogger("bk"), time.monotonic()
        level = logging.WARNING if error is None else logging.ERROR
        if not logger.isEnabledFor(level):
            return
        if now > self.period_end:
            self.period_end, self.count = now + PERIOD, 0
        self.count += 1
        if self.count <= WARNINGS_MAX:
            with contextlib.suppress(Exception):  # The handler's own handle may fail.
                return logger.log(level, "%s", text, exc_info=error)
        report(text if error is None else f"{text}: {describe(error)!r}")
