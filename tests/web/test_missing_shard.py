"""While a shard has no majority or a microservice is down, the API and the pages serve the other data, and name what is missing."""

import pytest
from chromium import PHONE, expect_change
from cluster import Cluster, an_order_in_each_shard, answered
from crema import drink_of, embedded, id_of, place, run
from microservices import Microservices
from playwright.sync_api import expect


def test_the_other_shards_are_listed_and_their_drinks_are_served(tmp_path, visit):
    with Cluster(tmp_path, settings={"cluster.shards": 3, "cluster.replicas": 1}) as cluster:
        lost, node, _ = cluster.start().nodes.values()
        drinks = {shard: drink_of(node, order) for shard, order in an_order_in_each_shard(node).items()}
        partial = {"Prefer": "partial"}
        assert "Crema-Missing-Shards" not in node.get("/orders", headers=partial).headers
        lost.kill9()

        rejected = node.get("/orders")
        assert rejected.status_code == 503 and rejected.json()["detail"].startswith("Shard 0 is unavailable.")
        for path in ("/drinks?size=100", "/drinks/search/findByStatus?status=PaymentApproved"):
            for more in ({}, {"Crema-Read": "local"}, {"If-None-Match": "*"}):
                found = answered(lambda: node.get(path, headers={**partial, **more}))
                assert (found.headers["Crema-Missing-Shards"], found.headers["Cache-Control"]) == ("0", "no-store")
                assert {id_of(row["_links"]["self"]["href"]) % 3 for row in embedded(found, "drinks")} == {1, 2}
        invariants = run("invariants", "--url", node.base)
        assert invariants.returncode == 1 and "orders" in invariants.stdout and "did not answer: 0." in invariants.stderr

        search = visit(node, "console/trace?find=01099999999")  # the lost shard may have it
        expect(search.get_by_text("could not be searched")).to_be_visible()
        search.close()

        page = visit(node, "barista")
        notice = page.get_by_text("This page is incomplete. Unavailable: shard 0.")
        expect(notice).to_be_visible()
        with expect_change(page):
            page.get_by_role("button", name="Start").first.click()
        assert embedded(node.get("/drinks/search/findByStatus?status=Receipted", headers=partial), "drinks")
        events = node.get("/events?type=Receipted", headers=partial)
        assert events.headers["Crema-Missing-Shards"] == "0" and events.text.count('"eventType":"Receipted"') == 1
        lost.launch()
        expect(page.get_by_text(f"#{drinks[0]},")).to_be_visible()
        expect(notice).to_be_hidden()


@pytest.mark.timed
def test_the_board_is_live_without_another_microservice_and_warns_only_without_its_own(tmp_path, visit):
    with Microservices(tmp_path, groups=[["order", "payment", "sale"]]).start() as system:
        door = system.gateway
        board, events = visit(door, "barista", size=PHONE), visit(door, "console/events")
        warning = board.locator(".lost")
        expect(events.get_by_text("Live", exact=True)).to_be_visible()
        system.nodes["customercenter"].kill9()
        expect(events.get_by_text("customercenter. The missing events will follow.")).to_be_visible()
        board.reload()
        expect(board.get_by_role("heading", name="Barista")).to_be_visible()
        order_id = place(door)
        expect(board.get_by_text(f"#{order_id},")).to_be_visible(timeout=10_000)  # sooner than a poll
        expect(events.get_by_role("button", name="DrinkOrdered")).to_be_visible()
        assert warning.count() == 0

        system.nodes["drink"].kill9()
        expect(warning).to_contain_text("This page is incomplete. Unavailable: drink.")
        menu = board.get_by_role("button", name="Pages").bounding_box()
        assert warning.bounding_box()["y"] >= menu["y"] + menu["height"]
        order_id = place(door)
        system.nodes["drink"].launch()
        expect(board.get_by_text(f"#{order_id},")).to_be_visible()
        expect(warning).to_have_count(0)
        expect(events.get_by_role("button", name="DrinkOrdered")).to_have_count(2)
