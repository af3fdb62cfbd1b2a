"""The waiting times for the author of a system, with Crema installed and no compiler cache."""

import resource
import subprocess
import time

import requests

import installation
from suite.figures import MeasuredWrongly, Metric, RowResult, at_most
from terminal import Terminal

RULE = "if (s.status != order_status::placed)"


def timed(work):
    """Returns the elapsed time and the CPU time of finished child processes, in seconds."""
    before, begun = resource.getrusage(resource.RUSAGE_CHILDREN), time.monotonic()
    work()
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    return time.monotonic() - begun, after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime


def first_request(terminal):
    for command in ("crema new tickets", "cd tickets", "cmake -B build -G Ninja && cmake --build build"):
        terminal.type(command, "…")
    terminal.type("build/tickets serve", "")
    if requests.post(f"http://{terminal.address}/orders", json={"customer": "Ann"}, timeout=20).status_code != 201:
        raise MeasuredWrongly("the first order was refused")


def break_a_rule(terminal):
    rules = terminal.directory / "src/order.cpp"
    rules.write_text(rules.read_text().replace(RULE, RULE.replace("!=", "==")))
    terminal.type("cmake --build build", "…")
    tests = subprocess.run(["ctest", "--test-dir", "build", "--output-on-failure"], cwd=terminal.directory, capture_output=True, text=True, timeout=120)
    if tests.returncode == 0 or "an order is canceled once" not in tests.stdout:
        raise MeasuredWrongly("the rule's test did not fail")


def measure(bench):
    environment = {**installation.install(bench.directory / "author-prefix"), "CCACHE_DISABLE": "1"}
    firsts, edits = [], []
    for number in range(bench.rounds):
        directory = bench.directory / f"author-{number}"
        directory.mkdir()
        terminal = Terminal(directory, environment)
        try:
            firsts.append(timed(lambda: first_request(terminal)))
            edits.append(timed(lambda: break_a_rule(terminal)))
        finally:
            terminal.close()
    return RowResult("author", [
        Metric("crema new to the first response", "s", [waited for waited, _ in firsts], at_most(60)),
        Metric("crema new to the first response, processor time", "s", [used for _, used in firsts]),
        Metric("an edited rule to its test's result, processor time", "s", [used for _, used in edits], at_most(10)),
    ])
