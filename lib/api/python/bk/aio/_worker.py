"""The handle that takes jobs from a shared subscription, for asyncio."""

import asyncio
import contextlib
import time
from collections.abc import Awaitable, Callable

from .. import _worker
from .._calls import deadline_after
from .._errors import AgainError, EndError
from .._handlers import check_handler
from ._handlers import TaskPool
from ._handles import FINISHED, TURN, Handle
from ._job import Job


class Worker(Handle[_worker.Worker]):
    """An asynchronous iterator over the jobs of a shared subscription, like bk.Worker."""

    _loop: asyncio.AbstractEventLoop | None = None  # The loop that has waited last.

    async def run(self, handler: Callable[[Job], object]) -> None:
        """Await handler(job) for each job as if in `with job:`, until stop() is called.

        Each job runs in its own copy of the caller's context. A handler is cancelled at
        its time limit. If it continues, it is replaced like a thread of bk.Worker.run().
        Cancelling this call cancels all handlers, waits for them, and hands their jobs
        back.
        """
        check_handler(handler)
        await TaskPool(self.take, handler, self._blocking._concurrency,
                       self._blocking._replaces_overdue).run()

    async def take(self, timeout: float | None = None) -> Job:
        """Start the try of the next job. Raise AgainError after `timeout` seconds."""
        deadline = deadline_after(timeout)
        if time.monotonic() > self._turn_end:
            await asyncio.sleep(0)  # A backlog must not starve the other tasks.
            self._turn_end = time.monotonic() + TURN
        while True:
            try:
                return self._blocking._take(Job, 0)
            except AgainError:
                if time.monotonic() >= deadline:
                    raise
            self._loop = asyncio.get_running_loop()
            if not self._blocking._is_stopped:
                await self._watcher.wait(deadline)

    def stop(self) -> Awaitable[None]:
        """Like bk.Worker.stop(). `await` is optional."""
        self._blocking.stop()
        if self._loop:
            with contextlib.suppress(RuntimeError):  # The loop is closed.
                self._loop.call_soon_threadsafe(self._end_waits)
        return FINISHED

    def __aiter__(self) -> Worker:
        return self

    async def __anext__(self) -> Job:
        while True:
            try:
                return await self.take(_worker.STALL_TIME)
            except AgainError as cause:
                self._blocking._warn_if_stalled(cause)
            except EndError:
                raise StopAsyncIteration from None
