"""A café's data after a restore: in more shards, and without one guest."""

from cafe import GUEST, open_cafe, sell, sell_to_a_guest, won
from cluster import Cluster
from crema import CAFE, all_rows, books_balance, nothing_under_way, run, wait_until

SYSTEM = "cafe"


def test_receipts_and_open_orders_go_on_in_three_shards(make_node, tmp_path):
    before = make_node()
    coffees = open_cafe(before)
    paid = [sell_to_a_guest(before, coffees), *(sell(before, coffees, phoneNumber=f"0101234567{n}") for n in range(4))]
    assert before.post("/orders", json=coffees, headers=GUEST).ok
    before.stop()
    cluster = Cluster(tmp_path / "shards", SYSTEM, settings={"cluster.shards": 3}, names=["n1"])
    node = cluster.nodes["n1"]
    del node.settings["cluster.join"]
    restored = run("restore", before.data, "--data", node.data, "--shards", 3, binary=CAFE)
    assert restored.returncode == 0, restored.stderr

    try:
        cluster.start()
        wait_until(lambda: node.get("/drinks").json().get("page", {}).get("totalElements") == 5, what="the drinks of all shards")
        assert node.post("/orders/6/pay", json={"paymentMethod": "Cash", "amt": won(1000)}).ok
        sell_to_a_guest(node, coffees)
        for number in paid:
            assert node.post(f"/orders/{number}/void", json={}).ok
        wait_until(lambda: len(all_rows(node, "receipts")) == 12 and not all_rows(node, "guestQuotas"), what="all receipts, and a free quota")
        assert sorted(receipt["receiptNumber"] for _, receipt in all_rows(node, "receipts")) == list(range(1, 13))
        wait_until(lambda: len(node.get("/tills/1").json()["unmade"]) == 2, what="two open orders")
        books_balance(node)
    finally:
        cluster.end()


def test_a_guest_is_forgotten_by_her_address(make_node, tmp_path):
    before = make_node()
    coffees = open_cafe(before)
    for name in ("kimberly", "leonora"):
        sell_to_a_guest(before, coffees, email=f"{name}@example.com", note=f"for {name}")
    nothing_under_way(before)
    before.stop()
    restored = run("restore", before.data, "--data", tmp_path / "restored" / "data", "--forget", "email=kimberly@example.com", binary=CAFE)
    assert restored.returncode == 0, restored.stderr

    node = make_node(name="restored")
    for path in ("/orders", "/drinks", "/mypages", "/events"):
        shown = node.get(path).text
        assert "kimberly" not in shown and "leonora" in shown, path
    assert [receipt["amt"] for _, receipt in all_rows(node, "receipts")] == [won(1000)] * 2
    books_balance(node)
