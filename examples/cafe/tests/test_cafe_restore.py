"""A café's data after a restore into more shards."""

from cafe import GUEST, open_cafe, sell, sell_to_a_guest, won
from cluster import Cluster
from crema import CAFE, all_rows, barrier, assert_invariants_hold, run_ok
from paying_shop import PayingShop, quick

SYSTEM = "cafe"


def test_receipts_and_open_orders_continue_in_three_shards(make_node, tmp_path):
    before = make_node()
    coffees = open_cafe(before)
    paid = [sell_to_a_guest(before, coffees), *(sell(before, coffees, phoneNumber=f"0101234567{n}") for n in range(4))]
    assert before.post("/orders", json=coffees, headers=GUEST).ok
    before.stop()
    cluster = Cluster(tmp_path / "shards", SYSTEM, settings={"cluster.shards": 3}, names=["n1"])
    node = cluster.nodes["n1"]
    del node.settings["cluster.join"]
    run_ok("restore", before.data, "--data", node.data, "--shards", 3, binary=CAFE)

    with cluster:
        cluster.start()
        barrier(node)
        assert node.get("/drinks").json().get("page", {}).get("totalElements") == 5
        assert node.post("/orders/6/pay", json={"paymentMethod": "Cash", "amt": won(1000)}).ok
        sell_to_a_guest(node, coffees)
        for order_id in paid:
            assert node.post(f"/orders/{order_id}/void", json={"reason": "Wrong order"}).ok
        barrier(node)
        assert len(all_rows(node, "receipts")) == 12 and not all_rows(node, "guestQuotas")
        assert sorted(receipt["receiptNumber"] for _, receipt in all_rows(node, "receipts")) == list(range(1, 13))
        assert len(node.get("/tills/1").json()["unmade"]) == 2
        assert_invariants_hold(node)


def test_open_items_are_no_damage_and_are_resolved_in_three_shards(paying_node, sandbox, tmp_path):
    shop = PayingShop(paying_node("stripe", quick("stripe")), sandbox)
    for n in range(3):
        shop.refund_in_dashboard(shop.paid_order(), 100)
        sandbox.post("/sandbox/payments", json={"provider": "stripe", "reference": f"{50 + n}-{32 * 'a'}", "amount": 7000})
    sandbox.post("/sandbox/payouts", json={"provider": "stripe", "missing": 7})
    shop.reconcile()
    assert len(shop.open_items()) == 7
    shop.node.stop()
    run_ok("verify", "--data", shop.node.data, binary=CAFE)
    cluster = Cluster(tmp_path / "shards", SYSTEM, settings={**sandbox.settings("stripe"), "cluster.shards": 3}, names=["n1"])
    before, shop.node = shop.node, cluster.nodes["n1"]
    del shop.node.settings["cluster.join"]
    run_ok("restore", before.data, "--data", shop.node.data, "--shards", 3, binary=CAFE)

    with cluster:
        cluster.start()
        shop.expect("/reconciliations/1", run=2)
        shop.reconcile()
        items = shop.open_items()
        assert len(items) == 7
        for item in items:
            resolution = {"kind": item["kind"], "amount": item["amount"], "resolution": "Accept"}
            assert shop.node.post(f"/{item['collection']}/{item['aggregateId']}/resolve", json=resolution).ok
        assert not shop.open_items() and len(all_rows(shop.node, "testReceipts")) == 9
        assert_invariants_hold(shop.node)
