"""The backlog in the boxes of the console's map: waiting work, its causes, and remedies."""

import pytest
from playwright.sync_api import expect

from chromium import PHONE, enter_management_token
from cluster import an_order_in_each_shard, leader_of_three_shards
from crema import barrier, dead_letters, drink_of, inject, place, total
from losses import lost_payments, open_items
from pending_order import SETTINGS as PATIENT
from pending_order import pending_order

TOKEN = "drill"
SETTINGS = {"faults.enabled": "true", "http.managementToken": TOKEN, "runtime.poisonAttempts": 2}


def open_as_manager(visit, node, path, **options):
    page = visit(node, path, **options)
    enter_management_token(page, TOKEN)
    return page


def with_dead_letters(node, phone, count=3, before=0):
    inject(node, target="drink", kind="throw")
    orders = [place(node, phone) for _ in range(count)]
    barrier(node)
    assert len(dead_letters(node)) == before + count
    assert node.delete("/actuator/faults", headers=node.as_manager).status_code == 200
    return orders


def test_a_stopped_context_is_started_where_its_messages_wait(make_node, visit, phone):
    node = make_node()
    page = visit(node, "console?system")
    expect(page.get_by_text("Nothing is stuck")).to_be_visible()
    node.context("drink").stop()
    order_id = place(node, phone)
    page.get_by_role("row").filter(has_text="drink is stopped").get_by_role("link", name=f"drink/{order_id}").click()
    page.get_by_role("button", name="Start").click()
    expect(page.get_by_text("Nothing is stuck")).to_be_visible()
    assert drink_of(node, order_id)


def test_an_intent_is_shown_with_its_coordinator_and_what_waits_for_it(make_node, visit):
    node = make_node(PATIENT, system="breakfast")
    page = open_as_manager(visit, node, "console?context=foodCatalog")
    with pending_order(node) as order:
        order.meanwhile(node.patch, "/foodCatalogs/1", json={"stock": 50})
        backlog = page.get_by_role("region", name="Backlog")
        expect(backlog.get_by_role("row").filter(has_text="foodCatalog/1")).to_contain_text("order/1Its transaction is still in progress.1")
        actors = page.get_by_role("region", name="Actors")
        expect(actors.get_by_role("row").filter(has_text="foodCatalog/1")).to_contain_text("waiting locked by order/1")
    expect(page.get_by_text("Nothing is stuck")).to_be_visible()


def test_dead_letters_are_sent_again_or_dropped(make_node, visit, phone):
    node = make_node(SETTINGS)
    orders = with_dead_letters(node, phone)
    page = open_as_manager(visit, node, "console?context=drink")
    page.get_by_text("make_drink").first.click()
    expect(page.get_by_text(f'"phoneNumber": "{phone}"').first).to_be_visible()
    page.get_by_text("Filter these lists").click()
    page.get_by_label("Aggregate (order/11)").fill(f"drink/{orders[0]}")
    page.get_by_role("button", name="Filter").click()
    expect(page.get_by_role("heading", name="Dead letters 1")).to_be_visible()
    page.get_by_role("button", name="Drop permanently…").click()
    expect(page.get_by_text("1 selected, 0 skipped.")).to_be_visible()
    assert len(dead_letters(node)) == 3
    page.get_by_role("button", name="Confirm (1)").click()
    expect(page.get_by_text("1 done, 0 skipped.")).to_be_visible()
    page.get_by_role("link", name="Clear the filter").click()
    page.get_by_role("button", name="Send again…").click()
    page.get_by_role("button", name="Confirm (2)").click()
    expect(page.get_by_text("Nothing is stuck")).to_be_visible()
    assert dead_letters(node) == []
    barrier(node)
    assert len([order_id for order_id in orders if node.get(f"/drinks/{order_id}").status_code == 200]) == 2


def test_a_confirmation_changes_only_the_entries_that_it_showed(make_node, visit, phone):
    node = make_node(SETTINGS)
    shown = with_dead_letters(node, phone, 1)
    page = open_as_manager(visit, node, "console?context=drink")
    page.get_by_role("button", name="Drop permanently…").click()
    expect(page.get_by_text("1 selected")).to_be_visible()
    with_dead_letters(node, phone, 3, before=1)
    page.get_by_role("button", name="Confirm (1)").click()
    expect(page.get_by_text("1 done, 0 skipped.")).to_be_visible()
    assert len(dead_letters(node)) == 3 and shown[0] not in [letter["aggregate"] for letter in dead_letters(node)]

    page.get_by_role("button", name="Send again…").click()
    expect(page.get_by_text("3 selected")).to_be_visible()
    late = with_dead_letters(node, phone, 1, before=3)
    page.get_by_role("button", name="Confirm (3)").click()
    expect(page.get_by_text("3 done, 0 skipped.")).to_be_visible()
    assert [letter["aggregate"] for letter in dead_letters(node)] == late

    node.context("drink").stop()
    for _ in range(160):  # more ids than one request takes
        place(node, phone)
    page.get_by_role("button", name="Move to the dead letters…").click()
    expect(page.get_by_text("160 selected")).to_be_visible()
    place(node, phone)
    page.get_by_role("button", name="Confirm (160)").click()
    expect(page.get_by_text("160 done, 0 skipped.")).to_be_visible()
    assert len(dead_letters(node)) == 161


def test_the_map_shows_the_dead_letters_that_are_stored_now(make_node, visit, phone):
    node = make_node(SETTINGS)
    with_dead_letters(node, phone, 2)
    node.restart()
    page = open_as_manager(visit, node, "console?context=drink")
    drink = page.get_by_role("region", name="Map").get_by_role("listitem", name="drink", exact=True)
    expect(drink.locator(".bad")).to_contain_text("dead letters: 2")
    with_dead_letters(node, phone, 1, before=2)
    expect(drink.locator(".bad")).to_contain_text("dead letters: 3")
    assert node.post("/actuator/deadletters/replay", json={}, headers=node.as_manager).json()["done"] == 3
    expect(drink.locator(".bad")).to_have_count(0)


def test_dead_letters_of_several_shards_are_sent_again(tmp_path, visit):
    with leader_of_three_shards(tmp_path, SETTINGS) as node:
        for shard in range(3):
            assert node.post(f"/actuator/faults?shard={shard}", json={"target": "drink", "kind": "throw"}, headers=node.as_manager).status_code == 201
        an_order_in_each_shard(node)
        count = total(node, "orders")
        barrier(node)
        assert len(dead_letters(node)) == count
        assert node.delete("/actuator/faults", headers=node.as_manager).status_code == 200
        page = open_as_manager(visit, node, "console?system")
        page.get_by_role("button", name="Send again…").click()
        page.get_by_role("button", name=f"Confirm ({count})").click()
        expect(page.get_by_text("Nothing is stuck")).to_be_visible()
        barrier(node)
        assert total(node, "drinks") == count


def test_open_items_are_written_off_with_a_reason(tmp_path, visit, check_accessibility):
    with lost_payments(tmp_path, 4) as (system, ids):
        page = visit(system.gateway, "console?system")
        first = page.get_by_role("row").filter(has_text=ids[0])
        first.get_by_role("button", name="Resolve").click()
        expect(page.locator(".notices")).to_contain_text("is violated")
        first.get_by_role("button", name="Write off…").click()
        check_accessibility(page)
        page.get_by_label("Reason").fill("Paid in cash")
        page.get_by_role("button", name=f"Write off {ids[0]}").click()
        expect(page.get_by_role("heading", name="Open items 3")).to_be_visible()
        assert set(open_items(system.gateway)) == set(ids[1:])

        def hide_the_last(route):
            report = route.fetch().json()
            route.fulfill(json={**report, "open": [item for item in report["open"] if item["id"] != ids[-1]]})

        page.route("**/actuator/losses", hide_the_last)  # as if the node found that item only after the operator has chosen
        expect(page.get_by_role("heading", name="Open items 2")).to_be_visible()
        page.get_by_role("button", name="Write off all…").click()
        page.get_by_label("Reason").fill("A lost disk")
        page.unroute_all(behavior="wait")
        expect(page.get_by_role("heading", name="Open items 3")).to_be_visible()
        page.get_by_role("button", name="Confirm (2)").click()
        expect(page.get_by_role("heading", name="Open items 1")).to_be_visible()
        expect(page.get_by_label("Reason")).to_have_count(0)
        assert set(open_items(system.gateway)) == {ids[-1]}
        page.get_by_text("Settled items").click()
        expect(first).to_contain_text("written offPaid in cash")


@pytest.mark.parametrize("colours", ["light", "dark"])
def test_it_can_be_used_by_everybody(make_node, visit, phone, colours, check_accessibility):
    node = make_node(SETTINGS)
    with_dead_letters(node, phone, 1)
    node.context("drink").stop()
    place(node, phone)
    page = open_as_manager(visit, node, "console?context=drink", colours=colours, size=PHONE)
    expect(page.get_by_role("cell", name="drink is stopped")).to_be_visible()
    page.get_by_role("button", name="Move to the dead letters…").click()
    expect(page.get_by_role("button", name="Confirm (1)")).to_be_enabled()
    check_accessibility(page)
    assert page.evaluate("document.documentElement.scrollWidth") <= PHONE["width"]
