"""A user's request executes once, despite a double click, a node outage, a lost response or a page reload."""

import datetime

import pytest
from chromium import DESK, PHONE, TOUCH, WAIT_MS, expect_change, expect_transient
from crema import barrier, total
from people import People, enter, sign_in
from playwright.sync_api import Error, expect
from resources import create

CARD = "1234567890129876"


def cafeteria(node, visit, **options):
    page = visit(node, "shop", **options)
    page.get_by_label("Phone number").fill("01012345678")
    return page, "orders", page.get_by_role("button", name="Order and pay")


def breakfast(node, visit, **options):
    create(node, "/foodCatalogs", {"name": "toast", "stock": 100, "price": 1500})
    customer = create(node, "/customers", {"name": "Kim", "address": "Seoul"})[0]
    page = enter(visit(node, "catalogue", **options), customer)
    return page, "orders", page.get_by_role("button", name="Order, ₩1,500")


def hotel(node, visit, **options):
    room = create(node, "/rooms", {"price": 1000, "hostId": 2})[0]
    page = enter(visit(node, f"rooms/{room}", **options), 7, "Guest number")
    page.get_by_role("button", name="Next month").click()
    first = (datetime.date.today().replace(day=1) + datetime.timedelta(days=32)).replace(day=1)
    for day in (5, 8):
        page.locator(f"[data-day='{first.replace(day=day).isoformat()}']").click()
    return page, "books", page.get_by_role("button", name="Book and pay")


def preorder(node, visit, **options):
    page = enter(visit(node, "reserve/1", **options), 7)
    page.get_by_label("Delivery address").fill("Seoul")
    page.get_by_label("Card number").fill(CARD)
    return page, "preReservations", page.get_by_role("button", name="Reserve and pay")


def rewards(node, visit, **options):
    page = enter(visit(node, "missions", **options), 7)
    return page, "missions", page.get_by_role("button", name="I achieved a mission")


def console(node, visit, **options):
    page = visit(node, "console/data/orders/new", **options)
    for name, value in {"phoneNumber": "01012345678", "productName": "coffee", "qty": 1, "amt": 500}.items():
        page.get_by_label(name, exact=True).fill(str(value))
    return page, "orders", page.get_by_role("button", name="New order")


SHOPS = [cafeteria, breakfast, hotel, preorder, rewards, console]


def shop_of(shop, make_node, visit, **options):
    node = make_node(system="cafeteria" if shop is console else shop.__name__)
    page, collection, button = shop(node, visit, **options)
    expect(button).to_be_enabled()  # before a test kills the node
    return node, page, collection, button


def press_again_and_again(page, button, tap, collection):
    """Twice at once, and twice after the answer. By the page's own clock: on a busy machine, presses may be seconds apart."""
    button.scroll_into_view_if_needed()
    box = button.bounding_box()
    place = (box["x"] + box["width"] / 2, box["y"] + box["height"] / 2)
    press = page.touchscreen.tap if tap else page.mouse.click
    page.clock.pause_at(page.evaluate("Date.now()") / 1000 + WAIT_MS / 1000)  # far enough ahead to still be in the future
    with page.expect_response(f"**/{collection}") as answer:
        press(*place)
        page.clock.run_for(60)
        press(*place)
    assert answer.value.status == 201
    answer.value.finished()
    for gap_ms in (120, 200):
        page.clock.run_for(gap_ms)
        press(*place)
    page.clock.resume()


@pytest.mark.parametrize("shop, tap", [pytest.param(cafeteria, False, id="mouse"), *((shop, True) for shop in SHOPS)])
def test_who_presses_twice_asks_once(make_node, visit, shop, tap):
    size = TOUCH if tap else {"size": DESK}
    node, page, collection, button = shop_of(shop, make_node, visit, steers_clock=True, **size)
    press_again_and_again(page, button, tap, collection)
    barrier(node)
    assert total(node, collection) == 1
    if shop in (cafeteria, breakfast, rewards):  # the others show another page, or ask for other days
        with expect_change(page):
            button.click()
        barrier(node)
        assert total(node, collection) == 2
        expect(button).to_be_enabled()


@pytest.mark.parametrize("shop", SHOPS)
def test_who_orders_while_the_node_is_away_gets_it_once_it_is_back(make_node, visit, check_accessibility, shop):
    node, page, collection, button = shop_of(shop, make_node, visit, size=PHONE)
    node.kill9()
    button.click()
    expect(page.get_by_text("Your request is retried")).to_be_visible()
    check_accessibility(page)
    assert page.evaluate("document.documentElement.scrollWidth <= innerWidth"), "it does not fit a phone"
    with expect_transient(page, ".notice", "your request is complete"):
        node.start()
    expect(page.get_by_text("Your request is retried")).to_have_count(0)
    assert total(node, collection) == 1


def test_an_answer_that_gets_lost_is_asked_for_again(make_node, visit):
    node, page, collection, button = shop_of(cafeteria, make_node, visit)

    def lose_the_answer(route):
        route.fetch()
        route.abort()

    page.route("**/orders", lose_the_answer, times=1)
    button.click()
    expect(page.get_by_text("your request is complete")).to_be_visible()
    assert total(node, collection) == 1
    expect(page.get_by_role("listitem").filter(has_text="#1")).to_have_count(1)


def load_anew_in_vain(page):
    with pytest.raises(Error, match="ERR_CONNECTION_REFUSED"):
        page.reload()
    page.wait_for_url("chrome-error://**", wait_until="commit")  # the browser's error page loads with a delay


@pytest.mark.parametrize("signs_in", [False, True])
def test_a_page_that_is_loaded_anew_goes_on(make_node, tmp_path, visit, signs_in):
    people = People(tmp_path)
    node = make_node(people.settings if signs_in else {})
    page = visit(node, "shop")
    if signs_in:
        sign_in(page, people.token("customer", phoneNumber="01012345678"))
    else:
        page.get_by_label("Phone number").fill("01012345678")
    expect(page.get_by_text("Nothing ordered yet")).to_be_visible()
    node.kill9()
    page.get_by_role("button", name="Order and pay").click()
    expect(page.get_by_text("Your request is retried")).to_be_visible()
    load_anew_in_vain(page)
    node.start()
    page.goto(f"{node.base}/ui/shop")
    expect(page.get_by_text("your request is complete")).to_be_visible()
    expect(page.get_by_role("listitem").filter(has_text="#1")).to_be_visible()
    expect(page.get_by_role("listitem").filter(has_text="#2")).to_have_count(0)


def test_a_page_that_is_loaded_anew_for_another_user_does_not_continue(make_node, tmp_path, visit):
    people = People(tmp_path)
    node = make_node(people.settings)
    page = visit(node, "shop")
    sign_in(page, people.token("customer", phoneNumber="01012345678"))
    page.route("**/orders", lambda route: route.abort())
    page.get_by_role("button", name="Order and pay").click()
    expect(page.get_by_text("Your request is retried")).to_be_visible()
    page.context.clear_cookies()
    page.reload()
    sign_in(page, people.token("customer", phoneNumber="01087654321"))
    expect(page.get_by_text("reloaded before the node had answered")).to_be_visible()


def test_a_card_number_is_not_kept_for_later(make_node, visit):
    node, page, collection, button = shop_of(preorder, make_node, visit)
    node.kill9()
    button.click()
    expect(page.get_by_text("Your request is retried")).to_be_visible()
    assert CARD not in page.evaluate("JSON.stringify([{...localStorage}, {...sessionStorage}])")
    load_anew_in_vain(page)
    node.start()
    page.goto(f"{node.base}/ui/reservations")
    expect(page.get_by_text("reloaded before the node had answered")).to_be_visible()
    assert total(node, collection) == 0


@pytest.mark.parametrize("has_arrived", [True, False])
def test_an_order_that_was_given_up_is_neither_sent_again_nor_taken_for_the_next(make_node, visit, has_arrived):
    node, page, collection, button = shop_of(cafeteria, make_node, visit)
    page.route("**/orders", lambda route: (has_arrived and route.fetch(), route.abort()))
    button.click()
    page.get_by_role("button", name="Give up").click()
    expect(page.get_by_text("The node may have received it")).to_be_visible()
    page.unroute_all(behavior="ignoreErrors")
    if not has_arrived:
        page.reload()
        page.get_by_label("Phone number").fill("01087654321")
    with page.expect_response(lambda answer: answer.request.method == "POST") as answer:
        button.click()
    assert answer.value.status == 201
    assert total(node, collection) == (2 if has_arrived else 1)
