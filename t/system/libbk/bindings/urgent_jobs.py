"""Checks the setting priority, in the cluster of t/system/hub-sub/jobs/priority.bats."""

import asyncio

import bk
import bk.aio
from checks import fails

ORDER = ["very urgent, really", "normal", "bulk"]
EXPECTED = [topic for topic in ORDER for _ in range(5)]

connection = bk.connect()
for topic in reversed(ORDER):
    connection.subscribe(topic, "retainer").close()
for topic in reversed(EXPECTED):
    connection.publish(topic, b"job")

# The worker's own topic comes last, and `seek` applies to every topic.
with connection.work("bulk", "blocking", priority=ORDER[:2], seek="start") as worker:
    for topic in EXPECTED:
        with worker.take(60) as job:
            assert job.topic == topic, (job.topic, topic)


async def work_with_aio() -> None:
    async with await bk.aio.connect() as c, await c.work(
            "normal", "aio", priority=tuple(ORDER), window=4, seek="start") as worker:
        for topic in EXPECTED:
            job = await worker.take(60)
            assert job.topic == topic, (job.topic, topic)
            job.finish()


asyncio.run(work_with_aio())

with fails(TypeError, text="a list of topics"):
    connection.work("a", "s", priority="b")
with fails(bk.InvalidError, text="listed twice"):
    connection.work("a", "s", priority=["b", "b"])
with fails(bk.InvalidError, text="1000 bytes"):
    connection.work("a", "s", priority=["b" * 1001])
with fails(bk.InvalidError, text="with a pattern"):
    connection.work("a*", "s", priority=["b"], pattern=True)
with fails(bk.InvalidError, text="no such setting"):
    connection.subscribe("a", "s", priority=["b"])
