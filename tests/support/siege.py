"""Runs siege, the load tool of the original drills, with a separate configuration. The user's configuration is not changed."""

import json
import os
import re
import shutil
import subprocess
import time

OPTIONS = """\
verbose = false
quiet = true
json_output = true
show-logfile = false
logging = false
color = off
protocol = HTTP/1.1
chunked = true
connection = {connection}
concurrent = 100
limit = 1000
delay = 0.0
benchmark = true
failures = 1000000
accept-encoding = identity
url-escaping = false
timeout = {answer_s}
parser = false
# siege 4.1 would follow the Location of a 201, and count that as a transaction, too.
follow-location = false
"""


ANSWER_S = 20  # the request timeout


class SiegeHung(AssertionError):
    """siege 4.0.7 did not exit, long after every request must have completed or timed out. This does not indicate a node failure."""


class Siege:
    """One siege of `POST url body`, or of `url` where there is no body. start() returns at once, result() waits.

    The run ends after `seconds`, or after `repetitions` requests per user. Use `repetitions` for a thousand users, because siege cannot
    always stop that many when the time is up. `seconds` is then the time limit.
    """

    def __init__(self, directory, url, body=None, concurrent=100, seconds=10, connection="keep-alive", repetitions=None):
        self.directory = directory
        self.rc = directory / "siegerc"
        self.rc.write_text(OPTIONS.format(connection=connection, answer_s=ANSWER_S))
        self.seconds = seconds
        end = f"-r{repetitions}" if repetitions else f"-t{seconds}S"
        self.line = [shutil.which("siege") or "siege", f"--rc={self.rc}", f"-c{concurrent}", end, "--content-type", "application/json",
                     url if body is None else f"{url} POST {json.dumps(body)}"]
        self.process = self.deadline = None

    def start(self):
        home = {**os.environ, "HOME": str(self.directory)}
        self.process = subprocess.Popen(self.line, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, env=home)
        self.deadline = time.monotonic() + self.seconds + 2 * ANSWER_S
        return self

    def running(self):
        """Whether siege is still running. Raises SiegeHung after the time limit."""
        if self.process.poll() is not None:
            return False
        if time.monotonic() > self.deadline:
            self.give_up()
        return True

    def give_up(self):
        self.process.kill()
        raise SiegeHung("siege did not end") from None

    def result(self):
        """The final figures: transactions, availability (%), failed_transactions, transaction_rate (1/s), response_time (s) …"""
        try:
            output, _ = self.process.communicate(timeout=self.seconds + 2 * ANSWER_S)
        except subprocess.TimeoutExpired:
            self.give_up()
        found = re.search(r"\{[^{}]*\"transactions\"[^{}]*\}", output)
        assert found, f"siege said:\n{output}"
        figures = json.loads(found[0])
        print("siege:", figures)
        return figures

    @staticmethod
    def mean_s(figures):
        """The mean over all responses. siege itself divides the total time by the number of requests that were not rejected."""
        answers = figures["transactions"] + figures["failed_transactions"]
        return figures["response_time"] * figures["transactions"] / answers

    def run(self):
        return self.start().result()
