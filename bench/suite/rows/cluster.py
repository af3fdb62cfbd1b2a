"""A three-node cluster on this machine, compared with a standalone node: the cost of an order, and the recovery time after a node is
lost."""

import contextlib
import shutil
import time

import crema
from cluster import Cluster
from suite.cost import processor_s
from suite.figures import Metric, RowResult, at_most
from suite.load import measure as run
from suite.pairs import measure_in_turn
from suite.servers import node


@contextlib.contextmanager
def three_nodes(bench, name):
    directory = bench.directory / name
    shutil.rmtree(directory, ignore_errors=True)
    made = Cluster(directory, settings=bench.settings)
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
