"""Lets tasks wait for libbk's descriptors, and for calls that have no descriptor."""

import asyncio
import contextlib
import signal
import time
from collections.abc import Callable
from typing import Any

from .._calls import FOREVER, Interrupter, Task, this_thread
from .._errors import InvalidError
from .._handle import Handle

OTHER_LOOP = "another event loop is using the handle"


def cause_of(error: BaseException | None) -> BaseException | None:
    """Return KeyboardInterrupt for the cancellation that asyncio.run() makes of it."""
    if not isinstance(error, asyncio.CancelledError):
        return error
    method = getattr(signal.getsignal(signal.SIGINT), "func", None)
    if getattr(getattr(method, "__self__", None), "_interrupt_count", 0):
        return KeyboardInterrupt()
    # asyncio.run() cancels the remaining tasks while it handles an exception.
    return error.__context__ or error


def wake(waiter: asyncio.Future[None]) -> None:
    if not waiter.done():
        waiter.set_result(None)


async def wait_until(waiter: asyncio.Future[None], deadline: float) -> None:
    if deadline == FOREVER:
        return await waiter
    timer = waiter.get_loop().call_later(deadline - time.monotonic(), wake, waiter)
    try:
        await waiter
    finally:
        timer.cancel()


class Watcher:
    """Watches a descriptor, but only while tasks wait for it."""

    def __init__(self, descriptor: int, on_ready: Callable[[], object]) -> None:
        self.descriptor, self.on_ready = descriptor, on_ready
        self.loop: asyncio.AbstractEventLoop | None = None
        self.waiters: dict[asyncio.Future[None], None] = {}  # An ordered set.

    async def wait(self, deadline: float) -> None:
        """Return when the descriptor is readable, or at the deadline."""
        loop = asyncio.get_running_loop()
        if self.loop is None:
            loop.add_reader(self.descriptor, self.ready)
            self.loop = loop
        elif self.loop is not loop:
            raise InvalidError(OTHER_LOOP)
        waiter = loop.create_future()
        self.waiters[waiter] = None
        try:
            await wait_until(waiter, deadline)
        finally:
            self.waiters.pop(waiter, None)
            if not self.waiters:
                self.wake_all()

    def ready(self) -> None:
        self.on_ready()
        self.wake_all()

    def wake_all(self) -> None:
        """End all waits, and stop watching."""
        loop, self.loop = self.loop, None
        waiters, self.waiters = self.waiters, {}
        if loop and not loop.is_closed():
            loop.remove_reader(self.descriptor)
            for waiter in waiters:
                wake(waiter)


def in_thread[T](call: Callable[[], T]) -> asyncio.Future[T]:
    """Start a call that continues even if the future is cancelled.

    An executor is not used, because the exit would wait for it even after Ctrl-C.
    """
    loop = asyncio.get_running_loop()
    result: asyncio.Future[T] = loop.create_future()

    def finish(setter: Callable[[Any], None], value: object) -> None:
        with contextlib.suppress(RuntimeError):  # The loop is closed.
            loop.call_soon_threadsafe(lambda: None if result.done() else setter(value))

    def work() -> None:
        try:
            finish(result.set_result, call())
        except Exception as error:
            finish(result.set_exception, error)

    if not Task(work).start():
        work()
        this_thread.interrupter = None
    return result


async def interruptibly[T](call: Callable[[], T], began: float | None = None) -> T:
    """Make a blocking call. After a cancellation, close any handle that it returns."""
    interrupter = Interrupter(began)

    def work() -> T:
        this_thread.interrupter = interrupter
        return call()

    future = in_thread(work)
    try:
        await asyncio.wait([future])
    except asyncio.CancelledError:
        interrupter.interrupt()
        with contextlib.suppress(Exception):
            if isinstance(handle := await future, Handle):
                await in_thread(handle._discard)
        raise
    return future.result()
