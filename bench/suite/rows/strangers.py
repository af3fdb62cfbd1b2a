"""What strangers can do to a café's staff, guests and memory with the default budgets, what those cost customers, and what each request costs."""

import concurrent.futures
import contextlib
import http.client
import pathlib
import re
import ssl
import statistics
import time
import types

import crema
from cafe import GUEST, WAIT, add_product, basket, create, open_cafe, sell_to_a_guest
from hostile import CONNECTIONS, Hostile
from people import People
from public_cafe import PAGE, Client, PublicCafe, exceeded_budgets
from sandbox import Sandbox
from suite.figures import MeasuredWrongly, Metric, RowResult, at_least, at_most
from suite.load import measure as run
from suite.pairs import measure_in_turn, ratios
from suite.servers import node

COUNTER = "127.0.2.1"
CUSTOMERS = 10_000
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


def guests_served(port, authority, seconds):
    """Two guests a second, each from another network, read the menu and order. Returns whether each was served."""
    cafe = types.SimpleNamespace(port=port, tls=ssl.create_default_context(cafile=authority))

    def is_served(n):
        guest = Client(cafe, f"127.{10 + n}.0.1", GUEST)
        with contextlib.suppress(OSError, http.client.HTTPException), contextlib.closing(guest):
            return [guest.ask("GET", "/products").status, guest.ask("POST", "/orders", basket()).status] == [200, 201]
        return False

    with concurrent.futures.ThreadPoolExecutor(20) as pool:
        visits = [time.sleep(0.5) or pool.submit(is_served, n) for n in range(2 * seconds)]
    return [visit.result() for visit in visits]


def one_round(bench, **attack):
    with public_cafe(bench, {"http.trustedProxies": "127.0.1.1"} if attack.get("forwards") else {}) as (cafe, _), \
            concurrent.futures.ProcessPoolExecutor(1) as elsewhere:
        barista, seconds = cafe.new_barista(), RAMP_UP_S + 2 * bench.seconds
        _, quiet_ms, quiet_mib = sell_for(cafe, barista, seconds)
        with Hostile([cafe.port], basket(), FREE, order=1, tls=True, **attack):
            guests = elsewhere.submit(guests_served, cafe.port, cafe.authority, seconds)
            sold, p99_ms, peak_mib = sell_for(cafe, barista, seconds)
            served = guests.result()
        if not exceeded_budgets(cafe):
            raise MeasuredWrongly("the attack has exceeded no budget")
        return sold, p99_ms / quiet_ms, p99_ms, peak_mib - quiet_mib, served


def customers_against_staff(bench):
    people = People(bench.directory)
    for role in ("manager", "customer"):
        (bench.directory / role).write_text(people.many(role, CUSTOMERS))
    with contextlib.ExitStack() as nodes:
        def orders_of(role):
            port = nodes.enter_context(node(bench.directory / f"{role}s", {**people.settings, **bench.settings})).port
            return lambda n, seconds: run(port, "users", bench.directory / role, seed=n, seconds=seconds)
        return ratios(measure_in_turn(bench, "customers", orders_of("manager"), orders_of("customer")))


def measure(bench):
    attacks = {"1 address": {}, "one /48": {"forwards": True, "connections": {**CONNECTIONS, "stay_silent": 0}}, "50 addresses": {"addresses": 50},
               "50 that only read slowly": {"addresses": 50, "connections": {"read_slowly": 1000}}}
    metrics = [Metric(f"orders of {CUSTOMERS:,} signed-in customers / of staff", "", customers_against_staff(bench), at_least(0.9))]
    for name, attack in attacks.items():
        sold, ratio, p99_ms, mib, served = map(list, zip(*(one_round(bench, **attack) for _ in range(bench.rounds))))
        metrics += [Metric(f"{name}: staff sales that succeed, in the worst round", "%", [min(sold)], at_least(100)),
                    Metric(f"{name}: honest guests served", "%", [100 * statistics.mean(sum(served, []))], at_least(99)),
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
