"""The cafeteria with a payment provider, as a client sees it (docs/cafe-api.md)."""

import pytest

from crema import books_balance, by_order, drink_of, id_of, mypages, order_body, place, set_status, total, wait_until
from people import People
from sandbox import PROVIDERS

WAIT = {"Prefer": "wait=10"}


def test_without_a_provider_an_order_has_nothing_new(node, phone):
    order = node.post("/orders", json=order_body(phone), headers=WAIT).json()
    assert list(order) == ["phoneNumber", "productName", "qty", "amt", "createTime", "status", "_links"] and order["status"] == "Ordered"
    assert list(wait_until(lambda: mypages(node, phone))[0]) == ["id", "orderId", "phoneNumber", "productName", "qty", "amt", "status"]
    number = id_of(order["_links"]["self"]["href"])
    drink_of(node, number)
    set_status(node, f"/orders/{number}", "OrderCanceled")
    wait_until(lambda: by_order(node, "payments", number)[0]["status"] == "PaymentCanceled")
    assert total(node, "checkouts") == 0


@pytest.mark.parametrize("provider", PROVIDERS)
def test_an_order_is_paid_then_canceled_and_refunded(paying_node, sandbox, provider, phone):
    node = paying_node(provider)
    refused = node.post("/orders", json=order_body(phone, amt=1))
    assert (refused.status_code, refused.json()["field"]) == (422, "amt") and total(node, "orders") == total(node, "checkouts") == 0

    answer = node.post("/orders", json=order_body(phone), headers=WAIT)
    assert (answer.status_code, answer.json()["status"]) == (201, "AwaitingPayment")
    number = id_of(answer.headers["Location"])
    assert total(node, "payments") == total(node, "drinks") == total(node, "sales") == 0
    sandbox.pay(answer.json()["paymentUrl"])
    drink_of(node, number)
    paid = node.get(f"/orders/{number}").json()
    assert paid["status"] == "Ordered" and "paymentUrl" not in paid and "refund" not in paid
    assert books_balance(node)["money"]["right"]["sum"] == 1000

    assert set_status(node, f"/orders/{number}", "OrderCanceled").ok
    wait_until(lambda: mypages(node, phone)[0].get("refund") == "Refunded", what="the refund")
    assert (sandbox.ledger()["charges"], sandbox.ledger()["net"]) == (1, 0)
    assert books_balance(node)["money"]["right"]["sum"] == 0


def test_a_customer_sees_her_own_payment_page_and_no_checkout(paying_node, tmp_path, phone):
    people = People(tmp_path)
    node = paying_node("stripe", people.settings)
    hers, his = ({"Authorization": "Bearer " + people.token("customer", phoneNumber=own)} for own in (phone, "01000000000"))
    number = place(node, phone, {**hers, **WAIT})
    assert "paymentUrl" in node.get(f"/orders/{number}", headers=hers).json()
    assert node.get(f"/orders/{number}", headers={**his, **WAIT}).status_code in (403, 404)
    assert set_status(node, f"/orders/{number}", "OrderCanceled", headers=his).status_code in (403, 404)
    assert node.get(f"/checkouts/{number}", headers=hers).status_code == 404
    assert node.post(f"/checkouts/{number}/refund", json={}, headers=hers).status_code == 404
    assert set_status(node, f"/orders/{number}", "Ordered", headers=hers).status_code in (403, 422)
    assert node.get(f"/orders/{number}", headers=hers).json()["status"] == "AwaitingPayment"
