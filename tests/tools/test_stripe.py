"""Stripe's own tools validate Crema and the sandbox, so that the two cannot share a mistake unnoticed."""

import json
import os
import re
import subprocess
import time

import pytest
import requests

from cafe import add_product, basket
from crema import DEADLINE_S, all_events, await_listener, free_port, wait_until
from paying_shop import PayingShop, quick
from tools import HERE, TOOLS, run_tool

STRIPE_MOCK = "github.com/stripe/stripe-mock"


def sdk(*arguments):
    return run_tool(TOOLS / "python" / "bin" / "python", HERE / "stripe_sdk.py", *arguments).strip()


@pytest.fixture
def stripe_mock(tmp_path):
    """The URL of stripe-mock. It is built as a dependency, because `go install` would need Go 1.22."""
    (tmp_path / "go.mod").write_text(f"module mock\n\ngo 1.19\n\nrequire {STRIPE_MOCK} v0.203.0\n")
    run_tool("go", "build", "-mod=mod", "-buildvcs=false", "-o", "mock", STRIPE_MOCK, cwd=tmp_path, env={**os.environ, "CGO_ENABLED": "0"})
    port = free_port()
    address = f"127.0.0.1:{port}"
    with subprocess.Popen([tmp_path / "mock", "-http-addr", address, "-https-addr", "127.0.0.1:0"], stdout=subprocess.DEVNULL) as process:
        try:
            await_listener(port)
            yield f"http://{address}"
        finally:
            process.kill()


def kind_of(request):
    return f"{request['method']} {re.sub(r'/(cs|re|pi|ch|po)_[^/]+', '/ID', request['path'])}"


def test_stripe_mock_accepts_every_kind_of_request_that_crema_sends(paying_node, sandbox, stripe_mock):
    shop = PayingShop(paying_node("stripe", {**quick("stripe"), "stripe.repeatableForMaxMs": 1000}), sandbox)
    shop.cancel(shop.order()[0])
    sandbox.faults(dropWebhooks=1)  # so that Crema fetches the session
    paid = shop.paid_order()
    assert shop.refund(paid, amount=100).ok
    shop.expect(f"/checkouts/{paid}", refunded=100)

    # A stored 500 makes Crema open a new session, and look a refund up.
    sandbox.faults(store500=1)
    shop.void(paid)
    assert shop.node.post("/orders", json=basket(add_product(shop.node, "커피 & 차=100%"))).ok
    wait_until(lambda: len({kind_of(request) for request in sandbox.requests() if request["status"] == 500}) == 2, "both errors")
    sandbox.faults()
    shop.cancel(paid + 1)

    # More than one page for the reconciliation.
    for n in range(101):
        reference = f"{1000 + n}-{'ab' * 16}"
        sandbox.post("/sandbox/payments", json={"provider": "stripe", "reference": reference, "amount": 1000, "metadata": {"crema_reference": reference}})
    sandbox.post("/sandbox/payouts", json={"provider": "stripe"})
    shop.dispute(paid)
    shop.reconcile()
    shop.expect(f"/checkouts/{shop.resolve('UnmatchedPayment', 'Refund')['aggregateId']}", refundStatus="Succeeded")
    assert any("payout=" in request["query"] for request in sandbox.requests())

    sent = sandbox.requests()
    assert set(map(kind_of, sent)) == {"POST /v1/checkout/sessions", "GET /v1/checkout/sessions/ID",
                                       "POST /v1/checkout/sessions/ID/expire", "POST /v1/refunds", "GET /v1/refunds",
                                       "GET /v1/balance_transactions", "GET /v1/disputes", "GET /v1/payouts/ID"}
    assert any("starting_after" in request["query"] for request in sent)

    def replay(request, more=""):
        return requests.request(request["method"], f"{stripe_mock}{request['path']}?{request['query']}", data=(request["body"] + more).encode(),
                                headers={name: values[0] for name, values in request["headers"].items() if name != "Content-Length"},
                                timeout=DEADLINE_S)

    for request in sent:
        answer = replay(request)
        assert answer.status_code == 200, f"{request}: {answer.text}"
    assert replay(next(request for request in sent if request["body"]), "&amount_total=1").status_code == 400


def test_the_sdk_works_against_the_sandbox_and_verifies_its_webhooks(sandbox):
    sdk("use", sandbox.base)


def test_crema_accepts_what_the_sdk_signed_and_rejects_it_altered(paying_node, sandbox):
    shop = PayingShop(paying_node("stripe"), sandbox)
    order_id, page = shop.order()
    sandbox.faults(dropWebhooks=1)
    sandbox.pay(page, returns=False)
    session = sandbox.get(f"/stripe/v1/checkout/sessions/{shop.at_provider(order_id)['id']}", auth=("sk_test_sandbox", "")).json()
    body = json.dumps({"id": "evt_1", "object": "event", "type": "checkout.session.completed", "data": {"object": session}}, indent=2)
    signature = sdk("sign", body, int(time.time()))

    def post(text, signed):
        return shop.node.post("/webhooks/stripe", data=text, headers={"Content-Type": "application/json", "Stripe-Signature": signed}).status_code

    recorded = len(all_events(shop.node))
    assert post(body + "\n", signature) == 400
    assert post(body, signature[:-1] + "01"[signature[-1] == "0"]) == 400
    assert post(body, sdk("sign", body, int(time.time()) - 310)) == 400
    assert post(body, None) == 400
    assert len(all_events(shop.node)) == recorded
    assert post(body, signature) == 200
    shop.expect(f"/orders/{order_id}", status="Ordered")
