"""Continuous backup to a directory: what it costs, and what is lost with the only node's disk."""

import pathlib
import re
import tempfile
from concurrent.futures import ThreadPoolExecutor, wait

import crema
from suite.figures import MeasuredWrongly, Metric, RowResult, at_least, at_most
from suite.load import measure as run
from suite.pairs import measure_in_turn, ratios
from suite.servers import node


def lost_seconds(bench):
    drill = crema.run("drill", "disk-loss", "--seconds", max(1, round(bench.seconds)), timeout=600)
    if drill.returncode != 0:
        raise MeasuredWrongly(drill.stdout + drill.stderr)
    return float(re.search(r"from the last ([\d.]+) s", drill.stdout)[1])


def highest_age(backed_up, load):
    age_ms = 0
    while wait([load], timeout=0.23).not_done:  # not in step with the uploads
        age_ms = max(age_ms, crema.backup_health(backed_up)["ageMs"])
    return age_ms / 1000


def measure(bench):
    ages = []
    with (node(bench.directory / "plain", bench.settings) as plain, tempfile.TemporaryDirectory(dir=bench.directory) as place,
          node(bench.directory / "backed-up", {**bench.settings, "backup.url": pathlib.Path(place).resolve()}) as backed_up):
        def with_backup(n, seconds):
            with ThreadPoolExecutor(1) as pool:
                load = pool.submit(run, backed_up.port, "post", seed=n, seconds=seconds)
                ages.append(highest_age(backed_up, load))
            crema.await_backup(backed_up)
            return load.result()
        crema.await_backup(backed_up)
        pairs = measure_in_turn(bench, "backup", lambda n, seconds: run(plain.port, "post", seed=n, seconds=seconds), with_backup)
    return RowResult("backup", [
        Metric("orders / without backup", "", ratios(pairs), at_least(0.9)),
        Metric("highest age of the backup at full load", "s", ages[1:], at_most(2)),
        Metric("orders lost with the disk are from the last", "s", [lost_seconds(bench) for _ in range(bench.rounds)], at_most(2)),
    ])
