"""One microservice comes back from its continuous backup, against a restore of the whole system from the same backup."""

import pathlib
import shutil
import tempfile
import time

import crema
from microservices import Microservices
from suite.figures import MeasuredWrongly, Metric, RowResult, at_most
from suite.load import measure as run
from suite.pairs import measure_in_turn

ORDERS = 1_000_000
LOST = "drink"  # it has an aggregate for each order, and no order waits for it


def seconds_of(*command):
    began = time.monotonic()
    done = crema.run(*command, timeout=3600)
    if done.returncode != 0:
        raise MeasuredWrongly(f"{command[0]}: {done.stderr[-300:]}")
    return time.monotonic() - began


def await_backups(system):
    door = system.gateway
    crema.wait_until(lambda: door.get("/drinks?size=1").json().get("page", {}).get("totalElements") == crema.total(door, "orders"), "the drinks", deadline_s=3600)
    for node in system.nodes.values():
        crema.await_backup(node)


def measure(bench):
    with tempfile.TemporaryDirectory(dir=bench.directory) as directory:
        work = pathlib.Path(directory).resolve()
        (live := work / "live").mkdir()
        with Microservices(work / "nodes", settings={**bench.settings, "backup.url": live}).start() as system:
            door, lost = system.gateway, system.nodes[LOST]
            while (orders := crema.total(door, "orders")) < bench.scaled(ORDERS):
                bench.progress(f"recover: {orders} orders")
                run(door.port, "post", seed=orders, seconds=min(10, bench.seconds))
            await_backups(system)
            backup = shutil.copytree(live, work / "backup")  # a recovered node soon writes a base backup, which would shorten later rounds

            def restore(_number, _seconds):
                shutil.rmtree(work / "restored", ignore_errors=True)
                return seconds_of("restore", backup, "--data", work / "restored", "--replay")

            def recover(_number, _seconds):
                shutil.rmtree(work / "recovered", ignore_errors=True)
                return seconds_of("recover", "--from", backup, "--data", work / "recovered", "--shard", LOST, "--yes")

            lost.kill9()
            rounds = measure_in_turn(bench, "recover", restore, recover)
            crema.place(door)
            began = time.monotonic()
            shutil.rmtree(lost.data)
            (work / "recovered").rename(lost.data)
            lost.start()
            crema.wait_until(lambda: door.get("/drinks?size=1").status_code == 200, "the recovered microservice", deadline_s=600)
            start_s = time.monotonic() - began
            await_backups(system)
    return RowResult("recover", [
        Metric("recover and start of one microservice / replaying restore of all", "", [(one + start_s) / whole for whole, one in rounds], at_most(0.5)),
        Metric("recover of one microservice", "s", [one for _, one in rounds]),
        Metric("from its start until it serves", "s", [start_s]),
        Metric("replaying restore of all", "s", [whole for whole, _ in rounds]),
        Metric("orders", "", [orders]),
    ])
