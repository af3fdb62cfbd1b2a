"""What an owner meets with a new account at a provider: rejections, the check, declines, and the change to a live key."""

import json
import signal

import pytest

from cafe import WAIT, open_cafe, won
from crema import CAFE, await_log, assert_invariants_hold, drink_of, run, set_status, wait_until
from paying_shop import PayingShop
from sandbox import PROVIDERS

SYSTEM = "cafe"


def check(node, *options):
    return run("payments", "check", "--url", node.base, *options, binary=CAFE)


def services(node):
    return node.get("/actuator/health").json()["components"]["services"]


@pytest.mark.parametrize("provider", PROVIDERS)
def test_rejections_are_reported_in_the_providers_words(paying_node, sandbox, provider):
    node = paying_node(provider)
    shop = PayingShop(node, sandbox)
    sandbox.faults(rejectSessions="no_contract")
    words = "HTTP 400 no_contract: The sandbox was told to reject this payment. (request req_"
    for _ in range(3):
        order = node.post("/orders", json=shop.vouchers.basket(1000), headers=WAIT).json()
        assert (order["status"], order["paymentMethod"], order["paymentFailure"]) == ("AwaitingPayment", "Counter", "Unavailable")
    assert services(node)["status"] == "DEGRADED" and words in services(node)["problems"][0]
    await_log(node, words)
    failed = check(node)
    assert failed.returncode == 1 and words in failed.stdout, failed
    [account] = node.get("/paymentAccounts").json()["_embedded"]["paymentAccounts"]
    assert account["rejectedCheckouts"]["count"] == 3 and words in account["rejectedCheckouts"]["lastReason"]

    sandbox.faults()
    passed = check(node, "--json", "--currency", "KRW")
    account = json.loads(passed.stdout)
    assert (passed.returncode, account["rejectedCheckouts"]["count"], account["publicAddress"]["result"]) == (0, 0, "Passed")
    [session] = sandbox.payments()
    assert (account["webhook"]["result"], session["status"]) == {"stripe": ("Passed", "expired"), "toss": ("Unverified", "open")}[provider]
    shop.paid_order()
    assert services(node)["status"] == "UP"


def test_the_check_finds_a_wrong_key_a_wrong_address_and_thin_events(paying_node, sandbox):
    node = paying_node("stripe", {"payment.publicUrl": sandbox.base, "payment.checkTimeoutMs": 3000})
    sandbox.faults(rejectKeys=True)
    said = check(node).stdout
    assert "Invalid API Key" in said and "(HTTP 404). Check payment.publicUrl" in said
    sandbox.faults(thinEvents=True)
    assert "v1.checkout.session.expired cannot be read: it is a thin event" in check(node).stdout
    await_log(node, "cannot read a webhook")
    assert 'result="unreadable",service="stripe"} 1' in node.get("/actuator/prometheus").text


@pytest.mark.parametrize("provider", PROVIDERS)
def test_a_stored_500_is_followed_by_a_new_session(paying_node, sandbox, provider):
    node = paying_node(provider)
    sandbox.faults(store500=1)
    node.post("/orders", json=open_cafe(node))
    wait_until(lambda: node.get("/checkouts/1").json()["reason"].startswith("HTTP 500"), "the provider's error")
    sandbox.faults()
    sandbox.pay(node.get("/orders/1", headers=WAIT).json()["paymentUrl"])
    PayingShop(node, sandbox).expect("/orders/1", status="Ordered")


def test_toss_needs_no_lookup_before_the_confirm_and_learns_what_is_tax_free(paying_node, sandbox):
    node = paying_node("toss")
    shop = PayingShop(node, sandbox)
    sandbox.faults(hideUnapproved=True, dropWebhooks=1)
    node.post("/shops", json={"name": "Dal", "currency": "KRW", "timeZone": "UTC", "taxRate": 10})
    node.post("/products", json={"productName": "Latte", "price": won(5500)})
    node.post("/products", json={"productName": "Milk", "price": won(1000), "taxRate": 0})
    basket = {"lines": [{"productId": 1, "qty": 1}, {"productId": 2, "qty": 2}], "amt": won(7500)}
    first = node.post("/orders", json=basket, headers=WAIT).json()["paymentUrl"]
    sandbox.pay(first, "decline")
    shop.barrier()
    assert node.get("/orders/1").json()["paymentUrl"] != first
    sandbox.pay(shop.expect("/orders/1", paymentFailure="Declined")["paymentUrl"])
    for status in ("Receipted", "Made"):
        assert set_status(node, f"/drinks/{drink_of(node, 1)}", status).ok
    assert node.post("/orders/1/refund", json={"reason": "Sour", "lines": [{"line": 1, "qty": 1}]}).ok
    shop.expect("/orders/1", refund="Refunded")
    assert [json.loads(sent["body"]).get("taxFreeAmount") for sent in sandbox.requests() if sent["body"]] == [2000, 2000, None, 1000]


def test_a_live_key_is_rejected_on_an_open_node(paying_node, sandbox):
    node = paying_node("stripe")
    node.settings["stripe.apiKeyFile"].write_text("sk_live_sandbox\n")
    node.process.send_signal(signal.SIGHUP)
    await_log(node, "holds a live key")
    PayingShop(node, sandbox).order()
    node.stop()
    node.settings.update({"payment.mode": "live", "payment.publicUrl": "https://cafe.example"})
    assert node.launch().wait_for_exit() != 0 and node.tail().strip().endswith("anybody can refund payments")


def test_test_money_breaks_no_invariant_in_live_mode(paying_node, sandbox, tmp_path):
    node = paying_node("stripe")
    shop = PayingShop(node, sandbox)
    first, _ = (shop.paid_order() for _ in range(2))
    shop.refund_in_dashboard(first, 100)
    assert shop.open_items()
    shop.go_live(tmp_path)
    order_id, page = shop.order(3000)
    sandbox.pay(page, returns=False)
    shop.expect(f"/orders/{order_id}", status="Ordered", paymentMode="Live")
    shop.void(2)
    shop.expect("/tills/1", sales=won(3000), refunds=won(0), testPayments=won(1000))
    shop.reconcile()
    assert_invariants_hold(node)
    assert not shop.open_items()
