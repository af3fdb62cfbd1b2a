"""Orders of 10,000 customers, compared with a single service on PostgreSQL (bench/rival/)."""

import contextlib
import os
import pathlib
import subprocess

import crema
from postgresql import Database

from suite.figures import MeasuredWrongly, Metric, RowResult, at_least, at_most
from suite.load import measure as run
from suite.pairs import measure_in_turn, ratios
from suite.servers import listens, node

CUSTOMERS = 10_000
# Every commit is synced, which is the default. No checkpoint occurs during the measurement, whereas Crema's flushes do.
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
def rival():
    """Yields the rival's port and database."""
    program, port = build(), crema.free_port()
    with contextlib.ExitStack() as end:
        database = Database(TUNED)
        end.callback(database.end)
        log = end.enter_context(open(database.directory / "notifications.log", "wb"))
        service = end.enter_context(subprocess.Popen([program, str(port), f"host={database.directory} port={database.port} user=postgres"], stdout=log))
        end.callback(service.kill)
        crema.wait_until(lambda: listens(port), what="the rival")
        yield port, database


def measure(bench):
    def orders(port, connections):
        return lambda n, seconds: run(port, "again", CUSTOMERS, seed=n, seconds=seconds, connections=connections)

    with node(bench.directory / "rival", bench.settings) as own:
        with rival() as (port, database):
            require_same_disk(database, own.data)
            many, one = (measure_in_turn(bench, f"rival, {n} at a time", orders(port, n), orders(own.port, n)) for n in (100, 1))
            if database.ask("SELECT count(*) AS n FROM orders")[0]["n"] < sum(theirs.requests for theirs, _ in many + one):
                raise MeasuredWrongly("the rival acknowledged orders that it did not store")
        orders(own.port, 100)(0, bench.seconds)
        quiet_minute = orders(own.port, 1)(0, bench.scaled(60))
    return RowResult("rival", [
        Metric("100 at a time, orders / PostgreSQL's", "", ratios(many), at_least(1.15)),
        Metric("1 at a time, orders / PostgreSQL's", "", ratios(one), at_least(1.2)),
        Metric("100 at a time, p99 / p50", "", [ours.p99_ms / ours.p50_ms for _, ours in many], at_most(3)),
        Metric("1 at a time after a burst, maximum latency", "ms", [quiet_minute.max_ms], at_most(20)),
        *(Metric(f"{n} at a time, {who}", "/s", [pair[at].per_second for pair in pairs])
          for n, pairs in ((100, many), (1, one)) for at, who in ((1, "Crema"), (0, "PostgreSQL"))),
    ])
