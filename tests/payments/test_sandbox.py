"""The payment sandbox on its own."""

import concurrent.futures
import datetime
import http.server
import json
import queue
import subprocess
import threading
import time

import pytest
import requests

from crema import DEADLINE_S, wait_until
from fixtures import sandbox  # noqa: F401
from sandbox import PROGRAM, STRIPE_KEY, TOSS_KEY, Sandbox

CREATE = "POST /stripe/v1/checkout/sessions"
PRICE = "line_items[0][price_data]"
SESSION = {"mode": "payment", "managed_payments[enabled]": "false", "success_url": "http://shop/back", "client_reference_id": "order-1",
           "line_items[0][quantity]": 2, f"{PRICE}[currency]": "krw", f"{PRICE}[unit_amount]": 1000, f"{PRICE}[product_data][name]": "<Tea>"}
TOSS_PAYMENT = {"method": "CARD", "amount": 1100, "orderId": "order-1", "orderName": "Tea", "successUrl": "http://shop/a", "failUrl": "http://shop/b"}


def expect(sandbox, status, text, route, body=None, key=None):
    """Sends a request whose response must have this status and contain this text."""
    method, path = route.split()
    is_stripe = path.startswith("/stripe")
    answer = requests.request(method, sandbox.base + path, data=body if is_stripe or body is None else json.dumps(body),
                              auth=(STRIPE_KEY if is_stripe else TOSS_KEY, ""), headers={"Idempotency-Key": key}, timeout=DEADLINE_S)
    assert answer.status_code == status and text in answer.text, answer.text
    return answer


def create_session(sandbox):
    return expect(sandbox, 200, '"open"', CREATE, SESSION, "k")


def advance(sandbox, minutes):
    sandbox.post("/sandbox/clock", json={"byMs": 60_000 * minutes})


def paid(sandbox, provider):
    """Adds a payment of 9,000 won, and returns its path in the control API."""
    return "/sandbox/payments/" + sandbox.post("/sandbox/payments", json={"provider": provider, "reference": "order-1", "amount": 9000}).json()["id"]


def transactions(sandbox, query=""):
    return expect(sandbox, 200, "", f"GET /stripe/v1/balance_transactions?{query}").json()["data"]


def balance(sandbox, query=""):
    return [(entry["type"], entry["net"]) for entry in transactions(sandbox, query)]


def test_stripe_is_a_new_account(sandbox):
    managed = {**SESSION, "managed_payments[enabled]": None}
    expect(sandbox, 400, "tax code", CREATE, managed)
    sandbox.faults(oldAccount=True)
    expect(sandbox, 200, "", CREATE, managed)


def test_stripe_replays_its_first_response_for_24_hours(sandbox):
    first = create_session(sandbox)
    sandbox.pay(first.json()["url"], returns=False)
    advance(sandbox, 24 * 60 - 1)
    again = create_session(sandbox)
    assert (again.text, again.headers["Idempotent-Replayed"]) == (first.text, "true")
    expect(sandbox, 400, "idempotency_error", CREATE, {**SESSION, "locale": "ko"}, "k")
    advance(sandbox, 1)
    assert create_session(sandbox).json()["id"] != first.json()["id"]


def test_stripe_stores_no_rejection_of_parameters(sandbox):
    expect(sandbox, 400, "parameter_unknown", CREATE, {**SESSION, "payment_method_types[0]": "card"}, "k")
    expect(sandbox, 400, "expires_at", CREATE, {**SESSION, "expires_at": int(time.time()) + 29 * 60}, "k")
    expect(sandbox, 400, "at most 200", CREATE, {**SESSION, "client_reference_id": 201 * "x"}, "k")
    sandbox.faults(rateLimit=1)
    expect(sandbox, 429, "rate_limit", CREATE, SESSION, "k")
    sandbox.faults()
    create_session(sandbox)


def test_a_repeat_during_the_first_request_gets_409(sandbox):
    sandbox.faults(delayMs=60_000)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        first = pool.submit(create_session, sandbox)
        wait_until(lambda: sandbox.health()["requests"] == 1, "the first request")
        expect(sandbox, 409, "idempotency_key_in_use", CREATE, SESSION, "k")
        advance(sandbox, 1)
        assert first.result().ok and len(sandbox.payments()) == 1


def test_a_stored_500_is_replayed_and_may_still_complete(sandbox):
    sandbox.faults(store500=1)
    for key in range(40):
        expect(sandbox, 500, "api_error", CREATE, SESSION, str(key))
    before = len(sandbox.payments())
    sandbox.faults()
    sandbox.settle()
    expect(sandbox, 500, "api_error", CREATE, SESSION, "0")
    assert before < len(sandbox.payments()) < 40


def test_a_lost_response_leaves_the_work_done(sandbox):
    sandbox.faults(loseAnswers=1)
    for _ in range(8):
        with pytest.raises(requests.RequestException):
            expect(sandbox, 200, "", CREATE, SESSION).json()
    assert sandbox.health()["payments"] == 8


def test_toss_keys_ignore_the_body_and_replay_errors(sandbox):
    key = expect(sandbox, 200, "READY", "POST /toss/v1/payments", TOSS_PAYMENT, "k").json()["paymentKey"]
    expect(sandbox, 200, key, "POST /toss/v1/payments", {**TOSS_PAYMENT, "orderId": "order-2"}, "k")
    confirm = "POST /toss/v1/payments/confirm", {"paymentKey": key, "orderId": "order-1", "amount": 1100}
    expect(sandbox, 404, "NOT_FOUND_PAYMENT_SESSION", *confirm, "k")
    sandbox.pay(f"{sandbox.base}/pay/{key}", returns=False)
    assert sandbox.ledger()["charged"] == 0
    expect(sandbox, 404, "NOT_FOUND_PAYMENT_SESSION", *confirm, "k")
    expect(sandbox, 200, '"vat":100', *confirm, "l")
    expect(sandbox, 400, "ALREADY_PROCESSED_PAYMENT", *confirm, "m")

    cancel = f"POST /toss/v1/payments/{key}/cancel"
    expect(sandbox, 200, "PARTIAL_CANCELED", cancel, {"cancelReason": "cold", "cancelAmount": 100})
    expect(sandbox, 403, "NOT_CANCELABLE_AMOUNT", cancel, {"cancelReason": "cold", "cancelAmount": 1001})
    expect(sandbox, 200, '"balanceAmount":0', cancel, {"cancelReason": "cold"})
    assert sandbox.get("/sandbox/ledger?totals").json() == {"charges": 1, "charged": 1100, "refunded": 1100, "net": 0}


def test_toss_expires_without_a_confirmation_in_10_minutes(sandbox):
    key = expect(sandbox, 200, "READY", "POST /toss/v1/payments", TOSS_PAYMENT).json()["paymentKey"]
    advance(sandbox, 29)
    sandbox.pay(f"{sandbox.base}/pay/{key}", returns=False)
    advance(sandbox, 9)
    expect(sandbox, 200, "IN_PROGRESS", f"GET /toss/v1/payments/{key}")
    advance(sandbox, 1)
    expect(sandbox, 200, '"EXPIRED"', f"GET /toss/v1/payments/{key}")


def test_a_stripe_payout_is_the_sum_of_its_transactions(sandbox):
    [refund] = sandbox.post(paid(sandbox, "stripe") + "/refund", json={"amount": 1000}).json()["refunds"]
    sandbox.post("/sandbox/fees", json={"amount": 30})
    sandbox.post("/sandbox/payouts", json={"provider": "stripe"})
    payout = transactions(sandbox)[0]["source"]
    sandbox.post(f"/sandbox/refunds/{refund['id']}/fail")
    assert balance(sandbox, f"payout={payout}") == [("payout", -7700), ("stripe_fee", -30), ("refund", -1000), ("charge", 8730)]
    assert balance(sandbox, "limit=1") == [("refund_failure", 1000)]


def test_a_dispute_takes_the_money_until_it_is_won_and_an_inquiry_does_not(sandbox):
    dispute = paid(sandbox, "stripe") + "/dispute"
    charge = transactions(sandbox)[0]["source"]
    for status, of_refund in [("warning_needs_response", 200), ("needs_response", 400), ("under_review", 400), ("won", 200)]:
        sandbox.post(dispute, json={"status": status})
        expect(sandbox, of_refund, "", "POST /stripe/v1/refunds", {"amount": 1, "charge": charge})
    assert balance(sandbox) == [("refund", -1), ("adjustment", 9000), ("adjustment", -10500), ("refund", -1), ("charge", 8730)]
    expect(sandbox, 400, "closed", f"POST {dispute}", {"status": "lost"})


def test_a_toss_cancellation_is_a_negative_settlement(sandbox):
    today = datetime.datetime.now(datetime.UTC).date()
    sandbox.post(paid(sandbox, "toss") + "/refund", json={"amount": 1000})
    expect(sandbox, 200, "7760", "POST /sandbox/payouts", {"provider": "toss"})
    period = f"dateType=paidOutDate&startDate={today}&endDate={today + datetime.timedelta(days=1)}"
    for page, text in enumerate(['"payOutAmount":8730', '"payOutAmount":-970', "[]"], 1):
        expect(sandbox, 200, text, f"GET /toss/v1/settlements?{period}&size=1&page={page}")


def test_faults_are_checked(sandbox):
    expect(sandbox, 400, "loseAnswers", "PUT /sandbox/faults", {"loseAnswers": 10})
    expect(sandbox, 400, "unknown field", "PUT /sandbox/faults", {"delay": 10})


@pytest.mark.parametrize("unit_amount, currency, shown", [(617250, "krw", "1,234,500 KRW"), (25, "usd", "0.50 USD")])
def test_the_page_formats_the_amount_and_escapes_the_name(sandbox, unit_amount, currency, shown):
    session = expect(sandbox, 200, "", CREATE, {**SESSION, f"{PRICE}[unit_amount]": unit_amount, f"{PRICE}[currency]": currency}).json()
    assert "<Tea>" not in expect(sandbox, 200, f"<h1>{shown}</h1>", f"GET /pay/{session['id']}").text


@pytest.fixture
def endpoint():
    """A URL for webhooks, and a queue of the events that it has received."""
    received = queue.Queue()

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            received.put(json.loads(self.rfile.read(int(self.headers["Content-Length"]))))
            self.send_response_only(204)
            self.end_headers()

    with http.server.HTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever).start()
        yield f"http://127.0.0.1:{server.server_port}", received
        server.shutdown()


def test_a_kill_keeps_payments_keys_and_what_is_pending(tmp_path, endpoint):
    url, received = endpoint
    state = tmp_path / "state.json"
    sandbox = Sandbox(tmp_path, "--state", state, "--stripe-webhook", url)
    with sandbox:
        sandbox.faults(shuffleWebhooksMs=86_400_000)
        session = create_session(sandbox).json()
        sandbox.pay(session["url"], "late", returns=False)
    state.write_text(state.read_text() + '[1,"requ')
    with sandbox:
        assert create_session(sandbox).json() == session and received.empty()
        expect(sandbox, 200, '"unpaid"', f"GET /stripe/v1/checkout/sessions/{session['id']}")
        sandbox.settle()
        sandbox.wait_until_idle()
    with sandbox:
        assert sandbox.ledger()["references"] == {"order-1": {"charges": 1, "charged": 2000, "refunded": 0, "net": 2000}}
        sandbox.wait_until_idle()
    assert sorted((event["type"], event["data"]["object"]["payment_status"]) for event in received.queue) == [
        ("checkout.session.async_payment_succeeded", "paid"), ("checkout.session.completed", "unpaid")]


def test_a_state_file_of_another_version_is_rejected(tmp_path):
    (tmp_path / "state.json").write_text("{}")
    done = subprocess.run([PROGRAM, "--listen", "127.0.0.1:0", "--state", tmp_path / "state.json"], capture_output=True, text=True,
                          timeout=DEADLINE_S)
    assert done.returncode == 1 and "another version" in done.stderr


def test_a_sandbox_does_not_outlive_its_owner_for_ever(tmp_path):
    with subprocess.Popen(["cat"], stdin=subprocess.PIPE) as owner, Sandbox(tmp_path, "--owner", owner.pid, "--linger", "200ms") as sandbox:
        assert not sandbox.health()["orphaned"]
        owner.communicate()
        assert sandbox.process.wait(DEADLINE_S) == 0
