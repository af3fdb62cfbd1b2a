"""The initial copy of stored orders to PostgreSQL on the same machine, in view and event rows per second."""

import time

import crema
from postgresql import Database

from suite.bulk import bulk_load
from suite.figures import Metric, RowResult, at_least
from suite.servers import node

ORDERS = 300_000
TABLES = ("mypages", "orderinfos", "sale_pages", "events")


def copy(bench, directory):
    database = Database()
    try:
        begun = time.perf_counter()
        with node(directory, {"postgresql.url": database.url, **bench.settings}, keep=True) as crema_node:
            behind = lambda: crema_node.get("/actuator/health").json()["components"]["viewCopy"]["behind"]
            crema.wait_until(lambda: behind() == 0, 600, "the copy", pause_s=0.1)
        took = time.perf_counter() - begun
        return sum(database.ask(f"SELECT count(*) AS n FROM cafeteria.{table}")[0]["n"] for table in TABLES) / took
    finally:
        database.end()


def measure(bench):
    directory = bench.directory / "copied"
    bulk_load(bench, directory, bench.scaled(ORDERS))
    return RowResult("copy", [Metric("copied rows", "/s", [copy(bench, directory) for _ in range(bench.rounds)], at_least(20_000))],
                     notes=[f"{bench.scaled(ORDERS):,} orders, each with a row in three views and four events"])
