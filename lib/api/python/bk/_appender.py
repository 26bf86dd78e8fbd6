"""The handles that write entries and messages."""

import sys
from ctypes import byref, c_uint64
from datetime import datetime

from ._calls import FOREVER, deadline_after
from ._errors import AgainError, Error, InvalidError, UnknownOutcomeError
from ._handle import Handle
from ._items import Position
from ._library import (
    CPosition,
    encode_data,
    encode_number,
    libbk,
    quick_submit,
    quick_submit_message,
)
from ._messages import Draft, Headers, Pairs, encode_message, list_headers
from ._native import process
from ._records import exclude_calling_handler, report
from ._settings import Duration
from ._status import fail_exit

QUICK_SIZE_MAX = 1 << 20  # Larger entries are copied without the GIL.
QUICK_HEADERS_MAX = 32  # This limits the number of an appender's drafts.


class Appender(Handle):
    """Writes to a ledger, a named log or a topic. Threads may share it.

    close() waits until all submitted entries are durable. Only the appender of a topic
    accepts `headers`, `delay` and `at`, which Connection.publish() describes.
    """

    _free = libbk.bk_appender_close
    _get_descriptor = libbk.bk_appender_fd

    def __init__(self, destination: str = "") -> None:
        super().__init__()
        self._destination = destination
        self._failed_appends: list[int] = []  # Their callers know these outcomes.
        self._failed_wait = 0  # wait() has raised an error for this ticket.
        self._is_reported = False
        self._drafts: dict[int, Draft] = {}  # The unused ones, by number of headers.
        # A finalizer can open an appender after the last exit hook, so nothing closes it.
        self._is_late = process.has_exited or sys.is_finalizing()
        if self._is_late:
            self._quick_pointer = None

    def append(self, data: bytes | bytearray | memoryview, *,
               headers: Headers | None = None, delay: Duration | None = None,
               at: datetime | None = None) -> Position:
        """Append an entry, and wait until it is durable."""
        exclude_calling_handler()
        ticket = self.submit(data, headers=headers, delay=delay, at=at)
        try:
            return self.wait(ticket)
        except Error as error:
            raise self._fail_append(ticket, error) from None

    def _fail_append(self, ticket: int, error: Error) -> Error:
        if isinstance(error, InvalidError):  # Another thread has closed the appender.
            return UnknownOutcomeError(f"{error}; the entry may be stored")
        self._failed_appends.append(ticket)
        return error

    def submit(self, data: bytes | bytearray | memoryview,
               timeout: float | None = None, *,
               headers: Headers | None = None, delay: Duration | None = None,
               at: datetime | None = None) -> int:
        """Queue an entry, and return its ticket. Wait only if the queue is full."""
        # Collecting entries in Python would delay them while the caller holds the GIL.
        body = data if type(data) is bytes else encode_data(data)
        size = len(body)
        if delay is None and at is None and size <= QUICK_SIZE_MAX:
            if headers is None:
                ticket = quick_submit(self._quick_pointer, body, size)
            else:
                headers = list_headers(headers)  # An iterator can be read only once.
                ticket = self._try_with_headers(body, headers)
            if ticket:
                if ticket == 1:  # Checking each entry would cost more than queueing it.
                    exclude_calling_handler()
                return ticket
        ticket = self._submit_message(encode_message(body, headers, delay, at), timeout)
        if self._is_late and self._drain(FOREVER) and self._report_abandoned():
            fail_exit()
        return ticket

    def _try_with_headers(self, body: bytes, pairs: Pairs) -> int:
        """Queue a message without waiting. Return its ticket, or 0 if that fails."""
        count = len(pairs)
        if count > QUICK_HEADERS_MAX:
            return 0
        # Removing the draft keeps other threads and signal handlers from using it.
        draft = self._drafts.pop(count, None) or Draft(count)
        draft.fill(body, pairs)
        failed = quick_submit_message(self._quick_pointer, draft.pointer, 0,
                                      draft.ticket_pointer)
        ticket = 0 if failed else draft.ticket.value
        self._drafts[count] = draft
        return ticket

    def _submit_message(self, message: object, timeout: float | None) -> int:
        ticket = c_uint64()
        self._poll(lambda ms: libbk.bk_submit_message(
            self._pointer, message, ms, byref(ticket)), deadline_after(timeout))
        if ticket.value == 1:
            exclude_calling_handler()
        return ticket.value

    def wait(self, ticket: int, timeout: float | None = None) -> Position:
        """Wait until the entry with this ticket, and so each earlier one, is durable."""
        at, ticket = CPosition(), encode_number(ticket)
        try:
            self._poll(lambda ms: libbk.bk_wait(self._pointer, ticket, ms, byref(at)),
                       deadline_after(timeout))
        except Error as error:
            if not isinstance(error, AgainError | InvalidError):
                self._failed_wait = max(self._failed_wait, ticket)
            raise
        return Position(at.ledger, at.entry)

    def flush(self, timeout: float | None = None) -> None:
        """Wait for all submitted entries, including that of an interrupted append()."""
        self.wait(self._tickets()[0], timeout)

    def _tickets(self) -> tuple[int, int]:
        """Return the highest submitted and the highest durable ticket."""
        last, durable = c_uint64(), c_uint64()
        self._hold(lambda: libbk.bk_tickets(self._pointer, byref(last), byref(durable)))
        return last.value, durable.value

    def _rearm(self) -> None:
        self._hold(lambda: libbk.bk_durable(self._pointer, None))

    def _await_last(self, deadline: float) -> int | None:
        return self._repeat(self._hold, lambda ms: libbk.bk_wait(
            self._pointer, self._tickets()[0], ms, None), deadline)

    def _drain(self, deadline: float) -> bool:
        return self._await_last(deadline) != AgainError.result

    def _report_abandoned(self) -> bool:
        with self._releasing:
            submitted, durable = self._tickets()
            count = submitted - durable
            if count <= len(self._failed_appends) or self._is_reported:
                return False
            cause = "the wait was interrupted"
            if self._await_last(0) not in (0, AgainError.result):
                cause = libbk.bk_error().decode(errors="replace").split("; the entry")[0]
            report(f"{self._destination}: abandoned {count} submitted "
                   f"{'entry' if count == 1 else 'entries'} that may not be stored: "
                   f"{cause.removeprefix(self._destination + ': ')}")
            self._is_reported = True
            return submitted > self._failed_wait


class LedgerAppender(Appender):
    """Writes to the single ledger whose id is `ledger`."""

    ledger: int
