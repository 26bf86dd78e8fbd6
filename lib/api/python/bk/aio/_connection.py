"""The connection to a cluster, for asyncio."""

import asyncio
import time
from collections import defaultdict
from collections.abc import Callable, Coroutine, Generator
from ctypes import byref, c_uint64
from datetime import datetime
from functools import partial, wraps
from typing import Any

from .. import _connection, _exit, _native
from .._diagnostics import forwarder
from .._errors import InvalidError, UnknownOutcomeError
from .._handle import CLOSED
from .._items import Position
from .._library import check, encode, encode_unique, error_of, libbk
from .._messages import Headers, encode_message
from .._records import exclude_calling_handler
from .._settings import Duration, Setting
from .._terminate import terminator
from ._handles import Appender, Handle, LedgerAppender, Stream, Subscription
from ._waiting import OTHER_LOOP, interruptibly
from ._worker import Worker

THREADS_MAX = 16  # The limit for each method of a connection.


class Opening[H: Handle[Any]](Coroutine[Any, Any, H]):
    """A coroutine that opens a handle. It also works in `async with`."""

    def __init__(self, coroutine: Coroutine[Any, Any, H]) -> None:
        self._coroutine = coroutine

    def send(self, value: Any) -> Any:
        return self._coroutine.send(value)

    def throw(self, *error: Any) -> Any:
        return self._coroutine.throw(*error)

    def close(self) -> None:
        self._coroutine.close()

    def __await__(self) -> Generator[Any, None, H]:
        return self._coroutine.__await__()

    async def __aenter__(self) -> H:
        self._handle = await self._coroutine
        return self._handle

    async def __aexit__(self, *error: Any) -> None:
        await self._handle.__aexit__(*error)


def opens[**P, H: Handle[Any]](
        function: Callable[P, Coroutine[Any, Any, H]]) -> Callable[P, Opening[H]]:
    @wraps(function)
    def wrapper(*arguments: P.args, **keywords: P.kwargs) -> Opening[H]:
        return Opening(function(*arguments, **keywords))

    return wrapper


class Connection(Handle[_connection.Connection]):
    """A connection to a cluster. bk.Connection describes the methods."""

    def __init__(self, blocking: _connection.Connection) -> None:
        super().__init__(blocking)
        self._publishing: dict[int, asyncio.Future[int]] = {}
        self._loop = asyncio.get_running_loop()
        self._moving = _native.Lock()
        self._slots: dict[str, asyncio.Semaphore] = defaultdict(
            partial(asyncio.Semaphore, THREADS_MAX))

    async def _call[**P, T](self, method: Callable[P, T],
                            *arguments: P.args, **keywords: P.kwargs) -> T:
        # The calls ahead of this one began earlier, so they also time out earlier.
        began = time.monotonic()
        async with self._slots[method.__name__]:
            return await interruptibly(partial(method, *arguments, **keywords), began)

    @opens
    async def create_ledger(self, **settings: Setting) -> LedgerAppender:
        return LedgerAppender(await self._call(self._blocking.create_ledger, **settings))

    @opens
    async def read_ledger(self, ledger: int, first: int = 0, *, recover: bool = False,
                          follow: bool = False, from_end: bool = False,
                          **settings: Setting) -> Stream:
        return Stream(await self._call(
            self._blocking.read_ledger, ledger, first, recover=recover, follow=follow,
            from_end=from_end, **settings))

    async def recover_ledger(self, ledger: int, **settings: Setting) -> int:
        return await self._call(self._blocking.recover_ledger, ledger, **settings)

    async def delete_ledger(self, ledger: int) -> None:
        await self._call(self._blocking.delete_ledger, ledger)

    @opens
    async def write_log(self, name: str, *, fence: bool = False,
                        **settings: Setting) -> Appender:
        return Appender(await self._call(
            self._blocking.write_log, name, fence=fence, **settings))

    @opens
    async def read_log(self, name: str, start: Position | None = None, *,
                       follow: bool = False, from_end: bool = False,
                       **settings: Setting) -> Stream:
        return Stream(await self._call(self._blocking.read_log, name, start,
                                       follow=follow, from_end=from_end, **settings))

    async def list_logs(self, pattern: str | None = None) -> list[str]:
        return await self._call(self._blocking.list_logs, pattern)

    async def truncate_log(self, name: str, before: Position) -> None:
        await self._call(self._blocking.truncate_log, name, before)

    async def delete_log(self, name: str) -> None:
        await self._call(self._blocking.delete_log, name)

    @opens
    async def write_topic(self, topic: str, **settings: Setting) -> Appender:
        return Appender(await self._call(self._blocking.write_topic, topic, **settings))

    @opens
    async def subscribe(self, topic: str, subscriber: str, *, fence: bool = False,
                        pattern: bool = False, **settings: Setting) -> Subscription:
        return Subscription(await self._call(self._blocking.subscribe, topic, subscriber,
                                             fence=fence, pattern=pattern, **settings))

    @opens
    async def work(self, topic: str, subscriber: str, *, concurrency: int = 1,
                   window: int | None = None, fence: bool = False, pattern: bool = False,
                   **settings: Setting) -> Worker:
        return Worker(await self._call(
            self._blocking.work, topic, subscriber, concurrency=concurrency,
            window=window, fence=fence, pattern=pattern, **settings))

    async def lag(self, topic: str, subscriber: str, *, pattern: bool = False) -> int:
        return await self._call(self._blocking.lag, topic, subscriber, pattern=pattern)

    async def unsubscribe(self, topic: str, subscriber: str, *,
                          pattern: bool = False) -> None:
        await self._call(self._blocking.unsubscribe, topic, subscriber, pattern=pattern)

    async def publish(self, topic: str, data: bytes | bytearray | memoryview, *,
                      headers: Headers | None = None, delay: Duration | None = None,
                      at: datetime | None = None, unique: str | None = None) -> int:
        """Publish a message, wait until it is durable, and return its id.

        A topic stores the messages in the order in which the calls began to run.
        The message of a cancelled call may still be stored.
        """
        blocking, loop = self._blocking, asyncio.get_running_loop()
        if loop is not self._loop:
            with self._moving:
                if self._loop.is_running():
                    raise InvalidError(OTHER_LOOP)
                self._loop = loop
        name, ticket = encode(topic), c_uint64()
        message = encode_message(data, headers, delay, at)
        if unique is None:
            check(blocking._use(lambda: libbk.bk_publish_message_start(
                blocking._pointer, name, message, byref(ticket))))
        else:
            unique_id = encode_unique(unique)
            check(blocking._use(lambda: libbk.bk_publish_unique_start(
                blocking._pointer, name, unique_id, message, byref(ticket))))
        blocking._unconfirmed += 1
        if not self._publishing:
            loop.add_reader(self._watcher.descriptor, self._collect_outcomes)
        outcome: asyncio.Future[int] = loop.create_future()
        self._publishing[ticket.value] = outcome
        try:
            return await outcome
        finally:
            # The future's exception refers to this frame. That cycle would also keep the
            # caller's failed appender, and delay its report of unconfirmed entries.
            del outcome
            if self._stop_waiting(ticket.value):
                blocking._hold(lambda: libbk.bk_publish_cancel(blocking._pointer, ticket))

    def _stop_waiting(self, ticket: int) -> asyncio.Future[int] | None:
        outcome = self._publishing.pop(ticket, None)
        if outcome and not self._publishing:
            outcome.get_loop().remove_reader(self._watcher.descriptor)
        return outcome

    def _collect_outcomes(self) -> None:
        ticket, message_id = c_uint64(), c_uint64()
        collect = partial(libbk.bk_publish_outcome, self._blocking._pointer,
                          byref(ticket), byref(message_id))
        while True:
            result = self._blocking._hold(collect)
            if not ticket:
                return
            if not (outcome := self._stop_waiting(ticket.value)) or outcome.done():
                self._blocking._unconfirmed -= result == 0
                continue
            self._blocking._unconfirmed -= 1
            if result:
                outcome.set_exception(error_of(result))
            else:
                outcome.set_result(message_id.value)

    def _end_waits(self) -> None:
        self._collect_outcomes()
        for ticket in list(self._publishing):
            if (outcome := self._stop_waiting(ticket)) and not outcome.done():
                self._blocking._unconfirmed -= 1
                outcome.set_exception(
                    UnknownOutcomeError(f"{CLOSED}; the message may be stored"))


@opens
async def connect(**settings: Setting) -> Connection:
    """Connect to the cluster that the tools would use, or that `settings` name."""
    _exit.register()  # The helper thread would become known to the module threading.
    exclude_calling_handler()
    blocking = await interruptibly(partial(_connection.connect, **settings))
    forwarder.start_ticking()
    terminator.announce()
    return Connection(blocking)
