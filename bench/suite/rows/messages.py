"""Durable messages between nodes: hotel bookings send messages to guests and hosts in another shard."""

import shutil
import time

import crema
from cluster import Cluster
from suite.figures import MeasuredWrongly, Metric, RowResult, at_least
from suite.load import measure as load
from suite.rows.scale import spread

SETTINGS = {"cluster.shards": 2, "cluster.replicas": 1, "runtime.outboxMax": 10_000_000}
NOTIFICATIONS_OF_A_BOOKING = 4


def leaving(node):
    """How many messages wait in the first shard."""
    return sum(context.get("outbox", 0) for context in node.get("/actuator/contexts?shard=0").json())


def measure_once(bench, cluster, number):
    """Builds up a backlog while the receiver is unavailable. Returns (messages received per second, messages handled per second)."""
    sender, receiver = cluster.nodes.values()
    receiver.stop()
    load(sender.port, "book", seed=number, seconds=bench.seconds)
    receiver.start()
    began, waiting = time.monotonic(), leaving(sender)
    crema.wait_until(lambda: leaving(sender) == 0, 300, "all messages have arrived")
    arrived_s = time.monotonic() - began
    crema.nothing_under_way(sender)
    handled_s = time.monotonic() - began
    expected = NOTIFICATIONS_OF_A_BOOKING * crema.total(sender, "books")
    crema.wait_until(lambda: crema.total(sender, "notifications") >= expected, 60, "all notifications are listed")
    if (told := crema.total(sender, "notifications")) != expected:
        raise MeasuredWrongly(f"{told} notifications instead of {expected}")
    bench.progress(f"messages: {waiting} in round {number} of {bench.rounds}")
    return waiting / arrived_s, waiting / handled_s


def measure(bench):
    directory = bench.directory / "messages"
    shutil.rmtree(directory, ignore_errors=True)
    cluster = Cluster(directory, "hotel", {**SETTINGS, **bench.settings}, names=["n1", "n2"])
    try:
        cluster.start()
        crema.wait_until(lambda: spread(cluster), 30, "each node leads a shard")
        arrived, handled = zip(*(measure_once(bench, cluster, n + 1) for n in range(bench.rounds)))
    finally:
        cluster.end()
        shutil.rmtree(directory, ignore_errors=True)
    return RowResult("messages", [Metric("durable at their receiver", "/s", list(arrived), at_least(40_000)),
                                  Metric("with their effect recorded", "/s", list(handled))])
