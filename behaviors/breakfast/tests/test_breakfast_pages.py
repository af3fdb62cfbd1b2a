"""The breakfast pages: customers order available food, riders deliver it, and the manager restocks."""

import pytest
from chromium import PHONE, TOUCH, expect_change, expect_transient, go_to
from crema import barrier
from people import People, enter, sign_in
from playwright.sync_api import expect
from resources import create, find

SYSTEM = "breakfast"
PAGES = ["catalogue", "my-orders", "delivery", "supply"]
BY_HAND = {"breakfast.autoShip": "false"}


@pytest.fixture
def food(rng):
    """A name that no other test uses."""
    return f"Toast {rng.randrange(10**9)}"


def join(node):
    return create(node, "/customers", {"name": "Kim", "address": "Seoul"})[0]


def supply(node, food, stock=10, price=1500):
    return create(node, "/foodCatalogs", {"name": food, "stock": stock, "price": price})[0]


def order(node, catalog, customer, qty=1):
    return create(node, "/orders", {"qty": qty, "foodcaltalogid": catalog, "customerid": customer})[0]


def card(page, text):
    return page.get_by_role("listitem").filter(has_text=text).first


def test_a_newcomer_joins_orders_and_follows_the_breakfast(make_node, visit, food):
    node = make_node(BY_HAND)
    page = visit(node, "supply")
    page.get_by_label("Item name").fill(food)
    page.get_by_label("Price").fill("1500")
    page.get_by_label("Stock").fill("3")
    page.get_by_role("button", name="Offer", exact=True).click()
    expect(card(page, food)).to_contain_text("3 left")

    page.get_by_role("link", name="Breakfast").click()
    expect(card(page, food).get_by_role("button", name="Order, ₩1,500")).to_be_disabled()
    page.get_by_text("I am new here").click()
    page.get_by_label("Name").fill("Kim")
    page.get_by_label("Delivery address").fill("Seoul")
    page.get_by_role("button", name="Join").click()
    card(page, food).get_by_role("button", name="One more").click()
    card(page, food).get_by_role("button", name="Order, ₩3,000").click()
    expect(card(page, food)).to_contain_text("1 left")

    board = visit(node, "delivery")
    page.get_by_role("link", name="My orders").click()
    expect(card(page, food).locator("[aria-current=step]")).to_contain_text("On its way")
    board.get_by_role("region", name="To send").get_by_role("button", name=food).click()
    expect(card(page, food).locator("[aria-current=step]")).to_contain_text("Delivered")
    board.get_by_role("region", name="On the way").get_by_role("button", name=food).click()
    expect(board.get_by_role("region", name="Delivered")).to_contain_text(food)
    expect(card(page, food).get_by_role("button", name="Cancel order")).to_have_count(0)


def test_the_stock_is_the_one_of_this_moment(node, visit, food):
    catalog, customer = supply(node, food, stock=3), join(node)
    page = enter(visit(node, "catalogue"), customer)
    expect(card(page, food)).to_contain_text("3 left")
    order(node, catalog, customer, qty=2)
    expect(card(page, food)).to_contain_text("1 left")
    expect(card(page, food).get_by_role("button", name="One more")).to_be_disabled()
    order(node, catalog, customer)
    expect(card(page, food)).to_contain_text("Sold out")


def test_who_orders_what_somebody_else_just_took_is_told_so(node, visit, food):
    catalog, customer = supply(node, food, stock=1), join(node)
    page = enter(visit(node, "catalogue"), customer)

    def take_it_first(route):
        order(node, catalog, customer)
        route.continue_()

    page.route("**/orders", take_it_first, times=1)
    card(page, food).get_by_role("button", name="Order, ₩1,500").click()
    expect(page.get_by_text("There is not enough")).to_be_visible()
    expect(card(page, food)).to_contain_text("Sold out")


def test_an_order_costs_the_price_on_its_button_or_nothing(node, visit, food):
    catalog, customer = supply(node, food, price=2.5), join(node)
    page = enter(visit(node, "catalogue"), customer)
    button = card(page, food).get_by_role("button", name="Order,")

    def raise_the_price_first(route):
        assert node.patch(f"/foodCatalogs/{catalog}", json={"price": 9}).ok
        route.continue_()

    page.route("**/orders", raise_the_price_first, times=1)
    with page.expect_response("**/orders") as answer:
        button.click()
    assert answer.value.status == 409 and find(node, "orders", "findByCustomerid", customerid=customer) == {}
    expect(page.get_by_text(f"The price of {food} has changed. Nothing was charged.")).to_be_visible()
    expect(button).to_have_text("Order, ₩9")
    assert node.patch(f"/foodCatalogs/{catalog}", json={"price": 2.5}).ok
    expect(button).to_have_text("Order, ₩2.50")


def test_a_withdrawn_food_is_named(node, visit, food):
    catalog, customer = supply(node, food), join(node)
    order(node, catalog, customer)
    page = enter(visit(node, "catalogue"), customer)

    def withdraw_it_first(route):
        assert node.delete(f"/foodCatalogs/{catalog}").ok
        route.continue_()

    page.route("**/orders", withdraw_it_first, times=1)
    with expect_transient(page, ".notice", f"{food} is no longer on offer. Nothing was charged."):
        card(page, food).get_by_role("button", name="Order,").click()
    page.get_by_role("link", name="My orders").click()
    expect(page.get_by_role("heading", name=f"{food} × 1")).to_be_visible()


def test_optional_details_are_set_and_cleared_and_spaces_are_no_name(node, visit):
    customer = create(node, "/customers", {"name": "Kim", "address": "Seoul", "phone": "010-1", "age": 30})[0]
    page = enter(visit(node, "my-orders"), customer)
    page.get_by_text("My details").click()
    for typed, stored in ((("", ""), (None, None)), (("010-2", "31"), ("010-2", 31))):
        page.get_by_label("Phone number").fill(typed[0])
        page.get_by_label("Age", exact=True).fill(typed[1])
        with expect_change(page):
            page.get_by_role("button", name="Save").click()
        now = node.get(f"/customers/{customer}").json()
        assert (now["phone"], now["age"], now["address"]) == (*stored, "Seoul")
    page.get_by_label("Name").fill("  ")
    page.get_by_role("button", name="Save").click()
    expect(page.get_by_text("Spaces alone do not count.")).to_be_visible()


def test_a_canceled_order_gives_its_stock_back_and_a_delivered_one_stays(node, visit, food):
    catalog, customer = supply(node, food, stock=5), join(node)
    order_id = order(node, catalog, customer)
    page = enter(visit(node, "my-orders"), customer)

    def cancel():
        card(page, food).get_by_role("button", name="Cancel order").click()
        card(page, food).get_by_role("button", name="Cancel this order?").click()

    def deliver_first(route):
        barrier(node)
        assert node.patch(f"/deliveries/{order_id}", json={"status": "Delivery Completed"}).ok
        route.continue_()

    page.route(f"**/orders/{order_id}", deliver_first)
    cancel()
    expect(page.get_by_text("delivered already")).to_be_visible()
    order(node, catalog, customer, qty=2)
    expect(card(page, f"{food} × 2")).to_be_visible()
    cancel()
    expect(card(page, f"{food} × 2")).to_contain_text("Canceled")
    barrier(node)
    assert node.get(f"/foodCatalogs/{catalog}").json()["stock"] == 4


def save(page, food, **values):
    for label, value in values.items():
        card(page, food).get_by_label(label).fill(str(value))
    card(page, food).get_by_role("button", name="Save").click()


def test_who_changes_the_price_leaves_the_stock_to_those_who_order(node, visit, food):
    catalog, customer = supply(node, food, stock=7), join(node)
    page = visit(node, "supply")
    card(page, food).get_by_text("Change", exact=True).click()
    save(page, food, Stock=100)
    expect(card(page, food)).to_contain_text("100 left")
    order(node, catalog, customer, qty=30)
    expect(card(page, food).get_by_label("Stock")).to_have_value("70")
    save(page, food, Price=1600)
    expect(card(page, food)).to_contain_text("1,600")
    now = node.get(f"/foodCatalogs/{catalog}").json()
    assert (now["stock"], now["price"]) == (70, 1600)


def test_who_counts_the_stock_while_it_is_sold_sees_both_numbers(node, visit, check_accessibility, food):
    catalog, customer = supply(node, food, stock=100), join(node)
    page = visit(node, "supply", size=PHONE)
    card(page, food).get_by_text("Change", exact=True).click()
    stock = card(page, food).get_by_label("Stock")
    expect(stock).to_have_value("100")
    stock.fill("120")
    order(node, catalog, customer, qty=30)
    expect(card(page, food)).to_contain_text("70 left")
    save(page, food, Price=1600)
    expect(card(page, food)).to_contain_text("Somebody else has changed this to 70 meanwhile. Send again to make it 120.")
    check_accessibility(page)
    assert page.evaluate("document.documentElement.scrollWidth <= innerWidth"), "it does not fit a phone"
    assert node.get(f"/foodCatalogs/{catalog}").json()["price"] == 1500
    card(page, food).get_by_role("button", name="Leave it at 70").click()
    expect(stock).to_have_value("70")
    save(page, food)
    expect(card(page, food)).to_contain_text("1,600")
    assert node.get(f"/foodCatalogs/{catalog}").json()["stock"] == 70

    stock.fill("130")
    order(node, catalog, customer, qty=10)
    expect(card(page, food)).to_contain_text("60 left")
    save(page, food)
    expect(card(page, food)).to_contain_text("changed this to 60")
    save(page, food)
    expect(card(page, food)).to_contain_text("130 left")


def test_an_order_outlives_a_killed_node(make_node, visit, food):
    node = make_node()
    catalog, customer = supply(node, food, stock=5), join(node)
    page = enter(visit(node, "catalogue"), customer)
    expect(card(page, food)).to_contain_text("5 left")
    node.kill9()
    expect(page.get_by_text("Connection lost")).to_be_visible()
    node.start()
    expect(page.get_by_text("Connection lost")).not_to_be_visible()
    card(page, food).get_by_role("button", name="Order, ₩1,500").click()
    expect(card(page, food)).to_contain_text("4 left")
    assert node.get(f"/foodCatalogs/{catalog}").json()["stock"] == 4


def test_a_customer_and_a_rider_who_signed_in_see_what_is_theirs(make_node, tmp_path, visit, food):
    people = People(tmp_path)
    node = make_node({**people.settings, **BY_HAND})
    as_manager = {"headers": {"Authorization": f"Bearer {people.token('manager')}"}}
    create(node, "/customers", {"name": "Kim", "address": "Jongno 1"}, **as_manager)
    create(node, "/foodCatalogs", {"name": food, "stock": 2, "price": 1}, **as_manager)
    page = sign_in(visit(node, "catalogue", **TOUCH), people.token("customer", customerid=1))
    board = sign_in(visit(node, "delivery", **TOUCH), people.token("rider"))
    card(page, food).get_by_role("button", name="Order, ₩1").tap()
    expect(card(page, food)).to_contain_text("1 left")
    go_to(page, "My orders")
    to_send = board.get_by_role("region", name="To send").get_by_role("button", name="Order 1")
    expect(to_send).to_contain_text(f"{food} × 1Jongno 1")
    to_send.tap()
    expect(card(page, food).locator("[aria-current=step]")).to_contain_text("Delivered")
    assert node.patch("/deliveries/1", json={"status": "Delivery Completed"}, **as_manager).ok
    assert node.get("/deliveryNotes/1", **as_manager).json()["address"] is None


def test_who_signed_in_joins_changes_and_leaves(make_node, tmp_path, visit):
    people = People(tmp_path)
    node = make_node(people.settings)
    page = sign_in(visit(node, "my-orders", **TOUCH), people.token("customer"))
    page.get_by_text("I am new here").tap()
    page.get_by_label("Name").fill("Kim")
    page.get_by_label("Delivery address").fill("Seoul")
    page.get_by_role("button", name="Join").tap()
    expect(page.get_by_text("You are customer 1 now")).to_be_visible()

    page = sign_in(visit(node, "my-orders", **TOUCH), people.token("customer", customerid=1))
    page.get_by_text("My details").tap()
    page.get_by_label("Delivery address").fill("Busan")
    with expect_change(page):
        page.get_by_role("button", name="Save").tap()
    as_manager = {"headers": {"Authorization": f"Bearer {people.token('manager')}"}}
    assert node.get("/customers/1", **as_manager).json()["address"] == "Busan"
    page.get_by_role("button", name="Leave").tap()
    with expect_change(page):
        page.get_by_role("button", name="Delete your account?").tap()
    assert node.get("/customers/1", **as_manager).status_code == 404


@pytest.mark.parametrize("colours", ["light", "dark"])
@pytest.mark.parametrize("path", PAGES)
def test_everybody_can_use_it(node, visit, check_accessibility, food, path, colours):
    customer = join(node)
    order(node, supply(node, food), customer)
    page = visit(node, path, colours=colours, size=PHONE)
    if path in ("catalogue", "my-orders"):
        expect(page.get_by_role("button", name="Go on")).to_be_visible()
        check_accessibility(page)
        enter(page, customer)
    if path == "delivery":
        page.get_by_role("button", name="On the way").click()
    expect(card(page, food)).to_be_visible()
    check_accessibility(page)
    assert page.evaluate("document.documentElement.scrollWidth <= innerWidth"), "it does not fit a phone"
