"""The console's Events page: the live stream, filters, and a link to one event."""

import pytest
from playwright.sync_api import expect

from chromium import PHONE
from crema import place, set_status, drink_of


def test_events_appear_as_they_happen_also_after_a_crash(make_node, visit, phone):
    node = make_node()
    page = visit(node, "console/events")
    expect(page.get_by_text("No events yet")).to_be_visible()
    expect(page.get_by_text("Live", exact=True)).to_be_visible()
    first = place(node, phone)
    expect(page.get_by_role("link", name=f"drink/{first}", exact=True)).to_be_visible()
    node.kill9()
    expect(page.get_by_text("Connection lost")).to_be_visible()
    node.start()
    expect(page.get_by_text("Connection lost")).to_have_count(0)
    second = place(node, phone)
    expect(page.get_by_role("link", name=f"drink/{second}", exact=True)).to_be_visible()
    expect(page.get_by_role("link", name=f"drink/{first}", exact=True)).to_be_visible()


def test_an_event_that_happens_while_the_page_subscribes_is_shown(make_node, visit, phone):
    node = make_node()
    page = visit(node, "console/events")
    page.add_init_script("""
        const fetchNow = window.fetch, released = new Promise(resolve => { window.releaseStreams = resolve; });
        window.fetch = (url, options) => (`${url}`.includes("follow=true") ? released : Promise.resolve()).then(() => fetchNow(url, options));""")
    page.reload(wait_until="networkidle")
    expect(page.get_by_text("No events yet")).to_be_visible()
    order_id = place(node, phone)
    page.evaluate("releaseStreams()")
    expect(page.get_by_role("link", name=f"order/{order_id}", exact=True).first).to_be_visible()


def test_filters_stand_in_the_address(node, visit, phone):
    order_id = place(node, phone)
    page = visit(node, "console/events")
    page.get_by_role("combobox", name="Event").select_option("Receipted")
    page.get_by_label("Id", exact=True).fill(str(order_id))
    page.get_by_label("Id", exact=True).press("Enter")
    shared = visit(node, page.url.split("/ui/")[1])
    expect(shared.get_by_text("No recent events match")).to_be_visible()
    for one in (page, shared):
        expect(one.get_by_text("Live", exact=True)).to_be_visible()
    set_status(node, f"/drinks/{drink_of(node, order_id)}", "Receipted")
    place(node, phone)
    for one in (page, shared):
        expect(one.get_by_role("button", name="Receipted")).to_be_visible()
        expect(one.get_by_role("button", name="Ordered")).to_have_count(0)


def test_an_event_is_opened_while_others_continue(node, visit, phone):
    order_id = place(node, phone)
    page = visit(node, "console/events")
    expect(page.get_by_text("Live", exact=True)).to_be_visible()
    second = place(node, phone)
    expect(page.get_by_role("link", name=f"drink/{second}", exact=True)).to_be_visible()  # or its events would count as new
    page.get_by_role("button", name="DrinkOrdered").first.click()
    expect(page.get_by_text("Paused")).to_be_visible()
    expect(page.get_by_text(f'"phoneNumber": "{phone}"')).to_be_visible()
    later = place(node, phone)
    assert later > order_id
    page.get_by_role("button", name="Resume (4 new)").click()
    expect(page.get_by_role("link", name=f"drink/{later}", exact=True)).to_be_visible()
    page.get_by_role("button", name="DrinkOrdered").first.click()
    page.get_by_role("link", name="Link to this event").click()
    expect(page.get_by_role("heading", name="DrinkOrdered")).to_be_visible()


@pytest.mark.parametrize("colours", ["light", "dark"])
def test_it_can_be_used_by_everybody(node, visit, phone, colours, check_accessibility):
    place(node, phone)
    page = visit(node, "console/events", colours=colours, size=PHONE)
    place(node, phone)
    page.get_by_role("button", name="Ordered", exact=True).first.click()
    check_accessibility(page)
    assert page.evaluate("document.documentElement.scrollWidth") <= PHONE["width"]
