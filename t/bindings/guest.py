"""Checks that the package leaves its process alone; t/ops/python-hosts.bats runs this."""

import asyncio
import atexit
import logging.handlers
import multiprocessing
import os
import queue
import signal
import sys
import threading
import time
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
    def submit() -> None:
        connections.append(connect().write_log(name))
        connections[-1].append(b"0")
        for number in range(1, 100):
            connections[-1].submit(b"%d" % number)

    if name == "restored":
        submit()
        signal.signal(signal.SIGTERM, signal.signal(signal.SIGTERM, signal.SIG_IGN))
    else:
        thread = threading.Thread(target=submit)
        thread.start()
        thread.join()
    if name == "runaway":  # Neither step releases the GIL.
        libc = __import__("ctypes").PyDLL(None)
        libc.write(pipe.fileno(), b"!", 1)
        while True:
            sum(map(libc.sleep, [3600] * 100))
    pipe.send("submitted")
    while True:
        time.sleep(0.05)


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
    began = time.monotonic()
    child.terminate()
    child.join()
    # A stall of this machine has the same effect as a long call.
    if child.exitcode == -signal.SIGKILL and time.monotonic() - began >= 5:
        print("killed", file=sys.stderr)
    else:
        assert child.exitcode == -signal.SIGTERM


def feedback(route: str) -> None:
    """Publish each record on a new connection, which causes a warning."""
    class Alerts(logging.Handler):
        def emit(self, record: logging.LogRecord) -> None:
            print(record.getMessage(), flush=True)
            with connect() as cluster:
                cluster.publish(f"q{len(connections)}" if route == "queue" else "t", b"x")

    handler: logging.Handler = Alerts()
    if route == "queue":
        records: queue.Queue[logging.LogRecord] = queue.Queue()
        logging.handlers.QueueListener(records, handler).start()
        handler = logging.handlers.QueueHandler(records)
    logging.root.addHandler(handler)
    logging.error("the first record")
    input()


def order() -> None:
    import bk.aio

    async def publish(sizes: list[int]) -> None:
        async with bk.aio.connect() as cluster:
            ids = await asyncio.gather(*(cluster.publish("t", bytes(n)) for n in sizes))
        assert ids == sorted(ids)

    asyncio.run(publish([1] * 1500))
    asyncio.run(publish([500000, 1] * 60))  # These messages fill the client's window.


if __name__ == "__main__":
    globals()[sys.argv[1]](*sys.argv[2:])
elif os.environ.get("CONNECT_AT_IMPORT"):
    connect()
