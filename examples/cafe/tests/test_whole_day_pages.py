"""A whole day of a café in Seoul, on three nodes behind one address. Every change is made on a page. From opening to closing,
a hostile client works on the load balancer and on each node.

The test keeps its own totals from its own price list. Its cash drawer holds the customers' payments, minus the amounts that the pages said
to return.

    pytest examples/cafe/tests/test_whole_day_pages.py --orders 200 -s
"""

import collections
import dataclasses
import datetime
import re
import zoneinfo

import guests
import pytest
import staff
from cafe import basket
from chromium import TOUCH, expect
from cluster import BalancedCluster, answered
from crema import all_rows, barrier, assert_invariants_hold, wait_until
from devices import DEVICES, invite, join, owner_link
from hostile import NOTE, Hostile
from paying_shop import quick
from public_cafe import exceeded_quotas
from shifted_clock import ShiftedClock

SEOUL = zoneinfo.ZoneInfo("Asia/Seoul")
DRINKS = {"Latte": 4500, "Americano": 3900}
OPTIONS = {"Iced": 500, "Large": 700, "Extra shot": 650}
TAX_FREE = "Milk"
PRICES = {**DRINKS, **OPTIONS, TAX_FREE: 2150}
TWO_DRINKS = [("Latte", "Iced"), ("Americano", "Large")]
CASH_FLOAT = 100_000
WAVE = 5  # orders: two from phones, and three at the counter
SHARDS = 3
TILL_SHARD = 1


def price_of(lines):
    return sum(PRICES[name] for line in lines for name in line)


def won_in(text):
    return int(re.search(r"₩([\d,]+)", text)[1].replace(",", ""))


@dataclasses.dataclass
class Sale:
    order_id: int
    pickup: int
    method: str
    lines: list
    refunded: list = dataclasses.field(default_factory=list)


def insist(page, tap, outcome):
    """Taps again if the page reports that nothing was done, which can happen during an election."""
    rejection = page.locator(".notice.not-done, .basket-alert:text-matches('Please try again|다시 시도하거나')")
    for _ in range(10):
        expect(outcome.or_(rejection).first).to_be_visible()
        if outcome.count():
            return
        print("rejected:", rejection.all_inner_texts())
        for notice in page.locator(".notice.not-done button").all():
            notice.click()
        tap()
    raise AssertionError("the order was rejected ten times")


class Cafe:
    def __init__(self, directory, sandbox, visit, rng):
        self.sandbox, self.visit, self.rng = sandbox, visit, rng
        self.day = datetime.datetime.now(SEOUL).date() + datetime.timedelta(days=1)  # so that clocks only move forward
        self.clock, self.pages = ShiftedClock(directory), []
        self.sales, self.drawer = [], CASH_FLOAT
        self.site = BalancedCluster(directory, "cafe", shards=SHARDS)
        self.site.settings.update(DEVICES)
        self.cluster = self.site.cluster
        for node in self.cluster.nodes.values():
            node.environment = self.clock.environment
            node.settings.update({**DEVICES, **sandbox.settings("toss"), **quick("toss"), "payment.publicUrl": self.site.base, "runtime.clockSettleMs": 0,
                                  "http.trustedProxies": "127.0.0.1"})
        sandbox.send_webhooks_to("toss", self.site)

    def set_time(self, hour):
        """24.5 is half past midnight."""
        moment = datetime.datetime.combine(self.day, datetime.time(), SEOUL) + datetime.timedelta(hours=hour)
        self.sandbox.post("/sandbox/clock", json={"byMs": 1000 * self.clock.set(moment)})
        for page in self.pages:
            page.clock.set_system_time(moment)

    def new_device(self, **options):
        page = self.visit(self.site, "icon.svg", **options)
        page.clock.set_system_time(self.clock.now())
        self.pages.append(page)
        return page

    def set_up(self):
        first = self.cluster.nodes["n1"]
        self.owner = join(self.new_device(), owner_link(first).replace(first.base, self.site.base))
        staff.set_up(self.owner, name="카페 하늘", zone="Asia/Seoul", tax_rate=10, day_ends_at="04:00", cash_float=CASH_FLOAT, hours=("08:00", "02:00"))
        for name, price in DRINKS.items():
            staff.add_product(self.owner, name, price, "Coffee", OPTIONS.items())
        staff.add_product(self.owner, TAX_FREE, PRICES[TAX_FREE], "Bottles", tax_rate=0)
        self.counter, self.board, self.wall = (join(self.new_device(**staff.TABLET), invite(self.owner, name, role))
                                               for name, role in [("Counter", "barista"), ("Bar", "barista"), ("Wall", "display")])
        self.counter.wait_for_url("**/ui/counter")
        staff.go(self.board, "barista")
        staff.go(self.owner, "poster")
        self.menu_url = self.owner.locator(".poster").get_by_role("img").get_attribute("aria-label")
        self.phones = [self.new_device(**TOUCH), self.new_device(language="ko", **TOUCH)]
        assert self.site.get("/orders").status_code == 401
        [cookie] = self.owner.context.cookies()
        self.site.session.headers["Authorization"] = f"Bearer {cookie['value']}"  # for reading only

    def read(self, path):
        return answered(lambda: self.site.get(path)).json()

    def hostile_client(self):
        milk = next(product_id for product_id, row in all_rows(self.site, "products") if row["productName"] == TAX_FREE)
        ports = [node.port for node in (self.site, *self.cluster.nodes.values())]
        return Hostile(ports, basket(milk, price=PRICES[TAX_FREE]), basket(milk, qty=0))

    def any_basket(self):
        drinks = [(name, *self.rng.sample(list(OPTIONS), self.rng.randrange(3))) for name in self.rng.choices(list(DRINKS), k=self.rng.randint(1, 2))]
        return drinks + [(TAX_FREE,)] * (len(self.sales) // WAVE % 2)

    def sell(self, lines, method, is_exact=False, meanwhile=lambda: None):
        """Sells at the counter. `meanwhile` runs right after the last tap."""
        page, due = self.counter, price_of(lines)
        received = (due // 10_000 + 1) * 10_000 if method == "Cash" and not is_exact else None
        staff.choose(page, *lines)
        staff.pay(page, method, received)
        meanwhile()
        panel = page.locator(".order-panel")
        insist(page, page.get_by_role("button", name=re.compile("^(Take cash|The card was approved|QR code)$")).click, panel)
        order_id = int(panel.get_attribute("data-order"))
        if method == "Cash":
            self.drawer += received - won_in(staff.instruction(page).inner_text()) if received else due
        if method == "Provider":
            expect(page.get_by_role("img", name="QR code of the payment page")).to_be_visible()
            self.phones[0].goto(self.read(f"/orders/{order_id}")["paymentUrl"])
            guests.pay(self.phones[0])
            expect(self.phones[0].get_by_text("the counter has the result")).to_be_visible()
        self.sales.append(Sale(order_id, staff.pickup_number(page), method, lines))

    def serve_wave(self, counts_taps=False, disaster=lambda: None):
        """Both phones and the counter order concurrently. Then two more customers order at the counter, and all drinks are made."""
        baskets = [TWO_DRINKS if counts_taps else self.any_basket() for _ in range(WAVE)]
        for phone, lines in zip(self.phones, baskets):
            phone.goto(self.menu_url)
            phone_taps = guests.count_taps(phone)
            for line in lines:
                guests.choose(phone, *line)
            guests.basket_button(phone).tap()

        # The three orders are held back in the browsers, and released together.
        held = []
        for page in [*self.phones, self.counter]:
            page.route("**/orders", lambda route: held.append(route), times=1)

        def all_order():
            for phone in self.phones:
                guests.order_button(phone).tap()
            wait_until(lambda: self.counter.evaluate("true") and len(held) == 3, "three orders")
            for route in held:
                route.continue_()
            disaster()

        counter_taps = guests.count_taps(self.counter)
        self.sell(baskets[2], "Cash", is_exact=counts_taps, meanwhile=all_order)
        for phone, lines in zip(self.phones, baskets):
            insist(phone, guests.order_button(phone).tap, guests.way_to_pay(phone))
            guests.pay(phone)
            self.sales.append(Sale(guests.order_id_in(phone), guests.pickup_number(phone), "Provider", lines))
        if counts_taps:
            assert 0 < phone_taps() <= 8 and 0 < counter_taps() <= 6
        self.sell(baskets[3], "Terminal")
        self.sell(baskets[4], "Provider" if len(self.sales) // WAVE % 2 else "Cash")
        self.make(self.sales[-WAVE:])

    def make(self, sales):
        for column in ("New", "Being made", "Ready"):
            if column == "Ready":
                expect(self.wall.get_by_role("region", name="Ready").get_by_role("listitem")).to_have_text(
                    [str(pickup) for pickup in sorted((sale.pickup for sale in sales), reverse=True)])
                expect(self.phones[1].get_by_role("heading", level=1)).to_have_text("준비되었어요")
            for sale in sales:
                staff.ticket(self.board, sale.pickup, column).click()
                expect(staff.ticket(self.board, sale.pickup, column)).to_have_count(0)

    def serve_wave_while_a_node_dies(self):
        leader = wait_until(lambda: (status := self.cluster.status(self.site)) and status["shards"][TILL_SHARD].get("leader"), "a leader")
        node = self.cluster.nodes[leader]
        self.serve_wave(disaster=node.kill9)
        node.start()
        self.cluster.wait_for_members(self.cluster.nodes, 120)

    def refund(self, sale, is_whole):
        told = staff.refund(self.owner, sale.pickup, "Too sweet", None if is_whole else {0: 1})
        sale.refunded = sale.lines if is_whole else sale.lines[:1]
        if "in cash" in told:
            self.drawer -= won_in(told)

    def paid_by(self, method):
        return [sale for sale in self.sales if sale.method == method]


@pytest.fixture
def cafe(tmp_path, sandbox, visit, rng):
    made = Cafe(tmp_path, sandbox, visit, rng)
    try:
        made.set_time(7)
        made.site.start()
        yield made
    finally:
        made.site.stop()


def sums_of(sales):
    """The totals of sales and of refunds."""
    return sum(price_of(sale.lines) for sale in sales), sum(price_of(sale.refunded) for sale in sales)


def check_receipts(cafe):
    """Returns the tax on the receipts of real money."""
    expected = [(sale.order_id, sale.pickup, sale.method, amount) for sale in cafe.sales for amount in (price_of(sale.lines), -price_of(sale.refunded)) if amount]
    real, of_tests = ([row for _, row in all_rows(cafe.site, name)] for name in ("receipts", "testReceipts"))
    assert all(sorted(r["receiptNumber"] for r in series) == list(range(1, len(series) + 1)) for series in (real, of_tests))
    receipts = real + of_tests
    assert sorted((r["orderId"], r["pickupNumber"], r["paymentMethod"], r["amt"]["amount"]) for r in receipts) == sorted(expected)
    assert {r["day"] for r in receipts} == {str(cafe.day)}
    assert len({datetime.datetime.fromisoformat(r["issuedAt"]).astimezone(SEOUL).date() for r in receipts}) == 2
    tax = collections.Counter()
    for receipt in receipts:
        for parts in (receipt["lines"], receipt["taxes"]):
            assert (sum(part["amt"]["amount"] for part in parts), sum(part["tax"]["amount"] for part in parts)) == (receipt["amt"]["amount"], receipt["tax"]["amount"])
        tax[receipt["orderId"]] += receipt["tax"]["amount"]
    for sale in cafe.sales:
        taxed = price_of(line for line in sale.lines[len(sale.refunded):] if line != (TAX_FREE,))
        assert abs(tax[sale.order_id] - taxed / 11) <= (0 if not taxed else 1.5 if sale.refunded else 0.5), sale
    return sum(tax[sale.order_id] for sale in cafe.sales if sale.method != "Provider")


def expect_figures(page, figures):
    for name, won in figures.items():
        expect(staff.figure(page, name)).to_have_text(f"₩{won:,}")


@pytest.mark.timed  # the hostile client gets only idle processor time
def test_a_whole_day_in_seoul(cafe, sandbox, request):
    orders = request.config.getoption("--orders")
    assert orders % (4 * WAVE) == 0, f"--orders must be a multiple of {4 * WAVE}"
    cafe.set_up()
    early = cafe.phones[0]
    early.goto(cafe.menu_url)
    guests.order(early, (TAX_FREE,))
    expect(early.get_by_role("alert")).to_contain_text("closed")
    early.get_by_role("button", name="One less").tap()

    with cafe.hostile_client():
        for hour, first_wave in [(8.5, lambda: cafe.serve_wave(counts_taps=True)), (12, cafe.serve_wave_while_a_node_dies), (19, cafe.serve_wave), (24.25, cafe.serve_wave)]:
            cafe.set_time(hour)
            first_wave()
            for _ in range(orders // WAVE // 4 - 1):
                cafe.serve_wave()
        wait_until(lambda: all("127.0.1.1" in exceeded_quotas(node).values() for node in cafe.cluster.nodes.values()), "exceeded quotas")
    assert sorted(sale.pickup for sale in cafe.sales) == list(range(1, orders + 1))
    methods = ("Cash", "Terminal", "Provider")
    for method in methods:
        cafe.refund(cafe.paid_by(method)[0], is_whole=False)
        cafe.refund(cafe.paid_by(method)[-1], is_whole=True)
    online = cafe.paid_by("Provider")
    sandbox.barrier(cafe.site)
    assert all(cafe.read(f"/orders/{sale.order_id}").get("refund") == "Refunded" for sale in online if sale.refunded)

    cafe.set_time(26)
    barrier(cafe.site)
    assert not cafe.read("/tills/1")["unpaid"]
    cafe.set_time(26.25)
    barrier(cafe.site)
    staff.close_day(cafe.owner, cafe.drawer)
    expect(staff.figure(cafe.owner, "Difference")).to_have_text("No difference")
    assert_invariants_hold(cafe.site)
    hostile = collections.Counter(row.get("note") == NOTE for _, row in all_rows(cafe.site, "orders"))
    assert hostile[False] == orders and hostile[True] > 0
    ledger = sandbox.ledger()
    assert (ledger["charges"], ledger["charged"], ledger["refunded"]) == (len(online), *sums_of(online))
    [(_, closed)] = all_rows(cafe.site, "closedDays")
    assert (closed["day"], closed["unpaid"], closed["unmade"]) == (str(cafe.day), [], [])
    assert {row["paymentMethod"]: (row["sales"]["amount"], row["refunds"]["amount"]) for row in closed["byMethod"]} == {method: sums_of(cafe.paid_by(method)) for method in ("Cash", "Terminal")}
    assert closed["testPayments"]["amount"] == ledger["net"]

    sold, refunded = sums_of(cafe.paid_by("Cash") + cafe.paid_by("Terminal"))
    figures = {"Net sales": sold - refunded, "Refunds": refunded, "Tax": check_receipts(cafe)}
    expect_figures(cafe.owner, {**figures, "Cash expected": cafe.drawer})
    staff.go(cafe.owner, f"report/{cafe.day:%Y%m}")
    expect_figures(cafe.owner, figures)
    assert {row["day"] for _, row in all_rows(cafe.site, "dailySales")} == {str(cafe.day)}
    print(f"{orders} orders: {figures}, drawer {cafe.drawer}, provider {ledger['net']}")
