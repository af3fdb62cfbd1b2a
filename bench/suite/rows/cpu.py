"""The CPU time and bytes written for a one-line order: this program against that of an earlier commit."""

import functools
import re

import crema
from suite import load
from suite.cost import Costs
from suite.figures import Metric, RowResult, at_most
from suite.pairs import measure_in_turn
from suite.rows.build import program_of
from suite.rows.rival import CUSTOMERS
from suite.servers import node

BEFORE = "36bbb7b7a03dd53d81f924579f0f806f71e36c35"


def is_flushed(of):
    """An empty memtable has a few kilobytes."""
    metrics = of.get("/actuator/prometheus", headers=of.as_manager).text
    return float(re.search(r"^crema_store_memory_bytes\S* (\S+)", metrics, re.M)[1]) < 1 << 20


def cost_of_order(of, seed, seconds):
    """Processor time in µs, and bytes."""
    costs = Costs()
    with costs.of(of.process.pid) as count:
        count(load.measure(of.port, "again", CUSTOMERS, seed=seed, seconds=seconds).requests)
        crema.nothing_under_way(of)
        crema.wait_until(lambda: is_flushed(of), 60, "the flush of an idle node")
    return costs.processor_us[0], costs.device_bytes[0]


def measure(bench):
    older = functools.partial(crema.Node, binary=bench.before or program_of(bench, BEFORE))
    with node(bench.directory / "cpu-before", make=older) as before, node(bench.directory / "cpu", bench.settings) as own:
        pairs = measure_in_turn(bench, "cpu", functools.partial(cost_of_order, before), functools.partial(cost_of_order, own))
    return RowResult("cpu", [
        Metric("processor time of an order / before", "", [now[0] / then[0] for then, now in pairs], at_most(1)),
        Metric("processor time of an order", "µs", [now[0] for _, now in pairs]),
        Metric("bytes written per order / before", "", [now[1] / then[1] for then, now in pairs], at_most(1.25)),
        Metric("bytes written per order", "B", [now[1] for _, now in pairs]),
    ])
