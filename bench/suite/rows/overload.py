"""Goodput under overload: this program against the commit before admission control, or the one that --before names."""

import asyncio
import contextlib
import functools
import re
import statistics
import time

import crema
from sandbox import Sandbox

from suite import load
from suite.figures import MeasuredWrongly, Metric, RowResult, at_least, at_most
from suite.open_loop import offer
from suite.pairs import measure_in_turn
from suite.rows.before import orders
from suite.rows.build import program_of
from suite.rows.paid import BASKET, cafe, paying
from suite.servers import allow_open_files, node, processor_s

BEFORE = "36bbb7b7a03dd53d81f924579f0f806f71e36c35"
LOADS = (0.5, 0.8, 1.2, 2, 5, 10)
CAPACITY = 20  # orders per second: as many slots, each for a second
SLOW_PAYMENT = {"payment.slow.minMs": 800, "payment.slow.maxMs": 1200, "payment.bulkhead.maxConcurrent": CAPACITY}
CALL_TIMEOUT_S = {"ask": 2, "call": 30}
STRETCH = 4  # a run takes this many times --seconds, because it serves only 20 orders per second
HEALTHY_S = 12  # longer than the circuit's window
FEW, MANY = 1000, 9000
CONNECT_S = 3  # not measured: wrk opens its connections
ACCEPTED = re.compile(r'^crema_http_requests_total\{method="POST",route="/orders",status="201"\} (\d+)', re.M)


def started(bench, binary, name, settings):
    return node(bench.directory / f"overload-{name}", {**settings, **bench.settings}, make=functools.partial(crema.Node, binary=binary))


def started_cafe(bench, binary, name, settings):
    return cafe(bench.directory / f"overload-{name}", {**settings, **bench.settings}, binary.with_name("cafe"))


def curve(bench, kind, binary, seed, seconds):
    """Returns {load: (goodput / capacity, share refused, p99 of the time to a refusal in s)}. Each load has its own node, all at once.
    Goodput is counted in the second half of the run. A call counts if its payment page arrives within 10 s."""
    seconds *= STRETCH
    with contextlib.ExitStack() as stack:
        settings, headers, proof = SLOW_PAYMENT, "", b""
        start, basket = started, None
        if kind == "call":
            provider = stack.enter_context(Sandbox(bench.directory / "sandbox"))
            provider.faults(delayMs=1000, oldAccount=True)  # the earlier commit cannot use a new account
            settings, headers, proof = {**paying(provider), "stripe.bulkhead.maxConcurrent": CAPACITY}, "Prefer: wait=10\r\n", b'"paymentUrl":"http'
            if binary.with_name("cafe").exists():
                start, basket = started_cafe, BASKET
            else:  # at BEFORE, the cafeteria took payments
                settings["shop.currency"] = "KRW"
        nodes = {share: stack.enter_context(start(bench, binary, share, settings)) for share in LOADS}

        async def offer_all():
            return await asyncio.gather(*(offer(n.port, share * CAPACITY, seconds, seed, headers, basket) for share, n in nodes.items()))

        runs = asyncio.run(offer_all())
    figures = {}
    for share, answers in zip(LOADS, runs):
        served = sum(a.status < 300 and proof in a.body and a.received_s >= seconds / 2 for a in answers)
        refusals_s = sorted(a.received_s - a.sent_s for a in answers if a.status >= 500)
        p99_s = refusals_s[len(refusals_s) * 99 // 100] if refusals_s else 0
        figures[share] = served / (CAPACITY * seconds / 2), len(refusals_s) / len(answers), p99_s
    return figures


def time_to_open_s(bench, binary, seed, _):
    """Payment is busy and healthy, and then hangs."""
    with started(bench, binary, "hang", {**SLOW_PAYMENT, "faults.enabled": "true", "http.managementToken": "bench"}) as own:
        def is_open():
            return "opened" in own.get("/actuator/circuitbreakers", headers=own.as_manager).json()["circuitBreakers"]["payment"]

        def hang():
            if is_open():
                raise MeasuredWrongly("the circuit opened while payment was healthy")
            own.post("/actuator/faults", json={"target": "payment", "kind": "hang"}, headers=own.as_manager).raise_for_status()
            began = time.monotonic()
            crema.wait_until(is_open, HEALTHY_S, "an open circuit", pause_s=0.02)
            return time.monotonic() - began

        async def run():
            customers = asyncio.create_task(offer(own.port, 0.8 * CAPACITY, 2 * HEALTHY_S, seed))
            await asyncio.sleep(HEALTHY_S)
            took_s = await asyncio.to_thread(hang)
            customers.cancel()
            return took_s

        return asyncio.run(run())


def crowd(bench, binary, seed, seconds):
    """Returns (accepted orders per second of the node's processor time, p99 in s) with few connections, and with many."""
    def at(connections):
        with started(bench, binary, "crowd", {}) as own:
            def totals_after(pause_s):
                time.sleep(pause_s)
                return int(ACCEPTED.search(own.get("/actuator/prometheus", timeout=60).text)[1]), processor_s(own.process)

            customers = load.Wrk(own.port, "post", seed=seed, connections=connections)
            try:
                (orders_then, then_s), (orders_now, now_s) = totals_after(CONNECT_S), totals_after(seconds)
                return (orders_now - orders_then) / (now_s - then_s), customers.stop().p99_ms / 1000
            finally:
                customers.kill()

    return at(FEW), at(MANY)


def measure(bench):
    if allow_open_files(MANY + 1000) < MANY + 1000:
        raise MeasuredWrongly(f"{MANY + 1000} open files are needed: raise `ulimit -Hn`")
    binaries = bench.before or program_of(bench, BEFORE), crema.BINARY

    def in_turn(name, run, *arguments):
        """Returns the results of each round: those of the earlier program, and those of this one."""
        return zip(*measure_in_turn(bench, f"overload, {name}", *(functools.partial(run, bench, *arguments, b) for b in binaries)))

    def compared(name, unit, runs, figure, goal=None):
        return [Metric(f"{name}, before", unit, [figure(r) for r in runs[0]]), Metric(name, unit, [figure(r) for r in runs[1]], goal)]

    metrics, detail = [], {}
    for kind, timeout_s in CALL_TIMEOUT_S.items():
        runs = list(in_turn(kind, curve, kind))
        metrics += compared(f"{kind}: refused at 0.8 ×", "%", runs, lambda r: 100 * r[0.8][1], at_most(1))
        for share in (1.2, 2, 10):
            metrics += compared(f"{kind}: served / capacity at {share} ×", "", runs, lambda r: r[share][0], at_least(0.9))
        metrics += compared(f"{kind}: p99 of a refusal at 10 × / call timeout", "", runs, lambda r: r[10][2] / timeout_s, at_most(0.1))
        detail[kind] = {when: [(share, statistics.median(r[share][0] for r in rounds)) for share in LOADS]
                        for when, rounds in zip(("before", "after"), runs)}
    then, now = in_turn("hang", time_to_open_s)
    metrics += [Metric("time until the circuit opens / before", "", [n / t for t, n in zip(then, now)], at_most(1)),
                Metric("time until the circuit opens", "s", list(now))]
    runs = list(in_turn("connections", crowd))
    metrics += compared(f"orders per processor second, {MANY:,} connections / {FEW:,}", "", runs, lambda r: r[1][0] / r[0][0], at_least(0.85))
    metrics += compared(f"p99 at {MANY:,} connections", "s", runs, lambda r: r[1][1])
    then, now = in_turn("no overload", orders)
    metrics.append(Metric("orders without overload / before", "", [n[0].per_second / t[0].per_second for t, n in zip(then, now)], at_least(0.97)))
    return RowResult("overload", metrics, detail=detail)
