"""Restate and DBOS, each running the service of bench/durable/. Both sync every commit, as they do by default."""

import contextlib
import functools
import os
import shutil
import subprocess

import requests

import crema
from postgresql import Database

from suite.rows.rival import TUNED, require_same_disk
from suite.servers import listens, running

SOURCES, BUILT = crema.REPOSITORY / "bench" / "durable", crema.REPOSITORY / "build" / "durable"
PATH = "/orders/place"
START_DEADLINE_S = 60
# Tuned for one small machine: one partition instead of 24, the local log, and no statistics.
RESTATE_TUNED = {"DEFAULT_NUM_PARTITIONS": 1, "BIFROST__DEFAULT_PROVIDER": "local", "DISABLE_PROMETHEUS": "true", "DISABLE_TELEMETRY": "true",
                 "ROCKSDB_PERF_LEVEL": "disable", "WORKER__STORAGE__ROCKSDB_DISABLE_STATISTICS": "true",
                 "BIFROST__LOCAL__ROCKSDB_DISABLE_STATISTICS": "true", "LOG_FILTER": "warn,octocrab=off"}
DBOS_CONNECTIONS = 20  # its default


@functools.cache
def service():
    subprocess.run(["go", "build", "-buildvcs=false", "-o", BUILT / "durable", "."], cwd=SOURCES, check=True)
    return BUILT / "durable"


def restate_server():
    BUILT.mkdir(parents=True, exist_ok=True)
    for name in ("package.json", "package-lock.json"):
        shutil.copy(SOURCES / name, BUILT)
    subprocess.run(["npm", "install", "--ignore-scripts", "--no-audit", "--no-fund"], cwd=BUILT, stdout=subprocess.DEVNULL, check=True)
    return next(BUILT.glob("node_modules/@restatedev/restate-server-*/bin/restate-server"))


def wait_until_accepted(port, path, body):
    crema.wait_until(lambda: listens(port) and requests.post(f"http://127.0.0.1:{port}{path}", json=body, timeout=START_DEADLINE_S).ok,
                     START_DEADLINE_S, f"an answer to POST {path}", pause_s=0.2)


@contextlib.contextmanager
def restate(directory, stripe_url):
    """Yields the port that accepts orders."""
    port, admin, fabric, handler = (crema.free_port() for _ in range(4))
    settings = {"BASE_DIR": directory, "LISTEN_MODE": "tcp", "BIND_IP": "127.0.0.1", "ADVERTISED_HOST": "127.0.0.1", "BIND_PORT": fabric,
                "ADMIN__BIND_PORT": admin, "INGRESS__BIND_PORT": port, **RESTATE_TUNED}
    environment = {**os.environ, **{f"RESTATE_{name}": str(value) for name, value in settings.items()}}
    shutil.rmtree(directory, ignore_errors=True)
    try:
        with running([service(), "restate", f"127.0.0.1:{handler}", stripe_url]), running([restate_server(), "--no-logo"], env=environment):
            wait_until_accepted(admin, "/deployments", {"uri": f"http://127.0.0.1:{handler}"})
            wait_until_accepted(port, PATH, crema.order_body())
            yield port
    finally:
        shutil.rmtree(directory, ignore_errors=True)


@contextlib.contextmanager
def dbos(directory, stripe_url):
    """Yields the port that accepts orders. `directory` must be on the disk to be measured."""
    port = crema.free_port()
    with contextlib.ExitStack() as end:
        database = Database(TUNED)
        end.callback(database.end)
        require_same_disk(database, directory)
        url = f"postgresql://postgres@/postgres?host={database.directory}&port={database.port}&pool_max_conns={DBOS_CONNECTIONS}"
        end.enter_context(running([service(), "dbos", f"127.0.0.1:{port}", stripe_url, url]))
        wait_until_accepted(port, PATH, crema.order_body())
        yield port
