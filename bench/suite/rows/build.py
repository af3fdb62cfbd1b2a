"""A clean build of the program: this commit against the one before the build time optimizations."""

import os
import resource
import subprocess
import time

import crema
from suite.figures import MeasuredWrongly, Metric, RowResult, at_most

BEFORE = "32d22058d8f48ba1ed29e825dbada04a4a832a7d"  # compiles each file separately


def check_out(bench, commit):
    checkout = bench.directory / f"build-{commit[:8]}"
    for command in (["git", "clone", "--quiet", "--shared", "--no-checkout", crema.REPOSITORY, checkout],
                    ["git", "-C", checkout, "checkout", "--quiet", commit]):
        if subprocess.run(command).returncode != 0:
            raise MeasuredWrongly(f"there is no commit {commit}: git fetch --unshallow")
    return checkout


def program_of(bench, commit, name="crema"):
    checkout = check_out(bench, commit)
    subprocess.run([checkout / "tools/build.sh", "release", name], check=True)
    return checkout / "build/release" / name


def build(bench, commit):
    """Returns CPU time and elapsed time, in seconds."""
    checkout = check_out(bench, commit)
    before, begun = resource.getrusage(resource.RUSAGE_CHILDREN), time.monotonic()
    script = next(checkout.glob("*/build.sh"))  # the script's directory was renamed
    done = subprocess.run([script, "release", "crema"], env={**os.environ, "CCACHE_DISABLE": "1"})
    if done.returncode != 0:
        raise MeasuredWrongly(f"{commit} does not build")
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime, time.monotonic() - begun


def measure(bench):
    """Runs only one round, because it takes about 15 minutes."""
    now, before = build(bench, "HEAD"), build(bench, BEFORE)
    return RowResult("build", [
        Metric("processor time / before", "", [now[0] / before[0]], at_most(0.25)),
        Metric("time / before", "", [now[1] / before[1]], at_most(0.25)),
        Metric("time", "s", [now[1]]),
        Metric("time before", "s", [before[1]]),
    ])
