"""What shards and nodes cost, by processor time and by counts. Quotas would measure their own stalls."""

import contextlib
import functools
import pathlib
import re
import time

import crema
from suite.figures import Metric, RowResult, at_least, at_most
from suite.layouts import sharded_cluster, spread
from suite.load import Wrk, faultless
from suite.pairs import measure_in_turn
from suite.servers import disk_flushes, node, processor_s

FEW, MANY = 3, 24
SHARDS = (FEW, 6, 12, MANY)
MIB = 1 << 20


def standalone(bench, name, binary):
    return node(bench.directory / name, bench.settings, make=functools.partial(crema.Node, binary=binary))


def threads_of(one):
    return list(pathlib.Path(f"/proc/{one.process.pid}/task").iterdir())


def counts_of(nodes, switches):
    """Totals so far. The flushes are those of the whole disk. `switches`: by thread, so that one that ends takes no count with it."""
    for thread in (thread for one in nodes for thread in threads_of(one)):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            switches[thread] = sum(map(int, re.findall(r"ctxt_switches:\s+(\d+)", (thread / "status").read_text())))
    return {"processor time": 1e6 * sum(processor_s(one.process) for one in nodes), "disk flushes": disk_flushes(nodes[0].data),
            "context switches": sum(switches.values())}


def orders_of(nodes):
    """A side for measure_in_turn: 100 connections to each node. Its result has the counts for one order."""
    def run(number, seconds):
        switches = {}
        before = counts_of(nodes, switches)
        loads = [Wrk(one.port, "post", seed=10 * number + i, seconds=seconds) for i, one in enumerate(nodes)]
        results = [faultless(load.result()) for load in loads]
        orders = sum(result.requests for result in results)
        return {**{name: (count - before[name]) / orders for name, count in counts_of(nodes, switches).items()},
                "orders": sum(result.per_second for result in results)}
    return run


def idle_state_of(cluster):
    """A side, likewise. Its result is the mean of the nodes."""
    def run(_number, seconds):
        nodes = cluster.running()
        before = sum(processor_s(one.process) for one in nodes)
        time.sleep(seconds)
        totals = {"processor time of an idle node": 100 * (sum(processor_s(one.process) for one in nodes) - before) / seconds,
                  "threads of a node": sum(len(threads_of(one)) for one in nodes),
                  "memory of an idle node": sum(one.resident_bytes() for one in nodes) / MIB,
                  "an empty data directory": sum(file.stat().st_blocks * 512 for one in nodes for file in one.data.rglob("*")) / MIB}
        return {name: total / len(nodes) for name, total in totals.items()}
    return run


def failover_of(cluster):
    """A side, likewise: from the death of an order's leader until the same order is accepted."""
    def run(number, _seconds):
        phone, shards = f"0101234{number:04}", cluster.status(cluster.nodes["n1"])["shards"]
        leader = cluster.nodes[shards[crema.place(cluster.nodes["n1"], phone) % len(shards)]["leader"]]
        survivor = next(one for one in cluster.running() if one is not leader)
        leader.kill9()
        began = time.monotonic()
        crema.wait_until(lambda: survivor.post("/orders", json=crema.order_body(phone)).status_code == 201, "an order")
        took = time.monotonic() - began
        leader.start()
        crema.wait_until(lambda: spread(cluster), "the leaders are balanced", pause_s=0.2)
        return {"from a leader's death to the next order": took}
    return run


def compare(rounds, name, unit, goal, label=None):
    """The first and the last side of each round."""
    label = label or name
    return [Metric(f"{label}, {FEW} shards", unit, [r[0][name] for r in rounds]),
            Metric(f"{label}, {MANY} shards", unit, [r[-1][name] for r in rounds]),
            Metric(f"{label}, {MANY} / {FEW} shards", "", [r[-1][name] / r[0][name] for r in rounds], goal and at_most(goal))]


def cost_of_shards(bench):
    """Returns the metrics, and the processor time of an order by the number of shards."""
    with contextlib.ExitStack() as running:
        clusters = [running.enter_context(sharded_cluster(bench, 3, crema.BINARY, shards)) for shards in SHARDS]
        ends = (clusters[0], clusters[-1])
        idle = measure_in_turn(bench, "scale, idle", *map(idle_state_of, ends))
        busy = measure_in_turn(bench, "scale, orders", *(orders_of(cluster.running()) for cluster in clusters))
        failovers = measure_in_turn(bench, "scale, failover", *map(failover_of, ends))
    metrics = [*compare(busy, "processor time", "µs", 1.3, "processor time of an order"),
               *compare(busy, "disk flushes", "", 1.2, "disk flushes for an order"),
               *compare(busy, "context switches", "", None, "context switches for an order"),
               *compare(idle, "threads of a node", "", 1),
               *compare(idle, "memory of an idle node", "MiB", 1.3),
               *compare(idle, "an empty data directory", "MiB", 1.5),
               *compare(idle, "processor time of an idle node", "%", 1.2),
               *compare(failovers, "from a leader's death to the next order", "s", 1.5)]
    return metrics, [(shards, Metric("", "", [r[i]["processor time"] for r in busy]).median) for i, shards in enumerate(SHARDS)]


def gain_of_nodes(bench):
    with standalone(bench, "alone", crema.BINARY) as alone, sharded_cluster(bench, 6, crema.BINARY) as six:
        rounds = measure_in_turn(bench, "scale, six nodes", orders_of([alone]), orders_of(six.running()))
    return [Metric("six nodes / standalone, by processor time", "", [6 * one["processor time"] / all_six["processor time"] for one, all_six in rounds],
                   at_least(3.2))]


def against_before(bench):
    with contextlib.ExitStack() as running:
        programs = {"before": bench.before, "now": crema.BINARY}
        sides = [[running.enter_context(standalone(bench, name, binary))] for name, binary in programs.items()]
        sides += [running.enter_context(sharded_cluster(bench, 3, binary)).running() for binary in programs.values()]
        rounds = measure_in_turn(bench, "scale, before", *map(orders_of, sides))
    return [Metric(f"orders of {name} / before", "", [r[i + 1]["orders"] / r[i]["orders"] for r in rounds], at_least(1))
            for name, i in (("a standalone node", 0), (f"{FEW} shards", 2))]


def measure(bench):
    metrics, by_shards = cost_of_shards(bench)
    return RowResult("scale", [*metrics, *gain_of_nodes(bench), *(against_before(bench) if bench.before else [])], detail={"processor time": by_shards})
