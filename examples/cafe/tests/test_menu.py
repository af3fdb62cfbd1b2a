"""The shop and its menu, on one node and with several shards."""

import pytest

from cafe import SHOP, add_product, basket, create, open_cafe, open_shop, sell, won
from cluster import Cluster, answered, leader_of_three_shards
from crema import CAFE, embedded, run, total, wait_until
from microservices import Microservices, contexts_of

SYSTEM = "cafe"
PHONES = ["01000000003", "01000000001", "01000000000"]  # by shard


def sells_at(node, product, shard, price):
    bodies = [basket(product, 1, seen, phoneNumber=PHONES[shard], paymentMethod="Cash") for seen in (price + 1, price)]
    return [answered(lambda: node.post("/orders", json=body)).status_code for body in bodies] == [409, 201]


@pytest.mark.every_layout
def test_nothing_is_sold_without_a_shop_and_a_product(make_node):
    node = make_node()
    assert node.post("/products", json={"productName": "coffee", "price": won(500)}).status_code == 409
    assert node.post("/orders", json=basket()).status_code == 409
    coffees = open_cafe(node)
    assert node.delete(f"/products/{coffees['lines'][0]['productId']}").status_code == 204
    assert node.post("/orders", json=coffees).json()["field"] == "lines[0].productId"
    assert total(node, "orders") == 0


def test_a_retry_after_the_price_has_changed_gets_its_order(make_node):
    node = make_node()
    coffees, key = open_cafe(node), {"Idempotency-Key": "once"}
    first = create(node, "/orders", coffees, key)
    assert node.patch("/products/1", json={"price": won(600)}).ok
    assert create(node, "/orders", coffees, key) == first


@pytest.mark.every_layout
def test_there_is_one_shop_with_a_known_time_zone_and_currency(make_node):
    node = make_node()
    for field, text in (("timeZone", "Asia/Soul"), ("currency", "WON")):
        rejected = node.post("/shops", json=SHOP | {field: text})
        assert (rejected.status_code, rejected.json()["field"]) == (422, field)
    for currency in ("EUR", "KRW"):
        open_shop(node, currency=currency)
    assert [shop["currency"] for shop in embedded(node.get("/shops"), "shops")] == ["KRW"]


@pytest.mark.parametrize("shard", range(3))
def test_an_order_in_any_shard_keeps_the_currency(tmp_path, shard):
    with leader_of_three_shards(tmp_path, {}, SYSTEM) as node:
        open_shop(node, currency="EUR")
        assert sell(node, open_cafe(node), phoneNumber=PHONES[shard]) % 3 == shard
        assert node.post("/shops", json=SHOP | {"currency": "EUR"}).status_code == 409


def test_a_new_price_counts_at_every_node_once_it_is_answered(tmp_path):
    with Cluster(tmp_path, SYSTEM, {"cluster.shards": 3}) as cluster:
        nodes = list(cluster.start().nodes.values())
        open_shop(nodes[0])
        coffee = add_product(nodes[0])
        for price, node in enumerate(nodes):
            wait_until(lambda: (a := node.patch(f"/products/{coffee}", json={"price": won(price)})).ok and "Crema-Pending-Shards" not in a.headers)
            assert all(sells_at(nodes[price - shard], coffee, shard, price) for shard in range(3))


@pytest.fixture
def one_shard_on_each_node(make_node, tmp_path):
    """n1 has shard 0. The data were restored from one shard, so their ids are old."""
    alone = make_node()
    open_cafe(alone)
    alone.stop()
    cluster = Cluster(tmp_path / "cluster", SYSTEM, {"cluster.shards": 3, "cluster.replicas": 1})
    first = cluster.nodes["n1"]
    assert run("restore", alone.data, "--data", first.data, "--shards", 3, binary=CAFE).returncode == 0
    join = first.settings.pop("cluster.join")
    with cluster:
        cluster.start()
        first.settings["cluster.join"] = join
        yield cluster.nodes.values()


def test_an_export_has_the_time_zone_of_the_shop_while_its_microservice_is_down(tmp_path, request):
    system = Microservices(tmp_path, SYSTEM, groups=[[c for c in contexts_of(SYSTEM, binary=CAFE) if c != "shop"]])
    request.addfinalizer(system.end)
    door = system.start().gateway
    sell(door, open_cafe(door, timeZone="Pacific/Chatham"))
    before = door.get("/orders", headers={"Accept": "text/csv"})
    system.nodes["shop"].kill9()
    system.await_down("shop")
    during = door.get("/orders", headers={"Accept": "text/csv"})
    assert (during.status_code, during.text) == (200, before.text)


def test_the_menu_needs_no_shard_that_is_down(one_shard_on_each_node):
    n1, n2, n3 = one_shard_on_each_node
    changed = n3.patch("/products/1", json={"price": won(200)})
    assert changed.status_code == 200 and "Crema-Pending-Shards" not in changed.headers
    assert "Crema-Stale-Shards" not in n3.get("/products").headers
    order = f"/orders/{sell(n3, basket(price=200), phoneNumber=PHONES[2])}"
    version = n3.get(order).headers["ETag"]

    n1.kill9()
    assert sells_at(n2, 1, 2, 200)
    changed = answered(lambda: n3.patch("/products/1", json={"price": won(300), "category": "hot"}))
    assert (changed.status_code, changed.headers["Crema-Pending-Shards"]) == (200, "0")

    n2.kill9()  # the product's own shard
    assert sells_at(n3, 1, 2, 300)
    for node, shard in [(n3, 2), (n1, 0)]:  # from its stored copy, and from that of another shard
        node.kill9()
        node.launch()
        wait_until(lambda: Cluster.status(node) and node.get(f"/orders/{300 + shard}").status_code == 404, "its shard answers")
        # The price may have changed while this node was down.
        assert node.post("/orders", json=basket(price=300) | {"phoneNumber": PHONES[shard]}).status_code == 503
        for path in ("/products", "/products/1", "/products/totals?groupBy=category"):
            found = answered(lambda: node.get(path))
            assert '"category":"hot"' in found.text and "1" in found.headers["Crema-Stale-Shards"] and found.headers["Cache-Control"] == "no-store"
        assert node.get("/products/4").status_code == 404
        assert n3.get(order).headers["ETag"] == version  # also without shard 0
