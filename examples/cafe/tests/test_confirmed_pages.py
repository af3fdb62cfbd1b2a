"""The café's pages say only what the node has confirmed, and its forms store what was typed."""

import guests
import pytest
import staff

from cafe import WAIT, add_product, basket, create, euros, open_cafe, open_shop, sell, won
from chromium import TOUCH, expect, expect_change
from crema import assert_invariants_hold, barrier, drink_of, set_status, total

SYSTEM = "cafe"


def status_card(page):
    return page.locator(".order-status")


def save(page):
    with expect_change(page):
        staff.button(page, "Save").click()


def test_no_money_is_taken_at_the_counter_for_a_product_that_has_sold_out(make_node, visit):
    node = make_node()
    open_cafe(node)
    page = visit(node, "shop", **TOUCH)
    guests.order(page, ("coffee",))
    order_id = guests.order_id_in(page)
    payment = {"paymentMethod": "Cash", "amt": won(500)}
    assert node.post("/products/1/availability", json={"soldOut": True}).ok
    rejected = node.post(f"/orders/{order_id}/pay", json=payment)
    assert rejected.status_code == 409 and "coffee is sold out" in rejected.json()["detail"]
    expect(status_card(page)).to_contain_text("coffee has sold out, so please do not pay.")
    assert node.post("/products/1/availability", json={"soldOut": False}).ok
    expect(status_card(page)).to_contain_text("Show this number at the counter")
    assert node.post(f"/orders/{order_id}/pay", json=payment).ok


def test_an_online_payment_for_a_product_that_has_sold_out_is_given_back(paying_node, sandbox, visit):
    node = paying_node("stripe")
    open_shop(node)
    scone = add_product(node, "scone", readyMade=True)
    page = visit(node, "shop", **TOUCH)
    guests.order(page, ("scone",))
    expect(guests.way_to_pay(page)).to_be_visible()
    barrier(node)
    payment_url = node.get("/orders/1").json()["paymentUrl"]
    assert node.post(f"/products/{scone}/availability", json={"soldOut": True}).ok
    sandbox.pay(payment_url)
    page.goto(f"{node.base}/ui/order?id=1")
    expect(status_card(page)).to_contain_text("scone had sold out when your payment arrived")
    expect(status_card(page)).to_contain_text("We have given you ₩500 back")
    assert total(node, "drinks") == 0 and sandbox.ledger()["net"] == 0
    assert_invariants_hold(node)


def test_a_guest_is_sent_to_the_counter_while_the_provider_rejects_the_key(paying_node, sandbox, visit):
    node = paying_node("stripe", {"stripe.apiKeyFile": sandbox.secret_file("sk_test_revoked")})
    order_id = create(node, "/orders", open_cafe(node))
    page = visit(node, f"order?id={order_id}", **TOUCH)
    expect(status_card(page)).to_contain_text("nothing was charged. Wait here, or show this number at the counter and pay ₩1,000")
    expect(page.locator(".called-number")).to_contain_text(f"#{order_id}")
    assert staff.take_payment(visit(node, "counter"), order_id) == guests.pickup_number(page)


def test_a_guest_is_not_blamed_if_the_provider_was_down_until_the_order_expired(paying_node, sandbox, visit):
    sandbox.faults(fail=1)
    node = paying_node("stripe", {"payment.expiryMs": 1000})
    page = visit(node, f"order?id={create(node, '/orders', open_cafe(node))}", **TOUCH)
    expect(page.get_by_role("heading", name="Order expired")).to_be_visible()
    expect(status_card(page)).to_contain_text("we could not offer you a payment page in time. Nothing was charged.")


@pytest.mark.parametrize("is_reopened", [False, True])
def test_refunded_items_leave_the_ticket_and_the_pickup_screen(make_node, visit, is_reopened):
    node = make_node()
    open_cafe(node)
    add_product(node, "tea")
    order_id = sell(node, {"lines": [{"productId": 1, "qty": 3}, {"productId": 2, "qty": 1}], "amt": won(2000)})
    assert all(set_status(node, f"/drinks/{drink_of(node, order_id)}", status).ok for status in ("Receipted", "Made"))
    assert not is_reopened or node.post(f"/drinks/{order_id}/reopen", json={}).ok
    board, wall = visit(node, "barista"), visit(node, "wall")
    lines = board.locator("button .ticket-line")
    expect(lines).to_have_text(["3 coffee", "1 tea"])
    expect(wall.get_by_role("listitem")).to_have_text(["1"])
    assert node.post(f"/orders/{order_id}/refund", json={"reason": "cold", "lines": [{"line": 0, "qty": 1}, {"line": 1, "qty": 1}]}).ok
    expect(lines).to_have_text(["2 coffee"])
    assert node.post(f"/orders/{order_id}/refund", json={"reason": "cold", "alreadyRefunded": won(1000)}).ok
    expect(lines).to_have_count(0)
    expect(wall.get_by_role("listitem")).to_have_count(0)
    assert_invariants_hold(node)
    till = node.get("/tills/1").json()
    assert (till["unmade"], till["unlisted"], node.get(f"/mypages/{order_id}").json()["status"]) == ([], 0, "OrderCanceled")


def test_a_product_without_its_own_tax_rates_follows_the_shop(make_node, visit):
    node = make_node()
    open_shop(node, taxRate=10)
    product = add_product(node, taxRate=5, takeAwayTaxRate=3, category="Hot")
    page = visit(node, "products")
    page.get_by_role("button", name="coffee").click()
    page.get_by_label("Tax rate").fill("")
    page.get_by_label("Take-away tax").fill("")
    save(page)
    open_shop(node, taxRate=19)
    for dining in ("EatIn", "TakeAway"):
        assert node.get(f"/orders/{sell(node, basket(product), dining=dining)}").json()["lines"][0]["taxRate"] == 19
    assert node.get(f"/products/{product}").json()["category"] == "Hot"


def test_no_amount_keeps_its_number_in_another_currency(make_node, visit):
    node = make_node()
    open_shop(node, cashFloat=won(100_000))
    product = add_product(node, price=4500, options=[{"name": "Hot", "price": won(0)}, {"name": "Iced", "price": won(500)}])
    page = visit(node, "set-up")
    expect(page.get_by_label("Starting cash")).to_have_value("100000")
    staff.set_up(page, "EUR")
    staff.go(page, "products")
    page.get_by_role("button", name="coffee").click()
    expect(page.get_by_label("Surcharge 2")).to_have_value("")
    expect(page.get_by_label("Price (EUR)")).to_have_value("")
    expect(page.get_by_text("Was ₩4,500")).to_be_visible()
    page.get_by_label("Price (EUR)").fill("3.50")
    assert page.get_by_label("Surcharge 2").evaluate("input => input.validity.valueMissing")
    page.get_by_label("Surcharge 2").fill("0.40")
    save(page)
    assert [option["price"] for option in node.get(f"/products/{product}").json()["options"]] == [euros(0), euros(40)]
    barrier(node)
    assert node.get("/tills/1").json()["cashFloat"] == euros(0)


def test_numbers_are_typed_with_their_units_and_spaces_are_no_name(make_node, visit):
    node = make_node()
    open_shop(node, currency="EUR")
    page = visit(node, "products")
    staff.add_product(page, "Tea", "3,50 €", options=[("Milk", "+0,40")], tax_rate="19%")
    tea = node.get("/products/1").json()
    assert (tea["price"], tea["options"][0]["price"], tea["taxRate"]) == (euros(350), euros(40), 19)
    staff.button(page, "New product").click()
    for name, price, told in (("  ", "3", "Spaces alone do not count."), ("Cake", "$3", "Type a number in EUR.")):
        page.get_by_label("Product name").fill(name)
        page.get_by_label("Price").fill(price)
        staff.button(page, "Add to the menu").click()
        expect(page.get_by_text(told)).to_be_visible()
    assert node.post("/products", json={"productName": " ", "price": euros(1)}).status_code == 422


def test_a_new_starting_cash_counts_on_the_open_day(make_node, visit):
    node = make_node()
    sell(node, open_cafe(node))
    page = visit(node, "set-up")
    staff.set_up(page, cash_float="50,000")
    staff.go(page, "day")
    expect(staff.figure(page, "Starting cash")).to_have_text("₩50,000")
    expect(staff.figure(page, "Cash expected")).to_have_text("₩51,000")


def test_the_basket_at_the_counter_outlives_another_page_and_a_reload(make_node, visit):
    node = make_node()
    open_cafe(node)
    page = visit(node, "counter")
    staff.choose(page, "coffee", "coffee")
    page.get_by_label("Note").fill("No lid")
    page.get_by_role("banner").get_by_role("link", name="Barista").click()
    expect(page.get_by_role("heading", name="Barista")).to_be_visible()
    page.go_back()
    expect(page.get_by_label("Note")).to_have_value("No lid")
    page.reload()
    staff.pay(page, "Cash")
    staff.pickup_number(page)
    order = node.get("/orders/1", headers=WAIT).json()
    assert (order["qty"], order["note"]) == (2, "No lid")
    page.reload()
    staff.button(page, "New order").click()
    expect(page.get_by_label("Note")).to_have_count(0)
