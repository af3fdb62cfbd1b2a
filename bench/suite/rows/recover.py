"""One microservice comes back from its continuous backup, against a restore of the whole system from the same backup. With
--before, also against another build."""

import contextlib
import pathlib
import shutil
import tempfile
import time

import crema
from cluster import await_backups
from microservices import Microservices
from suite.figures import MeasuredWrongly, Metric, RowResult, at_most
from suite.load import measure as run
from suite.pairs import measure_in_turn

ORDERS = 1_000_000
LOST = "drink"  # it has an aggregate for each order, and no order waits for it


def seconds_of(binary, *command):
    began = time.monotonic()
    done = crema.run(*command, binary=binary, timeout=3600)
    if done.returncode != 0:
        raise MeasuredWrongly(f"{command[0]}: {done.stderr[-300:]}")
    return time.monotonic() - began


def await_drinks_and_backups(system):
    door = system.gateway
    crema.wait_until(lambda: door.get("/drinks?size=1").json().get("page", {}).get("totalElements") == crema.total(door, "orders"), "the drinks", deadline_s=3600)
    await_backups(system)


class BackedUpSystem:
    """Microservices with all their orders, and a copy of their backup. LOST is not running. Each method returns its seconds."""

    def __init__(self, bench, binary, cleanup):
        self.binary = binary
        self.work = pathlib.Path(cleanup.enter_context(tempfile.TemporaryDirectory(dir=bench.directory))).resolve()
        (live := self.work / "live").mkdir()
        self.system = cleanup.enter_context(Microservices(self.work / "nodes", settings={**bench.settings, "backup.url": live}, binary=binary).start())
        self.door, self.lost = self.system.gateway, self.system.nodes[LOST]
        while (orders := crema.total(self.door, "orders")) < bench.scaled(ORDERS):
            bench.progress(f"recover: {orders} orders")
            run(self.door.port, "post", seed=orders, seconds=min(10, bench.seconds))
        self.orders = orders
        await_drinks_and_backups(self.system)
        self.backup = shutil.copytree(live, self.work / "backup")  # a recovered node soon writes a base backup, which would shorten later rounds
        self.lost.kill9()

    def restore(self, *_round):
        shutil.rmtree(self.work / "restored", ignore_errors=True)
        return seconds_of(self.binary, "restore", self.backup, "--data", self.work / "restored", "--replay")

    def recover(self, *_round):
        shutil.rmtree(self.work / "recovered", ignore_errors=True)
        return seconds_of(self.binary, "recover", "--from", self.backup, "--data", self.work / "recovered", "--shard", LOST, "--yes")

    def start(self):
        """Starts LOST on what recover() has made, and kills it again once it has caught up."""
        crema.place(self.door)
        began = time.monotonic()
        shutil.rmtree(self.lost.data)
        (self.work / "recovered").rename(self.lost.data)
        self.lost.start()
        crema.wait_until(lambda: self.door.get("/drinks?size=1").status_code == 200, "the recovered microservice", deadline_s=600)
        seconds = time.monotonic() - began
        await_drinks_and_backups(self.system)
        self.lost.kill9()
        return seconds

    def recover_and_start(self, *_round):
        return self.recover() + self.start()


def measure(bench):
    with contextlib.ExitStack() as cleanup:
        *before, own = (BackedUpSystem(bench, binary, cleanup) for binary in bench.programs(crema.BINARY))
        rounds = measure_in_turn(bench, "recover", own.restore, own.recover)
        start_s = own.start()
        compared = [measure_in_turn(bench, "recover, against before", then.recover_and_start, own.recover_and_start) for then in before]
    return RowResult("recover", [
        Metric("recover and start of one microservice / replaying restore of all", "", [(one + start_s) / whole for whole, one in rounds], at_most(0.5)),
        *(Metric("recover and start of one microservice / before", "", [now / then for then, now in pairs], at_most(1.2)) for pairs in compared),
        Metric("recover of one microservice", "s", [one for _, one in rounds]),
        Metric("from its start until it serves", "s", [start_s]),
        Metric("replaying restore of all", "s", [whole for whole, _ in rounds]),
        Metric("orders", "", [own.orders]),
    ])
