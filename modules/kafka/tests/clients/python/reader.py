"""reader.py LIBRARY ADDRESS TOPIC GROUP: a reader as tests/support/kafka_clients.py describes it."""

import asyncio
import sys

library, address, topic, group = sys.argv[1:]
OPTIONS = {"bootstrap_servers": address, "group_id": group, "auto_offset_reset": "earliest", "auto_commit_interval_ms": 200,
           "session_timeout_ms": 4000, "heartbeat_interval_ms": 300}


def show(records):
    sys.stdout.buffer.write(b"".join(b"%d %d %s\n" % record for record in records))
    sys.stdout.buffer.flush()


def show_batches(batches):
    show((r.partition, r.offset, r.value) for batch in batches.values() for r in batch)


def librdkafka():
    from confluent_kafka import Consumer
    consumer = Consumer({name.replace("_", "."): value for name, value in OPTIONS.items()} | {"enable.auto.offset.store": False, "check.crcs": True})
    consumer.subscribe([topic])
    while True:
        messages = [m for m in consumer.consume(1000, 0.05) if not m.error()]
        show((m.partition(), m.offset(), m.value()) for m in messages)
        assigned = {p.partition for p in consumer.assignment()}
        for last in {m.partition(): m for m in messages if m.partition() in assigned}.values():
            consumer.store_offsets(last)


def kafka_python():
    from kafka import KafkaConsumer
    consumer = KafkaConsumer(topic, **OPTIONS)
    while True:
        show_batches(consumer.poll(1000))


async def aiokafka():
    from aiokafka import AIOKafkaConsumer
    async with AIOKafkaConsumer(topic, **OPTIONS) as consumer:
        while True:
            show_batches(await consumer.getmany(timeout_ms=100))


{"librdkafka": librdkafka, "kafka-python": kafka_python, "aiokafka": lambda: asyncio.run(aiokafka())}[library]()
