"""pauses.py CHECK: pauses the topic c.t, with 3000 messages, under a subscription."""

import asyncio
import logging
import subprocess
import sys
import time
from pathlib import Path

import bk
import bk.aio

LOG = Path("warnings")


def control(option: str, name: str = "c.t") -> str:
    return subprocess.check_output(["hub-sub", "-s", "x", option, name], text=True)


def pause() -> None:
    """Pause the topic, and wait until the library has noticed it."""
    earlier = LOG.read_text().count("is paused")
    control("--pause")
    while LOG.read_text().count("is paused") == earlier:
        time.sleep(0.01)


def expect(subscription: bk.Subscription, first: int, last: int) -> None:
    for number, message in zip(range(first, last + 1), subscription, strict=False):
        seen = message.topic, message.id, message.tries
        assert seen == ("c.t", number, 1), seen
        subscription.acknowledge(message)


def expect_nothing(subscription: bk.Subscription) -> None:
    try:
        message = subscription.read(0.3)
    except bk.AgainError:
        return
    raise AssertionError(f"message {message.id} arrives in the pause")


def topic() -> None:
    connection = bk.connect()
    with connection.subscribe("c.t", "x") as subscription:
        for first, last in (1, 1), (2, 700), (701, 2999):
            expect(subscription, first, last)
            pause()
            expect_nothing(subscription)
            control("--resume")
        expect(subscription, 3000, 3000)
    assert control("--lag") == "0\n"


def pattern() -> None:
    connection = bk.connect()
    with connection.subscribe("c.*", "x", pattern=True) as subscription:
        expect(subscription, 1, 10)
        pause()
        connection.publish("c.u", b"other")
        message = subscription.read(60)
        assert message.topic == "c.u", f"message {message.id} arrives in the pause"
        expect_nothing(subscription)
        control("--resume")
        assert [subscription.read(60).id for _ in range(1000)] == list(range(11, 1011))
        subscription.acknowledge(message)
        while control("--lag", "c.u") != "0\n":
            time.sleep(0.01)
        assert control("--lag") == "2990\n", "a paused message is acknowledged"
        expect(subscription, 1011, 3000)
    assert control("--lag") == "0\n"


async def aio() -> None:
    connection = await bk.aio.connect()
    async with await connection.subscribe("c.t", "x") as subscription:
        assert (await anext(subscription)).id == 1
        await asyncio.to_thread(pause)
        second = asyncio.ensure_future(anext(subscription))
        await asyncio.wait([second], timeout=0.3)
        assert not second.done()
        control("--resume")
        assert (await second).id == 2


logging.getLogger("bk").addHandler(logging.FileHandler(LOG))
if sys.argv[1] == "aio":
    asyncio.run(aio())
else:
    {"topic": topic, "pattern": pattern}[sys.argv[1]]()
