"""A full restore, a replaying restore, and verify, each with a million orders: this program against that of an earlier commit, or
the one that --before names. Their data formats may differ, so each program creates its own orders."""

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
from suite.figures import MeasuredWrongly, Metric, RowResult, at_least
from suite.load import Wrk, faultless
from suite.rows.build import program_of
from suite.rows.growth import sample_until, wait_for_all_parts
from suite.servers import node, running

BEFORE = "cfb4e9c43e5362b83ab72729f7b648b00eb695e0"
ORDERS = 1_000_000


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
    binaries = {"before": bench.before or program_of(bench, BEFORE), "now": crema.BINARY}
    backups = {name: backup_of(bench, name, binary) for name, binary in binaries.items()}
    target = bench.directory / "restored"
    before_copies = "--replay" in subprocess.check_output([binaries["before"], "restore", "--help"], text=True)

    def one(name, command, *options):
        backup, orders = backups[name]
        bench.progress(f"restore: {name}: {command} {' '.join(options)}")
        try:
            seconds, mib = run(binaries[name], command, *(["--data", backup] if command == "verify" else [backup, "--data", target]), *options)
        finally:
            shutil.rmtree(target, ignore_errors=True)
        return seconds * ORDERS / orders, mib

    whole, replaying, verify = [], [], []
    for _ in range(bench.rounds):
        whole.append((one("before", "restore"), one("now", "restore")))
        replaying.append((one("before", "restore", "--replay") if before_copies else whole[-1][0], one("now", "restore", "--replay")))
        verify.append((one("before", "verify"), one("now", "verify")))
    result = RowResult("restore")
    for name, pairs, goal in (("whole restore", whole, 8), ("replaying restore", replaying, 3), ("verify", verify, 3)):
        result.metrics.append(Metric(f"{name}: speed / before", "", [then / now for (then, _), (now, _) in pairs], at_least(goal)))
        for side, suffix in ((1, ""), (0, ", before")):
            result.metrics += [Metric(f"{name}: a million orders{suffix}", "s", [pair[side][0] for pair in pairs]),
                               Metric(f"{name}: peak memory{suffix}", "MiB", [pair[side][1] for pair in pairs])]
    return result
