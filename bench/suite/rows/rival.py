"""Orders of 10,000 customers, compared with a single service on PostgreSQL (bench/rival/): without and with Crema's history and indexes."""

import contextlib
import os
import pathlib
import subprocess

import crema
from postgresql import Database

from suite.figures import MeasuredWrongly, Metric, RowResult, at_least, at_most
from suite.load import measure as run
from suite.pairs import measure_in_turn
from suite.servers import node

CUSTOMERS = 10_000
VARIANTS = ("PostgreSQL without history", "PostgreSQL with history")
EVENTS_OF_AN_ORDER = 4
# Every commit is synced, which is the default. No checkpoint occurs during the measurement, whereas Crema's flushes do.
GOALS = {100: (at_least(1.15), at_least(2)), 1: (at_least(1.2), at_least(1.2))}  # by the number of clients, for each of VARIANTS
TUNED = {"shared_buffers": "4GB", "wal_buffers": "64MB", "wal_compression": "lz4", "min_wal_size": "4GB", "max_wal_size": "16GB",
         "checkpoint_timeout": "15min", "autovacuum_naptime": "10s", "jit": "off", "plan_cache_mode": "force_generic_plan",
         "track_activities": "off", "update_process_title": "off"}


def require_same_disk(database, directory):
    if database.directory.stat().st_dev != directory.stat().st_dev:
        raise MeasuredWrongly(f"{database.directory} is on another disk than {directory}; set TMPDIR to a directory on the same disk")


def build():
    rust = pathlib.Path(subprocess.check_output([crema.REPOSITORY / "tools" / "find-rust.sh"], text=True).strip())
    target = crema.REPOSITORY / "build" / "rival"
    subprocess.run([rust / "cargo", "build", "--release", "--locked", "--target-dir", target], cwd=crema.REPOSITORY / "bench" / "rival",
                   env={**os.environ, "RUSTC": str(rust / "rustc")}, check=True)
    return target / "release" / "rival"


@contextlib.contextmanager
def rival(program, variant):
    """Yields the rival's port and database."""
    port = crema.free_port()
    with contextlib.ExitStack() as end:
        database = Database(TUNED)
        end.callback(database.end)
        log = end.enter_context(open(database.directory / "notifications.log", "wb"))
        connection = f"host={database.directory} port={database.port} user=postgres"
        service = end.enter_context(subprocess.Popen([program, str(port), connection, variant], stdout=log))
        end.callback(service.kill)
        crema.await_listener(port)
        yield port, database


def require_stored(database, table, rows):
    if database.ask(f"SELECT count(*) AS n FROM {table}")[0]["n"] < rows:
        raise MeasuredWrongly(f"the rival acknowledged {table} that it did not store")


def measure(bench):
    """A round has one Load for each of VARIANTS, and then Crema's."""
    def orders(port, connections):
        return lambda n, seconds: run(port, "again", CUSTOMERS, seed=n, seconds=seconds, connections=connections)

    program = build()
    with node(bench.directory / "rival", bench.settings) as own:
        with rival(program, "plain") as (plain_port, plain), rival(program, "history") as (history_port, history):
            require_same_disk(plain, own.data)
            many, one = (measure_in_turn(bench, f"rival, {n} at a time", *(orders(port, n) for port in (plain_port, history_port, own.port)))
                         for n in (100, 1))
            plain_orders, history_orders, _ = (sum(load.requests for load in side) for side in zip(*many, *one))
            require_stored(plain, "orders", plain_orders)
            require_stored(history, "orders", history_orders)
            require_stored(history, "events", EVENTS_OF_AN_ORDER * history_orders)
        orders(own.port, 100)(0, bench.seconds)
        quiet_minute = orders(own.port, 1)(0, bench.scaled(60))
    return RowResult("rival", [
        *(Metric(f"{n} at a time, orders / {who}", "", [loads[-1].per_second / loads[at].per_second for loads in rounds], GOALS[n][at])
          for n, rounds in ((100, many), (1, one)) for at, who in enumerate(VARIANTS)),
        Metric("100 at a time, p99 / p50", "", [ours.p99_ms / ours.p50_ms for *_, ours in many], at_most(3)),
        Metric("1 at a time after a burst, maximum latency", "ms", [quiet_minute.max_ms], at_most(20)),
        *(Metric(f"{n} at a time, {who}", "/s", [loads[at].per_second for loads in rounds])
          for n, rounds in ((100, many), (1, one)) for at, who in enumerate((*VARIANTS, "Crema"))),
    ])
