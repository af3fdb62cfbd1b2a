"""Guests on their phones, in a configured café that requires a token from all other users."""

import datetime
import re
import zoneinfo

import pytest
from cafe import won
from chromium import PHONE, TOUCH, expect, go_to
from crema import drink_of, id_of, set_status, total
from guests import basket_button, choose, count_taps, order, order_button, order_id_in, pay, pickup_number
from people import People, sign_in

SYSTEM = "cafe"
SHOP = {"name": "Café Haneul", "address": "12 Seongsu-ro, Seoul", "taxId": "123-45-67890", "currency": "KRW", "timeZone": "Asia/Seoul", "taxRate": 10,
        "asksForEmail": True}
OPTIONS = [{"name": "Iced", "price": won(500)}, {"name": "Large", "price": won(700)}, {"name": "Extra shot", "price": won(600)}]
MENU = [{"productName": "Latte", "price": won(4500), "category": "Coffee", "options": OPTIONS},
        {"productName": "Americano", "price": won(4000), "category": "Coffee", "options": OPTIONS},
        {"productName": "Scone", "price": won(3300), "category": "Bakery"}]
PIXEL = "data:image/png;base64,iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mNk+M9QDwADhgGAWjR9awAAAABJRU5ErkJggg=="


def done(answer):
    assert answer.ok, answer.text
    return answer


@pytest.fixture
def people(tmp_path):
    return People(tmp_path)


@pytest.fixture
def make_cafe(make_node, request, people):
    """The test's own requests are the manager's. `products` has the path of each product."""
    def make(provider=None, settings=None, **shop):
        settings = {**people.settings, "http.managementToken": "t", **(settings or {})}
        node = request.getfixturevalue("paying_node")(provider, settings) if provider else make_node(settings)
        node.session.headers["Authorization"] = f"Bearer {people.token('manager')}"
        done(node.post("/shops", json={**SHOP, **shop}))
        node.products = {product["productName"]: done(node.post("/products", json=product)).headers["Location"] for product in MENU}
        return node

    return make


def heading(page):
    return page.get_by_role("heading", level=1)


def before_the_order_arrives(page, change):
    """Applies a change after the page has sent the order, but before the node receives it."""
    page.route("**/orders", lambda route: (done(change()), route.continue_()), times=1)


def test_she_orders_two_drinks_in_eight_taps_and_follows_them(make_cafe, visit, check_accessibility):
    cafe = make_cafe("toss")
    page = visit(cafe, **TOUCH)
    expect(page).to_have_title("Shop · Café Haneul")
    taps = count_taps(page)
    order(page, ("Latte", "Iced", "Large"), ("Americano", "Iced", "Extra shot"))
    pay(page)
    order_id = order_id_in(page)
    assert (pickup_number(page), taps()) == (1, 8)
    expect(page.locator(".ordered-lines")).to_contain_text(re.compile("Latte.*₩5,700Iced · Large.*Americano.*₩5,100Iced · Extra shot.*₩10,800"))
    for status, words in [("Receipted", "We are making it"), ("Made", "Ready for pickup")]:
        done(set_status(cafe, f"/drinks/{drink_of(cafe, order_id)}", status))
        expect(heading(page)).to_have_text(words)
    expect(page.get_by_role("button", name="Cancel order")).to_have_count(0)

    done(cafe.post(f"/orders/{order_id}/refund", json={"reason": "Spilled", "lines": [{"line": 0, "qty": 1}]}))
    expect(page.get_by_text("We have given you ₩5,700 back")).to_be_visible()
    page.get_by_text("Receipts", exact=True).tap()
    expect(page.get_by_role("article", name="Receipt 1")).to_contain_text(re.compile("123-45-67890.*Total₩10,800.*₩9,818Included tax 10%₩982"))
    expect(page.get_by_role("article", name="Refund receipt 2")).to_contain_text("Total-₩5,700")
    check_accessibility(page)

    page.evaluate("() => { window.print = () => { console.info('print'); }; }")  # in place of the browser's dialog
    with page.expect_console_message(lambda message: message.text == "print"):
        page.get_by_role("button", name="Print").first.tap()
    widths = re.findall(rb"/MediaBox \[0 0 ([\d.]+)", page.pdf(prefer_css_page_size=True))
    assert [round(float(points) / 72 * 25.4) for points in widths] == [80]
    page.emulate_media(media="print")
    assert re.fullmatch(r"Café Haneul.*Receipt 1.*Pickup number\s+1", page.inner_text("body").strip(), re.DOTALL)


def test_she_leaves_the_provider_and_cancels(make_cafe, sandbox, visit):
    page = visit(make_cafe("stripe"), "shop", **TOUCH)
    order(page, ("Scone",))
    page.wait_for_url(f"{sandbox.base}/**")
    page.go_back()
    expect(basket_button(page)).to_contain_text("₩0")
    page.get_by_role("link", name="Waiting for payment").tap()
    page.get_by_role("button", name="Cancel order").tap()
    page.get_by_role("button", name="Yes, cancel it").tap()
    expect(page.get_by_text("You pay nothing")).to_be_visible()
    go_to(page, "Recent orders")
    expect(page.get_by_role("link", name="Order canceled")).to_contain_text("Scone")


def test_she_is_told_when_her_cancel_came_too_late(make_cafe, visit):
    cafe = make_cafe()
    page = visit(cafe, "shop", **TOUCH)
    order(page, ("Scone",))
    path, cash = f"/orders/{order_id_in(page)}/pay", {"paymentMethod": "Cash", "amt": won(3300)}
    page.get_by_role("button", name="Cancel order").tap()
    page.route("**/orders/*", lambda route: (done(cafe.post(path, json=cash)), route.continue_()), times=1)
    page.get_by_role("button", name="Yes, cancel it").tap()
    expect(page.get_by_text("cannot be canceled here")).to_be_visible()
    expect(heading(page)).to_have_text("We have your order")


def test_a_link_opens_its_own_order_only(make_cafe, visit):
    cafe = make_cafe()
    page = visit(cafe, "shop", **TOUCH)
    order(page, ("Scone",))
    first, key = order_id_in(page), page.url.split("#")[1]
    page.get_by_role("link", name="Back to the menu").tap()
    order(page, ("Latte",))
    second = order_id_in(page)

    friend = visit(cafe, f"order?id={first}#{key}", **TOUCH)
    expect(friend.get_by_text("Show this number at the counter and pay ₩3,300")).to_be_visible()
    done(cafe.post(f"/orders/{first}/pay", json={"paymentMethod": "Cash", "amt": won(3300)}))
    assert pickup_number(friend) == 1
    expect(friend.get_by_role("button", name="Cancel order")).to_have_count(0)
    for guess in [f"{second}#{key}", second]:
        expect(visit(cafe, f"order?id={guess}", beside=friend).get_by_text("open its whole link")).to_be_visible()
    expect(visit(cafe, "report", beside=friend).get_by_label("Token")).to_be_visible()


def test_a_changed_menu_is_explained_and_the_basket_is_corrected(make_cafe, visit, check_accessibility):
    cafe = make_cafe()
    page = visit(cafe, "shop", **TOUCH)
    choose(page, "Latte", "Iced", "Large")
    choose(page, "Scone")
    basket_button(page).tap()
    page.get_by_label("Note for the barista").fill("Less ice")
    for product, change, words, amount in [
        ("Latte", {"price": won(5200)}, "Latte now costs ₩6,400 instead of ₩5,700.", "₩9,700"),
        ("Latte", {"options": OPTIONS[:1]}, "Latte is no longer available with Large.", "₩9,000"),
        ("Scone", {"soldOut": True}, "Scone has sold out", "₩5,700"),
    ]:
        before_the_order_arrives(page, lambda: cafe.patch(cafe.products[product], json=change))
        with page.expect_response("**/orders") as rejection:
            order_button(page).tap()
        assert rejection.value.status in (409, 422)
        expect(page.get_by_role("alert")).to_contain_text(words)
        expect(order_button(page)).to_contain_text(amount)
        expect(order_button(page)).to_be_disabled()
        check_accessibility(page)
        page.get_by_role("button", name="OK").tap()
    assert total(cafe, "orders") == 0

    page.reload()
    order(page)
    placed = cafe.get(f"/orders/{order_id_in(page)}").json()
    assert (placed["amt"], placed["note"]) == (won(5700), "Less ice")


def test_an_empty_basket_and_a_closed_shop_are_explained_in_korean(make_cafe, visit):
    in_three_days = datetime.datetime.now(zoneinfo.ZoneInfo("Asia/Seoul")) + datetime.timedelta(days=3)
    cafe = make_cafe(openingHours=[{"weekday": f"{in_three_days:%A}", "opens": "08:00", "closes": "18:00"}])
    page = visit(cafe, "shop", language="ko", **TOUCH)
    expect(page.get_by_text(f"영업 종료 · {'월화수목금토일'[in_three_days.weekday()]}요일 08:00 오픈")).to_be_visible()
    basket_button(page).tap()
    expect(page.get_by_text("장바구니가 비어 있어요")).to_be_visible()
    expect(order_button(page)).to_be_disabled()
    page.get_by_role("button", name="닫기").tap()

    order(page, ("Scone",))
    expect(page.get_by_role("alert")).to_have_text(re.compile("^[^A-Za-z]*영업[^A-Za-z]*$"))
    assert total(cafe, "orders") == 0
    done(cafe.post("/shops", json=SHOP))
    order_button(page).tap()
    expect(heading(page)).to_have_text("결제를 기다리고 있어요")


def test_she_gives_her_address_and_is_told_of_too_many_unpaid_orders(make_cafe, visit):
    cafe = make_cafe(settings={"guests.unpaidPerAddressMax": 1})
    page = visit(cafe, "shop", **TOUCH)
    choose(page, "Scone")
    basket_button(page).tap()
    page.get_by_label("E-mail").fill("mina@example.com")
    with page.expect_request("**/orders") as sent:
        order_button(page).tap()
    assert sent.value.post_data_json["email"] == "mina@example.com"
    page.get_by_role("link", name="Back to the menu").tap()
    order(page, ("Latte",))
    expect(page.get_by_role("alert")).to_contain_text("Too many")
    assert total(cafe, "orders") == 1


def test_an_order_whose_answer_was_lost_is_found_after_a_reload(make_cafe, visit):
    cafe = make_cafe()
    page = visit(cafe, "shop", **TOUCH)
    page.route("**/orders", lambda route: (route.fetch(), route.abort()))
    order(page, ("Scone",))
    expect(page.get_by_role("alert")).to_contain_text("placed only once")
    page.goto(f"{cafe.base}/ui/icon.svg")
    page.unroute_all(behavior="ignoreErrors")
    page.goto(f"{cafe.base}/ui/shop")
    order_id_in(page)
    assert total(cafe, "orders") == 1

    cafe.kill9()
    expect(page.get_by_text("Connection lost")).to_be_visible()
    cafe.start()
    expect(page.get_by_text("Connection lost")).to_be_hidden()


def test_a_customer_who_is_signed_in_orders_under_her_number(make_cafe, visit, people, phone):
    cafe = make_cafe()
    page = visit(cafe, **TOUCH)
    go_to(page, "Sign in")
    sign_in(page, people.token("customer", phoneNumber=phone))
    order(page, ("Scone",))
    expect(heading(page)).to_have_text("Waiting for payment")
    go_to(page, "My orders")
    page.get_by_role("link", name="Scone").tap()
    expect(heading(page)).to_have_text("Waiting for payment")


@pytest.mark.parametrize("language, colours", [("en-GB", "light"), ("ko", "dark")])
def test_a_long_menu_fits_a_phone(make_cafe, visit, check_accessibility, language, colours):
    cafe = make_cafe(name="The Little Roastery behind Seongsu Station")
    picture = id_of(done(cafe.post("/pictures", json={"dataUrl": PIXEL})).headers["Location"])
    for i in range(12):
        done(cafe.post("/products", json={"productName": f"Cake {i}", "price": won(1_234_500), "category": f"Cakes of month {i}", "pictureId": picture}))
    page = visit(cafe, "shop", language, colours, **TOUCH)
    for line in [*((f"Cake {i}",) for i in range(12)), ("Latte", "Iced")]:
        choose(page, *line)
        expect(basket_button(page)).to_be_in_viewport(ratio=0.99)
    expect(page.locator(".product-tile img").first).to_have_js_property("naturalWidth", 1)
    assert page.evaluate("document.documentElement.scrollWidth") == PHONE["width"]
    assert page.get_by_role("banner").evaluate("header => header.scrollHeight") < 60
    check_accessibility(page)
    basket_button(page).tap()
    expect(order_button(page)).to_be_in_viewport(ratio=1)
    assert order_button(page).get_by_text("₩14,819,000").bounding_box()["height"] < 30
    check_accessibility(page)
    order_button(page).tap()
    order_id_in(page)
    expect(heading(page)).to_be_visible()
    check_accessibility(page)
