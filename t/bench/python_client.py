"""python_client.py TASK FILE NAME [BROKER]: prints the processor time per message in µs.

A writing task stores the lines of FILE in the log or topic NAME, and a reading task
compares what it gets with them. With BROKER, confluent-kafka does the task. The time
covers all threads of the client, from connecting to closing.

The task "receive" acknowledges once per batch, and "ack" receives and acknowledges
each message singly. confluent-kafka records its position as part of each call.
The task "tag" publishes each line with its number in a header.
"""

import gc
import importlib
import sys
import time
from typing import Any

import bk

BATCH = 500


def use_bk(task: str, lines: list[bytes], name: str) -> None:
    with bk.connect() as cluster:
        if task == "read":
            with cluster.read_log(name) as stream:
                for line, item in zip(lines, stream, strict=True):
                    assert item.data == line
        elif task == "receive":
            with cluster.subscribe(name, task) as subscription:
                for start in range(0, len(lines), BATCH):
                    for line, message in zip(lines[start:start + BATCH], subscription):
                        assert message.data == line
                    subscription.acknowledge(message)
        elif task == "ack":
            with cluster.subscribe(name, task) as subscription:
                for line, message in zip(lines, subscription):
                    assert message.data == line
                    subscription.acknowledge(message)
        elif task == "tag":
            with cluster.write_topic(name) as appender:
                for number, line in enumerate(lines):
                    appender.submit(line, headers={"id": str(number)})
        else:
            with (cluster.write_log(name, ensemble=1) if task == "append"
                  else cluster.write_topic(name)) as appender:
                for line in lines:
                    appender.submit(line)


def produce(kafka: Any, lines: list[bytes], name: str, broker: str, task: str) -> None:
    producer = kafka.Producer({"bootstrap.servers": broker, "acks": "all",
                               "queue.buffering.max.messages": len(lines),
                               "delivery.report.only.error": True})
    producer.list_topics(name)
    if task == "tag":
        for number, line in enumerate(lines):
            producer.produce(name, line, headers={"id": str(number)})
    else:
        for line in lines:
            producer.produce(name, line)
    assert producer.flush() == 0


def consume(kafka: Any, lines: list[bytes], name: str, broker: str, task: str) -> None:
    commits = task != "read"
    consumer = kafka.Consumer({"bootstrap.servers": broker, "group.id": name,
                               "enable.auto.commit": commits,
                               "enable.auto.offset.store": commits,
                               "fetch.queue.backoff.ms": 10})
    consumer.assign([kafka.TopicPartition(name, 0, 0)])
    expected, left = iter(lines), len(lines)
    if task == "ack":
        for line in expected:
            assert consumer.poll().value() == line
        left = 0
    while left:
        batch = consumer.consume(min(left, BATCH))
        for message, line in zip(batch, expected):
            assert message.value() == line
        left -= len(batch)
    consumer.close()


def main(task: str, path: str, name: str, broker: str = "") -> None:
    kafka = broker and importlib.import_module("confluent_kafka")
    with open(path, "rb") as file:
        lines = file.read().splitlines()
    gc.freeze()  # Neither side pays for scanning the input.
    began = time.process_time()
    if not kafka:
        use_bk(task, lines, name)
    elif task in ("append", "publish", "tag"):
        produce(kafka, lines, name, broker, task)
    else:
        consume(kafka, lines, name, broker, task)
    print(1e6 * (time.process_time() - began) / len(lines))


main(*sys.argv[1:])
