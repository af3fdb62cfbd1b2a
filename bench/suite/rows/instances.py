"""The best-known experiment of the original cafeteria: a slow payment service behind a circuit breaker is scaled out.

As in the original, one payment instance handles ten concurrent calls. Each shard has its own instance, so three nodes with three shards
have three.
"""

import random
import shutil
import threading
import time

import crema
from cluster import Cluster
from suite.figures import Metric, RowResult, at_least
from suite.rows.scale import spread

INSTANCES = (1, 3, 5)
CUSTOMERS = 100
SETTINGS = {
    "payment.slow.minMs": 400,
    "payment.slow.maxMs": 620,
    "payment.bulkhead.callTimeoutMs": 610,
    "payment.bulkhead.failureRatePercent": 30,
    "payment.bulkhead.maxConcurrent": 10,
    "payment.bulkhead.maxQueued": 0,
}


def order(nodes, number, until, answers):
    """Places orders sequentially, with pauses of up to a second, as siege does."""
    rng = random.Random(number)
    while time.monotonic() < until:
        node = rng.choice(nodes)
        answers.append(node.post("/orders", json=crema.order_body(f"010{rng.randrange(10**8):08}")).status_code)
        time.sleep(rng.random())


def measure_with(bench, instances):
    """Returns (share of orders accepted, orders accepted per second)."""
    directory = bench.directory / "instances"
    shutil.rmtree(directory, ignore_errors=True)
    cluster = Cluster(directory, settings={**SETTINGS, **bench.settings, "cluster.shards": instances}, names=[f"n{i + 1}" for i in range(instances)])
    try:
        cluster.start()
        nodes, answers = list(cluster.nodes.values()), []
        if instances > 1:
            crema.wait_until(lambda: spread(cluster), 30, "each node leads a shard")
        until = time.monotonic() + 2 * bench.seconds
        customers = [threading.Thread(target=order, args=(nodes, number, until, answers)) for number in range(CUSTOMERS)]
        for customer in customers:
            customer.start()
        for customer in customers:
            customer.join()
    finally:
        cluster.end()
        shutil.rmtree(directory, ignore_errors=True)
    taken = answers.count(201)
    bench.progress(f"instances: {instances} accepted {taken} of {len(answers)} orders")
    return taken / len(answers), taken / (2 * bench.seconds)


def measure(bench):
    figures = {instances: measure_with(bench, instances) for instances in INSTANCES}
    metrics = []
    for instances, (available, taken) in figures.items():
        metrics.append(Metric(f"orders accepted by {instances}", "%", [100 * available]))
        metrics.append(Metric(f"orders accepted by {instances} per second", "/s", [taken]))
    metrics.append(Metric("orders accepted by five / by one", "", [figures[5][1] / figures[1][1]], at_least(2)))
    return RowResult("instances", metrics)
