"""What the size of a collection costs a command that checks a unique value, or whose rule searches."""

import contextlib
import functools
from collections.abc import Callable

import crema
from suite.bench import Bench
from suite.figures import Metric, RowResult, at_most
from suite.load import Load
from suite.load import measure as run
from suite.pairs import measure_in_turn
from suite.servers import node

SMALL, LARGE = 10_000, 1_000_000
PRODUCTS_PER_CATEGORY = 10


def fill(port: int, rows: int) -> None:
    run(port, "orders", "/customers", rows, rows, order={"email": "c%d@a.org"})
    run(port, "orders", "/products", rows, rows // PRODUCTS_PER_CATEGORY, order={"category": "c%d", "price": 1})


def load_on(port: int, generator: str, among: int) -> Callable[[int, int], Load]:
    return lambda number, seconds: run(port, generator, among, seed=number, seconds=seconds)


def measure(bench: Bench) -> RowResult:
    sizes = [max(100, bench.scaled(rows)) for rows in (SMALL, LARGE)]
    wholesaler = functools.partial(crema.Node, system="searching")
    metrics = []
    with contextlib.ExitStack() as stack:
        ports = [stack.enter_context(node(bench.directory / f"rows-{i}", bench.settings, make=wholesaler)).port for i in range(2)]
        for port, rows in zip(ports, sizes, strict=True):
            fill(port, rows)
        # The same number of customers changes on both sides, so that only the index differs.
        for name, generator, among in [
            ("a new unique value", "address", [sizes[0]] * 2),
            ("a search", "search", [rows // PRODUCTS_PER_CATEGORY for rows in sizes]),
        ]:
            pairs = measure_in_turn(bench, name, *(load_on(port, generator, n) for port, n in zip(ports, among, strict=True)))
            slowdowns = [small.per_second / large.per_second for small, large in pairs]
            metrics.append(Metric(f"{name}: time at {sizes[1]:,} rows / at {sizes[0]:,}", "", slowdowns, at_most(1.5)))
            metrics.append(Metric(f"{name}, at {sizes[1]:,} rows", "/s", [large.per_second for _, large in pairs]))
    return RowResult("searches", metrics)
