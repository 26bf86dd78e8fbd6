"""green.py LIBRARY WHEN SCENARIO: uses the package under gevent or eventlet.

WHEN is "first" to patch before the import of the package, "imported" to patch after it,
and "connected" to patch after connecting. python-hosts.bats runs this.
"""

import importlib
import sys
import time
from typing import Any

LIBRARY, WHEN, SCENARIO = sys.argv[1:]
NAME = f"{LIBRARY}-{WHEN}"
green: Any = importlib.import_module(LIBRARY)


def patch_if(when: str) -> None:
    if when == WHEN and LIBRARY == "gevent":
        importlib.import_module("gevent.monkey").patch_all()
    elif when == WHEN:
        green.monkey_patch()


def result(greenlet: Any) -> Any:
    return greenlet.get() if LIBRARY == "gevent" else greenlet.wait()


patch_if("first")
import bk  # noqa: E402
from checks import Warnings, await_single_thread, fails, pause_at  # noqa: E402

patch_if("imported")
cluster = bk.connect(timeout="1h")
patch_if("connected")
# A lost wake-up must hang the test, instead of only delaying it.
vars(sys.modules["bk._greenlets"])["RECHECK"] = 3600


def share() -> None:
    """Greenlets share each kind of handle."""
    bodies = [b"%02d" % number * 50000 for number in range(40)]  # They fill the queue.
    warnings = Warnings()
    with cluster.subscribe(NAME, "me") as news, cluster.write_topic(NAME) as topic:
        def read_until_closed() -> None:
            with fails(bk.InvalidError):
                news.read()

        readers = [green.spawn(news.read) for _ in range(len(bodies) + 20)]
        writers = [green.spawn(topic.append, body) for body in bodies]
        writers += [green.spawn(cluster.publish, NAME, b"x") for _ in range(20)]
        assert sorted(result(reader).data for reader in readers) == bodies + [b"x"] * 20
        assert all(map(result, writers))
        idle = green.spawn(read_until_closed)
        with fails(bk.AgainError):
            news.read(timeout=0.01)
        green.sleep(0)
    result(idle)
    cluster.subscribe("unheard", "bounded").close()
    warnings.await_all("--bound")
    cluster.close()
    await_single_thread()


def submit(log: bk.Appender) -> None:
    for number in range(100):
        log.submit(b"%d" % number)


def outage() -> None:
    """Only the scheduler can end these calls, and none of them may lose an entry."""
    kept, closed, dropped = (cluster.write_log(f"{NAME}-{fate}")
                             for fate in ("kept", "closed", "dropped"))
    stream = cluster.read_log(f"{NAME}-kept", follow=True)

    def submit_and_stay() -> None:
        submit(kept)
        stream.read()

    pause_at("ready")
    green.spawn(submit_and_stay)
    submit(closed)
    calls: list[Any] = [closed.flush, closed.close, stream.read,
                        lambda: cluster.publish(NAME, b"x"),
                        lambda: cluster.subscribe(NAME, "me")]
    for call in calls:
        with fails(green.Timeout), green.Timeout(0.1):
            call()
    submit(dropped)
    del dropped
    print("submitted", flush=True)


def children() -> None:
    import multiprocessing
    import threading

    def work(name: str, has_thread: bool) -> None:
        log = globals()["log"] = bk.connect().write_log(name)
        if has_thread:
            threading.Thread(target=time.sleep, args=(0.1,)).start()
        submit(log)

    for arguments in (f"{NAME}-child", False), (f"{NAME}-thread", True):
        child = multiprocessing.get_context("fork").Process(target=work, args=arguments)
        child.start()
        child.join()
        assert child.exitcode == 0


globals()[SCENARIO]()
