"""Replicated logs and topics, through libbk. See README.md and libbk(3)."""

from ._appender import Appender, LedgerAppender
from ._connection import Connection, connect
from ._errors import (
    AgainError,
    BusyError,
    CallInterruptedError,
    DamagedError,
    DeniedError,
    EndError,
    Error,
    FencedError,
    InvalidError,
    LostError,
    NotFoundError,
    NotStoredError,
    ResourceError,
    StaleError,
    TruncatedError,
    UnavailableError,
    UnconfirmedError,
    UnknownOutcomeError,
)
from ._items import Item, Position
from ._job import Job
from ._reader import Stream, Subscription
from ._worker import Worker

__all__ = [
    "AgainError", "Appender", "BusyError", "CallInterruptedError", "Connection",
    "DamagedError", "DeniedError", "EndError", "Error", "FencedError", "InvalidError",
    "Item", "Job", "LedgerAppender", "LostError", "NotFoundError", "NotStoredError",
    "Position", "ResourceError", "StaleError", "Stream", "Subscription", "TruncatedError",
    "UnavailableError", "UnconfirmedError", "UnknownOutcomeError", "Worker", "connect",
]
