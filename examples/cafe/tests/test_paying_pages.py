"""A guest pays on her phone: the shop's page goes to the provider and back. The provider is the sandbox."""

import datetime

import guests
import pytest
import requests
import staff
from cafe import open_cafe
from chromium import TOUCH, expect_change
from crema import DEADLINE_S, barrier, drink_of, total
from paying_shop import PayingShop
from playwright.sync_api import expect


@pytest.fixture
def paying_cafe(paying_node):
    def make(provider, settings=None):
        node = paying_node(provider, settings)
        open_cafe(node)
        return node

    return make


def order(page):
    guests.order(page, ("coffee",))


def press(page, button):
    page.get_by_role("button", name=button, exact=True).tap()


def card(page):
    return page.locator(".order-status")


def fits_a_phone(page):
    return page.evaluate("document.documentElement.scrollWidth <= innerWidth")


@pytest.mark.parametrize("provider", ["stripe", "toss"])
def test_she_is_declined_then_pays_and_is_refunded(paying_cafe, sandbox, visit, provider):
    node = paying_cafe(provider)
    page = visit(node, "shop", **TOUCH)
    order(page)
    page.wait_for_url(f"{sandbox.base}/**")
    declined_at = page.url
    press(page, "Decline")
    if provider == "toss":  # a decline closes the payment page, and the order gets a new one
        expect(card(page).get_by_role("link")).not_to_have_attribute("href", declined_at)
        card(page).get_by_role("link", name="Continue to pay").tap()
    assert total(node, "drinks") == 0
    press(page, "Pay")
    expect(card(page).locator("[aria-current=step]")).to_contain_text("Ordered")
    expect(page.get_by_role("button", name="Cancel order")).to_have_count(0)
    assert node.post(f"/orders/{drink_of(node, 1)}/void", json={"reason": "Wrong order"}).ok
    expect(card(page)).to_contain_text("We have given you ₩500 back")
    assert (sandbox.ledger()["charges"], sandbox.ledger()["net"]) == (1, 0)


def test_staff_take_cash_after_a_decline(paying_cafe, sandbox, visit):
    node = paying_cafe("stripe")
    page = visit(node, "shop", **TOUCH)
    order(page)
    press(page, "Decline")
    page.get_by_text("Go back").tap()
    for text in ("The card was declined", "Test mode", "#1"):
        expect(card(page)).to_contain_text(text)
    staff.take_payment(visit(node, "counter"), 1)
    expect(card(page).locator("[aria-current=step]")).to_contain_text("Ordered")
    expect(card(page)).not_to_contain_text("Test mode")
    sandbox.barrier(node)
    assert sandbox.payments()[0]["status"] == "expired"


def test_the_owner_reads_a_rejection_and_checks_the_account(paying_cafe, sandbox, visit, check_accessibility):
    node = paying_cafe("stripe")
    sandbox.faults(rejectSessions="no_contract")
    guest = visit(node, "shop", **TOUCH)
    order(guest)
    expect(card(guest)).to_contain_text("Online payment is not available")
    page = visit(node, "day")
    expect(page.get_by_text("no_contract")).to_be_visible()
    page.get_by_role("link", name="Check online payments").click()
    sandbox.faults()
    staff.button(page, "Check online payments").click()
    expect(page.get_by_text("Works", exact=True)).to_have_count(4)
    expect(page.get_by_text("no_contract")).to_have_count(0)
    check_accessibility(page)


def test_she_closes_the_tab_and_pays_later(paying_cafe, sandbox, visit, check_accessibility):
    node = paying_cafe("stripe")
    first = visit(node, "shop", **TOUCH)
    order(first)
    first.wait_for_url(f"{sandbox.base}/**")
    page = visit(node, "shop", beside=first)
    first.close()
    page.get_by_role("link", name="Waiting for payment").tap()
    link = page.get_by_role("link", name="Continue to pay ₩500")
    expect(link).to_be_in_viewport()
    assert fits_a_phone(page)
    check_accessibility(page)

    link.tap()
    sandbox.faults(lateMs=600_000)
    press(page, "Pay late")
    expect(card(page)).to_contain_text("We have no payment yet")  # returning from the provider does not prove payment
    sandbox.settle()
    expect(card(page).locator("[aria-current=step]")).to_contain_text("Ordered")
    expect(link).to_have_count(0)

    for amount, refunded_before in ((100, "₩100"), (50, "₩150")):
        assert node.post("/checkouts/1/refund", json={"amount": amount}).ok
        expect(card(page)).to_contain_text(f"We have given you {refunded_before} back")
    [second] = [refund for refund in sandbox.payments()[0]["refunds"] if refund["amount"] == 50]
    sandbox.post(f"/sandbox/refunds/{second['id']}/fail")
    expect(card(page)).to_contain_text("The refund of ₩50 failed")
    PayingShop(node, sandbox).resolve("RefundDue", "Waive")
    expect(card(page)).to_contain_text("We have given you ₩150 back")


@pytest.mark.timed
def test_a_payment_after_the_expiry_is_given_back_in_korean(paying_cafe, sandbox, visit, check_accessibility):
    node = paying_cafe("stripe", {"payment.expiryMs": 10_000})
    sandbox.faults(lateMs=600_000)
    page = visit(node, "shop", language="ko", **TOUCH)
    with expect_change(page):
        order(page)
    # Not in the browser, which may be slower than the expiry.
    barrier(node)
    payment_url = node.get("/orders/1").json()["paymentUrl"]
    assert requests.post(payment_url, data={"outcome": "late"}, allow_redirects=False, timeout=DEADLINE_S).ok
    page.wait_for_url(f"{sandbox.base}/**")
    page.goto(f"{node.base}/ui/order?id=1")
    expect(card(page)).to_contain_text("주문이 만료되었어요")
    sandbox.settle()
    expect(card(page)).to_contain_text("주문이 종료된 뒤에 결제되었어요. ₩500 환불이 완료되었어요")
    assert sandbox.ledger()["net"] == 0 and total(node, "drinks") == 0

    [refund] = sandbox.payments()[0]["refunds"]
    sandbox.post(f"/sandbox/refunds/{refund['id']}/fail")
    expect(card(page)).to_contain_text("환불에 실패했어요")
    assert fits_a_phone(page)
    check_accessibility(page)


def test_she_is_told_to_try_later_and_the_manager_sees_the_provider(paying_cafe, visit):
    node = paying_cafe("stripe")
    expect(visit(node, "set-up").get_by_text("Customers pay through Stripe.")).to_be_visible()
    node.context("stripe").stop()
    page = visit(node, "shop", **TOUCH)
    order(page)
    expect(page.get_by_text("Nothing was charged. Please try again")).to_be_visible()
    assert total(node, "orders") == 0


def test_the_owner_goes_through_a_dispute_and_a_dashboard_refund_to_a_green_invariant(paying_node, sandbox, visit, check_accessibility):
    shop = PayingShop(paying_node("stripe"), sandbox)
    disputed, refunded = shop.paid_order(9000), shop.paid_order(8000)
    page = visit(shop.node, "day", **TOUCH)
    invariants = visit(shop.node, "console/invariants")
    green = invariants.locator(".invariant.satisfied", has_text="equal the provider's net")
    items, disputes = (page.get_by_role("list", name=name).get_by_role("listitem") for name in ("Open items", "Disputes"))
    expect(green).to_be_visible()

    due_by = datetime.datetime.fromtimestamp(shop.dispute(disputed)["evidence_details"]["due_by"], datetime.UTC)
    expect(disputes).to_contain_text(f"A customer disputes ₩9,000 (fraudulent). Respond in the provider's dashboard by {due_by.day} {due_by:%b}")
    sandbox.faults(dropWebhooks=1)
    shop.refund_in_dashboard(refunded, 1000)
    sandbox.post("/sandbox/payouts", json={"provider": "stripe"})
    press(page, "Compare with the provider now")
    expect(items).to_contain_text(["The bank has taken back ₩9,000", "₩1,000 was refunded at the provider"])
    expect(green).to_have_count(0)
    page.get_by_text("Latest payouts").tap()
    expect(page.get_by_role("row", name="₩17,000 -₩1,000 -₩9,000 -₩2,010 ₩0 ₩4,990")).to_be_visible()
    assert fits_a_phone(page)
    check_accessibility(page)

    sandbox.faults()
    shop.dispute(disputed, "lost")
    expect(disputes).to_have_count(0)
    for left in (1, 0):
        items.first.get_by_role("button", name="Adjust the takings").tap()
        press(page, "Confirm")
        expect(items).to_have_count(left)
    expect(page.get_by_text("No open items")).to_be_visible()
    expect(green.locator("strong")).to_have_text(["7,000", "7,000"])
    expect(invariants.locator(".invariant:not(.satisfied)")).to_have_count(0)
    assert sandbox.ledger()["net"] == 7000

    page.goto(f"{shop.node.base}/ui/receipts?order={refunded}")
    expect(page.get_by_role("article", name="Refund receipt")).to_contain_text("-₩1,000")
