"""The guarantees to customers and managers with each provider: the real binary against the sandbox."""

import pytest

from cafe import won
from crema import barrier, assert_invariants_hold, by_order, drink_of, total
from paying_shop import PayingShop, quick
from sandbox import PROVIDERS

SYSTEM = "cafe"


@pytest.fixture(params=PROVIDERS)
def provider(request):
    return request.param


@pytest.fixture
def open_shop(paying_node, sandbox, provider):
    return lambda settings=None: PayingShop(paying_node(provider, {**quick(provider), **(settings or {})}), sandbox)


@pytest.mark.every_layout
def test_only_a_paid_order_makes_a_drink(open_shop, sandbox):
    shop = open_shop({"payment.pollMs": 60_000})
    order_id, page = shop.order(4500)
    assert sandbox.pay(page, "back").status_code == 303
    assert shop.node.get(f"/orders/{order_id}").json()["status"] == "AwaitingPayment"
    assert by_order(shop.node, "drinks", order_id) == [] and shop.money(order_id) == (0, 0)

    returned = sandbox.pay(page)
    assert returned.status_code == 303 and returned.headers["Location"].startswith(shop.node.base + "/ui/")
    assert "paymentUrl" not in shop.expect(f"/orders/{order_id}", status="Ordered")
    drink_of(shop.node, order_id)
    assert shop.money(order_id) == (4500, 0)
    assert_invariants_hold(shop.node)


@pytest.mark.every_layout
def test_a_closed_tab_and_lost_webhooks_lose_no_payment(open_shop, sandbox):
    shop = open_shop()
    sandbox.faults(dropWebhooks=1)
    order_id, page = shop.order()
    sandbox.pay(page, returns=False)
    shop.wait_for(f"/orders/{order_id}", status="Ordered")
    assert shop.money(order_id) == (1000, 0)


@pytest.mark.every_layout
def test_a_payment_waits_while_the_orders_are_stopped(open_shop, sandbox):
    shop = open_shop()
    order_id, page = shop.order()
    shop.node.context("order").stop()
    sandbox.pay(page)
    shop.expect(f"/checkouts/{order_id}", status="Paid")
    shop.node.context("order").start()
    shop.expect(f"/orders/{order_id}", status="Ordered")
    assert shop.money(order_id) == (1000, 0)


def test_after_a_decline_the_customer_can_try_again(open_shop, sandbox):
    shop = open_shop()
    order_id, page = shop.order()
    sandbox.pay(page, "decline")
    shop.barrier()
    payment = shop.at_provider(order_id)
    again = payment["url"]
    assert payment["status"] == "open"
    shop.expect(f"/orders/{order_id}", status="AwaitingPayment", paymentUrl=again)
    sandbox.pay(again)
    shop.expect(f"/orders/{order_id}", status="Ordered")
    assert sandbox.ledger()["charges"] == 1


@pytest.mark.timed
def test_an_unpaid_order_expires_and_a_late_payment_is_given_back(open_shop, sandbox, provider):
    # Toss's late payment is a slow confirmation. The order waits for that until its result is unknown.
    shop = open_shop({"payment.expiryMs": 2500, "toss.repeatableForMaxMs": 1000, "toss.unknownAfterMs": 1000})
    late, page = shop.order(2000)
    sandbox.pay(page, "late")
    unpaid, _ = shop.order()
    shop.wait_for(f"/orders/{unpaid}", status="Expired")
    shop.wait_for(f"/orders/{late}", status="Expired")
    if provider == "stripe":  # Toss cannot close a page, but charges nothing without a confirmation
        assert shop.at_provider(unpaid)["status"] == "expired"

    sandbox.settle()
    shop.wait_for(f"/orders/{late}", status="Expired", refund="Refunded")
    assert shop.money(late) == (2000, 2000) and shop.money(unpaid) == (0, 0)
    assert total(shop.node, "drinks") == 0
    assert_invariants_hold(shop.node)


@pytest.mark.every_layout
def test_a_refund_in_part_and_then_a_void_return_the_price_once(open_shop):
    shop = open_shop()
    order_id = shop.paid_order(3000)
    assert shop.refund(order_id, amount=1000).ok
    shop.expect(f"/checkouts/{order_id}", refunded=1000)
    assert shop.money(order_id) == (3000, 1000)
    assert shop.refund(order_id, amount=2001).status_code in (409, 422)

    shop.void(order_id)
    shop.expect(f"/orders/{order_id}", status="OrderCanceled", refund="Refunded", refundAmt=won(3000))
    assert [refund["amount"] for refund in shop.at_provider(order_id)["refunds"]] == [1000, 2000]
    assert_invariants_hold(shop.node)


def test_a_refund_that_fails_stays_due_until_a_manager_retries_it(open_shop, sandbox, provider):
    shop = open_shop()
    order_id = shop.paid_order()
    sandbox.faults(failRefunds=1)
    shop.void(order_id)
    if provider == "stripe":  # Toss rejects at once
        barrier(shop.node)  # not the sandbox's, since the failure is pending there
        assert shop.node.get(f"/orders/{order_id}").json()["refund"] == "Refunded"
        sandbox.settle()
    shop.expect(f"/orders/{order_id}", refund="Failed")
    assert shop.money(order_id) == (1000, 0)

    sandbox.faults()
    shop.resolve("RefundDue", "Refund")
    shop.expect(f"/orders/{order_id}", refund="Refunded")
    assert shop.money(order_id) == (1000, 1000)
    assert_invariants_hold(shop.node)


def test_an_amount_outside_the_providers_limits_is_rejected_before_anything_is_recorded(open_shop, sandbox, provider):
    shop = open_shop()
    rejected = shop.node.post("/orders", json=shop.vouchers.basket(99))
    assert rejected.status_code == 422 and "amt" in rejected.text, rejected.text
    assert total(shop.node, "orders") == total(shop.node, "checkouts") == 0 and sandbox.payments() == []
    for amount in (100, 100_000_000):
        assert shop.money(shop.paid_order(amount)) == (amount, 0)
