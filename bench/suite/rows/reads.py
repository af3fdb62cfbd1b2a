"""Queries of the cafeteria's orders, against PostgreSQL with the same rows and indexes, with a tenth of the orders and with all."""

import contextlib
import dataclasses
import random
import shutil
import statistics
import subprocess
import tempfile
import time
import uuid
from collections.abc import Callable, Iterator

import crema
from postgresql import Database
from suite import layouts, load
from suite.bench import Bench
from suite.figures import MeasuredWrongly, Metric, RowResult, at_most, number
from suite.pairs import measure_in_turn
from suite.reads.queries import QUERIES, Query
from suite.reads.sides import ClientSide, HttpSide, PostgresqlSide, Side
from suite.servers import node, running
from suite.tpcc.workload import output_of

ORDERS = 300_000
GROWTH_MAX = 12  # for ten times the orders
TUNED = {"shared_buffers": "2GB", "work_mem": "256MB", "random_page_cost": 1.1, "jit": "off", "max_parallel_workers_per_gather": 0}
# The processor time of one request in each round, by the names of the query and of the side.
Costs = dict[str, dict[str, list[float]]]


@contextlib.contextmanager
def http_side(bench: Bench) -> Iterator[HttpSide]:
    if bench.layout == "process":
        with node(bench.directory / "reads", bench.settings) as whole:
            yield HttpSide([whole], whole)
    else:
        with layouts.sharded_cluster(bench, 3, crema.BINARY) if bench.layout == "cluster" else layouts.split(bench) as system:
            yield HttpSide(system.running(), system.running()[0] if bench.layout == "cluster" else system.gateway)


@contextlib.contextmanager
def client_side(bench: Bench, served: crema.Node) -> Iterator[ClientSide]:
    copy = bench.directory / "reads-embedded"
    shutil.rmtree(copy, ignore_errors=True)
    served.stop()
    shutil.copytree(served.data, copy)
    served.start()
    pipe = subprocess.PIPE
    with running(
        [bench.binary("embedded_reads"), copy], stdin=pipe, stdout=pipe, stderr=subprocess.DEVNULL, text=True, bufsize=1
    ) as program:
        yield ClientSide(program)
    shutil.rmtree(copy)


def place_orders(ours: HttpSide, theirs: PostgresqlSide, count: int) -> list[int]:
    """Fills both sides up to `count` orders, and returns their ids. In a cluster, the ids have gaps."""
    load.measure(ours.door.port, "varied", "/orders", count - crema.total(ours.door, "orders"), seed=count)
    crema.barrier(ours.door)
    file = theirs.database.directory / "orders.csv"
    # A phone number is exported as a formula, which keeps its leading zero in a spreadsheet.
    exported = ours.get_all(Query("export", "/orders", "", 1, 0, is_csv=True), [0], "text/csv; times=rfc3339; bom=false")
    file.write_bytes(exported.replace(b'"=""', b"").replace(b'"""', b""))
    theirs.load(file)
    return [row["id"] for row in theirs.database.ask("SELECT id FROM orders")]


def measure_query(bench: Bench, query: Query, sides: dict[str, Side], ids: list[int]) -> dict[str, list[float]]:
    def numbers(seed: int) -> list[int]:
        count = max(1, round(query.count * min(1, bench.scale)))
        return random.Random(seed).choices(range(1, query.highest + 1) if query.highest else ids, k=count)

    def cost_in(side: Side) -> Callable[[int, int], float]:
        return lambda round_number, _: side.processor_s(query, numbers(round_number)) / len(numbers(round_number))

    expected = sides["PostgreSQL"].answer(query, numbers(0)[0])
    for name, side in sides.items():
        found = side.answer(query, numbers(0)[0])
        if not found or found != [row[: len(found[0])] for row in expected]:
            raise MeasuredWrongly(f"{query.name}: {name} has {len(found)} rows that differ from PostgreSQL's {len(expected)}")
    rounds = measure_in_turn(bench, f"reads, {query.name}", *map(cost_in, sides.values()))
    return {name: [costs[at] for costs in rounds] for at, name in enumerate(sides)}


def measure_queries(bench: Bench, ours: HttpSide, theirs: PostgresqlSide, ids: list[int]) -> Costs:
    with client_side(bench, ours.door) if bench.layout == "process" else contextlib.nullcontext() as client:

        def sides_for(query: Query) -> dict[str, Side]:
            return {"PostgreSQL": theirs, "HTTP": ours, **({"C++": client} if client and not query.is_csv else {})}

        return {query.name: measure_query(bench, query, sides_for(query), ids) for query in QUERIES}


def seconds_of(work: Callable[[], object]) -> float:
    began = time.perf_counter()
    work()
    return time.perf_counter() - began


@dataclasses.dataclass(frozen=True)
class Measured:
    costs: Costs
    first_batch_s: float
    export_s: float


def measure_size(bench: Bench, ours: HttpSide, theirs: PostgresqlSide, count: int) -> Measured:
    ids = place_orders(ours, theirs, count)
    if bench.layout == "process":  # a node begins to index its journal when the first consumer comes
        ours.door.restart()
    first_batch_s = seconds_of(lambda: ours.door.get(f"/events?group={uuid.uuid4().hex}").raise_for_status())
    with tempfile.TemporaryDirectory(dir=bench.directory) as tables:
        export_s = seconds_of(lambda: output_of(crema.BINARY, "export", tables, "--url", ours.door.base))
    return Measured(measure_queries(bench, ours, theirs, ids), first_batch_s, export_s)


def result_of(bench: Bench, tenth: Measured, whole: Measured) -> RowResult:
    """The notes are a table for the manual."""
    metrics = []
    table = ["| query | interface | Crema, ms | PostgreSQL, ms | Crema / PostgreSQL | with a tenth of the orders | growth |"]
    for query in QUERIES:
        few, many = tenth.costs[query.name], whole.costs[query.name]
        for interface in sorted(set(many) - {"PostgreSQL"}, reverse=True):
            small, large = (
                [own / other for own, other in zip(costs[interface], costs["PostgreSQL"], strict=True)] for costs in (few, many)
            )
            ratio = Metric(f"{query.name}, {interface} / PostgreSQL", "", large, at_most(query.goal if bench.layout == "process" else 1))
            growth = statistics.median(many[interface]) / statistics.median(few[interface])
            metrics += [ratio, Metric(f"{query.name}, {interface}, growth", "", [growth], at_most(GROWTH_MAX))]
            times = [number(1000 * statistics.median(many[side])) for side in (interface, "PostgreSQL")]
            spread = f"{number(ratio.median)} ({number(ratio.low)} \N{EN DASH} {number(ratio.high)})"
            table.append(f"| {' | '.join([query.name, interface, *times, spread, number(statistics.median(small)), number(growth)])} |")
    for name, small_s, large_s in (
        ("the first batch of a new consumer group", tenth.first_batch_s, whole.first_batch_s),
        ("crema export", tenth.export_s, whole.export_s),
    ):
        metrics += [Metric(name, "s", [large_s]), Metric(f"{name}, growth", "", [large_s / small_s], at_most(GROWTH_MAX))]
    return RowResult("reads" if bench.layout == "process" else f"reads-{bench.layout}", metrics, table)


def measure(bench: Bench) -> RowResult:
    with contextlib.ExitStack() as end:
        ours = end.enter_context(http_side(bench))
        database = Database(TUNED)
        end.callback(database.end)
        theirs = PostgresqlSide(database, end.enter_context(database.session()))
        tenth, whole = (measure_size(bench, ours, theirs, bench.scaled(count)) for count in (ORDERS // 10, ORDERS))
    return result_of(bench, tenth, whole)
