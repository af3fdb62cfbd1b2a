"""Orders that are paid at Stripe, and the comparison of a day of them with the provider's balance."""

import contextlib
import functools
import re
import time

import crema
from sandbox import Sandbox

from suite import load
from suite.cafe import BASKET, BATCH, QUEUE, cafe, paying
from suite.figures import MeasuredWrongly, Metric, RowResult, at_least, at_most
from suite.pairs import measure_in_turn
from suite.servers import processor_s

MOVEMENTS = 100_000
DEADLINE_S = 900
UNCOMPARED = "/checkouts/search/findByComparison?comparison=Due&size=1"


@contextlib.contextmanager
def shop(bench, binary):
    """Yields a café whose customers pay at Sandbox.settle(), and its provider."""
    with Sandbox(bench.directory / "sandbox") as provider, cafe(bench.directory / "reconcile", {**paying(provider), **QUEUE, **bench.settings}, binary) as own:
        provider.faults(autoPay=True, oldAccount=True)  # an earlier build may not support a new account
        provider.post("/sandbox/webhooks", json={"stripe": [f"{own.base}/webhooks/stripe"], "events": ["checkout.session.completed"]})
        yield own, provider


def receipts(own):
    """Earlier builds list test receipts among the others."""
    return crema.total(own, "testReceipts" if own.get("/testReceipts?size=1").ok else "receipts")


def calls_waiting(own):
    return own.get("/actuator/calls?context=stripe").json()["services"][0]["waiting"]


def private_bytes(own):
    """The node's private resident memory. Excludes pages of the data file, which the kernel can reclaim."""
    with open(f"/proc/{own.process.pid}/status", encoding="ascii") as status:
        return int(re.search(r"^RssAnon:\s*(\d+) kB", status.read(), re.M)[1]) * 1024


def sell(own, provider, count):
    """Returns when each of the orders has its receipt."""
    expected = receipts(own) + count
    load.measure(own.port, "orders", "/orders", count, connections=min(count, 100), seconds=DEADLINE_S, order=BASKET)
    crema.wait_until(lambda: calls_waiting(own) == 0, "the payment pages", pause_s=0.01)  # nobody can pay before the page is shown
    provider.settle()
    crema.wait_until(lambda: receipts(own) == expected, "the receipts", pause_s=0.01)


def paid_orders(bench, binary, _, seconds):
    """Returns the orders a second of a new node, and its CPU time per order in µs."""
    with shop(bench, binary) as (own, provider):
        count, began, before_s = 0, time.monotonic(), processor_s(own.process)
        while time.monotonic() - began < seconds:
            sell(own, provider, BATCH)
            count += BATCH
        return count / (time.monotonic() - began), 1e6 * (processor_s(own.process) - before_s) / count


def compare(own, movements):
    """One client places orders while a restarted node compares. Returns the seconds, the most memory added in MB, and the orders' times in ms."""
    own.stop()
    own.start()
    memory, times_ms, began = [private_bytes(own)], [], time.monotonic()
    run = own.post("/reconciliations", json={}).json()
    while run["status"] == "Running":
        answer = own.post("/orders", json=BASKET, headers={"Prefer": "wait=10"})
        if "paymentUrl" not in answer.json():
            raise MeasuredWrongly(f"an order got no payment page during the comparison: {answer.text}")
        times_ms.append(1000 * answer.elapsed.total_seconds())
        memory.append(private_bytes(own))
        [(_, run)] = crema.all_rows(own, "reconciliations")
    crema.wait_until(lambda: own.get(UNCOMPARED).json()["_embedded"]["checkouts"] == [], "the last page of the comparison")
    if (run["status"], run["listed"], crema.total(own, "openItems")) != ("Completed", movements, 0):
        raise MeasuredWrongly(f"the comparison has not matched {movements} movements: {run}")
    return time.monotonic() - began, (max(memory) - memory[0]) / 1e6, times_ms


def day_of(bench, movements, binary=crema.CAFE):
    with shop(bench, binary) as (own, provider):
        for sold in range(0, movements, BATCH):
            sell(own, provider, min(BATCH, movements - sold))
        provider.faults()  # the orders during the comparison stay unpaid
        seconds, more_mb, times_ms = compare(own, movements)
    name = f"{movements:,} movements" + ("" if binary == crema.CAFE else ", before")
    return [
        Metric(f"{name}: more memory", "MB", [more_mb], at_most(200)),
        Metric(f"{name}: the slowest order meanwhile", "ms", [max(times_ms)], at_most(1000)),
        Metric(f"{name}: orders of one client meanwhile", "/s", [len(times_ms) / seconds]),
        Metric(f"{name}: time", "s", [seconds]),
    ]


def against_before(rounds):
    return [Metric("paid orders / before", "", [now / then for (then, _), (now, _) in rounds], at_least(0.95)),
            Metric("processor time of a paid order / before", "", [now / then for (_, then), (_, now) in rounds])]


def measure(bench):
    rounds = measure_in_turn(bench, "reconcile", *(functools.partial(paid_orders, bench, binary) for binary in bench.programs(crema.CAFE)))
    return RowResult("reconcile", [
        *(against_before(rounds) if bench.before else []),
        Metric("paid orders", "/s", [now for *_, (now, _) in rounds]),
        *day_of(bench, bench.scaled(MOVEMENTS // 2)),
        *day_of(bench, bench.scaled(MOVEMENTS)),
        *(day_of(bench, bench.scaled(MOVEMENTS), bench.before) if bench.before else []),
    ])
