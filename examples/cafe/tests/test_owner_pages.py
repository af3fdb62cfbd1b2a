"""An owner opens a café, with the sample menu or her own, and exports a month's report."""

import csv
import datetime
import zoneinfo

import guests
import staff
from cafe import GUEST, basket, open_cafe, open_shop, sell
from chromium import TOUCH, expect
from crema import SETTABLE_CLOCK, all_rows, drink_of, set_clock, total
from people import People

SYSTEM = "cafe"
SAMPLES = 8
SEOUL = zoneinfo.ZoneInfo("Asia/Seoul")


def set_up(page, currency, zone, **prices):
    staff.set_up(page, currency, name="Namsan", zone=zone)
    for name, price in prices.items():
        staff.add_product(page, name, price)


def test_an_empty_cafe_sells_after_one_click(make_node, visit, check_accessibility):
    node = make_node()
    page = visit(node, **TOUCH)
    expect(page.get_by_role("link", name="Set up your own café")).to_be_visible()
    check_accessibility(page)
    staff.button(page, "Add the sample menu").tap()
    expect(page.locator(".product-tile")).to_have_count(SAMPLES)
    guests.choose(page, "Latte")
    guests.basket_button(page).tap()
    expect(page.get_by_text("Latte: please choose Temperature.")).to_be_in_viewport()
    check_accessibility(page)
    expect(guests.order_button(page)).to_be_disabled()
    page.get_by_role("group", name="Temperature").get_by_role("button", name="Iced").tap()
    staff.button(page, "Take away").tap()
    guests.order_button(page).tap()
    expect(page.get_by_role("heading", name="Take away")).to_be_visible()
    expect(page.get_by_text("Show this number at the counter and pay ₩5,000")).to_be_visible()


def test_an_interrupted_sample_menu_is_completed_and_leaves_the_shop_as_it_is(make_node, visit):
    node = make_node()
    open_shop(node, name="Kranz", currency="EUR")
    first = visit(node, "counter", language="ko")
    first.route("**/products", lambda route: route.abort() if "카페모카" in (route.request.post_data or "") else route.continue_())
    staff.button(first, "예시 메뉴 추가").click()
    expect(first.locator(".product-tile")).to_have_count(2)
    first.close()

    page = visit(node, "products")
    staff.button(page, "Add the sample menu").click()
    expect(staff.product(page, "Scone")).to_contain_text("€3.30")
    expect(staff.button(page, "Add the sample menu")).to_have_count(0)
    assert total(node, "products") == SAMPLES and [shop["name"] for _, shop in all_rows(node, "shops")] == ["Kranz"]


def test_a_guest_is_not_offered_the_sample_menu(make_node, visit, tmp_path):
    page = visit(make_node(People(tmp_path).settings))
    expect(page.get_by_text("Please come back later")).to_be_visible()
    expect(staff.button(page, "Add the sample menu")).to_have_count(0)


def test_a_month_in_seoul(make_node, visit, check_accessibility):
    node = make_node(SETTABLE_CLOCK)
    owner = visit(node, "set-up")
    set_up(owner, "KRW", "Asia/Seoul", 라테="4500", Tea="5000")
    check_accessibility(owner)
    first = (datetime.datetime.now(SEOUL).replace(day=1) + datetime.timedelta(days=32)).replace(day=1, hour=8, minute=30)  # in UTC, the month before
    month = f"{first:%Y%m}"
    report = visit(node, f"report/{month}", beside=owner)
    expect(report.get_by_text("Nothing was sold")).to_be_visible()

    for day in range(1, 29):
        set_clock(node, first.replace(day=day))
        sell(node, basket(1, day, 4500))
    _, tea = (sell(node, basket(2, 1, 5000)) for _ in range(2))
    drink_of(node, tea)
    assert node.post(f"/orders/{tea}/void", json={"reason": "Wrong order"}).ok
    expect(report.get_by_role("definition")).to_have_text(["₩1,832,000", "₩5,000", "₩0", "29", "407", "1"])
    expect(report.get_by_role("row").nth(1)).to_contain_text("라테406₩0₩1,827,000")
    check_accessibility(report)

    set_up(owner, "KRW", "America/New_York")  # past totals do not change
    expect(report.get_by_text("America/New_York")).to_be_visible()
    report.get_by_role("region", name="Day by day").get_by_role("button").first.click()
    expect(report.get_by_role("definition").first).to_have_text("₩4,500")
    with report.expect_download() as saved:
        report.get_by_role("button", name="Sales by day and product").click()
    rows = list(csv.DictReader(saved.value.path().read_text(encoding="utf-8-sig").splitlines()))
    assert sorted((row["day"], row["productName"], int(row["sumAmt.amount"])) for row in rows) == sorted([
        *((f"{first:%Y-%m}-{day:02}", "라테", 4500 * day) for day in range(1, 29)), (f"{first:%Y-%m}-28", "Tea", 5000)])
    with report.expect_download() as saved:
        report.get_by_role("button", name="Tax by receipt and rate").click()
    assert sum(int(row["taxes.amt.amount"]) for row in csv.DictReader(saved.value.path().read_text().splitlines())) == 1_832_000


def test_the_shop_follows_its_menu_also_into_another_currency(make_node, visit):
    node = make_node()
    owner = visit(node, "set-up")
    set_up(owner, "USD", "Europe/Berlin", Espresso="1.15")
    staff.add_product(owner, "Scone", "3", options=[("Jam", "0.50")])
    set_up(owner, "EUR", "Europe/Berlin")
    staff.go(owner, "products")
    shop = visit(node, "shop", **TOUCH)
    espresso = shop.get_by_role("button", name="Espresso")
    expect(espresso).to_contain_text("$1.15")
    staff.button(staff.product(owner, "Espresso"), "Mark sold out").click()
    expect(espresso).to_be_disabled()

    owner.get_by_role("button", name="Espresso").click()
    staff.button(owner, "Remove").click()
    staff.button(owner, "Remove Espresso?").click()
    expect(espresso).to_have_count(0)

    owner.get_by_role("button", name="Scone").click()
    owner.get_by_label("Price").fill("4.35")
    owner.get_by_label("Surcharge 1").fill("0.50")
    staff.button(owner, "Save").click()
    expect(shop.locator(".product-tile")).to_contain_text("€4.35")
    guests.order(shop, ("Scone", "Jam"))
    assert node.get(f"/orders/{guests.order_id_in(shop)}").json()["amt"] == {"amount": 485, "currency": "EUR"}


def test_a_phone_shows_what_a_tap_has_done(make_node, visit):
    node = make_node()
    open_shop(node, currency="EUR")
    for number in range(13):
        assert node.post("/products", json={"productName": f"Tea {number}", "price": {"amount": 200, "currency": "EUR"}}).ok
    owner = visit(node, "products", **TOUCH)
    staff.button(owner, "New product").tap()
    owner.get_by_label("Product name").fill("Scone")
    for typed, told in {"3,500": "Type 3500 or 3.500", "3,50": "Scone is on the menu, for €3.50."}.items():
        owner.get_by_label("Price (EUR)").fill(typed)
        staff.button(owner, "Add to the menu").tap()
        expect(owner.get_by_text(told)).to_be_in_viewport()


def test_the_owner_is_told_when_guests_are_limited(make_node, visit, check_accessibility):
    node = make_node({"http.quota.writesPerMinute": 2, "guests.unpaidPerAddressMax": 1})
    order = open_cafe(node)
    assert [node.post("/orders", json=order, headers=GUEST).status_code for _ in range(3)] == [201, 409, 429]
    page = visit(node, "day")
    warning = page.get_by_role("region", name="Some guests may be unable to order online")
    expect(warning.get_by_role("paragraph")).to_contain_text(["too much traffic", "limit of unpaid orders"])
    check_accessibility(page)


def test_the_owner_has_a_guest_forgotten(make_node, visit, check_accessibility):
    node = make_node()
    sell(node, open_cafe(node), email="kim@example.com", note="for Kim")
    page = visit(node, "personal-data", **TOUCH)
    page.get_by_label("E-mail address").fill("Kim@example.com")
    staff.button(page, "Continue").tap()
    expect(page.get_by_text("This cannot be undone.")).to_be_visible()
    with page.expect_download() as download:
        staff.button(page, "Save a copy").tap()
    assert "for Kim" in download.value.path().read_text()
    staff.button(page, "Forget this person").tap()
    expect(page.get_by_role("cell", name="Forgotten")).to_be_visible()
    check_accessibility(page)
    assert "note" not in node.get("/drinks/1").json()
