"""The effect on customers when nodes of a sharded cluster fail. With --before, both programs are measured alternately."""

import concurrent.futures
import time

import requests

import crema
from suite.figures import Metric, RowResult, at_least, at_most
from suite.rows.scale import sharded_cluster

SLOW_S = 0.5


def orders(doors, count, per_second):
    """Sends `count` orders from different customers at a fixed rate. Returns (accepted, start time, end time) for each."""
    def order(number):
        began = time.monotonic()
        answer = requests.post(doors[number % len(doors)].base + "/orders", json=crema.order_body(f"010{number:08}"), timeout=30)
        return answer.status_code == 201, began, time.monotonic()

    start, sent = time.monotonic(), []
    with concurrent.futures.ThreadPoolExecutor(count) as pool:
        for number in range(count):
            time.sleep(max(0, start + number / per_second - time.monotonic()))
            sent.append(pool.submit(order, number))
    return [one.result() for one in sent]


def taken_without_a_shard(bench, binary):
    """The percentage of accepted orders. Only shard 0 has replicas on both n1 and n3."""
    with sharded_cluster(bench, 5, binary) as cluster:
        for name in ("n1", "n3"):
            cluster.nodes[name].kill9()
        orders(cluster.running(), 10, 5)  # meanwhile shard 2 elects a leader
        seen = orders(cluster.running(), 1000, 100)
    return 100 * sum(taken for taken, *_ in seen) / len(seen)


def trouble_after_a_kill(bench, binary):
    """Seconds until the end of the last order that is slow or fails."""
    with sharded_cluster(bench, 3, binary) as cluster:
        orders(cluster.running(), 30, 30)
        died = time.monotonic()
        cluster.nodes["n1"].kill9()
        seen = orders(cluster.running(), 350, 50)
    return max((ended for taken, began, ended in seen if not taken or ended - began > SLOW_S), default=died + SLOW_S) - died


def measure(bench):
    metrics = []
    for name, unit, run, goal in (("orders accepted while one of five shards is down", "%", taken_without_a_shard, at_least(78)),
                                  ("from a kill to the last slow order", "s", trouble_after_a_kill, at_most(1.5))):
        now, then = [], []
        for n in range(bench.rounds):
            if bench.before:
                then.append(run(bench, bench.before))
            now.append(run(bench, crema.BINARY))
            bench.progress(f"outage, {name}: round {n + 1} of {bench.rounds}")
        metrics += [Metric(name, unit, now, goal), *([Metric(f"{name}, before", unit, then)] if then else [])]
    return RowResult("outage", metrics)
