"""python_worker.py CLIENT TOPIC COUNT WINDOW: prints the jobs that it finishes a second.

One worker reads and acknowledges each job separately. CLIENT is "blocking" for bk, "aio"
for bk.aio, or "pull" or "push" for those consumers of nats.py, whose server is at
$NATS_URL. The time runs from connecting until the server has all acknowledgements.
It excludes creating the subscription or the consumer.
"""

import asyncio
import importlib
import os
import sys
import time
from typing import Any

import bk
import bk.aio

nats = importlib.import_module("nats")
client, topic = sys.argv[1:3]
count, window = map(int, sys.argv[3:])
left = count


def is_last(data: bytes) -> bool:
    global left
    assert data
    left -= 1
    return left == 0


def use_blocking() -> None:
    def handle(job: bk.Job) -> None:
        if is_last(job.data):
            worker.stop()

    with bk.connect() as cluster, cluster.work(topic, client, window=window) as worker:
        worker.run(handle)


async def use_aio() -> None:
    async def handle(job: bk.aio.Job) -> None:
        if is_last(job.data):
            worker.stop()

    async with bk.aio.connect() as cluster:
        async with cluster.work(topic, client, window=window) as worker:
            await worker.run(handle)


async def create_consumer() -> None:
    config = nats.js.api.ConsumerConfig(durable_name=client, filter_subject=topic)
    if client == "push":
        config.deliver_subject, config.deliver_group = f"deliver.{topic}", client
        config.max_ack_pending = window
    connection = await nats.connect(os.environ["NATS_URL"])
    jetstream = connection.jetstream()
    stream = await jetstream.find_stream_name_by_subject(topic)
    await jetstream.add_consumer(stream, config)
    await connection.close()


async def use_nats() -> None:
    async def handle(job: Any) -> None:
        await job.ack()
        if is_last(job.data):
            done.set()

    connection, done = await nats.connect(os.environ["NATS_URL"]), asyncio.Event()
    jetstream = connection.jetstream()
    if client == "push":
        worker = await jetstream.subscribe(topic, client, handle, manual_ack=True)
        await done.wait()
    else:
        worker = await jetstream.pull_subscribe(topic, client)
        while left:
            for job in await worker.fetch(min(window, left)):
                await handle(job)
    while (await worker.consumer_info()).num_ack_pending:
        pass
    await connection.close()


if client in ("push", "pull"):
    asyncio.run(create_consumer())
began = time.monotonic()
if client == "blocking":
    use_blocking()
else:
    asyncio.run(use_aio() if client == "aio" else use_nats())
print(count / (time.monotonic() - began))
