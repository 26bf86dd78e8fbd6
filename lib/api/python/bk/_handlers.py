"""Runs the application's handler for jobs, on the calling thread or on several."""

import annotationlib
import inspect
import threading
import time
from collections.abc import Callable
from typing import Any

from . import _greenlets
from ._calls import FOREVER, SLICE
from ._errors import AgainError, EndError, ResourceError
from ._failures import is_failure, is_green_timeout
from ._job import Job

Handler = Callable[[Job], object]

NEEDS_AIO = "the handler is asynchronous, so it needs a worker of bk.aio"
IS_GENERATOR = "the handler is a generator, so calling it does not run it"
IS_FUTURE = "the handler returned a future; wait for its result, or use take()"
TOO_MANY_OVERDUE = ("{} handlers are still running after their time limit; "
                    "restart the process to end them")
OVERDUE_FACTOR = 4  # The bound on overdue handlers, as a multiple of the concurrency.


def check_handler(handler: Callable[[Any], object]) -> None:
    """Refuse a handler that would use up the tries of all jobs without running."""
    if not callable(handler):
        raise TypeError(f"the handler is not callable: {handler!r}")
    try:
        # Annotations may use names that are not defined.
        signature = inspect.signature(handler, follow_wrapped=False,
                                      annotation_format=annotationlib.Format.STRING)
    except Exception:
        return  # A built-in function may have no signature, and an annotation may fail.
    try:
        signature.bind(None)
    except TypeError as error:
        raise TypeError(f"the handler cannot be called with a job: {error}") from None


def check_result(result: object) -> None:
    """Refuse a result which shows that the handler's work has not been done."""
    if inspect.isgenerator(result) or inspect.isasyncgen(result):
        raise TypeError(IS_GENERATOR)
    if inspect.isawaitable(result):
        if inspect.iscoroutine(result):
            result.close()
        raise TypeError(NEEDS_AIO)
    if hasattr(type(result), "add_done_callback"):
        raise TypeError(IS_FUTURE)


def run_job(handler: Handler, job: Job, owns_thread: bool = False) -> None:
    """Run and answer a job. After an exception, the caller must hand the job back."""
    try:
        result = handler(job)
    except Exception as error:
        return job._fail(error)
    except BaseException as error:
        if is_failure(error):
            job._fail(error)
        job._warn_of_exit(error)
        # On the thread of the caller of run(), a Timeout may be the caller's.
        if owns_thread and is_green_timeout(error):
            return
        raise
    if result is not None:
        check_result(result)
    job._succeed()


class ThreadPool:
    """Runs handlers on ordinary threads, which are greenlets after monkey patching.

    The threads keep the caller's signal mask, because a handler's subprocess inherits it.
    """

    def __init__(self, take: Callable[[float], Job], handler: Handler,
                 replaces_overdue: bool = False) -> None:
        self.take, self.handler, self.replaces_overdue = take, handler, replaces_overdue
        self.threads: set[threading.Thread] = set()
        self.overdue: list[threading.Thread] = []  # These are no longer in `threads`.
        self.running: dict[Job, tuple[threading.Thread, float]] = {}  # With start times.
        self.polling = threading.Lock()  # The other idle threads sleep on this lock.
        self.errors: list[Exception] = []  # These let the running jobs complete.
        self.interruptions: list[BaseException] = []
        self.is_over = False

    def run(self, size: int) -> None:
        try:
            for n in range(size):
                self.add_thread(f"bk-job-{n}")
            while not self.interruptions and any(t.is_alive() for t in self.threads):
                _greenlets.sleep(SLICE)
                if self.replaces_overdue:
                    self.replace_overdue(OVERDUE_FACTOR * size)
        finally:
            self.is_over = True
            for job in self.running.copy():
                job._abandon()
        if self.interruptions or self.errors:
            raise (self.interruptions or self.errors)[0]

    def add_thread(self, name: str) -> None:
        thread: threading.Thread = threading.Thread(
            target=lambda: self.serve(thread), name=name, daemon=True)
        self.threads.add(thread)
        thread.start()

    def replace_overdue(self, bound: int) -> None:
        for job, (thread, began) in self.running.copy().items():
            if (1000 * (time.monotonic() - began) > (job._time_limit_ms or FOREVER)
                    and not job._is_answered and self.running.pop(job, False)):
                self.threads.remove(thread)
                self.overdue = [t for t in (*self.overdue, thread) if t.is_alive()]
                if len(self.overdue) < bound:
                    self.add_thread(thread.name)
                else:
                    self.errors.append(ResourceError(TOO_MANY_OVERDUE.format(bound)))
                    self.is_over = True

    def serve(self, thread: threading.Thread) -> None:
        try:
            while job := self.next_job():
                # After an exception, the job stays there for run().
                self.running[job] = thread, time.monotonic()
                if self.is_over:
                    job._abandon()
                else:
                    run_job(self.handler, job, owns_thread=True)
                if not self.running.pop(job, None):
                    return  # Another thread has replaced this one.
                del job  # An idle thread must not keep the data.
        except EndError:
            pass
        except Exception as error:
            self.errors.append(error)
            self.is_over = True
        except BaseException as error:
            self.interruptions.append(error)
            self.is_over = True

    def next_job(self) -> Job | None:
        """Wait for a job, or return None when the pool has ended."""
        if not (job := self.poll(SLICE)):
            with self.polling:
                while not (job or self.is_over):
                    job = self.poll(5 * SLICE)
        return job

    def poll(self, timeout: float) -> Job | None:
        try:
            return None if self.is_over else self.take(timeout)
        except AgainError:
            return None
