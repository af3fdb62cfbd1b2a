"""A node with three million stored orders: the recovery time after kill -9."""

import subprocess
import time

import crema

from suite.figures import MeasuredWrongly, Metric, RowResult, at_most
from suite.load import Wrk
from suite.servers import node

ORDERS = 3_000_000


def stored(bench):
    """The directory of a node with the stored orders. It is kept between runs, because filling it takes minutes. Each round adds a few."""
    orders = bench.scaled(ORDERS)
    directory = bench.directory / f"stored-{orders}"
    directory.mkdir(parents=True, exist_ok=True)
    bench.progress(f"ready: loading {orders:,} orders")
    ended = subprocess.run([bench.binary("bulk_load"), directory / "data", str(orders)])
    if ended.returncode != 0:
        raise MeasuredWrongly(f"bulk_load ended with {ended.returncode}; what it said is above")
    return directory


def kill_and_come_back(bench, directory):
    """Seconds from process start to readiness, after a kill under load."""
    with node(directory, bench.settings, keep=True) as crema_node:
        before = crema.total(crema_node, "orders")
        wrk = Wrk(crema_node.port, "post")
        try:
            crema.wait_until(lambda: crema.total(crema_node, "orders") > before + 1000, "orders under load")
            crema_node.session.close()
            crema_node.kill9()
        finally:
            wrk.kill()
        begun = time.perf_counter()
        crema_node.launch()
        crema.wait_until(crema_node.is_ready_or_dead, "readiness", deadline_s=120, pause_s=0.005)
        return time.perf_counter() - begun


def measure(bench):
    directory = stored(bench)
    took = []
    for n in range(bench.rounds):
        took.append(kill_and_come_back(bench, directory))
        bench.progress(f"ready: round {n + 1} of {bench.rounds}: {took[-1]:.2f} s")
    return RowResult("ready", [Metric("after kill -9", "s", took, at_most(1))],
                     notes=[f"{bench.scaled(ORDERS):,} stored orders; their pages are in the kernel's cache, as after a crash of the process alone"])
