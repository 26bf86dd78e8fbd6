"""Programs that use bk.Worker; python-queues.bats runs them."""

import asyncio
import importlib
import itertools
import logging
import multiprocessing
import os
import signal
import sys
import threading
import time
from collections.abc import Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from datetime import timedelta
from functools import partial
from types import FrameType
from typing import Any

import bk
import bk.aio
from bk import _handlers, _terminate, _worker
from checks import Warnings, fails, monkey_patch
from job_checks import check_handed_back, dead_reasons, fill


def outcomes(form: str) -> None:
    def handle(job: bk.Job) -> None:
        seen.append((job.data, job.tries, job.topic, job.headers["body"]))
        if len(seen) == sum(tries.values()):
            worker.stop()
        if job.data == b"bad":
            job.reject("no such order")
        elif job.data == b"later":
            job.retry(timedelta(days=1))
        elif job.data == b"broken" or (job.data, job.tries) == (b"flaky", 1):
            raise ValueError("out of\0stock \udcff")

    tries = {b"good": 1, b"flaky": 2, b"broken": 3, b"bad": 1, b"later": 1}
    cluster, warnings, dead = fill(form, *tries), Warnings(), f'"{form}" #dead'
    seen: list[tuple[bytes, int, str, str]] = []
    with cluster.work(form, "me", max_tries=3, dead_letter=dead, retry_delay=(0.01, 0.02),
                      concurrency=3 if form == "threads" else 1) as worker:
        if form == "block":
            for job in worker:
                with job:
                    handle(job)
        else:
            worker.run(handle)
    assert sorted(seen) == sorted((body, n + 1, form, body.decode())
                                  for body in tries for n in range(tries[body]))
    assert cluster.lag(form, "me") == 1
    reasons = dead_reasons(dead, 2)
    assert "no such order" in reasons[b"bad"] and "ValueError: out" in reasons[b"broken"]
    warnings.await_all("failed in try 3\nTraceback")


def answers() -> None:
    cluster, warnings = fill("jobs", b"1", b"2", b"3"), Warnings()
    with cluster.work("jobs", "me", window=3) as worker, ThreadPoolExecutor() as threads:
        first, second, third = itertools.islice(worker, 3)
        with fails(bk.AgainError):
            worker.take(timeout=0.01)
        threads.submit(third.finish).result()
        with fails(bk.StaleError):
            third.retry()
        with second, fails(bk.InvalidError):
            second.retry(timedelta(days=50))
        waiting = threads.submit(lambda: list(worker))
        worker.stop()
        assert waiting.result() == []
    with fails(bk.StaleError):
        first.finish()
    check_handed_back("jobs", 1)
    with cluster.work("jobs", "me") as worker, worker.take():
        worker.close()
    warnings.await_all("was not acknowledged")


def overtaken() -> None:
    """The last try begins in a second worker, and ends after the first try's finish."""
    for ending in ("succeeds", "fails", "overruns"):
        cluster, warnings = fill(ending, b"x"), Warnings()
        work = partial(cluster.work, ending, "me", max_tries=2, dead_letter="dead",
                       retry_delay=0.001)
        with work(time_limit=0.05, window=1) as first:
            late = first.take()
            with work(time_limit=3 if ending == "overruns" else 600) as second:
                with second.take() as job:
                    assert job.tries == 2
                    late.finish()
                    while cluster.lag(ending, "me"):
                        time.sleep(0.01)
                    if ending == "fails":
                        raise ValueError
                    if ending == "overruns":  # The expiry frees the window.
                        first.close()
                        cluster.publish(ending, b"next")
                        second.take().finish()
        job._worker._failures.log("end")  # It follows the worker's earlier records.
        while (line := warnings.records.get(timeout=200).getMessage()) != "end":
            assert "acknowledged" not in line, line
        with fails(bk.NotFoundError):
            cluster.lag("dead", "dead-letter")


def late_returns() -> None:
    """The first try returns only after the second one has begun."""
    def handle(job: bk.Job) -> None:
        again = worker.take()
        assert (again.id, again.tries) == (job.id, 2)
        worker.stop()

    for form in ("block", "handler"):
        cluster = fill(form, b"x")
        with cluster.work(form, "me", time_limit=0.05, window=2) as worker:
            if form == "block":
                with worker.take() as job:
                    handle(job)
            else:
                worker.run(handle)
        assert cluster.lag(form, "me") == 0


def retry_for() -> None:
    cluster = fill("jobs", b"x")
    cluster.work("jobs", "me", retry_for=None).close()
    with fails(bk.InvalidError, text="dead-letter"):
        cluster.work("jobs", "me", retry_for=1)
    with fails(bk.InvalidError, text="max-tries"):
        cluster.work("jobs", "me", retry_for=1, max_tries=1, dead_letter="dead")
    limits: list[Any] = [3600, 3600.5, timedelta(hours=1), 1e-5]
    for limit in limits:
        with cluster.work("jobs", "me", retry_for=limit, retry_delay=0.01,
                          dead_letter="dead") as worker, worker.take():
            raise ValueError(limit)
    assert cluster.lag("jobs", "me") == 0
    assert "1e-05" in dead_reasons("dead", 1)[b"x"]


def refusals() -> None:
    async def coroutine(_: bk.Job) -> None:
        raise AssertionError

    def generator(_: bk.Job) -> Iterator[None]:
        yield

    cluster = fill("jobs", b"x")
    handlers: list[Any] = [coroutine, lambda j: coroutine(j), generator, None, lambda: 0,
                           lambda _: Future()]
    for concurrency, handler in itertools.product((1, 2), handlers):
        with cluster.work("jobs", "me", concurrency=concurrency) as worker:
            with fails(TypeError, text="the handler"):
                worker.run(handler)
    check_handed_back("jobs", 1)


def annotations() -> None:
    """Asking for a signature evaluates the annotations."""
    class Handler:
        @property
        def __signature__(self) -> None:
            raise kind

        def __call__(self, _: bk.Job) -> None:
            worker.stop()

    cluster = fill("jobs", b"1", b"2")
    for kind in (NameError, TypeError):
        with cluster.work("jobs", "me") as worker:
            worker.run(Handler())
    assert cluster.lag("jobs", "me") == 0


def interruptions() -> None:
    def interrupt(_: bk.Job) -> None:
        raise kind

    def hang(_: bk.Job) -> None:
        if both_run.wait() == 0:
            os.kill(os.getpid(), signal.SIGINT)
        threading.Event().wait()

    signal.signal(signal.SIGINT, signal.default_int_handler)
    cluster, both_run = fill("jobs", b"1", b"2"), threading.Barrier(2)
    for concurrency in (1, 2):
        with cluster.work("jobs", "me", concurrency=concurrency) as worker:
            for kind in (KeyboardInterrupt, SystemExit):
                with fails(kind), worker.take() as job:
                    interrupt(job)
                with fails(kind):
                    worker.run(interrupt)
            if concurrency > 1:
                with fails(KeyboardInterrupt):
                    worker.run(hang)
            worker.take()  # This needs a free place in the window.
    check_handed_back("jobs", 2)


def interrupted_takes() -> None:
    """Act as a signal handler at each step of take(): first raise, then close."""
    steps = 0

    def interrupt(frame: FrameType, event: str, _argument: object) -> None:
        nonlocal steps
        if (event in ("call", "c_return") and frame.f_globals is not globals()
                and has_job(frame)
                and (steps := steps - 1) == 0):
            if not closes:
                raise KeyboardInterrupt
            worker.close()

    def has_job(frame: FrameType | None) -> bool:
        while frame and frame.f_code.co_name != "_take":
            frame = frame.f_back
        return bool(frame and frame.f_locals.get("taken"))

    cluster = fill("jobs", b"intact")
    for closes in (False, True):
        worker, job, limit = cluster.work("jobs", "me"), None, 0
        while not job:
            steps = limit = limit + 1
            try:
                sys.setprofile(interrupt)
                job = worker.take()
            except KeyboardInterrupt:
                pass
            except bk.InvalidError:
                worker = cluster.work("jobs", "me")
            finally:
                sys.setprofile(None)
        assert (job.data, job.tries, job.headers) == (b"intact", 1, {"body": "intact"})
        assert limit > 5
        worker.close()


def hold_job(has_job: Any) -> None:
    # A stall of this machine must not use up these times.
    vars(_terminate).update(BEGIN_MS=240000, END_MS=240000, GRACE=240)
    with bk.connect().work("jobs", "me").take():
        has_job.set()
        threading.Event().wait()


def exit_during_job(place: str) -> None:
    """End while a daemonic thread or child is inside `with job:`."""
    has_job = multiprocessing.Event()
    kind: Any = threading.Thread if place == "thread" else multiprocessing.Process
    kind(target=hold_job, args=(has_job,), daemon=True).start()
    has_job.wait()


def is_handed_back() -> None:
    check_handed_back("jobs", 1)


def feedback() -> None:
    """Each logged failure becomes a job that fails, but the queue must become empty."""
    class Publisher(logging.Handler):
        def emit(self, record: logging.LogRecord) -> None:
            if record.exc_info:
                cluster.publish("jobs", b"x")
                published.append(record)

    cluster = fill("jobs", b"x")
    published: list[logging.LogRecord] = []
    logging.root.addHandler(Publisher())
    with cluster.work("jobs", "me") as worker:
        for count, job in enumerate(worker):
            with job:
                job.finish()
                raise ValueError("two\nlines")
            if count == len(published):
                break
    assert len(published) == 1 and cluster.lag("jobs", "me") == 0


def dead_letter_feedback() -> None:
    """The warning about a dead letter must not become the next dead letter."""
    class Publisher(logging.Handler):
        def emit(self, record: logging.LogRecord) -> None:
            alerts.wait(alerts.submit(b"x"))

    cluster = fill("alerts")
    alerts = cluster.write_topic("alerts")
    logging.root.addHandler(Publisher())
    warnings = Warnings()
    logging.error("the first record")
    with cluster.work("alerts", "me", dead_letter="hopeless") as worker:
        worker.take().reject()
        warnings.await_all("hopeless")
    assert cluster.lag("alerts", "me") == 0


def forgotten() -> None:
    """A loop that waits for its own answer says so."""
    def skip() -> None:
        assert len(list(workers[0])) == 1

    async def skip_in_task() -> None:
        async with bk.aio.connect() as other, other.work("tasks", "me") as worker:
            workers.append(worker)
            assert len([job async for job in worker]) == 1

    _worker.STALL_TIME, warnings = 0.01, Warnings()
    workers: list[Any] = [fill("loop", b"x").work("loop", "me")]
    fill("tasks", b"x")
    with ThreadPoolExecutor() as threads:
        loops = threads.submit(skip), threads.submit(lambda: asyncio.run(skip_in_task()))
        warnings.await_all("loop: the loop", "tasks: the loop")
        for worker, loop in zip(workers, loops, strict=True):
            worker.stop()
            loop.result()


def failed_take() -> None:
    """An error on an idle thread lets the running job complete."""
    def take(_: float) -> bk.Job:
        if first.acquire(blocking=False):
            return worker.take()
        runs.wait()
        raise bk.LostError("unreadable")

    def handle(_: bk.Job) -> None:
        runs.set()
        has_returned.wait(0.5)

    cluster, first = fill("failing", b"x"), threading.Lock()
    runs, has_returned = threading.Event(), threading.Event()
    with cluster.work("failing", "me") as worker, fails(bk.LostError):
        _handlers.ThreadPool(take, handle).run(2)
    has_returned.set()
    assert cluster.lag("failing", "me") == 0


def greenlets(library: str) -> None:
    """Waiting workers let the publisher run, and three handlers run at once."""
    def handle(_: bk.Job) -> None:
        all_run.wait()
        worker.stop()

    def time_out(job: bk.Job) -> None:
        tries.append(job.tries)
        if len(tries) < 4:
            with timeout(0.001):
                threading.Event().wait()
        worker.stop()

    monkey_patch(library)
    cluster, all_run = bk.connect(), threading.Barrier(3)
    with cluster.work(library, "me", concurrency=3) as worker:
        for _ in range(3):
            importlib.import_module(library).spawn(cluster.publish, library, b"x")
        worker.run(handle)
    assert cluster.lag(library, "me") == 0

    # A Timeout is a failure, although it is not an Exception.
    timeout = importlib.import_module(library).Timeout
    tries: list[int] = []
    cluster.publish(library, b"slow")
    with cluster.work(library, "me", retry_delay=0.001) as worker:
        with fails(timeout), worker.take() as job:
            time_out(job)
        with fails(timeout):
            worker.run(time_out)
    with cluster.work(library, "me", retry_delay=0.001, concurrency=2) as worker:
        worker.run(time_out)
    assert tries == [1, 2, 3, 4]


if __name__ == "__main__":
    globals()[sys.argv[1]](*sys.argv[2:])
