"""Runs wrk, which counts rejections as responses. It repeats one POST on keep-alive connections for a given time."""

import json
import shutil
import subprocess

from crema import DEADLINE_S

SCRIPT = """\
wrk.method = "POST"
wrk.headers["Content-Type"] = "application/json"
wrk.body = %s
function done(summary, latency, requests)
  local e = summary.errors
  print(string.format('{"answers": %%d, "rejected": %%d, "broken": %%d, "mean_s": %%f, "p99_s": %%f}', summary.requests, e.status,
                      e.connect + e.read + e.write + e.timeout, latency.mean / 1e6, latency:percentile(99) / 1e6))
end
"""


def wrk(directory, url, body, seconds, connections=100):
    """Returns statistics over all responses, regardless of status."""
    script = directory / "post.lua"
    script.write_text(SCRIPT % json.dumps(json.dumps(body)))
    line = [shutil.which("wrk") or "wrk", "-t1", f"-c{connections}", f"-d{seconds}s", "--timeout", f"{DEADLINE_S}s", "-s", str(script), url]
    said = subprocess.run(line, capture_output=True, text=True, timeout=seconds + DEADLINE_S)
    assert said.returncode == 0, said.stderr
    figures = json.loads(said.stdout.splitlines()[-1])
    print("wrk:", figures)
    return figures
