"""The handles that write and read entries and messages."""

import ctypes
import threading
from collections.abc import Callable
from ctypes import byref, c_uint64
from typing import NamedTuple

from ._errors import EndError, InvalidError, UnknownOutcomeError
from ._handle import CLOSED, H, Handle
from ._library import CItem, CPosition, check, encode_data, encode_number, libbk


class Position(NamedTuple):
    """The position of an entry. Ledger ids need not ascend within a log."""

    ledger: int
    entry: int

    def next(self) -> "Position":
        """Return the position from which reading continues after this entry."""
        return Position(self.ledger, self.entry + 1)


class Item(NamedTuple):
    """An entry or a message."""

    data: bytes
    time_ms: int  # The Unix time of writing, or 0 if it is unknown.
    position: Position  # For a message, both members are -1.
    id: int  # For an entry, it is 0.


class Appender(Handle):
    """Writes to a ledger, a named log or a topic. Threads may share it.

    close() waits until all submitted entries are durable.
    """

    _free = libbk.bk_appender_close

    def __init__(self) -> None:
        super().__init__()
        self._lock = threading.RLock()
        self._last_ticket = 0

    def append(self, data: bytes | bytearray | memoryview) -> Position:
        """Append an entry, and wait until it is durable."""
        ticket = self.submit(data)
        try:
            return self.wait(ticket)
        except InvalidError as error:  # Another thread has closed the appender.
            raise UnknownOutcomeError(f"{error}; the entry may be stored") from None

    def submit(self, data: bytes | bytearray | memoryview,
               timeout: float | None = None) -> int:
        """Queue an entry, and return its ticket. Wait only if the queue is full."""
        body, ticket = encode_data(data), c_uint64()
        try:
            self._poll(lambda ms: libbk.bk_submit(
                self._pointer, body, len(body), ms, byref(ticket)), timeout)
        finally:
            with self._lock:
                self._last_ticket = max(self._last_ticket, ticket.value)
        return ticket.value

    def wait(self, ticket: int, timeout: float | None = None) -> Position:
        """Wait until the entry with this ticket, and so each earlier one, is durable."""
        at, ticket = CPosition(), encode_number(ticket)
        self._poll(lambda ms: libbk.bk_wait(self._pointer, ticket, ms, byref(at)),
                   timeout)
        return Position(at.ledger, at.entry)

    def flush(self, timeout: float | None = None) -> None:
        """Wait for all submitted entries, including that of an interrupted append()."""
        self.wait(self._last_ticket, timeout)


class LedgerAppender(Appender):
    """Writes to the single ledger whose id is `ledger`."""

    ledger: int


class Reader(Handle):
    """An iterator over items. It can continue after LostError."""

    _take: Callable[..., int]

    def __init__(self) -> None:
        super().__init__()
        self._reading = threading.Lock()
        # An item stays here until it is returned, so that Ctrl-C does not skip it.
        self._taken = ctypes.POINTER(CItem)()
        self._reader: int | None = None  # The thread that may be copying that item.
        self._close_after_read = False

    def close(self) -> None:
        """Close the handle, even if this raises an error. Closing twice is harmless."""
        if self._taken and self._reader == threading.get_ident():
            # A signal handler has interrupted read(), which still needs the item.
            self._closed, self._close_after_read = CLOSED, True
        else:
            super().close()

    def read(self, timeout: float | None = None) -> Item:
        """Return the next item. Raise AgainError after `timeout` seconds."""
        items: list[Item] = []

        def take(ms: int) -> int:
            with self._reading:
                try:
                    self._reader = threading.get_ident()
                    return self._copy_next(ms, items)
                finally:
                    self._reader = None

        try:
            self._poll(take, timeout)
        finally:
            if self._close_after_read:
                self.close()
        return items[0]

    def _copy_next(self, ms: int, items: list[Item]) -> int:
        if not (self._taken and self._pointer) and (
                result := self._take(self._pointer, ms, byref(self._taken))):
            return result
        c = self._taken.contents
        items.append(Item(ctypes.string_at(c.data, c.size), c.time_ms,
                          Position(c.position.ledger, c.position.entry), c.id))
        self._taken = ctypes.POINTER(CItem)()
        return 0

    def __iter__(self: H) -> H:
        return self

    def __next__(self) -> Item:
        try:
            return self.read()
        except EndError:
            raise StopIteration from None


class Stream(Reader):
    """Reads a ledger or a named log in order."""

    _free = libbk.bk_stream_close
    _take = libbk.bk_read


class Subscription(Reader):
    """Receives the messages of a topic. close() stores the acknowledgements."""

    _free = libbk.bk_subscription_close
    _take = libbk.bk_receive

    def acknowledge(self, message: Item) -> None:
        """Acknowledge this message and all earlier ones, without waiting."""
        check(self._use(lambda: libbk.bk_acknowledge(self._pointer, message.id)))
