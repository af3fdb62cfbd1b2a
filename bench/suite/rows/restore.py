"""A full restore, a replaying restore, and verify, each with a million orders. The program that --before names may have another data
format, so each program creates its own orders."""

import contextlib
import functools
import json
import pathlib
import re
import shutil
import subprocess
import tempfile
import time

import crema
from suite.figures import MeasuredWrongly, Metric, RowResult
from suite.load import Wrk, faultless
from suite.rows.growth import sample_until, wait_for_all_parts
from suite.servers import node, running

ORDERS = 1_000_000
KINDS = {"whole restore": ["restore"], "replaying restore": ["restore", "--replay"], "verify": ["verify"]}


def run(*command):
    """Seconds, and peak MiB of anonymous memory: mapped pages of the data files are the kernel's cache."""
    begun, peak_kib = time.perf_counter(), 0
    with tempfile.TemporaryFile("w+") as output, running([str(word) for word in command], stdout=output, stderr=output) as process:
        while process.poll() is None:
            for kib in re.findall(r"RssAnon:\s*(\d+)", pathlib.Path(f"/proc/{process.pid}/status").read_text()):
                peak_kib = max(peak_kib, int(kib))
            with contextlib.suppress(subprocess.TimeoutExpired):
                process.wait(0.05)
        output.seek(0)
        said = output.read()
    if process.returncode != 0 or "replayed, because" in said:
        raise MeasuredWrongly(f"{command[1]}: {said[-300:]}")
    return time.perf_counter() - begun, peak_kib / 1024


def backup_of(bench, name, binary):
    """Returns the backup's directory and order count. The backup is cached until the program changes."""
    backup = bench.directory / f"restore-{name}-{bench.scaled(ORDERS)}"
    note, built = backup.with_suffix(".json"), binary.stat().st_mtime_ns
    if not note.exists() or json.loads(note.read_text())["built"] != built:
        shutil.rmtree(backup, ignore_errors=True)
        with node(bench.directory / "restore", bench.settings, make=functools.partial(crema.Node, binary=binary)) as started:
            wrk = Wrk(started.port, "post")
            try:
                sample_until(started, wrk, bench.scaled(ORDERS), bench.progress)
                faultless(wrk.stop())
            finally:
                wrk.kill()
            wait_for_all_parts(started)
            run(binary, "backup", backup, "--url", started.base)
            note.write_text(json.dumps({"built": built, "orders": crema.total(started, "orders")}))
    return backup, json.loads(note.read_text())["orders"]


def measure(bench):
    binaries = {"before": bench.before, "now": crema.BINARY} if bench.before else {"now": crema.BINARY}
    backups = {name: backup_of(bench, name, binary) for name, binary in binaries.items()}
    target = bench.directory / "restored"

    def one(name, command, *options):
        backup, orders = backups[name]
        bench.progress(f"restore: {name}: {command} {' '.join(options)}")
        try:
            seconds, mib = run(binaries[name], command, *(["--data", backup] if command == "verify" else [backup, "--data", target]), *options)
        finally:
            shutil.rmtree(target, ignore_errors=True)
        return seconds * ORDERS / orders, mib

    rounds = [{kind: {name: one(name, *command) for name in binaries} for kind, command in KINDS.items()} for _ in range(bench.rounds)]
    result = RowResult("restore")
    for kind in KINDS:
        runs = [each[kind] for each in rounds]
        if bench.before:
            result.metrics.append(Metric(f"{kind}: speed / before", "", [r["before"][0] / r["now"][0] for r in runs]))
        for name in reversed(binaries):
            suffix = ", before" if name == "before" else ""
            result.metrics += [Metric(f"{kind}: a million orders{suffix}", "s", [r[name][0] for r in runs]),
                               Metric(f"{kind}: peak memory{suffix}", "MiB", [r[name][1] for r in runs])]
    return result
