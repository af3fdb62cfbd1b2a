"""Ten thousand calls that wait for a slow provider: their threads and memory, and their effect on cash sales in the same café."""

import dataclasses
import functools
import os

import crema
from sandbox import Sandbox

from suite import load
from suite.figures import MeasuredWrongly, Metric, RowResult, at_least, at_most
from suite.pairs import measure_in_turn
from suite.rows.paid import BASKET, cafe, paying
from suite.servers import allow_open_files

CALLS = 10_000
DELAY_MS = 2000
HELD_MS = 60_000  # the maximum call timeout
DEFAULT_PLACES = 256
SPARE_S = 3  # to place the orders, and to read the node's figures
OTHER_FILES = 1000


@dataclasses.dataclass(frozen=True)
class Round:
    more_threads: int
    more_mb: float
    sales_per_second: float


def threads(of):
    return len(os.listdir(f"/proc/{of.process.pid}/task"))


def calls_waiting(of):
    return of.get("/actuator/calls?context=stripe").json()["services"][0]["waiting"]


def measure_once(bench, orders, delay_ms, settings, holds, seed, seconds):
    """A new node takes the orders. `holds(node, provider)` must become true, and still be true after the sales."""
    with Sandbox(bench.directory / "sandbox") as provider:
        provider.faults(delayMs=delay_ms)
        with cafe(bench.directory / "waiting", {**paying(provider), **settings, **bench.settings}) as own:
            threads_before, bytes_before = threads(own), own.resident_bytes()
            load.measure(own.port, "orders", "/orders", orders, seed=seed, seconds=60, order=BASKET)
            crema.wait_until(lambda: holds(own, provider), 60, "the expected number of calls", pause_s=0.1)
            more = threads(own) - threads_before, (own.resident_bytes() - bytes_before) / 1e6
            sales = load.measure(own.port, "post", seed=seed, seconds=seconds, order={**BASKET, "paymentMethod": "Cash"})
            if not holds(own, provider):
                raise MeasuredWrongly("too few calls were still waiting after the sales")
            return Round(*more, sales.per_second)


def measure(bench):
    calls = bench.scaled(CALLS)
    if allow_open_files(calls + OTHER_FILES) < calls + OTHER_FILES:
        raise MeasuredWrongly(f"{calls + OTHER_FILES} open files are needed: raise `ulimit -Hn`")
    answered_meanwhile = DEFAULT_PLACES * 1000 // DELAY_MS * (bench.seconds + SPARE_S) + DEFAULT_PLACES
    long_queue = {"stripe.bulkhead.maxQueued": calls + answered_meanwhile, "stripe.queueWaitMaxMs": 3_600_000}
    all_places = {"stripe.bulkhead.maxConcurrent": calls, "stripe.bulkhead.callTimeoutMs": HELD_MS}
    rounds = measure_in_turn(
        bench, "waiting",
        functools.partial(measure_once, bench, calls, 0, {}, lambda own, _: calls_waiting(own) == 0),
        functools.partial(measure_once, bench, calls + answered_meanwhile, DELAY_MS, long_queue, lambda own, _: calls_waiting(own) >= calls),
        functools.partial(measure_once, bench, calls, HELD_MS, all_places, lambda _, provider: provider.health()["inFlight"] == calls))
    metrics = []
    for at, name in ((1, f"{DEFAULT_PLACES} in flight"), (2, "all in flight")):
        metrics += [
            Metric(f"{name}: more threads", "", [r[at].more_threads for r in rounds], at_most(0)),
            Metric(f"{name}: more memory", "MB", [r[at].more_mb for r in rounds], at_most(100)),
            Metric(f"{name}: cash sales / with none waiting", "", [r[at].sales_per_second / r[0].sales_per_second for r in rounds], at_least(0.8)),
        ]
    return RowResult("waiting", [
        *metrics,
        Metric("none waiting: more memory", "MB", [r[0].more_mb for r in rounds]),
        Metric("none waiting: cash sales", "/s", [r[0].sales_per_second for r in rounds]),
    ])
