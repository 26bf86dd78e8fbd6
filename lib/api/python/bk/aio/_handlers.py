"""Runs the application's handler for jobs on several tasks.

A task and a timer for each job would cost more than the rest of its processing, so
both are reused.
"""

import asyncio
import contextlib
import contextvars
import inspect
import time
from collections.abc import Awaitable, Callable, Coroutine, Generator
from typing import Any

from .._calls import SLICE
from .._errors import AgainError, EndError, ResourceError
from .._failures import is_failure
from .._handlers import OVERDUE_FACTOR, TOO_MANY_OVERDUE, check_result
from ._job import Job
from ._waiting import wake

CLEANUP_TIME = 1.0  # A cancelled handler is overdue if it continues for so many seconds.


class TimeLimit:
    """Cancels the current task when its job has been unanswered for too long."""

    def __init__(self, on_overdue: Callable[[asyncio.Task[None]], None]) -> None:
        self.task, self.on_overdue = asyncio.current_task(), on_overdue
        self.job: Job | None = None
        self.deadline, self.has_expired = 0.0, False
        self.timer: asyncio.TimerHandle | None = None

    def start(self, job: Job) -> None:
        if job._time_limit_ms:
            self.job, self.deadline = job, time.monotonic() + job._time_limit_ms / 1000
            if not self.timer:  # The timer of an earlier job expires earlier.
                self.check()

    def check(self) -> None:
        self.timer, left = None, self.deadline - time.monotonic()
        if not self.job or self.job._is_answered:
            return
        if left <= 0 and self.task:
            self.has_expired = self.job._is_cancelled = self.task.cancel()
            self.timer = asyncio.get_running_loop().call_later(
                CLEANUP_TIME, self.on_overdue, self.task)
        else:
            self.timer = asyncio.get_running_loop().call_later(left, self.check)

    def close(self) -> None:
        if self.timer:
            self.timer.cancel()


class InContext(Generator[Any, Any]):
    """Runs a coroutine in its own context, but as a part of the task that awaits it."""

    def __init__(self, context: contextvars.Context,
                 coroutine: Coroutine[Any, Any, None]) -> None:
        self.run, self.coroutine = context.run, coroutine

    def __await__(self) -> InContext:
        return self

    def __getattr__(self, name: str) -> Any:
        """Let tools that print a task's stack follow cr_frame and cr_await."""
        return getattr(self.coroutine, name)

    def send(self, value: Any = None) -> Any:
        return self.run(self.coroutine.send, value)

    __next__ = send

    def throw(self, *error: Any) -> Any:
        return self.run(self.coroutine.throw, *error)

    def close(self) -> None:
        self.run(self.coroutine.close)


class TaskPool:
    """Keeps one task ready for the next job, as long as it has fewer than `size`."""

    def __init__(self, take: Callable[[float | None], Awaitable[Job]],
                 handler: Callable[[Job], object], size: int,
                 replaces_overdue: bool) -> None:
        self.take, self.handler, self.size = take, handler, size
        self.tasks: set[asyncio.Task[None]] = set()
        self.replaces_overdue = replaces_overdue
        self.overdue: set[asyncio.Task[None]] = set()  # These tasks do not count.
        self.context = contextvars.copy_context()  # Each job gets a copy of this.
        self.busy = 0
        self.taking = asyncio.Lock()  # A new job wakes only one idle task.
        self.errors: list[BaseException] = []
        self.is_stopped = False
        # Cancelling run() cancels this future at once, before any other task continues.
        self.over: asyncio.Future[None] = asyncio.get_running_loop().create_future()

    async def run(self) -> None:
        self.add_task()
        try:
            await self.over
        except asyncio.CancelledError:
            await self.cancel_tasks()
            raise
        await self.cancel_tasks()
        if self.errors:
            raise self.errors[0]

    async def cancel_tasks(self) -> None:
        for task in self.tasks:
            task.cancel()
            if task in self.overdue:
                task.get_loop().call_later(SLICE, force_end, task)
        await asyncio.gather(*self.tasks, return_exceptions=True)

    def add_task(self) -> None:
        task = asyncio.create_task(self.serve(), name="bk-job")
        self.tasks.add(task)
        task.add_done_callback(self.remove_task)

    def remove_task(self, task: asyncio.Task[None]) -> None:
        self.tasks.remove(task)
        if task in self.overdue:
            self.overdue.remove(task)
        elif not (self.is_stopped or self.over.done()):
            self.add_task()
        elif self.tasks == self.overdue:
            wake(self.over)

    def replace_overdue(self, task: asyncio.Task[None]) -> None:
        if not self.replaces_overdue:
            return
        self.overdue.add(task)
        if self.over.done():
            force_end(task)
        elif len(self.overdue) < OVERDUE_FACTOR * self.size:
            self.add_task()
        else:
            self.errors.append(ResourceError(TOO_MANY_OVERDUE.format(len(self.overdue))))
            wake(self.over)

    async def serve(self) -> None:
        """Run jobs. A task that was cancelled ends, and a fresh one replaces it."""
        await asyncio.sleep(0)  # An eager task must not begin before it is counted.
        limit = TimeLimit(self.replace_overdue)
        try:
            while not (self.over.done() or limit.has_expired):
                job = await (self.take(None) if self.size == 1 else self.take_in_turn())
                self.busy += 1
                try:
                    if self.busy == len(self.tasks) < self.size + len(self.overdue):
                        self.add_task()
                    await InContext(self.context.copy(), self.run_job(job, limit))
                finally:
                    self.busy, limit.job = self.busy - 1, None
                    if not job._is_answered:
                        job._abandon()
        except EndError:
            self.is_stopped = True
        except (asyncio.CancelledError, GeneratorExit):
            raise
        except BaseException as error:
            self.errors.append(error)
            wake(self.over)
        finally:
            limit.close()

    async def take_in_turn(self) -> Job:
        try:
            return await self.take(0)
        except AgainError:
            pass
        async with self.taking:
            return await self.take(None)

    async def run_job(self, job: Job, limit: TimeLimit) -> None:
        """Run a job, and answer it unless the pool has ended meanwhile."""
        limit.start(job)
        try:
            result = self.handler(job)
            while result is not None and inspect.isawaitable(result):
                result = await result
        except BaseException as error:
            if is_failure(error) and not self.over.done():
                job._fail(timed_out(error) if limit.has_expired else error)
            if isinstance(error, Exception):
                return
            job._warn_of_exit(error)
            raise
        if result is not None:
            check_result(result)
        # A handler that has caught its cancellation may not have completed its work.
        if limit.has_expired and not job._is_answered:
            job._fail(timed_out(None))
        elif not self.over.done():
            job._succeed()


def force_end(task: asyncio.Task[None]) -> None:
    """End a task that ignores cancellations, because asyncio.run() would wait for it."""
    if task.cancel():
        coroutine: Any = task.get_coro()
        with contextlib.suppress(RuntimeError):  # It has ignored GeneratorExit too.
            coroutine.close()


def timed_out(cause: BaseException | None) -> TimeoutError:
    error = TimeoutError("the job has exceeded its time limit")
    error.__cause__ = cause  # Its traceback shows where the handler was waiting.
    return error
