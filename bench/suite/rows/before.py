"""Orders without a payment provider: this program against that of the commit before external services, or the one that --before names."""

import functools

import crema
from suite import load
from suite.figures import Metric, RowResult, at_least
from suite.pairs import measure_in_turn, ratios
from suite.rows.build import program_of
from suite.servers import node, processor_s

BEFORE = "943726d42b517d33c5791e4f78b0a96094ebfcf5"


def orders(bench, binary, seed, seconds):
    """Returns the Load of a new node, and the CPU time per order in µs. A new node keeps one round's flush out of the next round."""
    with node(bench.directory / "before", bench.settings, make=functools.partial(crema.Node, binary=binary)) as started:
        before_s = processor_s(started.process)
        done = load.measure(started.port, "post", seed=seed, seconds=seconds)
        crema.nothing_under_way(started)
        return done, 1e6 * (processor_s(started.process) - before_s) / done.requests


def measure(bench):
    binaries = bench.before or program_of(bench, BEFORE), crema.BINARY
    rounds = measure_in_turn(bench, "before", *(functools.partial(orders, bench, binary) for binary in binaries))
    pairs = [(then, now) for (then, _), (now, _) in rounds]
    return RowResult("before", [
        Metric("orders / before", "", ratios(pairs), at_least(0.97)),
        Metric("processor time of an order / before", "", [now / then for (_, then), (_, now) in rounds]),
        Metric("orders", "/s", [now.per_second for _, now in pairs]),
    ])
