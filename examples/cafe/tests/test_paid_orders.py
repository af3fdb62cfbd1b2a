"""The café with a payment provider, as a client sees it (examples/cafe/docs/api.md)."""

import pytest

from cafe import WAIT, create, open_cafe
from crema import assert_invariants_hold, drink_of, id_of, mypages, set_status, total
from people import People
from sandbox import PROVIDERS

SYSTEM = "cafe"


@pytest.mark.parametrize("provider", PROVIDERS)
@pytest.mark.every_layout
def test_an_order_is_paid_then_voided_and_refunded(paying_node, sandbox, provider, phone):
    node = paying_node(provider)
    answer = node.post("/orders", json=open_cafe(node) | {"phoneNumber": phone}, headers=WAIT)
    assert (answer.status_code, answer.json()["status"]) == (201, "AwaitingPayment")
    order_id = id_of(answer.headers["Location"])
    assert total(node, "testReceipts") == total(node, "drinks") == 0
    sandbox.pay(answer.json()["paymentUrl"])
    drink_of(node, order_id)
    paid = node.get(f"/orders/{order_id}").json()
    assert paid["status"] == "Ordered" and "paymentUrl" not in paid and "refund" not in paid
    assert assert_invariants_hold(node)["money"]["right"]["sum"] == 1000

    assert set_status(node, f"/orders/{order_id}", "OrderCanceled").status_code == 409
    assert node.post(f"/orders/{order_id}/void", json={"reason": "Wrong order"}).ok
    sandbox.barrier(node)
    assert mypages(node, phone)[0].get("refund") == "Refunded"
    assert (sandbox.ledger()["charges"], sandbox.ledger()["net"]) == (1, 0)
    assert assert_invariants_hold(node)["money"]["right"]["sum"] == 0


def test_a_customer_sees_her_own_payment_page_and_no_checkout(paying_node, tmp_path, phone):
    people = People(tmp_path)
    node = paying_node("stripe", people.settings)
    hers, his = ({"Authorization": "Bearer " + people.token("customer", phoneNumber=own)} for own in (phone, "01000000000"))
    node.session.headers["Authorization"] = "Bearer " + people.token("manager")
    order_id = create(node, "/orders", open_cafe(node) | {"phoneNumber": phone}, {**hers, **WAIT})
    assert "paymentUrl" in node.get(f"/orders/{order_id}", headers=hers).json()
    assert node.get(f"/orders/{order_id}", headers={**his, **WAIT}).status_code in (403, 404)
    assert set_status(node, f"/orders/{order_id}", "OrderCanceled", headers=his).status_code in (403, 404)
    assert node.get(f"/checkouts/{order_id}", headers=hers).status_code == 404
    assert node.post(f"/checkouts/{order_id}/refund", json={}, headers=hers).status_code == 404
    assert set_status(node, f"/orders/{order_id}", "Ordered", headers=hers).status_code in (403, 422)
    assert node.get(f"/orders/{order_id}", headers=hers).json()["status"] == "AwaitingPayment"
