"""Money that a person or a bank moves at the provider: each movement matches, or is an open item that one action resolves."""

import datetime

import pytest

from cafe import won
from crema import CAFE, SETTABLE_CLOCK, all_events, all_rows, drink_of, run, run_ok, set_clock, set_status, total, wait_until
from paying_shop import PayingShop, quick
from sandbox import PROVIDERS

SYSTEM = "cafe"
with_each_provider = pytest.mark.parametrize("provider", PROVIDERS)


@pytest.fixture
def provider():
    return "stripe"


@pytest.fixture
def shop(paying_node, sandbox, provider):
    return PayingShop(paying_node(provider, {**quick(provider), **SETTABLE_CLOCK}), sandbox)


@pytest.fixture
def restore(shop, paying_node, provider, tmp_path):
    """Returns a function that replaces the shop's node with one that is restored to the first event of a type."""
    def to(event_type):
        shop.sandbox.wait_until_idle()
        offset = next(event["offset"] for event in all_events(shop.node) if event["eventType"] == event_type)
        shop.node.stop()
        run_ok("restore", shop.node.data, "--data", tmp_path / "restored" / "data", "--to", offset, binary=CAFE)
        shop.node = paying_node(provider, {**quick(provider), **SETTABLE_CLOCK}, name="restored")

    return to


def advance_clock(shop, **by):
    set_clock(shop.node, datetime.datetime.now(datetime.UTC) + datetime.timedelta(**by))


def expect_items(shop, *expected):
    """The till and these items, given as (kind, amount), add up to the provider's net. The invariants are green exactly if there is none."""
    items = shop.open_items()
    assert sorted((item["kind"], item["amount"]["amount"]) for item in items) == sorted(expected)
    till = sum(amount for _, method, amount in receipts(shop) if method == "Provider")
    assert till + sum(item["amount"]["amount"] for item in items if item["collection"] == "checkouts") == shop.sandbox.ledger()["net"]
    assert (shop.node.get("/actuator/invariants", headers=shop.node.as_manager).json()["status"] == "satisfied") == (not expected)


def receipts(shop):
    return [(r["kind"], r["paymentMethod"], r["amt"]["amount"]) for _, r in all_rows(shop.node, "testReceipts")]


def test_a_lost_dispute_is_recorded_with_its_deadline_and_nothing_is_owed(shop):
    order_id = shop.paid_order(9000)
    due_by = shop.dispute(order_id)["evidence_details"]["due_by"]
    [dispute] = shop.expect(f"/checkouts/{order_id}", disputeStatus="NeedsResponse")["disputes"]
    assert datetime.datetime.fromisoformat(dispute["respondBy"]).timestamp() == due_by
    shop.dispute(order_id, "lost")
    shop.expect(f"/checkouts/{order_id}", disputeStatus="Lost")
    expect_items(shop, ("Dispute", -9000))

    shop.void(order_id)
    expect_items(shop, ("Dispute", -9000), ("RefundHeld", 9000))
    assert shop.node.get(f"/orders/{order_id}").json().get("refund") != "Failed"
    assert shop.resolve("RefundHeld", "Offset")["resolutions"] == ["Offset"]
    expect_items(shop)
    assert shop.money(order_id) == (9000, 0)


def test_a_refund_is_owed_again_if_the_dispute_that_replaced_it_is_won(shop, sandbox):
    sandbox.faults(dropWebhooks=1, exchangeRate=0.07)
    order_id = shop.paid_order(9000)
    shop.dispute(order_id)
    shop.void(order_id)  # Stripe's rejection is the first sign of the dispute
    shop.resolve("RefundHeld", "Offset")
    shop.dispute(order_id, "won")
    shop.reconcile()
    expect_items(shop, ("RefundDue", 9000))


@pytest.mark.parametrize("provider, resolution, sent", [("stripe", "Refund", 4000), ("toss", "Offset", 3000)])
def test_a_dashboard_refund_gets_a_receipt_and_the_next_refund_is_a_decision(shop, sandbox, resolution, sent):
    order_id = shop.paid_order(9000)
    sandbox.faults(dropWebhooks=1)
    shop.refund_in_dashboard(order_id, 1000)
    shop.reconcile()
    expect_items(shop, ("ProviderRefund", -1000))
    shop.resolve("ProviderRefund", "Accept")
    expect_items(shop)
    assert receipts(shop) == [("Sale", "Provider", 9000), ("Refund", "Provider", -1000)]

    for status in ("Receipted", "Made"):
        assert set_status(shop.node, f"/drinks/{drink_of(shop.node, order_id)}", status).ok
    assert shop.node.post(f"/orders/{order_id}/refund", json={"reason": "Cold", "lines": [{"line": 0, "qty": 4}]}).ok
    expect_items(shop, ("RefundHeld", 4000))
    shop.resolve("RefundHeld", resolution)
    expect_items(shop)
    assert shop.money(order_id) == (9000, 1000 + sent)


@with_each_provider
def test_a_refund_that_waited_for_the_key_is_held_if_the_owner_has_made_it(shop, sandbox):
    order_id = shop.paid_order(9000)
    sandbox.faults(rejectKeys=True, dropWebhooks=1)
    assert shop.refund(order_id, amount=4000).ok
    wait_until(lambda: sandbox.requests()[-1]["status"] == 401, "a rejected key")
    shop.refund_in_dashboard(order_id, 4000)
    sandbox.faults()
    expect_items(shop, ("ProviderRefund", -4000), ("RefundHeld", 4000))
    shop.resolve("RefundHeld", "Offset")
    expect_items(shop)
    assert shop.money(order_id) == (9000, 4000)


@with_each_provider
def test_a_refund_and_a_paid_order_that_a_restore_has_lost_are_items(shop, restore):
    kept = shop.paid_order(9000)
    assert shop.refund(kept, amount=1000).ok
    shop.expect(f"/checkouts/{kept}", refunded=1000)
    shop.paid_order(5000)
    restore("CheckoutPaid")
    expect_items(shop, ("ProviderRefund", -1000), ("UnmatchedPayment", 5000))
    shop.resolve("ProviderRefund", "Accept")
    shop.resolve("UnmatchedPayment", "Accept")
    expect_items(shop)
    assert ("Sale", "Provider", 5000) in receipts(shop)


@with_each_provider
def test_a_check_that_has_waited_in_a_backup_does_not_send_its_refund_again(shop, sandbox, paying_node, provider, tmp_path):
    def operate(*command):
        run_ok(*command, "--url", shop.node.base, "--token", SETTABLE_CLOCK["http.managementToken"], binary=CAFE)

    def waiting_calls():
        return sum(service["waiting"] for service in shop.node.get("/actuator/calls", headers=shop.node.as_manager).json()["services"])

    order_id = shop.paid_order(9000)
    sandbox.faults(fail=1)
    assert shop.refund(order_id, amount=1000).ok
    operate("context", "stop", "checkout")
    sandbox.faults()
    wait_until(lambda: not waiting_calls(), "the check's result")
    operate("backup", tmp_path / "backup")
    operate("context", "start", "checkout")
    shop.expect(f"/checkouts/{order_id}", refunded=1000)
    shop.node.stop()

    sandbox.faults(keyLifetimeMs=1)
    run_ok("restore", tmp_path / "backup", "--data", tmp_path / "restored" / "data", binary=CAFE)
    shop.node = paying_node(provider, {**quick(provider), **SETTABLE_CLOCK}, name="restored")
    advance_clock(shop, minutes=1)  # beyond payment.pollMs
    operate("context", "start", "checkout")
    expect_items(shop)
    assert shop.money(order_id) == (9000, 1000)


@with_each_provider
def test_the_manager_decides_about_an_order_that_is_restored_to_before_its_page(shop, sandbox, restore):
    order_id = shop.paid_order(9000)
    restore("PaymentRequested")
    advance_clock(shop, hours=1)
    expect_items(shop, ("UnmatchedPayment", 9000))
    assert shop.node.get(f"/orders/{order_id}").json()["status"] != "AwaitingPayment"
    shop.resolve("UnmatchedPayment", "Refund")
    expect_items(shop)
    assert sandbox.ledger()["net"] == 0


@pytest.mark.parametrize("provider, missing, disputes, fees", [("stripe", 0, 2000, 330 + 1500 + 40), ("stripe", 7, 2000, 330 + 1500 + 40), ("toss", 7, 0, 330 - 30)])
def test_a_payout_equals_its_payments_less_refunds_disputes_and_fees(shop, sandbox, provider, missing, disputes, fees):
    refunded, disputed = shop.paid_order(9000), shop.paid_order(2000)
    assert shop.refund(refunded, amount=1000).ok
    if provider == "stripe":
        shop.dispute(disputed)
        shop.resolve("Dispute", "Accept")
        sandbox.post("/sandbox/fees", json={"amount": 40})
    shop.expect(f"/checkouts/{refunded}", refunded=1000)
    sandbox.post("/sandbox/payouts", json={"provider": provider, "missing": missing})
    if provider == "toss":  # only the days that are over are listed
        advance_clock(shop, days=1)
    shop.reconcile()

    shop.barrier()
    [payout] = [row for _, row in all_rows(shop.node, "accountMovements") if row["breakdown"]]
    assert payout["breakdown"] == {"payments": 11_000, "refunds": 1000, "disputes": disputes, "fees": fees, "other": 0}
    assert payout["amount"] == won(10_000 - disputes - fees - missing)
    if missing:
        expect_items(shop, ("PayoutDifference", -missing))
        shop.resolve("PayoutDifference", "Accept")
    expect_items(shop)


@with_each_provider
@pytest.mark.every_layout
def test_a_payment_that_the_provider_lacks_has_altered_or_has_alone_is_an_item(shop, sandbox, provider):
    altered = shop.paid_order()
    shop.reconcile()
    removed = shop.paid_order()
    sandbox.wait_until_idle()
    sandbox.patch(f"/sandbox/payments/{shop.at_provider(altered)['id']}", json={"amount": 900})
    sandbox.delete(f"/sandbox/payments/{shop.at_provider(removed)['id']}")
    sandbox.post("/sandbox/payments", json={"provider": provider, "reference": "invoice", "amount": 7000})
    shop.reconcile()
    expect_items(shop, ("MissingPayment", -100), ("MissingPayment", -1000), ("UnmatchedPayment", 7000))


@pytest.mark.every_layout
def test_the_daily_comparison_runs_once_and_finds_what_the_provider_lacks(shop, sandbox):
    removed = shop.paid_order()
    sandbox.wait_until_idle()
    sandbox.delete(f"/sandbox/payments/{shop.at_provider(removed)['id']}")
    advance_clock(shop, days=1)
    wait_until(lambda: total(shop.node, "reconciliations"), "the schedule")  # the barrier does not cover a schedule
    expect_items(shop, ("MissingPayment", -1000))
    assert [(run["run"], run["status"]) for _, run in all_rows(shop.node, "reconciliations")] == [(1, "Completed")]


def test_a_payment_for_an_order_that_a_restore_has_lost_is_an_item_at_once(shop, sandbox, restore):
    shop.paid_order(9000)
    _, page = shop.order(5000)
    restore("CheckoutPaid")
    shop.barrier()
    assert [run["status"] for _, run in all_rows(shop.node, "reconciliations")] == ["Completed"]
    sandbox.pay(page, returns=False)
    expect_items(shop, ("UnmatchedPayment", 5000))
    assert [run["run"] for _, run in all_rows(shop.node, "reconciliations")] == [1]


def test_invariants_are_not_satisfied_while_the_list_cannot_be_read(shop, sandbox):
    def reconciliation():
        return shop.node.get("/actuator/health", headers=shop.node.as_manager).json()["components"]["backgroundJobs"]["details"]["reconciliation"]

    shop.paid_order()
    shop.reconcile()
    sandbox.faults(rejectKeys=True)
    assert shop.node.post("/reconciliations", json={}).ok
    wait_until(lambda: "401" in reconciliation().get("lastError", ""), "Stripe's words")
    advance_clock(shop, minutes=61)
    wait_until(lambda: reconciliation()["status"] == "DEGRADED", "the deadline")
    invariants = run("invariants", "--url", shop.node.base, binary=CAFE)
    assert invariants.returncode == 1 and "'reconciliation' is overdue" in invariants.stdout
    sandbox.faults()
    shop.reconcile()
    expect_items(shop)
