"""TPC-C on Crema (examples/tpcc) and on PostgreSQL (bench/tpcc/), with the same rows, the same inputs and the same checks."""

import statistics
import time

from suite.figures import MeasuredWrongly, Metric, RowResult, at_least, at_most, number
from suite.pairs import measure_in_turn
from suite.rows.rival import require_same_disk
from suite.tpcc.conditions import broken_conditions
from suite.tpcc.crema_side import crema_side
from suite.tpcc.postgresql_side import postgresql_side
from suite.tpcc.workload import MIX, Workload

CLIENTS = 20
# To measure its cost, each transaction also runs without the others: so many times, from a few clients.
ALONE = {"new_order": 2000, "payment": 4000, "order_status": 4000, "delivery": 400, "stock_level": 600}
ALONE_CLIENTS = 4
TITLES = {"new_order": "New-Order", "payment": "Payment", "order_status": "Order-Status", "delivery": "Delivery", "stock_level": "Stock-Level"}
RATE, COST = "New-Orders a second", "a transaction of the mix, processor µs"
GOALS = {  # against READ COMMITTED
    "process": {RATE: at_least(2.5), COST: at_most(0.4), "Stock-Level alone, processor µs": at_most(1),
                "load, processor s": at_most(1.5), "disk after the load, MiB": at_most(1.3)},
    "cluster": {COST: at_most(1)},
}


def measure_mix(bench, sides):
    """For each side, its figures by name. A figure has one value for each round, or one for all rounds: the processor time and the writes
    include the work between the rounds, and PostgreSQL's checkpoint after the last round."""
    before = {}

    def mix(side):
        def run(round_number, seconds):
            if round_number == 1:
                before[side] = side.processor_s(), side.written_kib()
            return side.measure(CLIENTS, seconds=seconds)
        return run

    figures = []
    for side, rounds in zip(sides, zip(*measure_in_turn(bench, "tpcc", *map(mix, sides)))):
        side.settle()
        done, (processor_s, written_kib) = sum(seen["done"] for seen in rounds), before[side]
        figures.append({
            RATE: [1000 * seen.get("new_order", {"count": 0})["count"] / seen["ms"] for seen in rounds],
            COST: [1e6 * side.processor_s_since(processor_s) / done],
            "a transaction of the mix, KiB written": [(side.written_kib() - written_kib) / done],
            **{f"{TITLES[kind]}, {p} ms": [seen[kind][p] / 1000 for seen in rounds]
               for kind in MIX for p in ("p50", "p99") if all(kind in seen for seen in rounds)},
            "disk after the rounds, MiB": [side.disk_mib()],
            "memory, MiB": [side.memory_mib("Pss_Anon|Pss_Shmem")],
            "memory with mapped files, MiB": [side.memory_mib("Pss")]})
    return figures


def cost_alone_us(bench, side, kind):
    before = side.processor_s()
    seen = side.measure(ALONE_CLIENTS, count=max(1, round(ALONE[kind] * min(1, bench.scale) / ALONE_CLIENTS)), only=kind)
    time.sleep(0.3)  # for the work that follows the last response
    return 1e6 * side.processor_s_since(before) / seen["done"]


def result_of(bench, ours, theirs):
    """The metrics are ratios. The notes have the figures of both sides, as a table for docs/explanation/performance.md."""
    goals = {} if bench.is_serializable else GOALS.get(bench.layout, {})
    metrics, table = [], ["| what | Crema | PostgreSQL | Crema / PostgreSQL |", "| --- | ---: | ---: | ---: |"]
    for name in ours:
        if name not in theirs or not all(theirs[name]):
            continue
        metrics.append(Metric(f"{name} / PostgreSQL", "", [own / other for own, other in zip(ours[name], theirs[name])], goals.get(name)))
        medians = statistics.median(ours[name]), statistics.median(theirs[name]), metrics[-1].median
        table.append(f"| {name} | {' | '.join(map(number, medians))} |")
    row = "-".join(["tpcc", *[bench.layout] * (bench.layout != "process"), *["serializable"] * bench.is_serializable])
    return RowResult(row, metrics, table, {"Crema": ours, "PostgreSQL": theirs})


def measure(bench):
    workload = Workload.of(bench)
    with crema_side(bench, workload) as ours, postgresql_side(bench, workload) as theirs:
        require_same_disk(theirs.database, ours.door.data)
        sides, loads = (ours, theirs), []
        for side in sides:
            bench.progress(f"tpcc: loading {side.name}")
            loads.append({name: [value] for name, value in side.measure_load().items()})
        figures = [{**mix, **load} for mix, load in zip(measure_mix(bench, sides), loads)]
        for kind in MIX:
            for side, own in zip(sides, figures):
                own[f"{TITLES[kind]} alone, processor µs"] = [cost_alone_us(bench, side, kind)]
        for side in sides:
            if broken := broken_conditions(side.totals(), workload):
                raise MeasuredWrongly(f"{side.name} breaks these checks: {', '.join(broken)}")
    return result_of(bench, *figures)
