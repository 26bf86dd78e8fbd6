"""Programs that end without a flush; library-packages.bats runs them."""

import atexit
import contextlib
import importlib
import logging.handlers
import multiprocessing
import signal
import sys
import threading
from typing import Any

from checks import pause_at

appenders: dict[str, Any] = {}


def open_log(name: str, timeout: str = "1h") -> Any:
    import bk  # Exit hooks are registered before this.

    if name not in appenders:
        appenders[name] = bk.connect(timeout=timeout).write_log(name)
    return appenders[name]


def submit(name: str) -> None:
    for number in range(100):
        open_log(name).submit(b"%d" % number)


class Handler(logging.Handler):
    def emit(self, record: logging.LogRecord) -> None:
        open_log("logging").submit(record.getMessage().encode())


def hooks() -> None:
    atexit.register(submit, "hook")
    open_log("hook")
    open_log("logging")
    logger = logging.getLogger("application")
    logger.addHandler(logging.handlers.MemoryHandler(70, target=Handler()))
    for number in range(100):
        logger.warning("%d", number)


def late_hook() -> None:
    atexit.register(submit, "late")


def connect_after_main_thread(name: str) -> None:
    def work() -> None:
        threading.main_thread().join()
        submit(name)

    threading.Thread(target=work).start()


def submit_after_main_thread(name: str) -> None:
    open_log(name)
    connect_after_main_thread(name)


def submit_with_other_method(name: str) -> None:
    multiprocessing.set_start_method("spawn", force=True)
    submit(name)


def submit_in_thread(name: str) -> None:
    thread = threading.Thread(target=submit, args=(name,))
    thread.start()
    thread.join()


def unusual_pools() -> None:
    importlib.import_module("bk")
    for name in "threaded", "handled":
        with multiprocessing.get_context("fork").Pool(1) as workers:
            workers.apply(submit_in_thread, (name,))
        signal.signal(signal.SIGTERM, lambda *_: sys.exit(0))


def children() -> None:
    open_log("parent")
    for method, name, work in (("fork", "fork", submit_with_other_method),
                               ("fork", "late-thread", connect_after_main_thread),
                               ("spawn", "spawn", submit),
                               ("forkserver", "thread", submit_after_main_thread)):
        context: Any = multiprocessing.get_context(method)
        child = context.Process(target=work, args=(name,))
        child.start()
        child.join()
        assert child.exitcode == 0
    submit("parent")


def pool(name: str) -> None:
    with multiprocessing.get_context("fork").Pool(1) as workers:
        workers.apply(prepare_worker, (name,))
        pause_at("ready")
        workers.apply(submit, (name,))


def prepare_worker(name: str) -> None:
    open_log(name)


def end_by(way: str, timeout: str = "1h") -> None:
    """Submit entries during an outage, and then end the program."""
    # A shell starts a background job with SIGINT ignored.
    signal.signal(signal.SIGINT, signal.default_int_handler)
    open_log(way, timeout)
    pause_at("ready")
    submit(way)
    print("submitted", flush=True)
    if way == "exit":
        with appenders[way]:
            sys.exit(0)
    elif way == "garbage":
        appenders.clear()
    elif way == "ctrl-c":
        signal.raise_signal(signal.SIGINT)
    elif way == "caught":
        with contextlib.suppress(KeyboardInterrupt):
            signal.raise_signal(signal.SIGINT)
    elif way == "asyncio":
        with contextlib.suppress(KeyboardInterrupt):
            asyncio_ctrl_c(appenders[way])


def abandon(way: str) -> None:
    """Submit entries during an outage that outlasts the timeout."""
    import bk

    if way in ("fork", "forkserver", "spawn"):
        context: Any = multiprocessing.get_context(way)
        ready, resumed = context.Event(), context.Event()
        child = context.Process(target=abandon_in_child, args=(way, ready, resumed))
        child.start()
        ready.wait()
        pause_at("ready")
        resumed.set()
        child.join()
        sys.exit(child.exitcode)
    end_by(way, "5s")
    with contextlib.suppress(bk.Error):
        if way == "close":
            appenders[way].close()
        elif way == "flush":
            appenders[way].flush()
        elif way == "block":
            with appenders[way] as log:
                log.flush()


def abandon_in_child(name: str, ready: Any, resumed: Any) -> None:
    open_log(name, "5s")
    ready.set()
    resumed.wait()
    submit(name)


def asyncio_ctrl_c(log: Any) -> None:
    import asyncio

    import bk.aio

    async def main() -> None:
        async with bk.aio.Appender(log):
            signal.raise_signal(signal.SIGINT)
            await asyncio.Event().wait()

    asyncio.run(main())


if __name__ == "__main__":
    globals()[sys.argv[1]](*sys.argv[2:])
