"""A million subscriptions of examples/subscriptions: all renew at one instant, and then all their states are folded again."""

import contextlib
import datetime
import functools
import pathlib
import re
import shutil
import tempfile
import time

import crema
from shifted_clock import ShiftedClock

from suite import load
from suite.figures import MeasuredWrongly, Metric, RowResult, at_least, at_most
from suite.servers import listens, node, running

RELEASES = [crema.BINARY.with_name("subscriptions_v1"), crema.BINARY.with_name("subscriptions")]
SUBSCRIPTION = {"email": "%08d@example.com", "planId": 1}
DEADLINE_S = 3600


@contextlib.contextmanager
def gateway(directory):
    """Yields the URL of a gateway that accepts every charge."""
    port = crema.free_port()
    (directory / "nginx.conf").write_text(f"""daemon off; master_process off; pid nginx.pid; events {{}} http {{ access_log off;
        server {{ listen 127.0.0.1:{port}; keepalive_requests 100000000; return 200 '{{"paid":true}}'; }} }}""")
    with running(["/usr/sbin/nginx", "-p", directory, "-c", "nginx.conf", "-e", "stderr"]):
        crema.wait_until(lambda: listens(port), what="the gateway")
        yield f"http://127.0.0.1:{port}"


def count(own, collection):
    return own.get(f"/{collection}?size=1").json()["page"]["totalElements"]


def paid(own):
    return sum(month["invoices"] for month in crema.embedded(own.get("/revenues?size=1000"), "revenues"))


def await_payments(own):
    crema.wait_until(lambda: paid(own) == count(own, "invoices") >= count(own, "subscriptions"), DEADLINE_S, "the payments", pause_s=0.5)


def anonymous_mib(own):
    return int(re.search(r"RssAnon:\s+(\d+)", pathlib.Path(f"/proc/{own.process.pid}/status").read_text())[1]) / 1024


def load_until(is_done, *what, **options):
    requests = load.Wrk(*what, **options)
    try:
        crema.wait_until(is_done, DEADLINE_S, "the end of the background work", pause_s=0.2)
        return load.faultless(requests.stop())
    finally:
        requests.kill()


def renew_all(bench, own, clock, size, month):
    """Returns the quiet Load, the Load until all renewals are paid, and the added memory."""
    own.restart()  # memory that was freed earlier would hide what the timers need
    requests, options = (own.port, "subscribers", size), {"connections": 2, "order": SUBSCRIPTION}
    load.measure(*requests, seconds=bench.seconds, **options)  # the node loads its timers meanwhile
    quiet = load.measure(*requests, seconds=bench.seconds, **options)
    await_payments(own)
    due, invoices, memory = count(own, "subscriptions"), count(own, "invoices"), [anonymous_mib(own)]

    def is_done():
        memory.append(anonymous_mib(own))
        return invoices + count(own, "subscriptions") - options["connections"] <= paid(own)
    clock.set(datetime.datetime(2030 + month // 12, 1 + month % 12, 15, 9, 0, 1, tzinfo=datetime.UTC))
    crema.wait_until(lambda: count(own, "invoices") > invoices, what="the first renewal")  # until then, a new subscription may be due, too
    busy = load_until(is_done, *requests, **options)
    await_payments(own)
    renewals = count(own, "invoices") - invoices - (count(own, "subscriptions") - due)
    if renewals != due:
        raise MeasuredWrongly(f"{due} timers have caused {renewals} renewals")
    return quiet, busy, max(memory) - memory[0]


def refold_all(bench, own, size, turn):
    """Returns the seconds of a replay and of the refold, and the Loads during and after the refold."""
    own.stop()
    own.binary, copy = RELEASES[turn % 2], own.directory / "replayed"
    began = time.monotonic()
    crema.run("restore", own.data, "--replay", "--data", copy, binary=own.binary, timeout=DEADLINE_S, check=True)
    replay_s = time.monotonic() - began
    shutil.rmtree(copy)
    began = time.monotonic()
    own.start()
    during = load_until(lambda: own.get("/subscriptions?size=1").ok, own.port, "cancellations", size, seed=2 * turn)
    refold_s = time.monotonic() - began
    return replay_s, refold_s, during, load.measure(own.port, "cancellations", size, seed=2 * turn + 1, seconds=bench.seconds)


def measure(bench):
    size, rounds = bench.scaled(1_000_000), range(1, bench.rounds + 1)
    with tempfile.TemporaryDirectory() as scratch, gateway(pathlib.Path(scratch)) as url:
        clock = ShiftedClock(pathlib.Path(scratch))
        clock.set(datetime.datetime(2030, 1, 15, 12, tzinfo=datetime.UTC))
        make = functools.partial(crema.Node, system="subscriptions", binary=RELEASES[0], environment=clock.environment)
        with node(bench.directory / "subscriptions", {**bench.settings, "gateway.url": url, "runtime.clockSettleMs": 0}, make=make) as own:
            own.post("/plans", json={"name": "Monthly", "price": {"amount": 1800, "currency": "EUR"}}).raise_for_status()
            bench.progress(f"subscriptions: creating {size:,}")
            load.measure(own.port, "orders", "/subscriptions", size, order=SUBSCRIPTION)
            await_payments(own)
            bench.progress("subscriptions: renewing")
            renewals = [renew_all(bench, own, clock, size, month) for month in rounds]
            bench.progress("subscriptions: replaying and refolding")
            refolds = [refold_all(bench, own, size, turn) for turn in rounds]
    return RowResult("subscriptions", [
        Metric("time of a refold under load / of an offline replay", "", [refold / replay for replay, refold, *_ in refolds], at_most(2)),
        Metric("requests during a refold / after it", "", [during.per_second / after.per_second for *_, during, after in refolds], at_least(0.7)),
        Metric("requests after a refold", "/s", [after.per_second for *_, after in refolds]),
        Metric("time of a refold under load, with the start", "s", [refold for _, refold, *_ in refolds]),
        Metric("added memory while all timers are due", "MiB", [added for *_, added in renewals], at_most(200)),
        Metric("p99 while all timers are due / quiet", "", [busy.p99_ms / quiet.p99_ms for quiet, busy, _ in renewals], at_most(5)),
        Metric("p99, quiet", "ms", [quiet.p99_ms for quiet, *_ in renewals]),
        Metric("time until all renewals are paid", "s", [busy.seconds for _, busy, _ in renewals]),
    ])
