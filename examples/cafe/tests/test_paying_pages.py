"""A guest pays on her phone: the shop's page goes to the provider and back. The provider is the sandbox."""

import guests
import pytest
import requests
from cafe import open_cafe
from chromium import TOUCH
from crema import total, wait_until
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
def test_she_is_declined_then_pays_then_cancels(paying_cafe, sandbox, visit, provider):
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
    press(page, "Cancel order")
    press(page, "Yes, cancel it")
    expect(card(page)).to_contain_text("We have given you ₩500 back")
    assert (sandbox.ledger()["charges"], sandbox.ledger()["net"]) == (1, 0)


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

    for amount, so_far in ((100, "₩100"), (50, "₩150")):
        assert node.post("/checkouts/1/refund", json={"amount": amount}).ok
        expect(card(page)).to_contain_text(f"We have given you {so_far} back")
    [second] = [refund for refund in sandbox.payments()[0]["refunds"] if refund["amount"] == 50]
    sandbox.post(f"/sandbox/refunds/{second['id']}/fail")
    expect(card(page)).to_contain_text("The refund of ₩50 failed")
    assert node.post("/checkouts/1/waive-refund", json={}).ok
    expect(card(page)).to_contain_text("We have given you ₩150 back")


def test_a_payment_after_the_expiry_is_given_back_in_korean(paying_cafe, sandbox, visit, check_accessibility):
    node = paying_cafe("stripe", {"payment.expiryMs": 10_000})
    sandbox.faults(lateMs=600_000)
    page = visit(node, "shop", language="ko", **TOUCH)
    order(page)
    # Not in the browser, which may be slower than the expiry.
    payment_url = wait_until(lambda: node.get("/orders/1").json().get("paymentUrl"))
    assert requests.post(payment_url, data={"outcome": "late"}, allow_redirects=False, timeout=30).ok
    page.wait_for_url(f"{sandbox.base}/**")
    page.goto(f"{node.base}/ui/order?number=1")
    expect(card(page)).to_contain_text("주문이 만료되었어요")
    sandbox.settle()
    expect(card(page)).to_contain_text("주문이 종료된 뒤에 결제되었어요. ₩500 환불이 완료되었어요")
    assert sandbox.ledger()["net"] == 0 and total(node, "drinks") == 0

    [refund] = wait_until(lambda: sandbox.payments()[0]["refunds"])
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
