"""A three-node cluster on this machine, compared with a standalone node: the cost of an order, and the recovery time after a node is
lost."""

import contextlib
import itertools
import shutil
import statistics
import time

import crema
from cluster import Cluster, shards_led
from suite.bulk import bulk_load
from suite.cost import processor_s
from suite.figures import Metric, RowResult, at_least, at_most
from suite.load import Wrk, measure as run
from suite.pairs import measure_in_turn
from suite.servers import node

STORED = 1_000_000


@contextlib.contextmanager
def three_nodes(bench, name, settings=None):
    directory = bench.directory / name
    shutil.rmtree(directory, ignore_errors=True)
    made = Cluster(directory, settings={**bench.settings, **(settings or {})})
    try:
        yield made.start()
    finally:
        made.end()
        shutil.rmtree(directory, ignore_errors=True)


def cost_us(nodes, load):
    """(load's result, processor time of an order on each node)."""
    before = [processor_s(n.process.pid) for n in nodes]
    result = load()
    return result, [(processor_s(n.process.pid) - then) * 1e6 / result.requests for n, then in zip(nodes, before)]


def measure(bench):
    with node(bench.directory / "alone", bench.settings) as alone, three_nodes(bench, "cluster") as cluster:
        leader = cluster.leader()
        busy, quiet = [], []
        for connections, pairs in ((100, busy), (1, quiet)):
            def post(nodes, port, n, seconds, connections=connections):
                return cost_us(nodes, lambda: run(port, "post", seed=n, connections=connections, seconds=seconds))
            pairs += measure_in_turn(bench, f"cluster, {connections} connections", lambda n, s: post([alone], alone.port, n, s),
                                     lambda n, s: post([leader, *cluster.followers()], leader.port, n, s))
    return RowResult("cluster", [
        Metric("processor time of an order / standalone", "", [sum(own[1]) / one[1][0] for one, own in busy], at_most(2.2)),
        Metric("processor time on a follower / standalone", "", [sum(own[1][1:]) / 2 / one[1][0] for one, own in busy], at_most(0.2)),
        Metric("orders / standalone", "", [own[0].per_second / one[0].per_second for one, own in busy]),
        Metric("orders", "/s", [own[0].per_second for _, own in busy]),
        Metric("p50 of a single customer / standalone", "", [own[0].p50_ms / one[0].p50_ms for one, own in quiet], at_most(1.8)),
        Metric("p50 of a single customer", "ms", [own[0].p50_ms for _, own in quiet]),
    ])


def measure_failover(bench):
    """The time from kill -9 of the leader to the response to an order that is sent immediately to another node."""
    took = []
    with three_nodes(bench, "failover") as cluster:
        for n in range(4 * bench.rounds):
            leader, (asked, _) = cluster.leader(), cluster.followers()
            crema.place(asked)
            leader.kill9()
            begun = time.perf_counter()
            crema.place(asked)
            took.append(time.perf_counter() - begun)
            bench.progress(f"failover: {n + 1} of {4 * bench.rounds}: {took[-1]:.2f} s")
            leader.start()
            cluster.wait_for_members(cluster.nodes)
    return RowResult("failover", [Metric("until an order is answered", "s", took, at_most(2))])


def median_ms(nodes, phone, seconds):
    """Of one customer, who orders at these nodes in turn, with pauses."""
    took, end = [], time.perf_counter() + seconds
    for asked in itertools.cycle(nodes):
        if (begun := time.perf_counter()) > end:
            return statistics.median(took) * 1000
        crema.place(asked, phone)
        took.append(time.perf_counter() - begun)
        time.sleep(0.05)


def measure_slow_disk(bench):
    """The latency of shard 1, before each sync of its leader n2 begins to take 350 ms, and from ten seconds later."""
    pairs = []
    with three_nodes(bench, "slowdisk", {"cluster.shards": 3, "faults.enabled": "true"}) as cluster:
        n1, n2, n3 = cluster.nodes.values()
        crema.wait_until(n1.is_ready, 60, "readiness")
        phone = next(phone for n in itertools.count() if crema.place(n1, phone := f"010{n:08}") % 3 == 1)
        for n in range(bench.rounds):
            crema.wait_until(lambda: shards_led(n2) == {1}, 60, "n2 leads its shard", pause_s=0.5)
            before = median_ms([n1, n3], phone, bench.seconds)
            crema.run("fault", "add", "node/n2", "--kind", "slow-disk", "--delay", "350", "--for", "10m", "--url", n1.base).check_returncode()
            median_ms([n1, n3], phone, 10)
            pairs.append((before, median_ms([n1, n3], phone, bench.seconds)))
            crema.run("fault", "clear", "--url", n1.base).check_returncode()
            n2.restart()  # each relapse would keep leadership away for longer
            bench.progress(f"slowdisk: {n + 1} of {bench.rounds}")
    return RowResult("slowdisk", [
        Metric("p50 after 10 s / before", "", [after / before for before, after in pairs], at_most(2)),
        Metric("p50 after 10 s", "ms", [after for _, after in pairs]),
    ])


def measure_newcomer(bench):
    """The time from the start of a node with an empty directory until it is a voter, under load."""
    orders, directory = bench.scaled(STORED), bench.directory / "newcomer"
    shutil.rmtree(directory, ignore_errors=True)
    cluster = Cluster(directory, settings=bench.settings)
    first, second, _ = cluster.nodes.values()
    bulk_load(bench, first.directory, orders, keep=True)
    del first.settings["cluster.join"]
    try:
        first.start()
        before = run(first.port, "post", seconds=bench.seconds)
        second.settings["cluster.join"] = first.settings["cluster.listen"]
        customers = Wrk(first.port, "post", seed=2)
        begun = time.perf_counter()
        second.launch()
        crema.wait_until(lambda: list(cluster.roles(first).values()).count("follower") == 1, 600, "the new node votes", pause_s=0.1)
        took = time.perf_counter() - begun
        meanwhile = customers.stop()
    finally:
        cluster.end()
        shutil.rmtree(directory, ignore_errors=True)
    return RowResult("newcomer", [
        Metric("until the new node is a voter", "s", [took], at_most(60)),
        Metric("orders meanwhile / before", "", [meanwhile.per_second / before.per_second], at_least(0.8)),
    ], notes=[f"{orders:,} stored orders"])
