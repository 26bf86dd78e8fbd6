"""Appenders, streams and subscriptions that wait in the event loop."""

import asyncio
import sys
import time
from collections import OrderedDict
from collections.abc import Awaitable, Callable, Generator
from ctypes import byref, c_int
from datetime import datetime
from functools import partial
from typing import Self

from .. import _appender, _handle, _reader
from .._calls import deadline_after
from .._errors import AgainError, EndError, Error
from .._items import Item, Position
from .._library import check
from .._messages import Headers, encode_message, list_headers
from .._settings import Duration
from ._waiting import Watcher, cause_of, in_thread, wait_until, wake

# A task that never has to wait lets the others run after about this many seconds.
TURN = 0.005


class Handle[B: _handle.Handle]:
    """Wraps a blocking handle, but makes only calls that do not wait."""

    _turn_end = 0.0

    def __init__(self, blocking: B) -> None:
        self._blocking, fd = blocking, c_int()
        check(blocking._use(
            lambda: blocking._get_descriptor(blocking._pointer, byref(fd))))
        self._watcher = Watcher(fd.value, blocking._rearm)

    async def _repeat[T](self, call: Callable[[], T], deadline: float) -> T:
        while True:
            try:
                return call()
            except AgainError:
                if time.monotonic() >= deadline:
                    raise
            await self._watcher.wait(deadline)

    def _end_waits(self) -> None:
        self._watcher.wake_all()

    async def _close_with(self, close: Callable[[], None]) -> None:
        if self._blocking._pointer:
            self._end_waits()
            self._blocking._refuse_calls()
            await in_thread(close)

    async def close(self) -> None:
        """Close the handle. After a cancellation, that continues in the background."""
        error = cause_of(sys.exc_info()[1])
        await self._close_with(partial(self._blocking._close_after, error))

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, kind: type[BaseException] | None,
                        error: BaseException | None = None, *_: object) -> None:
        await self._close_with(partial(self._blocking.__exit__, kind, cause_of(error)))


class Appender(Handle[_appender.Appender]):
    """Writes to a ledger, a named log or a topic, like bk.Appender."""

    def __init__(self, blocking: _appender.Appender) -> None:
        super().__init__(blocking)
        self._queued: OrderedDict[asyncio.Future[None], None] = OrderedDict()
        self._turn_task = ""  # The name of the task that ended the last turn.

    async def append(self, data: bytes | bytearray | memoryview, *,
                     headers: Headers | None = None, delay: Duration | None = None,
                     at: datetime | None = None) -> Position:
        """Append an entry, and wait until it is durable.

        The entry of a cancelled call may still be stored; flush() waits for it.
        """
        ticket = await self.submit(data, headers=headers, delay=delay, at=at)
        try:
            return await self.wait(ticket)
        except Error as error:
            raise self._blocking._fail_append(ticket, error) from None

    async def submit(self, data: bytes | bytearray | memoryview,
                     timeout: float | None = None, *,
                     headers: Headers | None = None, delay: Duration | None = None,
                     at: datetime | None = None) -> int:
        """Queue an entry, and return its ticket. A cancelled call queues nothing."""
        if time.monotonic() > self._turn_end:
            await self._end_turn()
        if headers is not None:
            headers = list_headers(headers)  # An iterator can be read only once.
        is_due = delay is None and at is None
        message = None if is_due else encode_message(data, headers, delay, at)
        if not self._queued:
            try:
                if message:
                    return self._blocking._submit_message(message, 0)
                return self._blocking.submit(data, 0, headers=headers)
            except AgainError:
                pass
        return await self._submit_in_order(
            message or encode_message(data, headers, None, None),
            deadline_after(timeout))

    async def _submit_in_order(self, message: object, deadline: float) -> int:
        """Wait for space in the queue, behind the tasks that already do."""
        mine = asyncio.get_running_loop().create_future()
        self._queued[mine] = None
        try:
            if len(self._queued) > 1:
                await wait_until(mine, deadline)
            return await self._repeat(lambda: self._blocking._submit_message(message, 0),
                                      deadline)
        finally:
            del self._queued[mine]
            if self._queued:
                wake(next(iter(self._queued)))

    async def _end_turn(self) -> None:
        task = asyncio.current_task()
        previous, self._turn_task = self._turn_task, task.get_name() if task else ""
        if previous == self._turn_task:  # Tasks with one entry each keep their order.
            await asyncio.sleep(0)
            self._turn_end = time.monotonic() + TURN

    async def wait(self, ticket: int, timeout: float | None = None) -> Position:
        """Wait until the entry with this ticket, and so each earlier one, is durable."""
        return await self._repeat(lambda: self._blocking.wait(ticket, 0),
                                  deadline_after(timeout))

    async def flush(self, timeout: float | None = None) -> None:
        """Wait for all submitted entries, including that of a cancelled append()."""
        await self.wait(self._blocking._tickets()[0], timeout)


class LedgerAppender(Appender):
    """Writes to the single ledger whose id is `ledger`."""

    def __init__(self, blocking: _appender.LedgerAppender) -> None:
        super().__init__(blocking)
        self.ledger = blocking.ledger


class Reader[R: _reader.Reader](Handle[R]):
    """An asynchronous iterator over items. It can continue after LostError."""

    async def read(self, timeout: float | None = None) -> Item:
        """Return the next item. Raise AgainError after `timeout` seconds."""
        if time.monotonic() < self._turn_end:
            for item in self._blocking._supply:
                return item
        deadline = deadline_after(timeout)
        await asyncio.sleep(0)  # A backlog must not starve the other tasks.
        while True:
            await self._repeat(partial(self._blocking._fill, 0), deadline)
            # The descriptor no longer shows the rest of the batch.
            self._watcher.wake_all()
            self._turn_end = time.monotonic() + TURN
            for item in self._blocking._supply:
                return item

    def __aiter__(self) -> Self:
        return self

    async def __anext__(self) -> Item:
        if time.monotonic() < self._turn_end:
            for item in self._blocking._supply:
                return item
        try:
            return await self.read()
        except EndError:
            raise StopAsyncIteration from None


class Stream(Reader[_reader.Stream]):
    """Reads a ledger or a named log in order."""


class Finished:
    """The result of a call that has had its effect, whether or not it is awaited."""

    def __await__(self) -> Generator[None]:
        yield from ()


FINISHED = Finished()


class Subscription(Reader[_reader.Subscription]):
    """Receives the messages of a topic. close() stores the acknowledgements."""

    def acknowledge(self, message: Item) -> Awaitable[None]:
        """Acknowledge this message and all earlier ones. `await` is optional."""
        self._blocking.acknowledge(message)
        return FINISHED
