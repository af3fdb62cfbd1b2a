"""Kafka clients: catch-up throughput compared with a Kafka broker, event latency for a waiting reader, and a reader's effect on order
throughput."""

import contextlib
import os
import shutil
import statistics
import subprocess
import time

import crema
from kafka_clients import address_of, java, listening, use_python_clients

from suite import load
from suite.figures import MeasuredWrongly, Metric, RowResult, at_least, at_most
from suite.pairs import measure_in_turn
from suite.servers import node, processor_s, running

ORDERS = 250_000
AGE_MS_MAX = 1000  # the maximum event age for a reader that keeps up


@contextlib.contextmanager
def broker(directory):
    """Yields the broker's address."""
    port, controller = crema.free_port(), f"127.0.0.1:{crema.free_port()}"
    shutil.rmtree(directory, ignore_errors=True)
    directory.mkdir(parents=True)
    file = directory / "server.properties"
    file.write_text(f"process.roles=broker,controller\nnode.id=1\ncontroller.quorum.voters=1@{controller}\ncontroller.listener.names=CONTROLLER\n"
                    f"listeners=PLAINTEXT://127.0.0.1:{port},CONTROLLER://{controller}\nlog.dirs={directory}/log\nnum.partitions=8\n")
    subprocess.run([*java("tools", "kafka.tools.StorageTool"), "format", "-t", "crema-benchmark", "-c", file], check=True, capture_output=True)
    try:
        with running([*java("tools", "kafka.Kafka", ["-Xms1G", "-Xmx1G"]), file]):
            crema.await_listener(port)
            yield f"127.0.0.1:{port}"
    finally:
        shutil.rmtree(directory)


def tell(reader, *words):
    print(*words, file=reader.stdin, flush=True)


def result_of(reader):
    """Returns the number of events, and events per second."""
    count, seconds = map(float, reader.stdout.readline().split())
    return count, count / seconds


def catch_up(bench, reader, own):
    while crema.total(own, "orders") < bench.scaled(ORDERS):
        load.measure(own.port, "post", seconds=1)
    crema.barrier(own)
    with broker(bench.directory / "broker") as other:
        tell(reader, "copy", address_of(own), other)
        events, _ = result_of(reader)

        def read(address):
            tell(reader, "read", address)
            count, rate = result_of(reader)
            if count != events:
                raise MeasuredWrongly(f"{address} gave {count} of {events} events")
            return rate

        for _ in range(10):  # JIT warm-up of the broker and the client
            read(other)
        return events, measure_in_turn(bench, "kafka, behind", lambda *_: read(other), lambda *_: read(address_of(own)))


def delay_ms(own):
    """Each order is sent right after the previous order's event, so it waits for nearly all of feed.lingerMs."""
    use_python_clients()
    from confluent_kafka import Consumer, TopicPartition
    with contextlib.closing(Consumer({"bootstrap.servers": address_of(own), "group.id": "bench", "enable.auto.commit": False})) as consumer:
        consumer.assign([TopicPartition("cafeteria.order", p, consumer.get_watermark_offsets(TopicPartition("cafeteria.order", p))[1]) for p in range(8)])
        delays = []
        for _ in range(200):
            order_id = crema.place(own)
            answered = time.perf_counter()
            message = consumer.poll(10)
            delays.append(1000 * (time.perf_counter() - answered))
            if message is None or int(message.key()) != order_id:
                raise MeasuredWrongly(f"the event of order {order_id} did not arrive")
        return statistics.median(delays)


def orders(bench, reader, seed, seconds):
    """Measures a new node: orders per second, orders per second of its CPU time, the reader's share, and the median event age.

    Without a reader, the node has no listener.
    """
    with node(bench.directory / "followed", {**(listening() if reader else {}), **bench.settings}) as own:
        if reader:
            tell(reader, "follow", address_of(own))
            reader.stdout.readline()
        node_s, reader_s = processor_s(own.process), processor_s(reader) if reader else 0
        done = load.measure(own.port, "post", seed=seed, seconds=seconds)
        rates = done.per_second, done.requests / (processor_s(own.process) - node_s)
        if not reader:
            return rates
        share = (processor_s(reader) - reader_s) / done.seconds / os.cpu_count()
        crema.barrier(own)
        tell(reader, "end")
        missed, age_ms, oldest_ms = map(int, reader.stdout.readline().split())
        if missed or oldest_ms > AGE_MS_MAX:
            raise MeasuredWrongly(f"the reader did not keep up: it missed {missed} events, and got one after {oldest_ms} ms")
        return *rates, share, age_ms


def measure(bench):
    with running(java("java", "Measured", []), stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as reader:
        with node(bench.directory / "read", {**listening(), **bench.settings}) as own:
            events, behind = catch_up(bench, reader, own)
            delays = [delay_ms(own) for _ in range(bench.rounds)]
        for _ in range(5):  # JIT warm-up of the code that a waiting reader runs
            orders(bench, reader, 0, bench.seconds)
        beside = measure_in_turn(bench, "kafka, orders", lambda *round_: orders(bench, None, *round_), lambda *round_: orders(bench, reader, *round_))
    return RowResult("kafka", [
        Metric("catch-up read throughput / a Kafka broker's", "×", [own / other for other, own in behind], at_least(0.5)),
        Metric("catch-up read throughput", "/s", [own for _, own in behind]),
        Metric("from the answer to a waiting reader", "ms", delays, at_most(10)),
        Metric("orders with a reader / without", "×", [read[0] / alone[0] for alone, read in beside], at_least(0.95)),
        Metric("the same by the node's processor time", "×", [read[1] / alone[1] for alone, read in beside]),
        Metric("the reader's own share of all processors", "%", [100 * read[2] for _, read in beside]),
        Metric("from an event's recording to that reader", "ms", [read[3] for _, read in beside]),
    ], notes=[f"{events:,.0f} events in 8 partitions; the reader runs on the same processors"])
