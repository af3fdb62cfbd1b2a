"""The console's page of faults and drills: injected faults are removed again, whatever happens to the page."""

import pytest
from playwright.sync_api import expect

from chromium import PHONE
from cluster import leader_of_three_shards
from crema import wait_until
from test_stuck import open_as_manager

SETTINGS = {"faults.enabled": "true", "http.managementToken": "drill"}
QUICK = {**SETTINGS, "payment.bulkhead.callTimeoutMs": 200, "payment.bulkhead.openMs": 1000}


def faults(node):
    return node.get("/actuator/faults", headers=node.as_manager).json()


def is_whole(node):
    contexts = node.get("/actuator/contexts", headers=node.as_manager).json()
    return faults(node) == [] and all(context["state"] == "running" for context in contexts)


def drill(page, title):
    return page.get_by_role("listitem").filter(has=page.get_by_role("heading", name=title))


def test_where_they_are_off_it_says_how_to_enable_them(node, visit):
    page = visit(node, "console/faults")
    expect(page.get_by_text("--set faults.enabled=true")).to_be_visible()


def test_a_fault_is_injected_and_healed(make_node, visit):
    node = make_node(SETTINGS)
    page = open_as_manager(visit, node, "console/faults")
    page.get_by_role("radio", name="drop").first.check()
    page.get_by_label("Target").fill("nobody->payment")
    page.get_by_role("button", name="Start this fault").click()
    expect(page.get_by_label("Target")).to_have_attribute("aria-invalid", "true")
    page.get_by_label("Target").fill("payment->drink")
    page.get_by_label("Probability").fill("0.5")
    page.get_by_role("button", name="Start this fault").click()
    expect(page.get_by_role("cell", name="50 % of the time")).to_be_visible()
    assert [(f["kind"], f["target"], f["rate"]) for f in faults(node)] == [("drop", "payment->drink", 0.5)]
    page.get_by_role("button", name="Clear all").click()
    expect(page.get_by_text("No faults are injected.")).to_be_visible()
    assert faults(node) == []


def test_a_fault_is_injected_in_one_of_several_shards_and_healed_there(tmp_path, visit):
    with leader_of_three_shards(tmp_path, SETTINGS) as node:
        page = open_as_manager(visit, node, "console/faults")
        for shard in ("1", "2"):
            page.get_by_label("Shard", exact=True).select_option(shard)
            page.get_by_role("button", name="Start this fault").click()
            expect(page.get_by_role("cell", name=f"in shard {shard}")).to_be_visible()
        page.get_by_role("row", name="in shard 2").get_by_role("button", name="Clear").click()
        wait_until(lambda: [(fault["id"], fault["shard"]) for fault in faults(node)] == [(1, 1)], what="only the other one is left")
        page.get_by_role("button", name="Clear all").click()
        expect(page.get_by_text("No faults are injected.")).to_be_visible()


@pytest.mark.drill
@pytest.mark.parametrize("title", ["payment is too slow", "payment is down", "drink is down", "The node is a zombie", "Crashes under load"])
def test_a_drill_is_as_expected_in_several_shards(tmp_path, visit, title):
    with leader_of_three_shards(tmp_path, QUICK) as node:
        card = drill(open_as_manager(visit, node, "console/faults"), title)
        card.get_by_role("button", name="Start").click()
        expect(card.get_by_text("Everything is as it was")).to_be_visible(timeout=90_000)
        expect(card.get_by_text("All as expected")).to_be_visible()
        assert is_whole(node)


@pytest.mark.drill
@pytest.mark.parametrize("title", ["payment is too slow", "payment is down", "drink is down", "The node is a zombie", "Crashes under load"])
def test_a_drill_is_as_expected_and_leaves_nothing(make_node, visit, title):
    node = make_node(QUICK)
    page = open_as_manager(visit, node, "console/faults")
    card = drill(page, title)
    card.get_by_role("button", name="Start").click()
    expect(card.get_by_text("Everything is as it was")).to_be_visible(timeout=90_000)
    expect(card.get_by_text("All as expected")).to_be_visible()
    assert is_whole(node)
    rows = node.get("/orders?size=1000").json()["_embedded"]["orders"]
    assert rows and {row["status"] for row in rows} == {"OrderCanceled"}


@pytest.mark.drill
@pytest.mark.parametrize("system", ["hotel", "preorder", "rewards", "breakfast"])
def test_the_drills_of_other_systems_are_as_expected(make_node, visit, system):
    partner = {"hotel": "pay", "preorder": "payment", "breakfast": "pay"}.get(system)
    quick = {f"{partner}.bulkhead.callTimeoutMs": 200, f"{partner}.bulkhead.openMs": 1000} if partner else {}
    node = make_node({**SETTINGS, **quick}, system=system)
    page = open_as_manager(visit, node, "console/faults")
    expect(page.get_by_role("listitem").get_by_role("button", name="Start").first).to_be_visible()
    differs = []
    for title in page.get_by_role("listitem").filter(has=page.get_by_role("button", name="Start")).get_by_role("heading").all_inner_texts():
        if title == "Restart under load":
            continue  # needs a manual restart
        card = drill(page, title)
        card.get_by_role("button", name="Start").click()
        expect(card.get_by_text("Everything is as it was")).to_be_visible(timeout=90_000)
        if not card.get_by_text("All as expected").is_visible():
            differs.append(card.inner_text())
        assert is_whole(node)
    assert differs == []


@pytest.mark.drill
def test_a_restart_under_load(make_node, visit):
    node = make_node(SETTINGS)
    page = open_as_manager(visit, node, "console/faults")
    card = drill(page, "Restart under load")
    expect(card.get_by_text("crema drill rolling cafeteria")).to_be_visible()
    card.get_by_role("button", name="Start").click()
    expect(card.get_by_text("accepted, 0 sent again")).to_be_visible()
    node.kill9()
    expect(card.get_by_text("… away")).to_be_visible()
    node.start()
    expect(card.get_by_text("All as expected")).to_be_visible(timeout=60_000)


@pytest.mark.drill
@pytest.mark.parametrize("leave", ["by a link", "by closing"])
def test_whoever_leaves_a_drill_leaves_nothing_broken(make_node, visit, leave):
    node = make_node(SETTINGS)
    page = open_as_manager(visit, node, "console/faults")
    # After this response, the page knows what to revert.
    with page.expect_response(lambda answer: answer.request.method == "POST" and answer.url.endswith("/actuator/faults")):
        drill(page, "The node is a zombie").get_by_role("button", name="Start").click()
    wait_until(lambda: faults(node), what="the fault")
    if leave == "by a link":
        page.get_by_role("link", name="Data").click()
    else:
        page.goto("about:blank")
    wait_until(lambda: is_whole(node), what="everything is healed")


@pytest.mark.parametrize("colours", ["light", "dark"])
def test_it_can_be_used_by_everybody(make_node, visit, colours, check_accessibility):
    node = make_node(SETTINGS)
    page = open_as_manager(visit, node, "console/faults", colours=colours, size=PHONE)
    page.get_by_role("button", name="Start this fault").click()
    expect(page.get_by_role("button", name="Clear all")).to_be_visible()
    check_accessibility(page)
    assert page.evaluate("document.documentElement.scrollWidth") <= PHONE["width"]
