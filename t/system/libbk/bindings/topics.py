"""Programs for headers, delays, patterns and times, run by python-queues.bats."""

import asyncio
import copy
import pickle
import sys
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime, timedelta, timezone
from itertools import islice
from typing import Any

import bk
import bk.aio
from checks import fails

PAST = datetime(2020, 1, 1, tzinfo=timezone.utc)


def details() -> None:
    """The test has published one message with hub-pub, and checks the last one."""
    cluster = bk.connect()
    subscription = cluster.subscribe("news", "me")
    message = subscription.read()
    data, time_ms, position, number = message
    assert type(message) is bk.Item and repr(position) == "Position(ledger=-1, entry=-1)"
    assert {message} == {(data, time_ms, (-1, -1), number)}
    assert message.time and round(1000 * message.time.timestamp()) == time_ms
    for same in (message, copy.deepcopy(message), pickle.loads(pickle.dumps(message)),
                 message._replace(data=b"")):
        assert (same.topic, same.tries, same.headers) == ("news", 1, {"from": "shell"})
    print(message.region)

    raw = (b"a", b"\xff\0"), (b"\xc3\xa4", b""), (b"a", b"2")
    cluster.publish("news", b"", headers=iter(raw))
    message = subscription.read()
    assert message.raw_headers == raw and message.headers == {"a": "\udcff\0", "ä": ""}
    cluster.publish("news", b"", headers=message.headers)
    assert subscription.read().raw_headers == raw[:2]

    sent = [{"n": str(n // 3)} if n % 7 else {} for n in range(600)]
    with cluster.write_topic("news") as appender:
        for headers in sent:
            appender.submit(b"x", headers=headers)
        appender.append(b"last", headers={"from": "python"})
    messages = list(islice(subscription, len(sent)))
    subscription.acknowledge(messages[-1])
    subscription.close()
    # An unused message is not decoded, and does not hold the details of its batch.
    assert all(isinstance(vars(m.position)["details"], bytes) for m in messages)
    assert max(len(pickle.dumps(message)) for message in messages) < 500
    assert [message.headers for message in messages] == sent


def mistakes() -> None:
    cluster: Any = bk.connect()
    arguments: Any
    for arguments in ({"headers": {"a": 1}}, {"headers": "a=1"}, {"headers": ["ab"]},
                      {"delay": "5s"}, {"delay": PAST}, {"at": 5}):
        with fails(TypeError, text="must be"):
            cluster.publish("news", b"", **arguments)
    for arguments in ({"headers": {"": ""}}, {"headers": {"a\0": ""}},
                      {"headers": {"a": "x" * 100000}}, {"delay": float("nan")},
                      {"delay": 2**64}, {"delay": 0, "at": PAST}):
        with fails(bk.InvalidError):
            cluster.publish("news", b"", **arguments)
    for arguments in ({"max_tries": 3}, {"concurrency": 0}, {"time_limit": -1},
                      {"concurrency": 2, "window": 1}, {"dead_letter": "a\rwindow 2"},
                      {"dead_letter": ""}, {"seal": None}, {"retry_delay": (2, 1)}):
        with fails(bk.InvalidError):
            cluster.work("news", "me", **arguments)
    with fails(TypeError, text="pattern=True"):
        cluster.unsubscribe("news", "me", pattern="n*")
    with fails(bk.NotFoundError):
        cluster.lag("news", "me")
    with cluster.write_log("log") as log, fails(bk.InvalidError):
        log.append(b"", headers={"a": "1"})


def drafts() -> None:
    """Threads and a full queue do not mix up the headers of submitted messages."""
    def pairs(n: int) -> list[tuple[bytes, bytes]]:
        return [(b"h%d" % i, b"\0%d" % n) for i in range(n % 5 if n % 50 else 40)]

    def body(n: int) -> bytes:
        return b"%d" % n + b" " * (0 if n % 100 else 1 << 19)

    def submit(n: int) -> Any:
        forms: Any = (dict, iter, list)
        return appender.submit(body(n), headers=forms[n % 3](pairs(n)))

    async def submit_in_loop() -> None:
        async with bk.aio.connect() as other, other.write_topic("many") as writer:
            for n in range(3000, 6000):
                await writer.submit(body(n), headers=iter(pairs(n)))

    cluster: Any = bk.connect()
    subscription = cluster.subscribe("many", "me")
    sys.setswitchinterval(1e-6)
    with cluster.write_topic("many") as appender, ThreadPoolExecutor(4) as pool:
        for headers in ({"a": 1}, ["ab"]):
            with fails(TypeError, text="must be"):
                appender.submit(b"", headers=headers)
        for name, value in ("", ""), ("a\0", ""), ("a", "x" * 100000):
            with fails(bk.InvalidError):
                appender.submit(b"", headers={name: value})
        assert sorted(pool.map(submit, range(3000))) == list(range(1, 3001))
    with fails(bk.InvalidError):
        submit(1)
    asyncio.run(submit_in_loop())
    seen = set()
    for message in islice(subscription, 6000):
        n = int(message.data.rstrip())
        assert message.data == body(n) and list(message.raw_headers) == pairs(n)
        seen.add(n)
        subscription.acknowledge(message)
    assert len(seen) == 6000


def delays() -> None:
    """Each way of publishing delays one message briefly, and one for a day."""
    async def publish() -> None:
        async with bk.aio.connect() as cluster, cluster.write_topic("later") as appender:
            await cluster.publish("later", b"early", at=tomorrow)
            await appender.append(b"early", delay=86400)
            await cluster.publish("later", b"due", headers={"n": "2"}, delay=0.01)
            await appender.append(b"due", headers={"n": "3"}, at=PAST)

    cluster, tomorrow = bk.connect(), datetime.now() + timedelta(days=1)
    subscription = cluster.subscribe("later", "me")
    with cluster.write_topic("later") as appender:
        cluster.publish("later", b"early", delay=timedelta(days=1))
        appender.append(b"early", at=tomorrow)
        cluster.publish("later", b"due", headers={"n": "0"}, at=datetime.min)
        appender.append(b"due", headers={"n": "1"}, delay=1e-5)
        cluster.subscribe("overdue", "me").close()
        assert cluster.publish("overdue", b"x", delay=-1) == 1
    asyncio.run(publish())
    assert sorted(m.headers["n"] for m in islice(subscription, 4)) == list("0123")
    assert cluster.lag("later", "me") == 4


def unique() -> None:
    async def repeat() -> list[int]:
        async with bk.aio.connect() as cluster:
            return await asyncio.gather(*(cluster.publish("t", b"async", unique=name)
                                          for name in ("a", None, "b", None, "b")))

    with bk.connect() as cluster, cluster.subscribe("t", "me") as subscription:
        assert [cluster.publish("t", b"first", unique="a") for _ in range(2)] == [1, 1]
        assert asyncio.run(repeat()) == [1, 2, 3, 4, 3]
        assert subscription.read().data == b"first"
        for mistake in ("", "a\0b"):
            with fails(bk.InvalidError):
                cluster.publish("t", b"", unique=mistake)
        assert cluster.publish("t", b"last") == 5


def patterns() -> None:
    cluster = bk.connect()
    cluster.subscribe("out", "other").close()
    with cluster.subscribe("in.*", "me", pattern=True) as subscription:
        for topic in 2 * ("in.a", "out", "in.b"):
            cluster.publish(topic, topic.encode())
        messages = list(islice(subscription, 4))
        assert all(message.topic == message.data.decode() for message in messages)
        assert cluster.lag("in.*", "me", pattern=True) == 4
        with fails(bk.InvalidError):
            subscription.acknowledge(bk.Item(b"", 0, bk.Position(-1, -1), 1))
        subscription.acknowledge(messages[2])

    async def finish() -> None:
        async with bk.aio.connect() as cluster:
            assert await cluster.lag("in.*", "me", pattern=True) == 1
            async with cluster.subscribe("in.*", "me", pattern=True) as subscription:
                assert await subscription.read() == messages[3]
            async with cluster.work("in.*", "me", pattern=True) as worker:
                job = await worker.take()
                assert (job.topic, job.id) == (messages[3].topic, messages[3].id)
            await cluster.unsubscribe("in.*", "me", pattern=True)

    asyncio.run(finish())
    with fails(bk.NotFoundError):
        cluster.lag("in.a", "me")


def starts() -> None:
    cluster = bk.connect()
    keeper = cluster.subscribe("news", "keeper", seek=None, since=None)
    sent: list[bk.Item] = []
    while not sent or sent[-1].time_ms == sent[0].time_ms:
        cluster.publish("news", b"x")
        sent.append(keeper.read())
    for expected in sent[:2]:  # A restart does not rewind.
        with cluster.subscribe("news", "all", seek="start") as subscription:
            assert subscription.read() == expected
            subscription.acknowledge(expected)
    assert cluster.subscribe("news", "recent", since=sent[-1].time).read() == sent[-1]
    assert cluster.work("news", "day", since=timedelta(days=1)).take().id == sent[0].id


def logs() -> None:
    cluster = bk.connect()
    assert cluster.list_logs() == []
    for name in ("web", "app", "web"):
        with cluster.write_log(name) as log:
            log.append(b"x")
    assert cluster.list_logs() == ["app", "web"]
    entries = list(cluster.read_log("web"))
    last = entries[1]
    assert (last.topic, last.headers, last.tries) == ("", {}, 0) and last.time
    assert list(cluster.read_log("web", last=1)) == [last]
    assert list(cluster.read_log("web", since=timedelta(days=1))) == entries
    assert last in cluster.read_log("web", since=last.time)
    assert not list(cluster.read_log("web", since=last.time + timedelta(milliseconds=1)))

    async def list_logs() -> list[str]:
        async with bk.aio.connect() as cluster:
            return await cluster.list_logs("w*")

    assert asyncio.run(list_logs()) == ["web"]


globals()[sys.argv[1]](*sys.argv[2:])
