"""What an order causes when orders come one at a time, less what the idle system does. Flushes and writes are those of the whole machine."""

import http.client
import json
import pathlib
import random
import re
import statistics
import time

import crema
from suite.figures import MeasuredWrongly, Metric, RowResult, at_most
from suite.layouts import LAYOUTS, nodes_of
from suite.pairs import measure_in_turn
from suite.servers import disk_flushes, processor_s

PAUSE_S = 0.15
COUNTED = ("commits", "disk flushes", "network writes")
GOALS = {"one process": (3.1, 4.5, 1.1), "24 shards": (5, 12, 25), "microservices": (12, 14, 50)}


def tcp_writes():
    """So far, on the whole machine."""
    names, values = (line.split() for line in pathlib.Path("/proc/net/netstat").read_text().splitlines()[:2])
    return int(values[names.index("TCPOrigDataSent")])


def commits(nodes):
    return sum(float(count) for one in nodes
               for count in re.findall(r"^crema_journal_commit_seconds_count\S* (\S+)", one.get("/actuator/prometheus").text, re.M))


def processor_ms(nodes):
    return 1000 * sum(processor_s(one.process) for one in nodes)


def order(connection):
    """Returns its latency in ms."""
    body, began = json.dumps(crema.order_body(f"010{random.randrange(10 ** 8):08}")).encode(), time.perf_counter()
    connection.request("POST", "/orders", body, {"Content-Type": "application/json"})
    with connection.getresponse() as answer:
        if answer.read() and answer.status != 201:
            raise MeasuredWrongly(f"an order got {answer.status}")
    return 1000 * (time.perf_counter() - began)


def counts_per_pause(nodes, seconds, act):
    pauses, results = max(1, round(seconds / PAUSE_S)), []
    before, began = (commits(nodes), disk_flushes(nodes[0].data), tcp_writes(), processor_ms(nodes)), time.monotonic()
    for n in range(1, pauses + 1):
        results.append(act())
        time.sleep(max(0, began + n * PAUSE_S - time.monotonic()))
    after = disk_flushes(nodes[0].data), tcp_writes(), processor_ms(nodes)  # before the metrics are read
    return [(now - then) / pauses for now, then in zip((commits(nodes), *after), before)], results


def lone_orders(nodes):
    """A side for measure_in_turn: commits, syncs, network writes, processor time and latency."""
    def run(_number, seconds):
        connection = http.client.HTTPConnection("127.0.0.1", nodes[0].port)
        busy, latencies = counts_per_pause(nodes, seconds, lambda: order(connection))
        connection.close()
        time.sleep(1)  # for the control records of the last one
        idle, _ = counts_per_pause(nodes, seconds, lambda: None)
        busy[2] -= 2  # the client writes its head and its body
        return [*(with_order - without for with_order, without in zip(busy, idle)), statistics.median(latencies)]
    return run


def measure(bench):
    metrics = []
    for layout in LAYOUTS:
        with nodes_of(layout, bench) as nodes:
            rounds = measure_in_turn(bench, f"lone, {layout}", lone_orders(nodes))
        *counts, processor, latencies = map(list, zip(*(only for only, in rounds)))
        metrics += [Metric(f"{what}, {layout}", "", values, at_most(goal)) for what, values, goal in zip(COUNTED, counts, GOALS[layout])]
        metrics += [Metric(f"processor time, {layout}", "ms", processor), Metric(f"p50, {layout}", "ms", latencies)]
    return RowResult("lone", metrics)
