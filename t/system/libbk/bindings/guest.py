"""Checks that the package leaves its process alone; python-hosts.bats runs this."""

import asyncio
import atexit
import ctypes
import gc
import itertools
import logging.handlers
import multiprocessing
import os
import queue
import re
import signal
import socket
import sys
import threading
import time
import uuid
import weakref
from pathlib import Path
from typing import Any

from checks import await_single_thread

connections: list[Any] = []


def signal_set(kind: str, thread: object = None) -> int:
    status = Path(f"/proc/self/task/{thread or os.getpid()}/status").read_text()
    # The C library reserves the signals 32 and 33.
    return int(status.split(f"Sig{kind}:")[1].split()[0], 16) & ~(3 << 31)


def signal_state() -> object:
    return [*map(signal_set, ("Blk", "Ign", "Cgt")), signal.set_wakeup_fd(-1)]


def connect() -> Any:
    import bk

    connections.append(bk.connect())
    return connections[-1]


def footprint() -> None:
    def state() -> object:
        return signal_state(), os.listdir("/proc/self/fd"), os.listdir("/proc/self/task")

    before, signals, hooks = state(), signal_state(), atexit._ncallbacks()
    import bk.aio

    assert (state(), atexit._ncallbacks()) == (before, hooks)
    for _ in range(2):
        with bk.connect() as cluster:
            log = cluster.write_log("log")
        assert signal_state() == signals
        # Any thread that does not block these signals would end the process.
        numbers = {signal.SIGTERM, signal.SIGHUP, signal.SIGRTMIN}
        signal.pthread_sigmask(signal.SIG_BLOCK, numbers)
        for number in numbers:
            os.kill(os.getpid(), number)
            assert signal.sigwait({number}) == number
        signal.pthread_sigmask(signal.SIG_UNBLOCK, numbers)
        log.close()
        await_single_thread()


def catches_sigterm() -> bool:
    return bool(signal_set("Cgt") >> signal.SIGTERM - 1 & 1)


def check_child(is_daemonic: bool) -> None:
    if not connections:
        __import__("bk")
        assert not catches_sigterm()
        connect()
    assert catches_sigterm() == is_daemonic and signal.set_wakeup_fd(-1) == -1
    connections.pop().close()
    assert not catches_sigterm()
    await_single_thread()


def work_in_child(name: str, pipe: Any) -> None:
    is_closing = False

    def submit() -> None:
        connections.append(connect().write_log(name))
        connections[-1].append(b"0")
        for number in range(1, 100):
            connections[-1].submit(b"%d" % number)

    async def connect_in_task() -> None:
        connections.append(await __import__("bk.aio").aio.connect())

    def chain(*arguments: object) -> None:
        previous(*arguments)
        os._exit(1)

    def close_slowly(deadline: float) -> None:
        nonlocal is_closing
        is_closing = True  # The halted main thread could hold the lock of an Event.
        time.sleep(0.2)  # This gives the main thread a chance to continue.
        close_all(deadline)

    module = __import__("bk")._terminate
    close_all, module.close_all = module.close_all, close_slowly
    if name != "runaway":  # A stall of this machine must not use up these times.
        module.BEGIN_MS = module.END_MS = module.GRACE = 240000
    if name == "aio":
        asyncio.run(connect_in_task())
    if name in ("restored", "chained", "regex", "reading"):
        submit()
    else:
        thread = threading.Thread(target=submit)
        thread.start()
        thread.join()
    if name in ("restored", "aio"):
        signal.signal(signal.SIGTERM, signal.signal(signal.SIGTERM, signal.SIG_IGN))
    elif name == "chained":
        previous: Any = signal.signal(signal.SIGTERM, chain)
    elif name == "reading":
        subscription = connect().subscribe("idle", "me")
    assert catches_sigterm()
    libc = ctypes.PyDLL(None)  # Its calls keep the GIL, as does a regular expression.
    # Python could switch threads between two statements, so this is a single call.
    sleeps = map(libc.sleep, itertools.repeat(3600) if name == "runaway" else ())
    sum(itertools.chain(map(libc.write, [pipe.fileno()], [b"!"], [1]), sleeps))
    if name == "regex":
        re.match("(a*)*b", "a" * 99)
    elif name == "reading":
        subscription.read()
    while not is_closing:
        time.sleep(0.05)
    time.sleep(0)  # A thread that has just regained the GIL halts after its next call.
    os._exit(1)


def children() -> None:
    __import__("bk")
    for method, connects_at_import in ("fork", ""), ("spawn", "yes"):
        os.environ["CONNECT_AT_IMPORT"] = connects_at_import
        context: Any = multiprocessing.get_context(method)
        for daemon in False, True:
            child = context.Process(target=check_child, args=(daemon,), daemon=daemon)
            child.start()
            child.join()
            assert child.exitcode == 0


def terminate(method: str, name: str) -> None:
    """Send SIGTERM to a daemonic child that has submitted entries."""
    context: Any = multiprocessing.get_context(method)
    reader, writer = context.Pipe(duplex=False)
    child = context.Process(target=work_in_child, args=(name, writer), daemon=True)
    child.start()
    writer.close()
    reader.poll(None)
    child.terminate()
    child.join()
    assert child.exitcode == -(signal.SIGKILL if name == "runaway" else signal.SIGTERM)


def stop_requests() -> None:
    """Call the functions of libbk that handle the signal."""
    import bk

    def request_in_child(undoes: bool) -> None:
        if undoes:
            assert prepare(writer.fileno(), 10**6, None) == prepare(-1, 0, None) == 0
        libbk.bk_request_stop(1)

    libbk, (reader, writer) = ctypes.CDLL("libbk.so.1"), socket.socketpair()
    prepare, context = libbk.bk_prepare_stop, multiprocessing.get_context("fork")
    assert prepare(-2, 1, None) == prepare(0, 0, None) == bk.InvalidError.result
    assert prepare(reader.fileno(), 1, None) == prepare(writer.fileno(), 10**6, None) == 0
    for undoes in False, True:
        child = context.Process(target=request_in_child, args=(undoes,))
        child.start()
        child.join()
        assert child.exitcode == -signal.SIGKILL
    libbk.bk_request_stop(2)
    libbk.bk_request_stop(3)
    assert reader.recv(9) == b"\2" and prepare(-1, 0, None) != 0


def feedback(route: str) -> None:
    """Publish each record on a new connection, and cause a warning there."""
    class Alerts(logging.Handler):
        def emit(self, record: logging.LogRecord) -> None:
            print(record.getMessage(), flush=True)
            if route == "thread":
                threading.Thread(target=publish).start()
            else:
                publish()

    def publish() -> None:
        with connect() as cluster:
            cluster.publish(f"{route}{len(connections)}", b"x")
            cluster.subscribe(f"{route}.{uuid.uuid4()}", "bounded").close()

    __import__("bk")._records.PERIOD = 3600
    handler: logging.Handler = Alerts()
    if route == "queue":
        records: queue.Queue[logging.LogRecord] = queue.Queue()
        logging.handlers.QueueListener(records, handler).start()
        handler = logging.handlers.QueueHandler(records)
    logging.root.addHandler(handler)
    logging.error("the first record")
    input()


def log_file() -> None:
    logging.basicConfig(handlers=[logging.FileHandler("warnings", delay=True)])
    assert __import__("bk")._records.only_writes(logging.root.handlers[0])
    Path("warnings").touch()
    for _ in range(25):
        with connect() as cluster:
            cluster.subscribe("t", "bounded").close()
    while Path("warnings").read_text().count("discards messages") < 25:
        time.sleep(0.01)


def order() -> None:
    import bk.aio

    async def publish(sizes: list[int]) -> None:
        async with bk.aio.connect() as cluster:
            ids = await asyncio.gather(*(cluster.publish("t", bytes(n)) for n in sizes))
        assert ids == sorted(ids)

    asyncio.run(publish([1] * 1500))
    asyncio.run(publish([500000, 1] * 60))  # These messages fill the client's window.


def failed_publish() -> None:
    """The frames of a failed publish() are freed without a garbage collection."""
    import bk.aio

    async def fail(cluster: Any) -> Any:
        appender = await cluster.write_topic("t")
        try:
            await cluster.publish("unsubscribed", b"")
        except bk.NotStoredError:
            return weakref.ref(appender)

    async def check() -> None:
        async with bk.aio.connect() as cluster:
            appender = await fail(cluster)
            await cluster.publish("t", b"")  # The event loop forgets the failed call.
            assert appender() is None

    gc.disable()
    asyncio.run(check())


if __name__ == "__main__":
    globals()[sys.argv[1]](*sys.argv[2:])
elif os.environ.get("CONNECT_AT_IMPORT"):
    connect()
