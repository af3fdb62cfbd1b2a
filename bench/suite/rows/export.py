"""What a client that exports everything, again and again, costs the orders."""

import contextlib
import functools
import pathlib
import subprocess
import tempfile
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

import crema
from suite.bench import Bench
from suite.figures import MeasuredWrongly, Metric, RowResult, at_least
from suite.layouts import sharded_cluster
from suite.load import Load
from suite.load import measure as run
from suite.pairs import measure_in_turn
from suite.servers import node


@contextlib.contextmanager
def serving(bench: Bench, layout: str, program: pathlib.Path) -> Iterator[crema.Node]:
    if layout == "cluster":
        with sharded_cluster(bench, 3, program) as cluster:
            yield cluster.nodes["n1"]
    else:
        directory = pathlib.Path(tempfile.mkdtemp(dir=bench.directory))
        with node(directory, bench.settings, make=functools.partial(crema.Node, binary=program)) as alone:
            yield alone


def export_until(is_over: threading.Event, source: crema.Node, directory: pathlib.Path) -> None:
    """The last export runs to its end, so that a failure is seen."""
    while not is_over.is_set():
        with tempfile.TemporaryDirectory(dir=directory) as tables:
            done = subprocess.run([source.binary, "export", tables, "--url", source.base], capture_output=True, text=True, check=False)
        if done.returncode != 0:
            raise MeasuredWrongly(f"an export failed: {done.stderr.strip()}")


def orders(at: crema.Node, number: int, seconds: int) -> Load:
    load: Load = run(at.port, "post", seed=number, seconds=seconds)
    return load


def orders_beside_exports(at: crema.Node, directory: pathlib.Path, number: int, seconds: int) -> Load:
    is_over = threading.Event()
    with ThreadPoolExecutor(1) as pool:
        exports = pool.submit(export_until, is_over, at, directory)
        try:
            return orders(at, number, seconds)
        finally:
            is_over.set()
            exports.result()


def settled(at: crema.Node, load: Load) -> Load:
    """The drinks and views of one side must not be made during the turn of the next."""
    crema.barrier(at)
    return load


def measure_layout(bench: Bench, layout: str) -> list[Metric]:
    with contextlib.ExitStack() as stack:
        exported, *quiet = (stack.enter_context(serving(bench, layout, p)) for p in [crema.BINARY, *bench.programs(crema.BINARY)])
        sides = [lambda n, s: settled(exported, orders_beside_exports(exported, bench.directory, n, s))]
        sides += [functools.partial(lambda at, n, s: settled(at, orders(at, n, s)), at) for at in quiet]
        rates = [[load.per_second for load in turn] for turn in measure_in_turn(bench, f"export, {layout}", *sides)]
    metrics = [
        Metric(f"{layout}: orders beside exports / without", "", [turn[0] / turn[-1] for turn in rates], at_least(0.7)),
        Metric(f"{layout}: orders without exports", "/s", [turn[-1] for turn in rates]),
    ]
    if bench.before:
        metrics.append(Metric(f"{layout}: orders without exports / before", "", [turn[2] / turn[1] for turn in rates], at_least(0.98)))
    return metrics


def measure(bench: Bench) -> RowResult:
    return RowResult("export", [metric for layout in ("one process", "cluster") for metric in measure_layout(bench, layout)])
