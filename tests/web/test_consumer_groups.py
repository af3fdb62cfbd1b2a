"""The consumer groups on the console's page of events."""

from playwright.sync_api import expect

from chromium import PHONE
from crema import place


def test_a_group_shows_its_lag_and_members_and_is_deleted_once_it_has_none(make_node, visit, phone, check_accessibility):
    node = make_node()
    page = visit(node, "console/events", size=PHONE)
    page.get_by_text("Consumer groups").click()
    expect(page.get_by_text("No group reads")).to_be_visible()
    place(node, phone)
    batch = {"group": "billing/eu", "context": "order", "member": "till-3"}
    receipt = node.get("/events", params=batch).headers["Crema-Receipt"]
    expect(page.get_by_role("heading", name="billing/eu 1 behind")).to_be_visible()
    expect(page.get_by_role("row", name="till-3 HTTP 1 1")).to_be_visible()
    expect(page.get_by_role("button", name="Delete")).to_have_count(0)
    page.get_by_text("Partitions of cafeteria.order").click()
    check_accessibility(page)
    assert page.evaluate("document.documentElement.scrollWidth") <= PHONE["width"]
    assert node.post("/events/acknowledgements", json={"group": batch["group"], "receipt": receipt}).status_code == 204
    expect(page.get_by_text("Up to date")).to_be_visible()
    page.get_by_role("button", name="Delete").click()
    page.get_by_role("button", name="Delete its committed offsets?").click()
    expect(page.get_by_text("No group reads")).to_be_visible()
