"""The console's Trace page: an order's steps, found by any of its identifiers."""

import re

import pytest
from playwright.sync_api import expect

from chromium import PHONE
from crema import barrier, order_body, place, set_status


def test_from_a_phone_number_to_an_event(node, visit, phone):
    order_id = place(node, phone)
    barrier(node)
    page = visit(node, "console/trace")
    page.get_by_role("searchbox").fill(phone)
    page.get_by_role("button", name="Find").click()
    page.get_by_role("link", name=f"order {order_id}", exact=True).click()
    expect(page.get_by_role("heading", name="Ordered")).to_be_visible()
    for context in ("payment", "drink", "customercenter"):
        expect(page.get_by_role("link", name=f"{context}/{order_id}", exact=True)).to_be_visible()
    expect(page.get_by_role("img", name="Sequence diagram")).to_contain_text("make_drink")
    expect(page.get_by_role("cell", name="status=201")).to_be_visible()
    page.get_by_role("link", name=f"drink/{order_id}", exact=True).click()
    expect(page.get_by_text('"eventType": "DrinkOrdered"')).to_be_visible()
    shared = visit(node, page.url.split("/ui/")[1])
    expect(shared.get_by_text('"eventType": "DrinkOrdered"')).to_be_visible()


def test_a_search_with_many_matches_leads_to_all_of_them(node, visit, phone):
    oldest, *_ = [place(node, phone) for _ in range(7)]
    page = visit(node, f"console/trace?find={phone}")
    expect(page.get_by_role("link", name=re.compile(r"^order \d+$"))).to_have_count(5)
    page.get_by_role("link", name="All orders with this phoneNumber").click()
    expect(page.get_by_text("7 rows")).to_be_visible()
    expect(page.get_by_role("link", name=str(oldest), exact=True)).to_be_visible()


def test_a_search_finds_no_rows_of_views(node, visit, phone):
    place(node, phone)
    expect(visit(node, f"console/trace?find={phone}").get_by_role("main").get_by_role("heading", level=3)).to_have_text(["orders"])


def test_a_search_during_an_outage_does_not_deny_the_customer(make_node, visit, phone):
    node = make_node()
    order_id = place(node, phone)
    page = visit(node, "console/trace?find=nobody")
    expect(page.get_by_text("No results")).to_be_visible()
    node.kill9()
    page.get_by_role("searchbox").fill(phone)
    page.get_by_role("searchbox").press("Enter")
    expect(page.get_by_text("could not be searched")).to_be_visible()
    expect(page.get_by_text("No results")).to_have_count(0)
    node.start()
    expect(page.get_by_role("link", name=f"order {order_id}", exact=True)).to_be_visible()
    expect(page.get_by_text("could not be searched")).to_have_count(0)


def test_the_recent_requests_leave_out_those_of_the_console(make_node, visit):
    node = make_node()
    order_id = place(node)
    expect(visit(node).get_by_role("button", name="Order a coffee")).to_be_visible()
    expect(visit(node, f"console/data/orders/{order_id}").get_by_role("link", name="Trace").last).to_be_visible()
    expect(visit(node, f"console/trace/order/{order_id}").get_by_role("heading", name="Ordered")).to_be_visible()
    requests = visit(node, "console/trace").locator(".recent tr")
    expect(requests.filter(has_text="POST /orders")).to_have_count(1)
    # A read that takes trace.slowMs is kept, whoever has sent it.
    spans = node.get("/actuator/traces").json()["spans"]
    assert [s["name"] for s in spans if s["name"].startswith("GET ") and s["durationUs"] < 1_000_000] == []


def test_a_trace_id_leads_to_its_conversation_alone(node, visit, phone):
    order_id = place(node, phone)
    barrier(node)
    trace_id = set_status(node, f"/orders/{order_id}", "OrderCanceled").headers["traceparent"].split("-")[1]
    barrier(node)
    page = visit(node, f"console/trace/{trace_id}")
    expect(page.get_by_role("heading", name="OrderCanceled")).to_be_visible()
    expect(page.get_by_role("heading", name="Ordered", exact=True)).to_have_count(0)


def test_it_shows_what_waits_and_goes_on_by_itself(make_node, visit, phone):
    node = make_node()
    node.context("drink").stop()
    order_id = place(node, phone)
    page = visit(node, f"console/trace/order/{order_id}")
    expect(page.get_by_text("waits")).to_be_visible()
    node.context("drink").start()
    expect(page.get_by_text("waits")).to_have_count(0)
    expect(page.get_by_role("cell", name="DrinkOrdered")).to_be_visible()
    node.kill9()
    node.start()
    assert set_status(node, f"/orders/{order_id}", "OrderCanceled").status_code == 200
    expect(page.get_by_role("heading", name="OrderCanceled")).to_be_visible()


def test_it_marks_what_went_wrong(make_node, visit, check_accessibility):
    node = make_node({"faults.enabled": "true", "http.managementToken": "drill"})
    for target, kind in (("drink/1", "crash"), ("payment/2", "full")):
        assert node.post("/actuator/faults", json={"target": target, "kind": kind, "count": 2}, headers=node.as_manager).status_code == 201
    place(node)
    rejected = node.post("/orders", json=order_body()).json()
    barrier(node)
    page = visit(node, "console/trace/order/1")
    expect(page.get_by_role("row").filter(has=page.get_by_role("link", name="drink/1"))).to_contain_text("crashed 2 ×")
    check_accessibility(page)
    page = visit(node, f"console/trace/{rejected['traceId']}")
    expect(page.get_by_role("row").filter(has=page.get_by_role("link", name="payment/2"))).to_contain_text("rejected Too many requests")
    node.kill9()
    node.start()
    expect(visit(node, "console/trace/order/1").get_by_text("Failures may be missing")).to_be_visible()


def test_what_is_not_there_is_said(node, visit):
    page = visit(node, "console/trace/cup/1")
    expect(page.get_by_text("no context “cup”")).to_be_visible()
    page.get_by_role("searchbox").fill("0" * 31 + "1")
    page.get_by_role("searchbox").press("Enter")
    expect(page.get_by_text("no longer in memory")).to_be_visible()
    page.get_by_role("searchbox").fill("nobody")
    page.get_by_role("searchbox").press("Enter")
    expect(page.get_by_text("No results for “nobody”")).to_be_visible()


@pytest.mark.parametrize("colours", ["light", "dark"])
def test_it_can_be_used_by_everybody(node, visit, phone, colours, check_accessibility):
    order_id = place(node, phone)
    barrier(node)
    for path in ("console/trace", f"console/trace/order/{order_id}?step=0"):
        page = visit(node, path, colours=colours, size=PHONE)
        expect(page.get_by_text("status=201" if "order" in path else "POST /orders").first).to_be_visible()
        check_accessibility(page)
        assert page.evaluate("document.documentElement.scrollWidth") <= PHONE["width"], path
