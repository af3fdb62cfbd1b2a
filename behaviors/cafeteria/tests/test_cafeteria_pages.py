"""The cafeteria's pages: a customer orders and cancels, a barista makes drinks, the manager looks at the sales."""

import re

import pytest
from chromium import PHONE, TOUCH, expect_transient, go_to
from crema import barrier, drink_of, id_of, place, set_status
from people import People, enter, sign_in
from playwright.sync_api import expect

PAGES = ["shop", "barista", "my-orders", "sales"]


def order(page, phone, drink="Latte"):
    page.get_by_label(re.compile(drink)).check()
    page.get_by_label("Phone number").fill(phone)
    page.get_by_role("button", name="Order and pay").click()


def card(page, drink="Latte"):
    """The newest order of this drink."""
    return page.get_by_role("listitem").filter(has=page.get_by_text(drink, exact=False)).filter(has=page.get_by_role("list")).first


def now(page, drink="Latte"):
    """The order's current step."""
    return card(page, drink).locator("[aria-current=step]")


def test_a_drink_is_followed_from_the_order_to_the_counter(node, visit, phone):
    shop, bar = visit(node, "shop"), visit(node, "barista")
    expect(bar.get_by_role("region", name="New")).to_be_visible()
    shop.get_by_role("button", name="One more").click()
    expect(shop.get_by_role("button", name="Order and pay ₩1,000")).to_be_visible()
    order(shop, phone)
    expect(now(shop)).to_contain_text("Ordered")
    number = card(shop).get_by_text("#").inner_text().split()[0]

    bar.get_by_role("region", name="New").get_by_role("button", name=number).click()
    expect(now(shop)).to_contain_text("Being made")
    bar.get_by_role("region", name="Being made").get_by_role("button", name=number).click()
    expect(card(shop)).to_contain_text("Come and take it!")
    expect(bar.get_by_role("region", name="Ready").get_by_text(number)).to_be_visible()
    assert phone not in shop.url


def test_the_browser_remembers_the_phone_number(node, visit, phone):
    shop = visit(node, "shop")
    order(shop, phone)
    expect(card(shop)).to_be_visible()
    again = visit(node, "my-orders", beside=shop)
    expect(card(again)).to_be_visible()
    assert phone not in again.url


def test_an_order_is_canceled_in_time(node, visit, phone):
    shop = visit(node, "shop")
    order(shop, phone)
    card(shop).get_by_role("button", name="Cancel").click()
    expect(card(shop)).to_contain_text("Canceled. You pay nothing.")
    barrier(node)
    month = node.get(f"/salePages/search/findByPhoneNumber?phoneNumber={phone}").json()["_embedded"]["salePages"][0]["yyyymm"]
    sale = f"/sales/search/findByPhoneNumberAndYyyymm?phoneNumber={phone}&yyyymm={month}"
    assert node.get(sale).json()["_embedded"]["sales"][0]["sumAmt"] == 0


def test_who_cancels_too_late_is_told_why(node, visit, phone):
    shop = visit(node, "shop")
    order(shop, phone)
    expect(card(shop).get_by_role("button", name="Cancel")).to_be_visible()

    def start_drink_first(route):
        drink = drink_of(node, id_of(route.request.url))
        assert set_status(node, f"/drinks/{drink}", "Receipted").ok
        route.continue_()

    shop.route("**/orders/*", start_drink_first)
    card(shop).get_by_role("button", name="Cancel").click()
    expect(card(shop)).to_contain_text("Too late to cancel")
    expect(now(shop)).to_contain_text("Being made")


def test_a_cancellation_is_pending_until_the_drink_has_decided(make_node, visit, phone):
    node = make_node()
    shop = visit(node, "shop")
    order(shop, phone)
    expect(card(shop).get_by_role("button", name="Cancel")).to_be_visible()

    def start_drink_and_stop(route):
        assert set_status(node, f"/drinks/{drink_of(node, id_of(route.request.url))}", "Receipted").ok
        node.context("drink").stop()
        route.continue_()

    shop.route("**/orders/*", start_drink_and_stop, times=1)
    card(shop).get_by_role("button", name="Cancel").click()
    expect(now(shop)).to_contain_text("Cancelling…")
    elsewhere = enter(visit(node, "my-orders"), phone, "Orders of")
    shop.reload()
    for page in (shop, elsewhere):
        expect(now(page)).to_contain_text("Cancelling…")
        expect(card(page)).not_to_contain_text("Canceled")
    node.context("drink").start()
    expect(card(elsewhere)).to_contain_text("Too late to cancel")
    shop.reload()
    expect(card(shop)).to_contain_text("Too late to cancel")
    card(shop).get_by_role("button", name="All right").click()
    shop.reload()
    expect(now(shop)).to_contain_text("Being made")
    expect(card(shop)).not_to_contain_text("Too late")


def test_a_rejected_phone_number_is_not_remembered(node, visit, phone):
    shop = visit(node, "shop")
    order(shop, phone)
    expect(card(shop)).to_be_visible()
    order(shop, "12", "Mocha")
    expect(shop.get_by_label("Phone number")).to_have_attribute("aria-invalid", "true")
    expect(card(shop)).to_be_visible()
    expect(shop.get_by_text("This is not a phone number, so nothing was ordered or charged.")).to_be_visible()
    shop.reload()
    expect(shop.get_by_label("Phone number")).to_have_value(phone)


def test_a_customer_reads_in_her_language_that_nothing_was_charged(make_node, visit, phone):
    node = make_node()
    node.context("sale").stop()
    shop = visit(node, "shop", language="ko-KR")
    shop.get_by_label("전화번호").fill(phone)
    with expect_transient(shop, ".notice", "청구된 내용은 없습니다. 잠시 후 다시 시도해 주세요.×"):
        shop.get_by_role("button", name="₩500 결제하고 주문하기").click()


def test_on_a_phone_a_toast_leaves_the_button_free_and_the_focus_stays_in_the_card(node, visit, phone):
    shop = visit(node, "shop", size=PHONE)
    shop.get_by_label("Phone number").fill(phone)
    button = shop.get_by_role("button", name="Order and pay")
    button.evaluate("button => button.scrollIntoView({ block: 'end' })")
    is_covered = shop.evaluate_handle("""() => ({ result: new Promise(resolve => new MutationObserver(() => {
        const toast = document.querySelector(".notice")?.getBoundingClientRect(), button = document.activeElement.getBoundingClientRect();
        if (toast) resolve(toast.top < button.bottom && button.top < toast.bottom);
    }).observe(document.querySelector(".notices"), { childList: true })) })""")
    button.click()
    assert is_covered.evaluate("({ result }) => result") is False
    cancel = card(shop, "Coffee").get_by_role("button", name="Cancel")
    expect(cancel).to_be_enabled()
    cancel.press("Enter")
    expect(card(shop, "Coffee")).to_contain_text("Canceled. You pay nothing.")
    assert card(shop, "Coffee").evaluate("card => card.contains(document.activeElement)")


def test_a_node_that_is_killed_and_comes_back_is_hardly_noticed(make_node, visit, phone):
    node = make_node()
    shop, bar = visit(node, "shop"), visit(node, "barista")
    order(shop, phone)
    for page, shown in ((shop, card(shop)), (bar, bar.get_by_role("button", name="Latte"))):
        expect(shown, page.url).to_be_visible()
    node.kill9()
    expect(shop.get_by_text("Connection lost")).to_be_visible()
    expect(card(shop)).to_be_visible()
    node.start()
    expect(shop.get_by_text("Connection lost")).not_to_be_visible()
    bar.get_by_role("button", name="Latte").click()
    expect(now(shop)).to_contain_text("Being made")


def test_old_orders_and_the_ledger_load_as_one_scrolls(node, visit, phone):
    count = 120
    for i in range(count):
        place(node, phone, amt=100 + i)
    page = visit(node, "sales")
    page.get_by_label("Phone number").fill(phone)
    page.get_by_role("button", name="Show").click()
    rows = page.get_by_role("table").get_by_role("row")
    sum_of_month = f"{sum(range(100, 100 + count)):,}"
    expect(rows.nth(1)).to_contain_text(sum_of_month)
    expect(page.get_by_role("main").get_by_role("listitem").first).to_contain_text(sum_of_month)
    expect(rows).to_have_count(51)
    for seen in (101, 121):
        rows.last.evaluate("row => row.scrollIntoView()")  # a second scroll could load a second page
        expect(rows).to_have_count(seen)
    assert phone not in page.url
    with page.expect_download() as saved:
        page.get_by_role("button", name="Export as CSV").click()
    assert saved.value.suggested_filename == "sales.csv"
    lines = saved.value.path().read_text(encoding="utf-8-sig").splitlines()
    assert lines[0].startswith("id,orderId,phoneNumber") and len(lines) == 1 + count


def test_a_customer_and_a_barista_who_signed_in_see_what_is_theirs(make_node, tmp_path, visit, phone):
    people = People(tmp_path)
    node = make_node(people.settings)
    shop = sign_in(visit(node, "shop", **TOUCH), people.token("customer", phoneNumber=phone))
    bar = sign_in(visit(node, "barista", **TOUCH), people.token("barista"))
    expect(shop.get_by_label("Phone number")).to_have_count(0)
    shop.get_by_role("button", name="Order and pay").tap()
    expect(now(shop, "Coffee")).to_contain_text("Ordered")
    bar.get_by_role("button", name="Coffee").tap()
    expect(now(shop, "Coffee")).to_contain_text("Being made")
    bar.get_by_role("button", name="Being made").tap()
    bar.get_by_role("button", name="Coffee").tap()
    expect(card(shop, "Coffee")).to_contain_text("Come and take it!")
    go_to(shop, "What I spent")
    expect(shop.get_by_role("table")).to_contain_text("Coffee")
    expect(shop.get_by_label("Phone number")).to_have_count(0)


@pytest.mark.parametrize("colours", ["light", "dark"])
@pytest.mark.parametrize("path", PAGES)
def test_everybody_can_use_it(node, visit, check_accessibility, phone, path, colours):
    place(node, phone)
    page = visit(node, path, colours=colours, size=PHONE)
    if path in ("my-orders", "sales"):
        page.get_by_role("textbox").fill(phone)
        page.get_by_role("button", name=re.compile("Go on|Show")).click()
    expect(page.get_by_text("offee").first).to_be_visible()
    check_accessibility(page)
    assert page.evaluate("document.documentElement.scrollWidth <= innerWidth"), "it does not fit a phone"
