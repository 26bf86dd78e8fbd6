"""The handle that takes jobs from a shared subscription."""

import inspect
from collections.abc import Callable
from ctypes import POINTER, byref
from typing import Any

from ._calls import deadline_after
from ._errors import AgainError, EndError, Error, InvalidError
from ._handlers import NEEDS_AIO, ThreadPool, check_handler, run_job
from ._job import BaseJob, CJob, Job, JobSource
from ._library import error_of, libbk, quick_take
from ._records import report

STOPPED = "the worker is stopped"
STALL_TIME = 10.0  # A loop warns about a full window after it has waited this long.

JobPointer = POINTER(CJob)


class Worker(JobSource):
    """An iterator over the jobs of a shared subscription. Threads may share it.

    close() hands the unanswered jobs back, and waits until the answers are stored.
    """

    _free = libbk.bk_worker_close
    _get_descriptor = libbk.bk_worker_fd
    _closes_last = True
    _has_stalled = False

    def __init__(self, topic: str, concurrency: int, has_explicit_limit: bool) -> None:
        super().__init__()
        self._topic, self._concurrency, self._is_stopped = topic, concurrency, False
        self._replaces_overdue = has_explicit_limit and concurrency > 1

    def run(self, handler: Callable[[Job], object]) -> None:
        """Call handler(job) for each job as if in `with job:`, until stop() is called.

        With a concurrency of 1, the handler runs on the calling thread. Otherwise it runs
        on new threads, and an exception such as KeyboardInterrupt does not wait for them.
        A thread that exceeds an explicit time_limit is replaced. If four times
        `concurrency` such threads are still running, this raises ResourceError.
        """
        if inspect.iscoroutinefunction(handler):
            raise TypeError(NEEDS_AIO)
        check_handler(handler)
        if self._concurrency > 1:
            pool = ThreadPool(self.take, handler, self._replaces_overdue)
            return pool.run(self._concurrency)
        job = None
        try:
            for job in self:
                run_job(handler, job)
        finally:
            if job:
                job._abandon()

    def take(self, timeout: float | None = None) -> Job:
        """Start the try of the next job. Raise AgainError after `timeout` seconds."""
        return self._take(Job, timeout)

    def stop(self) -> None:
        """Take no more jobs, but let the running ones be answered. This does not wait.

        run() and iterations then end, and take() raises EndError. Any thread or a signal
        handler may call this.
        """
        self._is_stopped = True
        self._wake_threads()
        self._wake_greenlets()

    def __iter__(self) -> Worker:
        return self

    def __next__(self) -> Job:
        while True:
            try:
                return self._take(Job, STALL_TIME)
            except AgainError as cause:
                self._warn_if_stalled(cause)
            except EndError:
                raise StopIteration from None

    def _warn_if_stalled(self, cause: AgainError) -> None:
        """Point out a forgotten answer, but only once: threads may have the jobs."""
        if "the window is full" in str(cause) and not self._has_stalled:
            self._has_stalled = True
            self._failures.log(f"{self._topic}: the loop is waiting: {cause}")

    def _take[J: BaseJob[Any]](self, kind: type[J], timeout: float | None) -> J:
        # Jobs are taken singly, because taking one starts its try and its time limit.
        if self._is_stopped:
            raise EndError(STOPPED)
        taken = JobPointer()
        try:
            if result := quick_take(self._quick_pointer, 0, byref(taken)):
                if result == AgainError.result and timeout == 0:
                    raise error_of(result)
                self._await_job(byref(taken), deadline_after(timeout))
            job = kind(self, taken[0])
            if self._closed:
                self._use(lambda: InvalidError.result)  # This raises the usual error.
            if self._is_stopped:
                raise EndError(STOPPED)
            return job
        except BaseException:
            if taken:
                kind(self, taken[0])._abandon()
            raise

    def _await_job(self, result: object, deadline: float) -> None:
        def take(ms: int) -> int:
            if self._is_stopped:
                raise EndError(STOPPED)
            return libbk.bk_take(self._pointer, ms, result)

        try:
            self._poll(take, deadline)
        except InvalidError:
            if self._is_stopped:  # close() has followed stop() during the wait.
                raise EndError(STOPPED) from None
            raise

    def _report_failed_close(self, error: Error) -> None:
        report(f"{self._topic}: the last answers may not be stored, "
               f"so their jobs may run again: {error}")
