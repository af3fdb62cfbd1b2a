"""While one shard has no majority, the API and the pages return the other shards' data, and report the missing shard."""

from cluster import Cluster, an_order_in_each_shard, answered
from crema import drink_of, embedded, id_of, run, wait_until
from playwright.sync_api import expect


def test_the_other_shards_are_listed_and_their_drinks_are_served(tmp_path, visit):
    cluster = Cluster(tmp_path, settings={"cluster.shards": 3, "cluster.replicas": 1})
    try:
        lost, node, _ = cluster.start().nodes.values()
        drinks = {shard: drink_of(node, order) for shard, order in an_order_in_each_shard(node).items()}
        partial = {"Prefer": "partial"}
        assert "Crema-Missing-Shards" not in node.get("/orders", headers=partial).headers
        lost.kill9()

        refused = node.get("/orders")
        assert refused.status_code == 503 and refused.json()["detail"].startswith("Shard 0 is unavailable.")
        for path in ("/drinks?size=100", "/drinks/search/findByStatus?status=PaymentApproved"):
            for more in ({}, {"Crema-Read": "local"}, {"If-None-Match": "*"}):
                found = answered(lambda: node.get(path, headers={**partial, **more}))
                assert (found.headers["Crema-Missing-Shards"], found.headers["Cache-Control"]) == ("0", "no-store")
                assert {id_of(row["_links"]["self"]["href"]) % 3 for row in embedded(found, "drinks")} == {1, 2}
        books = run("books", "--url", node.base)
        assert books.returncode == 1 and "orders" in books.stdout and "did not answer: 0." in books.stderr

        page = visit(node, "barista")
        notice = page.get_by_text("This page is incomplete")
        expect(notice).to_be_visible()
        page.get_by_role("button", name="Start").first.click()
        wait_until(lambda: embedded(node.get("/drinks/search/findByStatus?status=Receipted", headers=partial), "drinks"))
        lost.launch()
        expect(page.get_by_text(f"#{drinks[0]},")).to_be_visible(timeout=60_000)
        expect(notice).to_be_hidden()
    finally:
        cluster.end()
