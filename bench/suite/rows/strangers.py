"""What strangers can do to a café's staff and memory with the default budgets, and what each of their requests costs."""

import contextlib
import http.client
import pathlib
import re
import statistics
import time

import crema
from cafe import GUEST, WAIT, add_product, basket, create, open_cafe, sell_to_a_guest
from hostile import Hostile
from public_cafe import PAGE, Client, PublicCafe, exceeded_budgets
from sandbox import Sandbox
from suite.figures import MeasuredWrongly, Metric, RowResult, at_least, at_most
from suite.servers import node

COUNTER = "127.0.2.1"
SALE_INTERVAL_S = 0.01
RAMP_UP_S = 5  # in which the hostile client opens its connections
SETTLING_S = 1  # for what follows a response; asking the node would add to its processor time
FREE = basket(2, price=0, paymentMethod="Provider")


@contextlib.contextmanager
def public_cafe(bench, settings=None):
    """Order 1 is a guest's, and is paid."""
    with Sandbox(bench.directory / "sandbox", "--record") as sandbox, \
            node(bench.directory / "strangers", {**sandbox.settings("stripe"), **(settings or {}), **bench.settings}, make=PublicCafe) as cafe:
        sell_to_a_guest(cafe, open_cafe(cafe), paymentMethod="Counter", email="guest@example.com")
        add_product(cafe, "water", 0)
        cafe.add_pictures(30)
        yield cafe, sandbox


def anonymous_mib(cafe):
    return int(re.search(r"RssAnon:\s+(\d+)", pathlib.Path(f"/proc/{cafe.process.pid}/status").read_text())[1]) / 1024


def sell_for(cafe, barista, seconds):
    """Returns the percentage of successful sales, their p99 in ms, and the peak of memory. Reconnects after every tenth sale."""
    counter, took_ms, attempts, peak = Client(cafe, COUNTER, barista), [], 0, 0
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        attempts += 1
        try:
            if attempts % 10 == 1:
                counter.close()
                counter.connect()
            began = time.monotonic()
            if counter.ask("POST", "/orders", basket(paymentMethod="Cash")).status == 201:
                took_ms.append(1000 * (time.monotonic() - began))
        except (OSError, http.client.HTTPException):
            counter.close()
        peak = max(peak, anonymous_mib(cafe))
        time.sleep(SALE_INTERVAL_S)
    return 100 * len(took_ms) / attempts, statistics.quantiles(took_ms, n=100, method="inclusive")[98], peak


def one_round(bench, **attack):
    with public_cafe(bench) as (cafe, _):
        barista, seconds = cafe.new_barista(), RAMP_UP_S + 2 * bench.seconds
        _, quiet_ms, quiet_mib = sell_for(cafe, barista, seconds)
        with Hostile([cafe.port], basket(), FREE, order=1, tls=True, **attack):
            sold, p99_ms, peak_mib = sell_for(cafe, barista, seconds)
            guest = Client(cafe, "127.0.2.2", GUEST).ask("POST", "/orders", basket())
        if guest.status != 201 or not exceeded_budgets(cafe):
            raise MeasuredWrongly(f"an honest guest got {guest.status}, and these budgets were exceeded: {exceeded_budgets(cafe)}")
        return sold, p99_ms / quiet_ms, p99_ms, peak_mib - quiet_mib


def measure(bench):
    attacks = {"1 address": {}, "50 addresses": {"addresses": 50}, "50 that only read slowly": {"addresses": 50, "connections": {"read_slowly": 1000}}}
    metrics = []
    for name, attack in attacks.items():
        sold, ratio, p99_ms, mib = map(list, zip(*(one_round(bench, **attack) for _ in range(bench.rounds))))
        metrics += [Metric(f"{name}: staff sales that succeed, in the worst round", "%", [min(sold)], at_least(100)),
                    Metric(f"{name}: p99 of a sale / on a quiet node", "", ratio, at_most(3)),
                    Metric(f"{name}: p99 of a sale", "ms", p99_ms),
                    Metric(f"{name}: memory added", "MiB", mib, at_most(128))]
    return RowResult("strangers", metrics)


def requests_of_strangers(cafe, count):
    """Yields a name, and `count` requests. What they need is prepared before they are yielded."""
    script = re.search(r'src="[^"]*?([^"/]+/[^"/]+\.js)"', cafe.get("/ui/").text)[1].removeprefix("ui/")
    for path in ("/", "/ui/", f"/ui/{script}", "/problems", "/profile/orders", "/openapi.json", "/session",
                 "/actuator/health", "/actuator/health/readiness", "/orders"):
        yield f"GET {path}", [("GET", path)] * count
    for path in ("/shops", "/products", "/products?sort=productName", "/pictures/1", "/pictures?size=1000", "/events?context=menu",
                 "/orders/1", "/orders/1/events", "/mypages/1"):
        yield f"GET {path} as a guest", [("GET", path, None, GUEST)] * count
    yield "all pictures with gzip", [("GET", "/pictures?size=1000", None, GUEST | {"Accept-Encoding": "gzip"})] * count
    yield "all pictures as CSV", [("GET", "/pictures", None, GUEST | {"Accept": "text/csv"})] * count
    yield "a new TLS connection", [("GET", "/problems", None, {"Connection": "close"})] * count
    yield "a wrong sign-in link", [("POST", "/session", {"link": "1." + "0" * 32}, PAGE)] * count
    yield "an unsigned webhook of 250 kB", [("POST", "/webhooks/stripe", "x" * 250_000, {"Stripe-Signature": f"t={int(time.time())},v1=00"})] * count
    yield "a refused basket", [("POST", "/orders", FREE, GUEST)] * count
    cancel = {"status": "OrderCanceled"}
    yield "canceling a paid order", [("PATCH", "/orders/1", cancel, GUEST)] * count
    for method in ("Counter", "Provider"):
        order = basket(paymentMethod=method, email="guest@example.com")
        yield f"an order ({method})", [("POST", "/orders", order, GUEST | WAIT)] * count
        numbers = [create(cafe, "/orders", order, GUEST | WAIT) for _ in range(count)]
        if method == "Provider":
            references = [cafe.get(f"/checkouts/{number}").json()["reference"] for number in numbers]
            yield "a return from the provider", [("GET", f"/webhooks/stripe/return?reference={reference}") for reference in references]
        yield f"canceling an unpaid order ({method})", [("PATCH", f"/orders/{number}", cancel, GUEST) for number in numbers]


def processor_ms(cafe):
    return sum(int(file.read_text().split()[0]) for file in pathlib.Path(f"/proc/{cafe.process.pid}/task").glob("*/schedstat")) / 1e6


def effects(cafe, sandbox):
    """Events, mails and calls so far."""
    metrics = cafe.get("/actuator/prometheus", headers=cafe.as_manager).text
    mails = sum(map(float, re.findall(r"^crema_calls_total\S*customercenter\S* (\S+)", metrics, re.M)))
    return len(crema.all_events(cafe)), mails, len(sandbox.requests())


def measure_costs(bench):
    count, result = 200, RowResult("costs")
    with public_cafe(bench, {"http.budget.enabled": "false", "stripe.ratePerSecond": 0, "guests.unpaidMax": 2000, "guests.unpaidPerAddressMax": 2000}) as (cafe, sandbox):
        client = Client(cafe, COUNTER)
        for name, requests in requests_of_strangers(cafe, count):
            before, began_ms = effects(cafe, sandbox), processor_ms(cafe)
            for request in requests:
                answer = client.ask(*request)
            time.sleep(SETTLING_S)
            result.metrics.append(Metric(f"{name}: processor time", "ms", [(processor_ms(cafe) - began_ms) / count]))
            events, mails, calls = ((now - then) / count for now, then in zip(effects(cafe, sandbox), before))
            result.notes.append(f"{name}: {answer.status}, {len(answer.body):,} bytes, {events:g} events, {mails:g} mails, {calls:g} calls")
    return result
