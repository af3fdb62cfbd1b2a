"""Orders through the C++ interface of a node in the same process, against POST /orders. Both have 100 in flight."""

import subprocess
import time

from suite.figures import MeasuredWrongly, Metric, RowResult, at_least
from suite.load import measure as run
from suite.pairs import measure_in_turn
from suite.servers import node


def orders_per_second(program, seconds):
    began = time.monotonic()
    program.stdin.write(f"{seconds}\n")
    placed, failed = map(int, program.stdout.readline().split())
    if failed:
        raise MeasuredWrongly(f"{failed} orders failed")
    return placed / (time.monotonic() - began)


def measure(bench):
    line, pipe = [bench.binary("embedded"), bench.directory / "embedded"], subprocess.PIPE
    with (node(bench.directory / "http") as served,
          subprocess.Popen(line, stdin=pipe, stdout=pipe, stderr=subprocess.DEVNULL, text=True, bufsize=1) as program):
        pairs = measure_in_turn(bench, "embedded", lambda n, s: run(served.port, "post", seed=n, seconds=s).per_second,
                                lambda _, s: orders_per_second(program, s))
    return RowResult("embedded", [
        Metric("orders through C++ / through HTTP", "", [own / http for http, own in pairs], at_least(1.3)),
        Metric("orders through C++", "/s", [own for _, own in pairs]),
    ])
