"""A filter that no index serves and that ten of a million orders match: its time, compared with PostgreSQL, and its cost to new orders."""

import contextlib
import http.client
import json
import shutil
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import crema
from postgresql import Database

from suite.bulk import bulk_load
from suite.figures import MeasuredWrongly, Metric, RowResult, at_least, at_most
from suite.load import measure as run
from suite.pairs import measure_in_turn, ratios
from suite.rows.query import ORDERS, fill
from suite.rows.rival import CUSTOMERS, TUNED
from suite.servers import node

MATCHES, STATUS = 10, "OrderCanceled"


def crema_pages(own):
    """Yields the numbers of each page's orders."""
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", own.port, timeout=60)) as connection:
        path = f"/orders?status={STATUS}"
        while path:
            connection.request("GET", path)
            page = json.load(connection.getresponse())
            if "_embedded" not in page:
                raise MeasuredWrongly(f"{path} was answered with {page}")
            yield [crema.id_of(row["_links"]["self"]["href"]) for row in page["_embedded"]["orders"]]
            path = page["_links"].get("next", {}).get("href", "").removeprefix(own.base)


def postgresql_answer(psql, workers):
    print(f"SET max_parallel_workers_per_gather = {workers}; SELECT json_agg(o ORDER BY id)::jsonb FROM orders o WHERE status = '{STATUS}';",
          file=psql.stdin, flush=True)
    return [row["id"] for row in json.loads(psql.stdout.readline())]


def mean_ms(ask, expected, is_over):
    """Repeats a question until is_over(), at least once."""
    began, count = time.perf_counter(), 0
    while count == 0 or not is_over():
        if (found := ask()) != expected:
            raise MeasuredWrongly(f"a scan found {found} instead of {expected}")
        count += 1
    return (time.perf_counter() - began) * 1000 / count


def measure(bench):
    orders, directory = bench.scaled(ORDERS), bench.directory / "scan"
    rare = [orders * (n + 1) // MATCHES for n in range(MATCHES)]

    def crema_answer():
        return [number for page in crema_pages(own) for number in page]

    def timed(ask):
        def side(_, seconds):
            until = time.monotonic() + seconds
            return mean_ms(ask, rare, lambda: time.monotonic() >= until)
        return side

    def alone(n, seconds):
        return run(own.port, "again", CUSTOMERS, seed=n, seconds=seconds)

    def while_scanning(n, seconds):
        over = threading.Event()
        with ThreadPoolExecutor(1) as reader:
            scans = reader.submit(mean_ms, crema_answer, rare, over.is_set)
            try:
                load = alone(n, seconds)
            finally:
                over.set()
        return load, scans.result()

    with contextlib.ExitStack() as end:
        end.callback(shutil.rmtree, directory, ignore_errors=True)
        bulk_load(bench, directory, orders, orders_a_phone=10, flags=["--year"])
        own = end.enter_context(node(directory, bench.settings, keep=True))
        for number in rare:
            crema.set_status(own, f"/orders/{number}", STATUS)
        database = Database(TUNED)
        end.callback(database.end)
        database.do((crema.REPOSITORY / "bench" / "rival" / "schema.sql").read_text())
        fill(database, orders)
        database.do(f"UPDATE orders SET status = '{STATUS}' WHERE id IN {tuple(rare)}")
        with database.session() as psql:
            times = measure_in_turn(bench, "scan", timed(lambda: postgresql_answer(psql, 0)), timed(lambda: postgresql_answer(psql, "DEFAULT")),
                                    timed(crema_answer))
        loads = measure_in_turn(bench, "scan, with orders", alone, while_scanning)
    return RowResult("scan", [
        Metric("time of Crema / the faster of PostgreSQL's", "", [ours / min(theirs) for *theirs, ours in times], at_most(3)),
        Metric("orders while a client scans / without", "", ratios((without, load) for without, (load, _) in loads), at_least(0.8)),
        *(Metric(name, "ms", list(values)) for name, values in zip(("PostgreSQL, one process", "PostgreSQL, parallel", "Crema"), zip(*times))),
        Metric("Crema, during orders from 100 connections", "ms", [scan_ms for _, (_, scan_ms) in loads]),
    ], notes=["the rows are in memory on both sides; a scan during orders also reads the new ones"])
