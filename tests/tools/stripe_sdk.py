"""The parts of test_stripe.py that need Stripe's Python SDK, which is installed only in the tools' Python environment.

    stripe_sdk.py use SANDBOX_URL      uses the sandbox as a shop would, and verifies its webhooks
    stripe_sdk.py sign BODY TIME       prints the Stripe-Signature of a webhook
"""

import contextlib
import http.server
import queue
import sys
import threading

import requests
import stripe

KEY, SECRET = "sk_test_sandbox", "whsec_sandbox"


@contextlib.contextmanager
def raises(kind):
    try:
        yield
    except kind:
        return
    raise AssertionError(f"no {kind.__name__}")


def receive_webhooks(sandbox):
    received = queue.Queue()

    class Endpoint(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            received.put((self.rfile.read(int(self.headers["Content-Length"])), self.headers["Stripe-Signature"]))
            self.send_response_only(204)
            self.end_headers()

    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Endpoint)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    requests.post(f"{sandbox}/sandbox/webhooks", json={"stripe": [f"http://127.0.0.1:{server.server_port}"]}).raise_for_status()
    return received


def use(sandbox):
    webhooks = receive_webhooks(sandbox)
    client = lambda key: stripe.StripeClient(key, base_addresses={"api": f"{sandbox}/stripe"}, max_network_retries=0).v1
    api = client(KEY)
    sessions = api.checkout.sessions
    order = {"mode": "payment", "success_url": "http://shop.example/{CHECKOUT_SESSION_ID}", "client_reference_id": "7", "metadata": {"order": "7"},
             "managed_payments": {"enabled": False},
             "line_items": [{"quantity": 2, "price_data": {"currency": "krw", "unit_amount": 1500, "product_data": {"name": "커피"}}}]}

    with raises(stripe.AuthenticationError):
        client("sk_test_other").checkout.sessions.create(order)
    with raises(stripe.InvalidRequestError):
        sessions.create({**order, "payment_method_types": ["card"]})
    first = sessions.create(order, {"idempotency_key": "k"})
    assert isinstance(first, stripe.checkout.Session) and (first.amount_total, first.status, first.metadata["order"]) == (3000, "open", "7")
    assert sessions.create(order, {"idempotency_key": "k"}).id == first.id
    with raises(stripe.IdempotencyError):
        sessions.create({**order, "locale": "ko"}, {"idempotency_key": "k"})

    ids = [first.id, *(sessions.create(order).id for _ in range(4))]
    assert [s.id for s in sessions.list({"limit": 2, "created": {"gte": first.created}}).auto_paging_iter()] == ids[::-1]
    assert [s.id for s in sessions.list({"limit": 2, "ending_before": first.id}).auto_paging_iter()] == ids[1:]
    assert sessions.expire(ids[1]).status == "expired"

    assert requests.post(first.url, data={"outcome": "pay"}, allow_redirects=False).headers["Location"] == f"http://shop.example/{first.id}"
    with raises(stripe.InvalidRequestError):
        sessions.expire(first.id)
    intent = sessions.retrieve(first.id, {"expand": ["payment_intent.latest_charge"]}).payment_intent
    assert isinstance(intent.latest_charge, stripe.Charge) and (intent.status, intent.amount_received) == ("succeeded", 3000)
    part = api.refunds.create({"payment_intent": intent.id, "amount": 1000})
    with raises(stripe.InvalidRequestError):
        api.refunds.create({"payment_intent": intent.id, "amount": 2001})
    requests.post(f"{sandbox}/sandbox/refunds/{part.id}/fail").raise_for_status()
    assert api.refunds.retrieve(part.id).status == "failed"
    assert api.refunds.create({"charge": intent.latest_charge.id}).amount == 3000
    assert [r.amount for r in api.refunds.list({"payment_intent": intent.id}).data] == [3000, 1000]
    requests.post(f"{sandbox}/sandbox/payments/{first.id}/dispute", json={}).raise_for_status()
    movements = api.balance_transactions.list({"limit": 2, "expand": ["data.source"]}).auto_paging_iter()
    assert [(type(m.source), m.amount) for m in movements] == [
        (stripe.Dispute, -3000), (stripe.Refund, -3000), (stripe.Refund, 1000), (stripe.Refund, -1000), (stripe.Charge, 3000)]

    awaited = {"checkout.session.expired": ids[1], "checkout.session.completed": first.id, "refund.failed": part.id}
    while awaited:
        body, signature = webhooks.get(timeout=20)
        event = stripe.Webhook.construct_event(body, signature, SECRET)
        assert awaited.pop(event.type, event.data.object.id) == event.data.object.id
        with raises(stripe.SignatureVerificationError):
            stripe.Webhook.construct_event(body + b" ", signature, SECRET)


def sign(body, time):
    print(stripe.WebhookSignature.generate_signature_header(body, SECRET, timestamp=int(time)))


{"use": use, "sign": sign}[sys.argv[1]](*sys.argv[2:])
