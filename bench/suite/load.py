"""Runs wrk on one thread, and parses its report."""

import dataclasses
import json
import os
import pathlib
import re
import signal
import subprocess

from suite.figures import MeasuredWrongly

SCRIPT = pathlib.Path(__file__).resolve().parents[1] / "requests.lua"
ENDLESS_S = 7200


@dataclasses.dataclass(frozen=True)
class Load:
    """The results of one run. errors: responses with status 400 or higher, and failed connections."""

    requests: int
    seconds: float
    p50_ms: float
    p99_ms: float
    max_ms: float
    errors: int

    @property
    def per_second(self):
        return self.requests / self.seconds


def parse(said):
    found = re.search(r"^RESULT (\{.*\})$", said, re.M)
    if found is None:
        raise MeasuredWrongly(f"wrk gave no result: {said.strip()[-200:]}")
    return Load(**json.loads(found[1]))


class Wrk:
    """A running wrk process. what: the arguments of requests.lua, such as "again", PHONES."""

    def __init__(self, port, *what, seed=1, connections=100, seconds=ENDLESS_S, timeout_s=10, order=None):
        line = ["wrk", "-t1", f"-c{connections}", f"-d{seconds}s", f"--timeout={timeout_s}s", "--latency", "-s", SCRIPT,
                f"http://127.0.0.1:{port}", "--", seed, *what]
        self.process = subprocess.Popen([str(part) for part in line], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                                        env={**os.environ, "ORDER": json.dumps(order)} if order else None)

    def running(self):
        return self.process.poll() is None

    def result(self):
        said, _ = self.process.communicate()
        return parse(said)

    def stop(self):
        """Stops wrk early. It reports its results so far."""
        self.process.send_signal(signal.SIGINT)
        return self.result()

    def kill(self):
        """Kills wrk if it is still running, and discards its results."""
        if self.running():
            self.process.kill()
            self.process.communicate()


def faultless(load):
    if load.errors or not load.requests:
        raise MeasuredWrongly(f"{load.errors} errors and {load.requests} responses")
    return load


def measure(port, *what, **options):
    """Runs wrk to completion. No request may fail."""
    return faultless(Wrk(port, *what, **options).result())
