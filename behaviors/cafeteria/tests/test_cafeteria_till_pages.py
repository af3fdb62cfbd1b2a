"""An owner sets up a café in the web UI, sells for a month, and exports the report for a spreadsheet."""

import csv
import datetime
import zoneinfo

import staff
from crema import SETTABLE_CLOCK, mypages, order_body, place, set_clock, set_status, wait_until
from people import People, sign_in
from playwright.sync_api import expect

SEOUL = zoneinfo.ZoneInfo("Asia/Seoul")


def set_up(page, currency, zone, **prices):
    staff.set_up(page, currency, zone=zone)
    for name, price in prices.items():
        staff.add_product(page, name, price)


def test_a_month_in_seoul(make_node, visit, tmp_path, check_accessibility):
    node = make_node(SETTABLE_CLOCK)
    owner = visit(node, "set-up")
    set_up(owner, "KRW", "Asia/Seoul", Latte="4500", 유자차="5000")
    check_accessibility(owner)
    first = (datetime.datetime.now(SEOUL).replace(day=1) + datetime.timedelta(days=32)).replace(day=1, hour=8, minute=30)  # in UTC, the month before
    month = f"{first:%Y%m}"
    report = visit(node, f"report/{month}", beside=owner)
    expect(report.get_by_text("Nothing was sold")).to_be_visible()

    for day in range(1, 29):
        set_clock(node, first.replace(day=day))
        place(node, "010-9999-8888", product="Latte", qty=day, amt=4500 * day)
    for spelling in ("010-1234-5678", "010 1234 5678"):
        tea = place(node, spelling, product="유자차", qty=1, amt=5000)
    assert set_status(node, f"/orders/{tea}", "OrderCanceled").ok
    expect(report.get_by_role("definition")).to_have_text(["₩1,832,000", "₩5,000", "₩0", "29", "407", "1"])
    expect(report.get_by_role("row").nth(1)).to_contain_text("Latte406₩0₩1,827,000")
    check_accessibility(report)

    set_up(owner, "KRW", "America/New_York")  # past totals do not change
    expect(report.get_by_text("America/New_York")).to_be_visible()
    report.get_by_role("region", name="Day by day").get_by_role("button").first.click()
    expect(report.get_by_role("definition").first).to_have_text("₩4,500")
    with report.expect_download() as saved:
        report.get_by_role("button", name="Sales by day and product").click()
    rows = list(csv.DictReader(saved.value.path().read_text(encoding="utf-8-sig").splitlines()))
    assert [(row["day"], row["productName"], int(row["sumAmt"])) for row in rows] == [
        *((f"{first:%Y-%m}-{day:02}", "Latte", 4500 * day) for day in range(1, 29)), (f"{first:%Y-%m}-28", "유자차", 5000)]

    people = People(tmp_path)
    node.settings.update(people.settings)
    node.restart()
    her = sign_in(visit(node, "sales"), people.token("customer", phoneNumber="+82 10-1234-5678"))
    expect(her.get_by_role("row")).to_have_count(1 + 3)
    expect(her.get_by_role("table")).not_to_contain_text("Latte")
    expect(her.get_by_role("link", name="Report")).to_have_count(0)


def test_the_shop_follows_its_menu(make_node, visit):
    node = make_node()
    owner = visit(node, "set-up")
    set_up(owner, "EUR", "Europe/Berlin", Espresso="1.15", Scone="3")
    shop = visit(node, "shop")
    expect(shop.get_by_role("radio")).to_have_count(2)
    expect(shop.get_by_role("button", name="Order and pay €1.15")).to_be_visible()
    staff.product(owner, "Espresso").get_by_role("button", name="Mark sold out").click()
    expect(shop.get_by_label("Espresso")).to_be_disabled()
    expect(shop.get_by_role("button", name="Order and pay")).to_have_count(0)

    owner.get_by_role("button", name="Scone").click()
    scone = owner.get_by_role("region", name="Scone")
    scone.get_by_label("Price").fill("4.35")
    scone.get_by_role("button", name="Save").click()
    shop.get_by_label("Scone").check()
    shop.get_by_label("Phone number").fill("abc")
    shop.get_by_role("button", name="Order and pay €4.35").click()
    expect(shop.get_by_text("must be a phone number")).to_be_visible()
    shop.get_by_label("Phone number").fill("+82 10-1234-5678")
    shop.get_by_role("button", name="Order and pay").click()
    [order] = wait_until(lambda: mypages(node, "01012345678"), what="her order")
    assert order["amt"] == 435
    wait_until(lambda: set_status(node, f"/drinks/{order['id']}", "Receipted").ok, what="the drink is started")
    expect(shop.locator("[aria-current=step]")).to_contain_text("Being made")

    owner.get_by_role("button", name="Scone").click()
    scone.get_by_role("button", name="Remove").click()
    scone.get_by_role("button", name="Remove Scone?").click()
    expect(shop.get_by_text("Everything is sold out")).to_be_visible()


def test_an_order_has_the_language_of_its_page_and_an_address_where_the_shop_asks(make_node, visit, phone):
    node = make_node({"shop.currency": "KRW"})
    assert node.post("/shops", json={"asksForEmail": True}).ok
    shop = visit(node, "shop", language="ko-KR")
    shop.get_by_label("전화번호").fill(phone)
    shop.get_by_label("이메일").fill("kim@example.com")
    with shop.expect_response("**/orders") as sent:
        shop.get_by_role("button", name="₩500").click()
    assert sent.value.ok and sent.value.request.post_data_json == {**order_body(phone, qty=1, amt=500), "language": "ko", "email": "kim@example.com"}
