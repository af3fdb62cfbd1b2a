"""Erasing a person: the orders stay in the books, but no longer identify the person."""

import shutil

import pytest

from cluster import Cluster, answered, back_up
from crema import Node, books_balance, nothing_under_way, order_body, run, wait_until

HIS, OTHERS = "01098765432", "01011112222"


def order(node, phone):
    return node.post("/orders", json=order_body(phone)).json()


@pytest.fixture
def restored(make_node, tmp_path):
    """Stops the node, and starts another on a restore that erases those people."""
    def go_on(node, *whom, system="cafeteria"):
        nothing_under_way(node)
        node.stop()
        (tmp_path / "new").mkdir()
        there = Node(tmp_path / "new", system=system)
        said = run("restore", node.data, "--data", there.data, *[word for one in whom for word in ("--forget", one)])
        assert said.returncode == 0, said.stderr
        assert "forgotten: personal data in" in said.stdout
        checked = run("verify", "--system", system, "--data", there.data)
        assert checked.returncode == 0, checked.stdout + checked.stderr
        return there.start()
    return go_on


def test_a_phone_number_is_forgotten_everywhere(make_node, restored):
    node = make_node()
    for phone in (HIS, OTHERS, HIS):
        order(node, phone)
    wait_until(lambda: len(node.get("/salePages?size=10").json()["_embedded"]["salePages"]) == 3, what="the sales")
    nothing_under_way(node)
    before = node.get("/events").text
    assert HIS in before
    there = restored(node, f"phoneNumber={HIS}")
    try:
        for path in ("/orders", "/payments", "/drinks", "/sales", "/mypages", "/salePages", "/events"):
            shown = there.get(path).text
            assert HIS not in shown and OTHERS in shown, path
            assert "forgotten-" in shown, path
        assert there.get("/events").text.count("\n") == before.count("\n")
        assert len({o["phoneNumber"] for o in there.get("/orders").json()["_embedded"]["orders"]}) == 2
        assert there.get(f"/mypages/search/findByPhoneNumber?phoneNumber={HIS}").json() == []
        sums = lambda: {s["phoneNumber"]: s["sumAmt"] for s in there.get("/sales").json()["_embedded"]["sales"]}  # noqa: E731
        assert sorted(sums().values()) == [1000, 2000]
        assert there.patch("/orders/1", json={"status": "OrderCanceled"}).status_code == 200
        wait_until(lambda: set(sums().values()) == {1000}, what="the sale without what he canceled")
        order(there, HIS)  # the person can return as a new customer
        wait_until(lambda: len(there.get(f"/mypages/search/findByPhoneNumber?phoneNumber={HIS}").json()) == 1, what="his new page")
    finally:
        there.kill9()


def test_a_customer_is_forgotten_by_number(make_node, restored):
    node = make_node(system="breakfast")
    node.post("/customers", json={"name": "Kim", "phone": HIS, "address": "Seoul", "age": 30})
    node.post("/customers", json={"name": "Lee"})
    there = restored(node, "customer/1", system="breakfast")
    try:
        kim, lee = (there.get(f"/customers/{n}").json() for n in (1, 2))
        assert (kim["name"], kim["phone"], kim["address"], kim["age"]) == ("(forgotten)", None, None, None)
        assert lee["name"] == "Lee"
    finally:
        there.kill9()


def test_a_cluster_forgets_by_the_documented_steps(tmp_path):
    """docs/operations.md. No node has all shards."""
    cluster = Cluster(tmp_path / "cluster", settings={"cluster.shards": 3, "cluster.replicas": 2, "data.logSegmentBytes": 4 << 20})
    nodes = list(cluster.nodes.values())
    first = nodes[0]

    def files_with(phone):
        return [file for node in nodes for file in node.data.glob("shard-*/**/*") if file.is_file() and phone[1:].encode() in file.read_bytes()]

    try:
        cluster.start()
        for key, phone in enumerate([HIS, HIS, OTHERS, *(f"010{n:08}" for n in range(6))]):
            assert answered(lambda: first.post("/orders", json=order_body(phone), headers={"Idempotency-Key": f"key-{key}"})).ok
        nothing_under_way(first)
        back_up(first, tmp_path / "backup")
        cluster.end()
        assert files_with(HIS)
        for node in nodes:
            shutil.rmtree(node.data)
        said = run("restore", tmp_path / "backup", "--data", first.data, "--forget", f"phoneNumber={HIS}")
        assert said.returncode == 0, said.stderr
        join = first.settings.pop("cluster.join")
        cluster.start()
        first.settings["cluster.join"] = join
        first.restart()
        for node in nodes:
            for path in ("/orders", "/payments", "/drinks", "/sales", "/mypages", "/events"):
                shown = answered(lambda: node.get(path)).text
                assert HIS not in shown and OTHERS in shown and "forgotten-" in shown, path
        assert answered(lambda: first.get("/orders")).json()["page"]["totalElements"] == 9
        books_balance(first)
    finally:
        cluster.end()
    assert files_with(OTHERS) and not files_with(HIS)


def test_nothing_is_written_where_nobody_is_found(make_node, tmp_path):
    node = make_node()
    order(node, OTHERS)
    nothing_under_way(node)
    node.stop()
    for whom, why in ((f"phoneNumber={HIS}", "no data matches"), ("qty=2", "there are phoneNumber")):
        said = run("restore", node.data, "--data", tmp_path / "to", "--forget", whom)
        assert said.returncode == 1 and why in said.stderr, said.stderr
    planned = run("restore", node.data, "--data", tmp_path / "to", "--forget", f"phoneNumber={OTHERS}", "--dry-run")
    assert planned.returncode == 0 and "forgotten: personal data in 4 aggregates" in planned.stdout
