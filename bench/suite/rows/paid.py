"""Orders that wait for their Stripe Checkout Session, compared with the same steps in Restate and DBOS (bench/durable/)."""

import contextlib
import functools

import crema
from cafe import basket, open_cafe
from sandbox import STRIPE_KEY, Sandbox

from suite import durable, load
from suite.figures import MeasuredWrongly, Metric, RowResult, at_least, at_most
from suite.pairs import measure_in_turn
from suite.servers import node, processor_s

CLIENTS = 100
NAMES = ("Restate", "DBOS", "Crema")
POLL_MS = 300_000  # the maximum
BASKET = basket()


def paying(provider):
    """The café's settings. No order is paid here, so a node that runs longer than POLL_MS polls the provider for each order."""
    return {**provider.settings("stripe"), "stripe.ratePerSecond": 0, "payment.pollMs": POLL_MS}


@contextlib.contextmanager
def cafe(directory, settings, binary=crema.CAFE):
    """Yields a node that sells BASKET."""
    with node(directory, settings, make=functools.partial(crema.Node, system="cafe", binary=binary)) as own:
        open_cafe(own)
        yield own


def orders(provider, port, path, clients, seed, seconds, order=None):
    """Returns a Load, and checks that each order got its payment page and created exactly one session."""
    before = provider.health()
    done = load.measure(port, "paid", path, seconds, seed=seed, connections=clients, seconds=round(seconds + crema.ANSWER_DEADLINE_S), order=order)
    sessions, requests = (provider.health()[name] - before[name] for name in ("payments", "requests"))
    if not done.requests == sessions == requests:
        raise MeasuredWrongly(f"{done.requests} answered orders have made {sessions} sessions in {requests} requests")
    return done


def compared(many, one):
    """Computes metrics from the rounds. `many` has Loads in the order of NAMES; `one` has the provider's own Load before them."""
    added_ms = [[each.p50_ms - direct.p50_ms for each in others] for direct, *others in one]
    return [
        Metric("orders / those of the faster rival", "", [own.per_second / max(r.per_second for r in rivals) for *rivals, own in many], at_least(10)),
        Metric("time added to a call / that of the faster rival", "", [own / min(rivals) for *rivals, own in added_ms], at_most(0.25)),
        *(Metric(f"orders, {name}", "/s", [loads[at].per_second for loads in many]) for at, name in enumerate(NAMES)),
        *(Metric(f"time added, {name}", "ms", [each[at] for each in added_ms]) for at, name in enumerate(NAMES)),
        Metric("the sandbox's own time", "ms", [direct.p50_ms for direct, *_ in one]),
    ]


def measure(bench):
    with Sandbox(bench.directory / "sandbox") as provider, \
            durable.restate(bench.directory / "restate", f"{provider.base}/stripe") as restate, \
            durable.dbos(bench.directory, f"{provider.base}/stripe") as dbos:
        settings = {**paying(provider), **bench.settings}
        costs_us = []

        def of(port, path, clients, order=None):
            return lambda n, seconds: orders(provider, port, path, clients, n, seconds, order)

        def rivals(clients):
            return of(restate, durable.PATH, clients), of(dbos, durable.PATH, clients)

        def with_costs(own, n, seconds):
            before_s = {process: processor_s(process) for process in (own.process, provider.process)}
            done = orders(provider, own.port, "/orders", CLIENTS, n, seconds, BASKET)
            costs_us.append([1e6 * (processor_s(process) - then) / done.requests for process, then in before_s.items()])
            return done

        def direct(n, seconds):
            return load.measure(provider.port, "session", "/stripe/v1/checkout/sessions", connections=1, seconds=1, token=STRIPE_KEY)

        with cafe(bench.directory / "paid", settings) as own:
            many = measure_in_turn(bench, f"paid, {CLIENTS} at a time", *rivals(CLIENTS), functools.partial(with_costs, own))
        with cafe(bench.directory / "paid", settings) as own:
            one = measure_in_turn(bench, "paid, 1 at a time", direct, *rivals(1), of(own.port, "/orders", 1, BASKET))
    return RowResult("paid", [
        *compared(many, one),
        *(Metric(f"processor time of an order, {name}", "µs", [costs[at] for costs in costs_us[1:]])  # skip the warm-up round
          for at, name in enumerate(("Crema", "the sandbox"))),
    ])
