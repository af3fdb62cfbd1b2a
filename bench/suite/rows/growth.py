"""A million orders through the HTTP API: whether the last are slower than the first."""

import threading
import time

import crema

from suite.figures import MeasuredWrongly, Metric, RowResult, at_least
from suite.growth import throughput
from suite.load import Wrk, faultless, measure as run
from suite.pairs import measure_in_turn, ratios
from suite.servers import node

ORDERS, WINDOW = 1_000_000, 100_000
SAMPLE_S = 0.25
PARTS = ("orders", "payments", "drinks", "mypages", "orderinfos", "salePages")


def sample_until(crema_node, wrk, wanted, progress):
    """[(seconds, orders)] up to the count wanted."""
    begun, pause = time.perf_counter(), threading.Event()
    samples, shown = [(0.0, crema.total(crema_node, "orders"))], 0.0
    while samples[-1][1] < wanted:
        if not wrk.running():
            raise MeasuredWrongly("wrk exited early")
        pause.wait(SAMPLE_S)
        samples.append((time.perf_counter() - begun, crema.total(crema_node, "orders")))
        if samples[-1][0] - shown > 5:
            shown = samples[-1][0]
            progress(f"growth: {samples[-1][1]:,} of {wanted:,} orders after {shown:.0f} s")
    return samples


def wait_for_all_parts(crema_node):
    """Drinks, views and notifications are created after the response."""
    crema.wait_until(lambda: len({crema.total(crema_node, part) for part in PARTS}) == 1, "every order has all its parts", deadline_s=600, pause_s=0.5)
    crema.barrier(crema_node)


def against_empty_node(bench, full):
    """By turns, because the machine's speed may change between the first orders and the last."""
    def on_empty(number, seconds):
        with node(bench.directory / "empty", bench.settings) as empty:
            return run(empty.port, "post", seed=number, seconds=seconds)

    def on_full(number, seconds):
        load = run(full.port, "post", seed=number + 2, seconds=seconds)  # the stored orders have seed 1
        wait_for_all_parts(full)
        return load
    return ratios(measure_in_turn(bench, "growth", on_empty, on_full))


def measure(bench):
    wanted, window = bench.scaled(ORDERS), bench.scaled(WINDOW)
    with node(bench.directory / "growth", bench.settings) as crema_node:
        wrk = Wrk(crema_node.port, "post")
        try:
            samples = sample_until(crema_node, wrk, wanted, bench.progress)
            load = faultless(wrk.stop())
        finally:
            wrk.kill()
        wait_for_all_parts(crema_node)
        afterwards = against_empty_node(bench, crema_node)
    first, last = throughput(samples, samples[0][1], window), throughput(samples, wanted - window, wanted)
    return RowResult("growth", [
        Metric(f"last {window:,} / first", "", [last / first], at_least(0.9)),
        Metric(f"first {window:,}", "/s", [first]),
        Metric(f"last {window:,}", "/s", [last]),
        Metric("orders afterwards / an empty node", "", afterwards),
        Metric("p99 of all", "ms", [load.p99_ms]),
        Metric("maximum latency", "ms", [load.max_ms]),
    ])
