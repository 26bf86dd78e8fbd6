"""Passes warnings and the failures of jobs to the logger "bk", without feedback.

A published record can cause another one: its connection may report an outage, or its job
may fail. A logging handler that calls the package therefore gets none of these records.
A handler can also publish indirectly, so a limit applies unless it only writes to a file.
"""

import contextlib
import io
import logging
import math
import posix
import sys
import time
from types import FrameType

from ._native import on_main_thread

PERIOD, RECORDS_MAX = 60.0, 20


def report(text: str) -> None:
    """Print a line. This also works in a signal handler and without sys.stderr."""
    with contextlib.suppress(OSError):
        posix.write(2, f"bk: {text}\n".encode(errors="backslashreplace"))


def describe(error: BaseException) -> str:
    try:
        text = str(error)
    except Exception:
        text = ""
    return type(error).__name__ + (text and ": " + text)


def report_record(record: logging.LogRecord) -> None:
    error = record.exc_info[1] if record.exc_info else None
    report(record.getMessage() + ("" if error is None else f": {describe(error)!r}"))


def handlers_of(record: logging.LogRecord) -> list[logging.Handler]:
    logger: logging.Logger | None = logging.getLogger(record.name)
    handlers = []
    while logger:
        handlers += logger.handlers
        logger = logger.parent if logger.propagate else None
    return [handler for handler in handlers if record.levelno >= handler.level
            and type(handler) is not logging.NullHandler]


def only_writes(handler: logging.Handler) -> bool:
    """Return whether this is a standard handler for a file, a pipe or a terminal."""
    # A FileHandler has no stream while another thread rotates its file.
    return type(handler).emit.__module__ in ("logging", "logging.handlers") and (
        isinstance(handler, logging.FileHandler)
        or isinstance(getattr(handler, "stream", None), io.TextIOWrapper))


def reject_own_records(record: logging.LogRecord) -> bool:
    if record.name == "bk" and not any(map(only_writes, handlers_of(record))):
        report_record(record)
    return record.name != "bk"


def exclude_calling_handler() -> None:
    """If the caller is a logging handler, keep the package's records away from it."""
    frame: FrameType | None = sys._getframe(1)
    while frame:
        if frame.f_code.co_name == "handle" and frame.f_globals is vars(logging):
            handler = frame.f_locals.get("self")
            if isinstance(handler, logging.Handler) and not only_writes(handler):
                return handler.addFilter(reject_own_records)
        frame = frame.f_back


class RecordSource:
    """Logs records. Each source has its own limit, so failed jobs hide no warnings."""

    def __init__(self) -> None:
        self.period_end, self.count, self.previous = -math.inf, 0, ""

    def log(self, text: str, error: BaseException | None = None) -> None:
        logger, began = logging.getLogger("bk"), time.monotonic()
        level = logging.WARNING if error is None else logging.ERROR
        if not logger.isEnabledFor(level):
            return
        if began > self.period_end:
            self.period_end, self.count, self.previous = began + PERIOD, 0, ""
        is_new, self.previous = text != self.previous, text
        self.count += is_new
        details = None if error is None else (type(error), error, error.__traceback__)
        record = logger.makeRecord("bk", level, __file__, 0, "%s", (text,), details)
        try:
            if not logger.hasHandlers():
                if is_new:
                    logger.log(level, "bk: %s", text, exc_info=details)
            elif is_new and self.count <= RECORDS_MAX:
                logger.handle(record)
            elif logger.filter(record):
                write_only(record)
        except (Exception, SystemExit) as failure:  # A handler's handle may be closed.
            report_record(record)
            if isinstance(failure, SystemExit) and on_main_thread():
                raise
        self.period_end += time.monotonic() - began


def write_only(record: logging.LogRecord) -> None:
    """Pass a record to the handlers that cannot publish it, or else print it."""
    handlers = handlers_of(record)
    writers = list(filter(only_writes, handlers))
    for handler in writers:
        handler.handle(record)
    if handlers and not writers:
        report_record(record)
