"""What a busy aggregate serves, and what a context that blocks costs the others."""

import asyncio
import functools

import crema

from suite import load
from suite.figures import MeasuredWrongly, Metric, RowResult, at_least
from suite.open_loop import offer
from suite.pairs import measure_in_turn, ratios
from suite.servers import node

STEP_MS, OVERLOAD = 50, 5
CAPACITY = 1000 / STEP_MS  # orders per second
STRETCH = 3  # a run takes this many times --seconds, so that it is longer than the circuit's window
BLOCK = {"target": "drink", "kind": "block", "delayMinMs": 500, "delayMaxMs": 500}


def started(bench, binary, name, settings):
    return node(bench.directory / f"isolation-{name}", {**settings, **bench.settings}, make=functools.partial(crema.Node, binary=binary))


def goodput(bench, binary, seed, seconds):
    """As a share of the capacity, in the second half of the run. All orders have one phone number, and so one sale."""
    seconds *= STRETCH
    with started(bench, binary, "busy", {"sale.slow.minMs": STEP_MS, "sale.slow.maxMs": STEP_MS}) as own:
        answers = asyncio.run(offer(own.port, OVERLOAD * CAPACITY, seconds, seed, basket=crema.order_body()))
    return sum(a.status == 201 and a.received_s >= seconds / 2 for a in answers) / (CAPACITY * seconds / 2)


def orders(bench, fault, seed, seconds):
    """The Load of a new node. An order that is rejected fails the row."""
    with started(bench, crema.BINARY, "block", {"faults.enabled": "true", "http.managementToken": "bench"}) as own:
        if fault:
            own.post("/actuator/faults", json=fault, headers=own.as_manager).raise_for_status()
        done = load.measure(own.port, "post", seed=seed, seconds=seconds)
        if fault and not own.get("/actuator/faults", headers=own.as_manager).json()[0]["fired"]:
            raise MeasuredWrongly("the fault did not fire")
        return done


def measure(bench):
    binaries = bench.programs(crema.BINARY)
    *before, now = zip(*measure_in_turn(bench, "isolation, busy", *(functools.partial(goodput, bench, binary) for binary in binaries)))
    pairs = measure_in_turn(bench, "isolation, block", *(functools.partial(orders, bench, fault) for fault in (None, BLOCK)))
    return RowResult("isolation", [
        *(Metric(f"one aggregate: served / capacity at {OVERLOAD} ×, before", "", list(then)) for then in before),
        Metric(f"one aggregate: served / capacity at {OVERLOAD} ×", "", list(now), at_least(0.9)),
        Metric("orders while drink blocks / without a fault", "", ratios(pairs), at_least(0.8)),
        Metric("orders while drink blocks", "/s", [blocked.per_second for _, blocked in pairs]),
    ])
