"""Runs siege, the load tool of the original drills, with a separate configuration. The user's configuration is not changed."""

import json
import os
import re
import subprocess

from clients import Clients
from crema import DEADLINE_S, total, wait_until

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


def siege(directory, url, body=None, concurrent=100, repetitions=20, connection="keep-alive"):
    """Each user sends `POST url body`, or `GET url` if there is no body. All requests must succeed. Returns their number.

    The run is not limited by time, because siege 4.0.7 can hang when its timer cancels its threads."""
    rc = directory / "siegerc"
    rc.write_text(OPTIONS.format(connection=connection, answer_s=DEADLINE_S))
    line = ["siege", f"--rc={rc}", f"-c{concurrent}", f"-r{repetitions}", "--content-type", "application/json",
            url if body is None else f"{url} POST {json.dumps(body)}"]
    done = subprocess.run(line, capture_output=True, text=True, env={**os.environ, "HOME": str(directory)}, timeout=2 * DEADLINE_S)
    found = re.search(r"\{[^{}]*\"transactions\"[^{}]*\}", done.stdout)
    assert found, done.stdout + done.stderr
    figures = json.loads(found[0])
    assert figures["failed_transactions"] == 0 and figures["availability"] == 100.0, f"{figures}\n{done.stderr}"
    assert figures["successful_transactions"] == concurrent * repetitions, figures
    return concurrent * repetitions


def under_siege(*arguments, **options):
    """Repeats `siege` during a `with` block. Its `results` are the numbers of requests."""
    return Clients(lambda: siege(*arguments, **options))


def await_orders(node, further=100):
    """Waits until the load is under way."""
    goal = total(node, "orders") + further
    wait_until(lambda: total(node, "orders") >= goal, "orders under load")
