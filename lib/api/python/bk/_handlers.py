"""Runs the application's handler for jobs, on the calling thread or on several."""

import inspect
import threading
from collections.abc import Callable
from typing import Any

from . import _greenlets
from ._calls import SLICE
from ._errors import AgainError, EndError
from ._job import Job, is_green_timeout

Handler = Callable[[Job], object]

NEEDS_AIO = "the handler is asynchronous, so it needs a worker of bk.aio"
IS_GENERATOR = "the handler is a generator, so calling it does not run it"
IS_FUTURE = "the handler returned a future; wait for its result, or use take()"


def check_handler(handler: Callable[[Any], object]) -> None:
    """Refuse a handler that would use up the tries of all jobs without running."""
    try:
        inspect.signature(handler, follow_wrapped=False).bind(None)
    except ValueError:
        pass  # Some built-in functions have no signature.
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
        if is_green_timeout(error):
            job._fail(error)
            if owns_thread:  # Otherwise the Timeout may be that of the caller of run().
                return
        raise
    if result is not None:
        check_result(result)
    job._succeed()


class ThreadPool:
    """Runs handlers on ordinary threads, which are greenlets after monkey patching.

    The threads keep the caller's signal mask, because a handler's subprocess inherits it.
    """

    def __init__(self, take: Callable[[float], Job], handler: Handler) -> None:
        self.take, self.handler = take, handler
        self.running: set[Job] = set()
        self.errors: list[Exception] = []  # These let the running jobs complete.
        self.interruptions: list[BaseException] = []
        self.is_over = False

    def run(self, size: int) -> None:
        threads = [threading.Thread(target=self.serve, name=f"bk-job-{n}", daemon=True)
                   for n in range(size)]
        try:
            for thread in threads:
                thread.start()
            while not self.interruptions and any(thread.is_alive() for thread in threads):
                _greenlets.sleep(SLICE)
        finally:
            self.is_over = True
            for job in self.running.copy():
                job._abandon()
        if self.interruptions or self.errors:
            raise (self.interruptions or self.errors)[0]

    def serve(self) -> None:
        try:
            while not self.is_over:
                self.serve_one()
        except EndError:
            pass
        except Exception as error:
            self.errors.append(error)
            self.is_over = True
        except BaseException as error:
            self.interruptions.append(error)
            self.is_over = True

    def serve_one(self) -> None:
        try:
            job = self.take(SLICE)
        except AgainError:
            return
        self.running.add(job)  # After an exception, it stays there for run().
        if self.is_over:
            job._abandon()
        else:
            run_job(self.handler, job, owns_thread=True)
        self.running.remove(job)
