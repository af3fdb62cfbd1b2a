"""The pages of a café's owner and staff: settings, menu, counter, board, wall, receipts and the day."""

import csv
import datetime
import re
import struct

import staff
from cafe import WAIT, euros, sell, won
from chromium import TOUCH, expect_transient
from crema import SETTABLE_CLOCK, barrier, drink_of, id_of, set_clock, set_status, total
from people import People, sign_in
from playwright.sync_api import expect
from staff import TABLET, button, figure, instruction

SYSTEM = "cafe"
SHOP = {"name": "Café Namsan", "currency": "KRW", "timeZone": "Asia/Seoul", "taxRate": 10, "cashFloat": won(50000)}
OPTIONS = [{"name": "Iced", "price": won(500)}, {"name": "Large", "price": won(1000)}]
NOON = (datetime.datetime.now(datetime.UTC) + datetime.timedelta(days=1)).replace(hour=3)  # in Seoul; no day ends during a test


def open_cafe(node, **shop):
    assert node.post("/shops", json={**SHOP, **shop}).ok
    for name, price in (("Latte", 4500), ("Mocha", 5000)):
        assert node.post("/products", json={"productName": name, "price": won(price), "options": OPTIONS}).ok
    set_clock(node, NOON)
    return node


def place(node, method="Cash"):
    """Two lattes and a mocha."""
    body = {"lines": [{"productId": 1, "qty": 2}, {"productId": 2, "qty": 1}], "amt": won(14000), "paymentMethod": method}
    return id_of(node.post("/orders", json=body, headers=WAIT).headers["Location"])


def make(node, order):
    barrier(node)
    for status in ("Receipted", "Made"):
        assert set_status(node, f"/drinks/{order}", status).ok


def noise(rng, side=480):
    """A picture that JPEG cannot compress to the node's limit."""
    head = struct.pack("<2sIIIIiiHH24x", b"BM", 54 + 3 * side * side, 0, 54, 40, side, side, 1, 24)
    return {"name": "noise.bmp", "mimeType": "image/bmp", "buffer": head + rng.randbytes(3 * side * side)}


def test_the_owner_sets_up_shop_and_menu(make_node, visit, check_accessibility, rng):
    node = make_node()
    page = visit(node, "set-up", **TABLET)
    staff.set_up(page, "EUR", name="Kranz", tax_rate="5,5", cash_float="150,50", day_ends_at="04:00", hours=("08:00", "01:00"))
    shop = node.get("/shops/1").json()
    assert (shop["taxRate"], node.get("/cashFloats/1").json()["cashFloat"], shop["dayEndsAt"]) == (5.5, euros(15050), "04:00")
    assert [period["closes"] for period in shop["openingHours"]] == ["01:00"] * 7
    check_accessibility(page)

    staff.add_product(page, "Latte", "3,50", "Coffee", [("Oat", "0,60", "Milk")], picture=noise(rng))
    staff.add_product(page, "Scone", "3", "Bakery")
    page.get_by_role("button", name="Latte").click()
    page.get_by_label("Product name").fill("Flat white")
    page.get_by_label("Choose a photo").set_input_files(noise(rng))
    expect(page.locator("[name=pictureId]")).to_have_value(re.compile("^data:"))
    assert node.request("PATCH", "/products/1", json={"productName": "Cortado", "price": euros(380)}).ok
    button(page, "Save").click()
    expect(page.get_by_text("Somebody else has changed this to Cortado")).to_be_visible()
    check_accessibility(page)

    def with_pending_shard(route):
        answer = route.fetch()
        route.fulfill(response=answer, headers={**answer.headers, "Crema-Pending-Shards": "1"})

    page.route("**/pictures", with_pending_shard)
    button(page, "Save").click()
    expect(page.get_by_text("cannot use the changed data")).to_be_visible()
    expect(page.get_by_label("Product name")).to_have_count(0)
    saved = node.get("/products/1").json()
    assert (saved["productName"], saved["price"], saved["options"]) == ("Flat white", euros(380), [{"name": "Oat", "price": euros(60), "group": "Milk"}])
    assert saved["pictureId"] == 2
    barrier(node)
    assert total(node, "pictures") == 1

    button(page, "Arrange").click()
    button(page, "Move Bakery up").click()
    expect(page.locator(".category h2")).to_have_text(["Bakery", "Coffee"])
    staff.go(page, "poster")
    expect(page.get_by_role("img", name=f"{node.base}/ui/shop")).to_be_visible()
    expect(page.get_by_text("Phones cannot open this code")).to_be_visible()


def test_a_barista_sells_in_six_taps_then_voids(make_node, visit, check_accessibility, tmp_path):
    node, people = open_cafe(make_node(SETTABLE_CLOCK)), People(tmp_path)
    node.settings.update(people.settings)
    node.restart()
    page = sign_in(visit(node, "counter", **TABLET), people.token("barista"))
    expect(button(page, "Cash")).to_be_disabled()
    page.goto(node.base)
    page.wait_for_url("**/ui/counter")  # a barista's home page
    page.evaluate("window.taps = 0; addEventListener('click', () => ++taps, true)")
    staff.choose(page, ("Latte", "Iced"), ("Mocha", "Large"))
    page.get_by_label("Note").fill("No lid")
    expect(button(page, "QR code")).to_have_count(0)
    button(page, "Cash").click()
    check_accessibility(page)
    button(page, "₩20,000").click()
    expect(instruction(page)).to_have_text("Change: ₩9,000")
    assert (staff.pickup_number(page), page.evaluate("taps")) == (1, 6)

    expect(button(page, "Edit")).to_have_count(0)
    board = visit(node, "barista", beside=page)
    expect(staff.ticket(board, 1).locator(".ticket > :not(.ticket-head)")).to_have_text(["1 Latte Iced", "1 Mocha Large", "No lid"])
    check_accessibility(board)
    wall = sign_in(visit(node, "wall"), people.token("display"))
    expect(wall.get_by_role("listitem")).to_have_text(["1"])

    button(page, "Void").click()
    page.get_by_label("Reason").fill("Wrong order")
    with expect_transient(board, ".notice", "was canceled"):
        button(page, "Void this order").click()
    expect(instruction(page)).to_have_text("Give back ₩11,000 in cash.")
    day = sign_in(visit(node, "day"), people.token("manager"))
    expect(day.get_by_role("region", name="Voids and refunds by device").get_by_role("listitem")).to_contain_text("Void · Cash · Wrong order")
    check_accessibility(day)
    expect(wall.get_by_role("listitem")).to_have_count(0)
    staff.choose(page, "Mocha")
    button(page, "Sold out").click()
    button(staff.product(page, "Mocha"), "Mark sold out").click()
    expect(page.get_by_text("Mocha has sold out")).to_be_visible()
    expect(button(page, "Cash")).to_be_disabled()


def test_the_counter_takes_a_guests_payment_and_asks_outside_the_opening_hours(make_node, visit):
    node = open_cafe(make_node(SETTABLE_CLOCK))
    page = visit(node, "counter", **TOUCH)
    assert staff.take_payment(page, place(node, "Counter"), "Cash", "15,000") == 1
    assert node.get("/orders/1").json()["cashReceived"] == won(15000)
    assert node.post("/shops", json={**SHOP, "openingHours": []}).ok
    staff.choose(page, "Latte")
    staff.pay(page, "Terminal")
    expect(page.get_by_text("The café is closed now")).to_be_in_viewport()
    assert total(node, "orders") == 1
    button(page, "Sell anyway").click()
    assert staff.pickup_number(page) == 2


def test_an_unpaid_order_is_edited_and_keeps_its_prices(make_node, visit):
    node = open_cafe(make_node(SETTABLE_CLOCK))
    order = place(node, "Counter")
    assert node.patch("/products/1", json={"price": won(4800)}).ok
    page = visit(node, f"counter?order={order}", **TABLET)
    button(page, "Edit").click()
    staff.choose(page, ("Latte", "Iced"))
    button(page, "Save changes").click()
    expect(page.locator(".order-panel .due")).to_contain_text("₩19,300")
    staff.pay(page, "Cash", "20,000")
    expect(instruction(page)).to_have_text("Change: ₩700")


def test_a_double_tap_starts_one_drink_which_is_put_back_and_later_handed_over(make_node, visit, check_accessibility):
    node = open_cafe(make_node(SETTABLE_CLOCK))
    orders = [place(node) for _ in range(3)]

    def statuses():
        return [node.get(f"/drinks/{order}").json()["status"] for order in orders]

    page = visit(node, "barista", colours="dark", **TABLET)
    expect(staff.ticket(page, 3)).to_be_visible()
    box = staff.ticket(page, 2).bounding_box()
    page.evaluate("""async ({ x, y, width, height }) => {
        const tap = () => document.elementFromPoint(x + width - 40, y + height - 35).closest("button")?.click();
        tap();
        while (!document.querySelector(".gone")) await new Promise(requestAnimationFrame);
        tap();
    }""", box)
    expect(staff.ticket(page, 2, "Being made")).to_be_visible()
    assert page.locator(".ticket:visible").count() == 3 and statuses() == ["PaymentApproved", "Receipted", "PaymentApproved"]
    button(page, "Put back").tap()
    expect(staff.ticket(page, 2)).to_be_visible()

    staff.make(page, 3, hands_over=False)
    assert page.locator(".ticket:visible").count() == 3
    button(page, "Not done yet").tap()
    expect(staff.ticket(page, 3, "Being made")).to_be_visible()
    assert statuses() == ["PaymentApproved", "PaymentApproved", "Receipted"]

    staff.make(page, 1)
    check_accessibility(page)
    page.mouse.move(0, 0)
    expect(page.get_by_text("Nothing is waiting to be taken.")).to_be_visible()
    assert statuses()[0] == "HandedOver"


def test_a_small_tablet_shows_eight_tickets_and_breaks_no_word(make_node, visit):
    node = open_cafe(make_node(SETTABLE_CLOCK))
    for product_id, name in enumerate(("Pistaziencappuccino", "아이스카라멜마키아토"), 1):
        assert node.patch(f"/products/{product_id}", json={"productName": name}).ok
    lines = [{"productId": product_id, "qty": 1, "options": ["Iced", "Large"]} for product_id in (1, 2)]
    for _ in range(8):
        sell(node, {"lines": lines, "amt": won(12500), "dining": "TakeAway"})
    page = visit(node, "barista", size={"width": 1024, "height": 768})
    expect(staff.ticket(page, 8)).to_be_in_viewport(ratio=1)
    for path, count in (("barista", 16), ("counter", 2)):
        staff.go(page, path)
        names = page.locator(".product-name b")
        expect(names).to_have_count(count)
        assert names.evaluate_all("all => all.map(name => name.getClientRects().length)") == [1] * count


def test_the_owners_choices_and_tax_rates_reach_counter_board_and_report(make_node, visit, check_accessibility):
    node = make_node(SETTABLE_CLOCK)
    set_clock(node, NOON)
    page = visit(node, "set-up", **TABLET)
    staff.set_up(page, name="Kranz", zone="Asia/Seoul", tax_rate=10, take_away_rate=8)
    staff.add_product(page, "Latte", 5400, options=[("Hot", 0, "Heat"), ("Iced", 0, "Heat")], ticks=["Heat must be chosen"])
    staff.add_product(page, "Scone", 2970, ticks=["Needs no making"])
    staff.choose(page, "Latte", "Scone")
    expect(page.get_by_text("Latte: please choose Heat.")).to_be_visible()
    expect(button(page, "Cash")).to_be_disabled()
    for name in ("Hot", "Take away"):
        button(page, name).click()
    staff.pay(page, "Cash")
    assert staff.pickup_number(page) == 1
    drink_of(node, staff.sell(page, ["Scone"], "Terminal"))

    staff.go(page, "barista")
    expect(page.locator(".ticket-line")).to_have_text(["1 Latte Hot"])
    expect(staff.ticket(page, 1)).to_contain_text("Take away")
    staff.make(page, 1, hands_over=False)
    expect(staff.ticket(page, 1, "Ready")).to_contain_text("Scone")

    staff.go(page, f"report/{NOON:%Y%m}")
    expect(page.get_by_role("row").last).to_have_text("AllAll₩10,450₩890₩11,340")
    check_accessibility(page)
    with page.expect_download() as saved:
        button(page, "Tax by rate and payment method").click()
    rows = list(csv.DictReader(saved.value.path().read_text(encoding="utf-8-sig").splitlines()))
    assert [(float(row["taxRate"]), row["paymentMethod"], row["tax.amount"]) for row in rows] == [(8, "Cash", "620"), (10, "Terminal", "270")]
    assert "productName" not in rows[0]


def test_the_owner_corrects_the_day_counts_the_drawer_and_closes_twice(make_node, visit, check_accessibility):
    node = open_cafe(make_node(SETTABLE_CLOCK))
    for days in (0, 1):
        set_clock(node, NOON + datetime.timedelta(days=days))
        place(node)
    node.restart()  # ends the wrong clock
    set_clock(node, NOON)
    page = visit(node, "icon.svg", **TABLET)
    page.clock.set_system_time(NOON)
    staff.go(page, "day")
    page.get_by_label("Reason").fill("Wrong clock")
    check_accessibility(page)
    button(page, "Correct the business day").click()
    expect(page.get_by_role("region", name="Closed days")).to_contain_text("Corrected to")
    expect(figure(page, "Cash expected")).to_have_text("₩78,000")

    page.get_by_label("Cash counted").fill("77,000")
    button(page, "Record the count only").click()
    expect(page.get_by_role("region", name="Counts during the day")).to_contain_text("₩1,000 short")
    for counted in ("91,000", "64,000"):
        place(node)
        staff.close_day(page, counted)
    expect(figure(page, "Difference")).to_have_text(["No difference", "₩1,000 short", "Not counted"])
    staff.go(page, f"report?from={NOON:%F}&to={NOON:%F}")
    expect(page.get_by_role("link", name="The business day was corrected")).to_be_visible()


def test_a_refund_by_line_counts_in_the_day_that_is_closed(make_node, visit, check_accessibility):
    node = open_cafe(make_node(SETTABLE_CLOCK))
    make(node, place(node))
    place(node, "Terminal")
    place(node, "Counter")
    page, other = visit(node, "receipts", **TABLET), visit(node, "receipts", **TOUCH)
    stale = staff.begin_refund(other, 1, "Cold", {0: 1})
    assert staff.refund(page, 1, "Spilled", {0: 1}) == "Give back ₩4,500 in cash."
    expect(stale).to_have_text("Refund ₩9,500")
    expect(other.get_by_label("Reason")).to_have_value("")
    expect(page.get_by_role("article", name="Refund receipt 3")).to_contain_text("Spilled")
    check_accessibility(page)

    staff.close_day(page, "59,000")
    for name, value in {"Net sales": "₩23,500", "Refunds": "₩4,500", "Cash expected": "₩59,500", "Difference": "₩500 short"}.items():
        expect(figure(page, name)).to_have_text(value)
    expect(page.get_by_role("region", name="Unfinished orders").get_by_role("link")).to_have_text(["Order #3", "Pickup 2"])
    check_accessibility(page)

    other.clock.set_system_time(NOON.replace(day=28))
    staff.go(other, "report")
    expect(figure(other, "Refunds")).to_have_text("₩4,500")
    expect(other.locator("[aria-current=date]")).to_be_in_viewport()
    with other.expect_download() as saved:
        button(other, "All receipts").click()
    assert "Spilled" in saved.value.path().read_text()

    staff.go(page, "wall")
    expect(page.get_by_role("listitem")).to_have_text(["2", "1"])
    check_accessibility(page)
    place(node)
    expect(page.get_by_role("region", name="Being made").get_by_role("listitem")).to_have_text(["2", "3"])


def test_a_payment_by_qr_code_and_its_refund_that_fails(paying_node, sandbox, visit):
    node = paying_node("toss")
    assert node.post("/shops", json=SHOP).ok and node.post("/products", json={"productName": "Latte", "price": won(4500)}).ok
    page = visit(node, "counter", **TABLET)
    order = staff.sell(page, ["Latte"], "Provider")
    expect(page.get_by_role("img", name="QR code of the payment page")).to_be_visible()
    sandbox.pay(node.get(f"/orders/{order}").json()["paymentUrl"])
    pickup = staff.pickup_number(page)
    staff.make(page, pickup, hands_over=False)
    expect(staff.ticket(page, pickup, "Ready").locator("mark")).to_have_text("Test payment")
    sandbox.faults(failRefunds=1)
    assert "no real money is returned. Give no cash" in staff.refund(page, 1, "Cold")
    expect(page.get_by_text("You still owe ₩4,500.")).to_be_visible()
    sandbox.faults()
    button(page, "Send the refund").click()
    button(page, "Confirm").click()
    expect(page.get_by_text("The refund is complete.")).to_be_visible()
    expect(page.get_by_text("You still owe")).to_have_count(0)


def test_the_owner_finds_an_order_and_reports_on_any_days(make_node, visit, check_accessibility):
    node = open_cafe(make_node(SETTABLE_CLOCK))
    later = NOON + datetime.timedelta(days=100)
    place(node)
    set_clock(node, later)
    place(node)
    assert node.post("/orders", json={"lines": [{"productId": 2, "qty": 1}], "amt": won(5000), "paymentMethod": "Cash"}).ok
    page = visit(node, "receipts", **TOUCH)
    amounts = page.locator(".entry > b:last-child")
    expect(amounts).to_have_text(["₩5,000", "₩14,000"])
    page.get_by_label("Amount").fill("14,000")
    expect(amounts).to_have_text(["₩14,000"])
    page.get_by_label("On all days").check()
    expect(amounts).to_have_text(["₩14,000", "₩14,000"])
    check_accessibility(page)

    report = visit(node, "report", beside=page)
    report.get_by_label("First day").fill(f"{NOON:%F}")
    for last, sales in ((later - datetime.timedelta(days=1), "₩14,000"), (later, "₩33,000")):
        report.get_by_label("Last day").fill(f"{last:%F}")
        button(report, "Show").click()
        expect(figure(report, "Net sales")).to_have_text(sales)
    report.get_by_role("region", name="Month by month").get_by_role("button").last.click()
    expect(figure(report, "Net sales")).to_have_text("₩19,000")
    check_accessibility(report)
