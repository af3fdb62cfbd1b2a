"""The console's box of an external service, with the sandbox as the provider."""

import json

from playwright.sync_api import expect

from cafe import WAIT, open_cafe
from chromium import PHONE, expect_change
from crema import CAFE, barrier, run_ok

SLOW_RETRIES = {"stripe.retryMinMs": 60000, "stripe.retryMaxMs": 60000}


def test_failing_calls_are_resolved_and_retried(paying_node, sandbox, visit, check_accessibility):
    node = paying_node("stripe", SLOW_RETRIES)
    basket = open_cafe(node)
    sandbox.faults(fail=1)
    first, second = (node.post("/orders", json=basket).headers["Location"].removeprefix(node.base) for _ in range(2))
    page = visit(node, "console?context=stripe", size=PHONE)
    expect(page.get_by_text("It failed 1 times")).to_have_count(2)

    page.get_by_role("button", name="Resolve…").first.click()
    check_accessibility(page)
    assert page.evaluate("document.documentElement.scrollWidth") <= PHONE["width"]
    page.get_by_label("HTTP status").fill("400")
    page.get_by_label("Body of the response").fill(json.dumps({"error": {"type": "invalid_request_error", "message": "No."}}))
    with expect_change(page):
        page.get_by_role("button", name="Resolve with this response").click()

    sandbox.faults()
    retry = page.get_by_role("button", name="Retry", exact=True)
    expect(retry).to_have_count(1)  # the page drops the resolved call with its next poll
    retry.click()
    expect(page.get_by_text("Nothing is stuck.")).to_be_visible()
    barrier(node)
    assert node.get(first).json().get("paymentFailure") and node.get(second).json().get("paymentUrl")

    page = visit(node, "console/trace/order/" + second.rsplit("/", 1)[1])
    page.get_by_role("link", name="stripe", exact=True).first.click()
    expect(page.get_by_role("list", name="Tries").get_by_role("listitem")).to_contain_text(["503", "200"])


def test_calls_that_a_restore_has_paused_are_resumed(paying_node, sandbox, visit, tmp_path):
    before = paying_node("stripe")
    basket = open_cafe(before)
    run_ok("backup", tmp_path / "backup", "--url", before.base, binary=CAFE)
    before.stop()
    run_ok("restore", tmp_path / "backup", "--data", tmp_path / "restored" / "data", binary=CAFE)
    sandbox.faults(fail=1)  # so the reconciliation does not resume them
    node = paying_node("stripe", SLOW_RETRIES, name="restored")
    page = visit(node, "console?context=stripe")
    expect(page.get_by_text("Calls are paused because the data was restored")).to_be_visible()
    expect(page.get_by_text("It failed 1 times")).to_be_visible()
    sandbox.faults()
    page.get_by_role("button", name="Resume").click()
    page.get_by_role("button", name="Send calls to stripe again?").click()
    expect(page.get_by_text("Calls are paused")).to_have_count(0)
    assert node.post("/orders", json=basket, headers=WAIT).json()["paymentUrl"]


def test_a_reconciliation_is_started_at_the_invariants(paying_node, visit):
    page = visit(paying_node("stripe"), "console/invariants")
    page.get_by_role("button", name="Compare with the provider now").click()
    expect(page.get_by_text("Compared with the provider on")).to_be_visible()
