"""Work boards on touch screens: nothing shifts under a finger, no open item is hidden, and an accidental tap can be undone."""

import re

import pytest
from chromium import DESK, PHONE, expect_change, expect_transient
from crema import barrier, drink_of, embedded, id_of, place, set_status
from people import enter
from playwright.sync_api import expect
from test_breakfast_pages import BY_HAND, join, order, supply

MANY = 205  # more than a board reads at once


@pytest.fixture
def touch(visit):
    """A phone, or a tablet at the counter."""
    return lambda node, path, size=PHONE, **options: visit(node, path, size=size, has_touch=True, is_mobile=True, **options)


@pytest.fixture
def bar(make_node):
    return make_node()


def drinks_in(node, status):
    return [id_of(d["_links"]["self"]["href"]) for d in embedded(node.get("/drinks?size=1000"), "drinks") if d["status"] == status]


def new_drinks(node, count):
    return [drink_of(node, place(node, f"0100000{i:04}")) for i in range(count)]


def card(page, order_id):
    return page.get_by_role("button").filter(has_text=f"#{order_id},")


def middle_of(place_on_page):
    box = place_on_page.bounding_box()
    return box["x"] + box["width"] / 2, box["y"] + box["height"] / 2


def tap_twice(page, place_on_page, brings):
    """Taps again as soon as another element appears at that position."""
    page.evaluate("""async ([x, y, brings]) => {
        const tap = () => document.elementFromPoint(x, y).closest("button").click();
        tap();
        while (!document.querySelector(brings)) await new Promise(requestAnimationFrame);
        tap();
    }""", [*place_on_page, brings])


def put_back(page):
    return page.get_by_role("button", name="Put back")


@pytest.mark.parametrize("size", [PHONE, DESK], ids=["phone", "tablet"])
def test_the_first_tap_starts_the_drink_that_was_tapped(bar, touch, size):
    drinks = new_drinks(bar, 4)
    page = touch(bar, "barista", size)
    expect(card(page, drinks[3])).to_be_visible()
    box = card(page, drinks[1]).bounding_box()
    with expect_transient(page, ".gone", "Started"):
        page.touchscreen.tap(box["x"] + box["width"] / 2, box["y"] + box["height"] - 2)  # hits the next card if the list shifts
    assert drinks_in(bar, "Receipted") == drinks[1:2]


def test_nothing_moves_below_a_finger_while_others_work(bar, touch):
    drinks = new_drinks(bar, 4)
    page = touch(bar, "barista")
    where = middle_of(card(page, drinks[2]))
    page.evaluate("new Promise(done => requestAnimationFrame(() => setTimeout(done)))")  # the board adds its listeners after a frame
    page.evaluate("document.querySelector('.work').dispatchEvent(new PointerEvent('pointerdown'))")
    assert set_status(bar, f"/drinks/{drinks[0]}", "Receipted").ok  # by a colleague
    assert set_status(bar, f"/orders/{drinks[1]}", "OrderCanceled").ok
    expect(page.get_by_text("Gone")).to_have_count(2)
    assert middle_of(card(page, drinks[2])) == where
    page.evaluate("dispatchEvent(new PointerEvent('pointerup'))")
    expect(page.get_by_text("Gone")).to_have_count(0)
    assert middle_of(card(page, drinks[2]))[1] < where[1]


def test_an_old_drink_is_not_hidden_by_newer_ones_and_each_count_is_what_is_there(bar, visit):
    first, *others = new_drinks(bar, MANY)
    for drink in others:
        assert set_status(bar, f"/drinks/{drink}", "Receipted").ok
    page = visit(bar, "barista")
    expect(card(page, first)).to_be_visible()
    started = page.get_by_role("region", name="Being made")
    expect(started.get_by_role("heading")).to_contain_text(str(MANY - 1))
    expect(started.get_by_text(f"The oldest 200 of {MANY - 1}.")).to_be_visible()
    started.get_by_role("button", name="Show more").click()
    expect(started.get_by_role("listitem")).to_have_count(MANY - 1)
    expect(started.get_by_role("button", name="Show more")).to_have_count(0)


def test_the_riders_board_loses_no_delivery(make_node, visit, touch):
    node = make_node(BY_HAND, system="breakfast")
    customer, catalog = join(node), supply(node, "Toast", stock=MANY)
    orders = [order(node, catalog, customer) for _ in range(MANY)]
    barrier(node)
    assert node.get("/deliveries").json()["page"]["totalElements"] == MANY
    page = touch(node, "delivery")
    first = page.get_by_role("button", name=re.compile(rf"^Order {orders[0]} "))
    expect(first).to_contain_text("Toast × 1")
    expect(page.get_by_role("button", name=f"To send {MANY}")).to_be_visible()
    with expect_change(page):
        first.tap()
    page.get_by_role("button", name=re.compile("^On .* way")).tap()
    with expect_change(page):
        put_back(page).tap()
    assert node.get(f"/deliveries/{orders[0]}").json()["status"] == "Ordered"


def test_a_double_tap_does_not_answer_the_question_that_it_brings(make_node, touch):
    node = make_node(BY_HAND, system="breakfast")
    customer = join(node)
    order_id = order(node, supply(node, "Toast"), customer)
    page = enter(touch(node, "my-orders"), customer)
    tap_twice(page, middle_of(page.get_by_role("button", name="Cancel order")), brings="[role=group] .danger")
    question = page.get_by_role("button", name="Cancel this order?")
    expect(question).to_be_enabled()
    assert node.get(f"/orders/{order_id}").json()["status"] is None
    question.tap()
    expect(page.get_by_text("Canceled").first).to_be_visible()
