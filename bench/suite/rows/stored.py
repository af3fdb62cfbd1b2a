"""A node with three million stored orders: memory usage, and recovery time after kill -9."""

import re
import time

import crema

from suite.bulk import bulk_load
from suite.figures import Metric, RowResult, at_most
from suite.load import Wrk, measure as run
from suite.servers import node
from suite.steady import wait_until_steady

ORDERS = 3_000_000
MIB = 2**20
WARM_UP_ORDERS, ACTIVE_ORDERS = 30_000, 100_000
SLEEPLESS = {"runtime.idleMs": 24 * 3600 * 1000, "runtime.activeMax": 10_000_000, "runtime.passivateAbove": 10_000_000}


def stored(bench):
    """The directory of a node with the stored orders. It is kept between runs, because filling it takes minutes. Rows add a few orders."""
    directory = bench.directory / f"stored-{bench.scaled(ORDERS)}"
    bench.once("stored", lambda: bulk_load(bench, directory, bench.scaled(ORDERS), keep=True))
    return directory


def private_bytes(crema_node):
    """The node's private resident memory. Excludes pages of the data file, which the kernel can reclaim."""
    with open(f"/proc/{crema_node.process.pid}/status", encoding="ascii") as status:
        return int(re.search(r"^RssAnon:\s*(\d+) kB", status.read(), re.M)[1]) * 1024


def active(crema_node):
    return sum(c["active"] for c in crema_node.get("/actuator/contexts").json())


def place_orders(crema_node, count):
    before = crema.total(crema_node, "orders")
    wrk = Wrk(crema_node.port, "post")
    try:
        crema.wait_until(lambda: crema.total(crema_node, "orders") >= before + count, 600, f"{count:,} more orders", pause_s=0.1)
        wrk.stop()
    finally:
        wrk.kill()
    crema.nothing_under_way(crema_node)


def settled_memory(crema_node):
    return wait_until_steady(lambda: private_bytes(crema_node), 0.005, 3, 60, "memory")


def active_cost(bench, directory):
    """Bytes an aggregate: how memory grows with those active, so that what a node takes anyway is left out."""
    with node(directory, {**SLEEPLESS, **bench.settings}, keep=True) as crema_node:
        place_orders(crema_node, bench.scaled(WARM_UP_ORDERS))
        bytes_before, active_before = settled_memory(crema_node), active(crema_node)
        place_orders(crema_node, bench.scaled(ACTIVE_ORDERS))
        bytes_after, active_after = settled_memory(crema_node), active(crema_node)
        bench.progress(f"memory: {active_after:,} aggregates are active")
        return (bytes_after - bytes_before) / (active_after - active_before)


def idle_memory(bench, directory):
    """(idle after work, just started, data file's share of the former) in bytes."""
    with node(directory, bench.settings, keep=True) as crema_node:
        started = crema_node.resident_bytes()
        # Read only the bulk-loaded orders: later numbers have gaps where a node was killed.
        run(crema_node.port, "get", bench.scaled(ORDERS), seconds=bench.seconds)
        run(crema_node.port, "post", seconds=bench.seconds)
        crema.nothing_under_way(crema_node)
        bench.progress("memory: waiting until the node is idle")
        crema.wait_until(lambda: active(crema_node) == 0, 300, "every aggregate is passivated", pause_s=0.5)
        idle = wait_until_steady(crema_node.resident_bytes, 0.02, 12, 180, "memory")
        return idle, started, idle - private_bytes(crema_node)


def measure_memory(bench):
    directory = stored(bench)
    idle, started, of_the_file = idle_memory(bench, directory)
    cost = active_cost(bench, directory)
    return RowResult("memory", [
        Metric("an active aggregate", "B", [cost], at_most(2000)),
        Metric("idle node", "MiB", [idle / MIB], at_most(250)),
        Metric("of which mapped files", "MiB", [of_the_file / MIB]),
        Metric("just started", "MiB", [started / MIB]),
    ], notes=[f"idle with {bench.scaled(ORDERS):,} stored orders, after {bench.seconds} s of GETs all over them and {bench.seconds} s of new orders"])


def kill_and_come_back(bench, directory):
    """Seconds from process start to readiness, after a kill under load."""
    with node(directory, bench.settings, keep=True) as crema_node:
        before = crema.total(crema_node, "orders")
        wrk = Wrk(crema_node.port, "post")
        try:
            crema.wait_until(lambda: crema.total(crema_node, "orders") > before + 1000, 60, "orders under load")
            crema_node.session.close()
            crema_node.kill9()
        finally:
            wrk.kill()
        begun = time.perf_counter()
        crema_node.launch()
        crema.wait_until(crema_node.is_ready_or_dead, 120, "readiness", pause_s=0.005)
        return time.perf_counter() - begun


def measure_ready(bench):
    directory = stored(bench)
    took = []
    for n in range(bench.rounds):
        took.append(kill_and_come_back(bench, directory))
        bench.progress(f"ready: round {n + 1} of {bench.rounds}: {took[-1]:.2f} s")
    return RowResult("ready", [Metric("after kill -9", "s", took, at_most(1))],
                     notes=[f"{bench.scaled(ORDERS):,} stored orders; their pages are in the kernel's cache, as after a crash of the process alone"])
