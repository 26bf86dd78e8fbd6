"""The package bk for asyncio, with the same objects, items and errors.

Any call can be cancelled, and a cancelled read consumes nothing. The tasks of one event
loop may share a handle. See README.md.
"""

from ._connection import Connection, connect
from ._handles import Appender, LedgerAppender, Stream, Subscription
from ._job import Job
from ._worker import Worker

__all__ = [
    "Appender", "Connection", "Job", "LedgerAppender", "Stream", "Subscription", "Worker",
    "connect",
]
