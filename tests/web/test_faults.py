"""The console's page of faults."""

import pytest
from playwright.sync_api import expect

from chromium import PHONE, expect_change
from cluster import leader_of_three_shards
from test_backlog import open_as_manager

SETTINGS = {"faults.enabled": "true", "http.managementToken": "drill"}


def faults(node):
    return node.get("/actuator/faults", headers=node.as_manager).json()


def test_where_they_are_off_it_says_how_to_enable_them(node, visit):
    page = visit(node, "console/faults")
    expect(page.get_by_text("--set faults.enabled=true")).to_be_visible()


def test_without_a_token_the_console_injects_a_fault_and_another_site_cannot(make_node, visit):
    node = make_node({"faults.enabled": "true"})
    page = visit(node, "console/faults")
    page.get_by_role("button", name="Start this fault").click()
    expect(page.get_by_role("button", name="Clear all")).to_be_visible()
    other = page.context.new_page()
    other.goto(node.base.replace("127.0.0.1", "localhost") + "/actuator/health")
    other.evaluate("""async base => {
        const body = JSON.stringify({ target: "node", kind: "zombie" });
        await fetch(`${base}/actuator/faults`, { method: "POST", mode: "no-cors", body });
        await fetch(`${base}/actuator/faults`, { method: "POST", headers: { "Content-Type": "application/json" }, body }).catch(() => {});
    }""", node.base)
    assert other.goto(node.base + "/makeZombie").status == 403
    assert [fault["kind"] for fault in node.get("/actuator/faults").json()] == ["slow"]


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
        with expect_change(page):
            page.get_by_role("row", name="in shard 2").get_by_role("button", name="Clear").click()
        assert [(fault["id"], fault["shard"]) for fault in faults(node)] == [(1, 1)]
        page.get_by_role("button", name="Clear all").click()
        expect(page.get_by_text("No faults are injected.")).to_be_visible()
        page.get_by_role("radio", name="slow-disk").check()
        page.get_by_role("button", name="Start this fault").click()
        expect(page.get_by_role("cell", name="node/n1")).to_be_visible()


@pytest.mark.parametrize("colours", ["light", "dark"])
def test_it_can_be_used_by_everybody(make_node, visit, colours, check_accessibility):
    node = make_node(SETTINGS)
    page = open_as_manager(visit, node, "console/faults", colours=colours, size=PHONE)
    page.get_by_role("button", name="Start this fault").click()
    expect(page.get_by_role("button", name="Clear all")).to_be_visible()
    check_accessibility(page)
    assert page.evaluate("document.documentElement.scrollWidth") <= PHONE["width"]
