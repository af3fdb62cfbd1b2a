"""Continuous backup to a directory: what it costs, and what is lost with a cluster's disks. Then the restore of a day from a distant bucket."""

import contextlib
import http.server
import os
import pathlib
import re
import subprocess
import tempfile
import threading
import time
import urllib.parse
from concurrent.futures import ThreadPoolExecutor, wait

import crema
from suite.figures import MeasuredWrongly, Metric, RowResult, at_least, at_most
from suite.load import measure as run
from suite.pairs import measure_in_turn, ratios
from suite.servers import node

DAY_S = 86_400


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


class DistantBucket(http.server.BaseHTTPRequestHandler):
    """Serves a directory for reading, as S3 would: after 30 ms, and 1,000 keys at a time."""

    protocol_version, disable_nagle_algorithm = "HTTP/1.1", True

    def do_GET(self):
        time.sleep(0.03)
        url = urllib.parse.urlsplit(self.path)
        query = dict(urllib.parse.parse_qsl(url.query))
        if "list-type" in query:
            keys = [key for key in self.server.keys if key.startswith(query["prefix"]) and key > query.get("continuation-token", "")]
            more = f"<IsTruncated>true</IsTruncated><NextContinuationToken>{keys[999]}</NextContinuationToken>" if keys[1000:] else ""
            body = f"<ListBucketResult>{more}{''.join(f'<Contents><Key>{key}</Key></Contents>' for key in keys[:1000])}</ListBucketResult>".encode()
        else:
            body = (self.server.root / url.path.removeprefix("/bucket/")).read_bytes()
        self.send_response(200)
        self.send_header("Content-Length", len(body))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


@contextlib.contextmanager
def distant_bucket(root):
    with type("Server", (http.server.ThreadingHTTPServer,), {"request_queue_size": 128})(("127.0.0.1", 0), DistantBucket) as server:
        server.root, server.keys = root, sorted(str(path.relative_to(root)) for path in root.rglob("*") if path.is_file())
        threading.Thread(target=server.serve_forever).start()
        try:
            yield {**os.environ, "AWS_ENDPOINT_URL": f"http://127.0.0.1:{server.server_port}", "AWS_ACCESS_KEY_ID": "bench", "AWS_SECRET_ACCESS_KEY": "bench"}
        finally:
            server.shutdown()


def commits_of(place):
    return max(int(batch.name[:16], 16) for batch in place.glob("*/shard-0/commits/*-*"))


def a_day(bench):
    with tempfile.TemporaryDirectory(dir=bench.directory) as directory:
        work = pathlib.Path(directory).resolve()
        (work / "source").mkdir()
        with node(work / "node", {**bench.settings, "backup.url": work / "source"}) as source:
            crema.await_backup(source)
            # backup_day begins its day after the first batch of commits, whose size depends on the machine's speed.
            run(source.port, "post", connections=1, seconds=1)
            crema.await_backup(source)
            end_of_day = commits_of(work / "source") + DAY_S
            while commits_of(work / "source") < end_of_day:
                run(source.port, "post", connections=1, seconds=2)
            crema.await_backup(source)  # commits_of() also counts a batch that is still being written
        bench.progress("backup: writing a day")
        idle_requests = int(subprocess.run([bench.binary("backup_day"), work / "source", work / "places"], stdout=subprocess.PIPE, check=True).stdout)

        def restore(place):
            def side(number, _seconds):
                began = time.monotonic()
                restored = crema.run("restore", f"s3://bucket/{place}", "--data", work / f"{place}-{number}", env=variables, timeout=600)
                if restored.returncode != 0:
                    raise MeasuredWrongly(restored.stderr)
                return time.monotonic() - began
            return side
        with distant_bucket(work / "places") as variables:
            rounds = measure_in_turn(bench, "backup, restores", restore("base"), restore("day"))
    return [Metric("restoring a day of commits / a base backup", "", [day / base for base, day in rounds], at_most(3)),
            Metric("restoring a day of commits", "s", [day for _, day in rounds]),
            Metric("requests of 64 idle shards in a day", "", [64 * idle_requests], at_most(10_000))]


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
        *a_day(bench),
    ])
