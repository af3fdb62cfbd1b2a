"""A café moves from one node into shards in the middle of a day."""

from cluster import Cluster
from crema import all_rows, books_balance, run, wait_until
from samples import BASKET, GUEST, sell_to_a_guest


def test_receipts_and_open_orders_go_on_in_three_shards(make_node, tmp_path):
    before = make_node()
    paid = [sell_to_a_guest(before)]
    for n in range(4):
        placed = before.post("/orders", json={**BASKET, "paymentMethod": "Cash", "phoneNumber": f"0101234567{n}"}, headers={"Prefer": "wait=5"})
        paid.append(placed.headers["Location"].removeprefix(before.base))
    assert before.post("/orders", json=BASKET, headers=GUEST).ok
    before.stop()
    cluster = Cluster(tmp_path / "shards", settings={"cluster.shards": 3}, names=["n1"])
    node = cluster.nodes["n1"]
    del node.settings["cluster.join"]
    restored = run("restore", before.data, "--data", node.data, "--shards", 3)
    assert restored.returncode == 0, restored.stderr

    try:
        cluster.start()
        wait_until(lambda: node.get("/drinks").json().get("page", {}).get("totalElements") == 5, what="the drinks of all shards")
        assert node.post("/orders/6/pay", json={"paymentMethod": "Cash", "amt": 1000}).ok
        sell_to_a_guest(node)
        for path in paid:
            assert node.post(f"{path}/void", json={}).ok
        wait_until(lambda: len(all_rows(node, "receipts")) == 12 and not all_rows(node, "guestQuotas"), what="all receipts, and a free quota")
        assert sorted(receipt["receiptNumber"] for _, receipt in all_rows(node, "receipts")) == list(range(1, 13))
        wait_until(lambda: len(node.get("/tills/1").json()["unmade"]) == 2, what="two open orders")
        books_balance(node)
    finally:
        cluster.end()
