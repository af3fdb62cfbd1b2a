"""Schema changes of a real program with existing data (versions.cpp): on one node, and as a rolling upgrade of a cluster."""

import contextlib
import os
import subprocess

import pytest

from cluster import Cluster, answered
from crema import BINARY, DEADLINE_S, Node, all_events, barrier, embedded, id_of, wait_until

PROGRAM = BINARY.parent / "tests" / "versions"


def choose(node, version):
    node.binary, node.environment = PROGRAM, {"SHOP_VERSION": version}
    return node


def upgrade(node):
    node.stop()
    choose(node, "2").start()


def post(node, path, body):
    key = {"Idempotency-Key": os.urandom(8).hex()}
    return answered(lambda: node.post(path, json=body, headers=key))


def order(node, paid=False, **fields):
    made = post(node, "/orders", fields)
    assert made.status_code == 201, made.text
    path = f"/orders/{id_of(made.headers['Location'])}"
    if paid:
        assert answered(lambda: node.patch(path, json={"status": "Paid"})).ok
    return path


def read(node, path, *names):
    row = answered(lambda: node.get(path)).json()
    return tuple(row[name] for name in names)


def count(node, status):
    return answered(lambda: node.get(f"/orders/search/findByStatus?status={status}")).json()["page"]["totalElements"]


def rejection(node, version):
    choose(node, version).launch()
    assert node.wait_for_exit() != 0
    return node.tail()


@pytest.fixture
def node(tmp_path):
    one = choose(Node(tmp_path, system="shop"), "1").start()
    yield one
    if one.process is not None:
        one.stop()
    checked = subprocess.run([PROGRAM, "verify", "--data", one.data], capture_output=True, text=True, timeout=DEADLINE_S,
                             env={**os.environ, **one.environment})
    assert checked.returncode == 0, checked.stdout + checked.stderr


def test_a_view_that_is_added_before_another_has_all_history(node):
    for _ in range(10):
        order(node, qty=2500)
    upgrade(node)
    order(node, quantity=2500)
    barrier(node)
    for view in ("receipts", "sales"):
        assert sum(row["quantity"] for row in embedded(node.get(f"/{view}"), view)) == 27_500, view


def test_a_new_field_with_the_default_true_can_be_false(node):
    old = order(node)
    upgrade(node)
    new = order(node, refundable=False)
    node.restart()
    assert [read(node, path, "refundable") for path in (old, new)] == [(True,), (False,)]


def test_a_changed_default_changes_only_new_requests(node):
    old = order(node)
    upgrade(node)
    assert [read(node, path, "gift") for path in (old, order(node), order(node, gift=False))] == [(False,), (True,), (False,)]


def test_a_status_in_the_middle_leaves_paid_orders_paid(node):
    paid = [order(node, paid=True) for _ in range(10)]
    upgrade(node)
    assert {read(node, path, "status") for path in paid} == {("Paid",)}
    assert (count(node, "Paid"), count(node, "Held"), count(node, "Expired")) == (10, 0, 0)


def test_a_context_in_the_middle_gets_nothing_of_the_others(node):
    key = {"Idempotency-Key": "one"}
    first = node.post("/orders", json={"qty": 3, "wait": 1500}, headers=key)
    upgrade(node)
    assert embedded(node.get("/halls"), "halls") == []
    again = node.post("/orders", json={"qty": 3, "wait": 1500}, headers=key)
    assert (again.headers["Location"], again.json()["quantity"]) == (first.headers["Location"], 3)
    wait_until(lambda: read(node, "/orders/1", "status") == ("Expired",), "the timer")
    assert order(node) == "/orders/2"


def test_a_field_has_another_name_and_a_column_another_type(node):
    path = order(node, qty=3, price=1250, note="by the window")
    upgrade(node)
    barrier(node)
    assert read(node, path, "quantity", "price") == read(node, "/sales/1", "quantity", "price") == (3, 12.5)
    event = all_events(node)[0]
    assert "12.5" in str(event) and "window" not in str(event)


def test_the_same_edits_without_their_lines_are_rejected(node):
    path = order(node, qty=3)
    node.stop()
    said = rejection(node, "careless")
    for line in ['.stored_as("order")', '.stored_as("qty")', 'removed_fields<"note">', ".upcast_from<std::int64_t>(", ".formerly_defaulted_to(false)"]:
        assert line in said
    assert read(choose(node, "1").start(), path, "qty") == (3,)


def test_the_old_version_rejects_what_the_new_one_has_noted(node):
    upgrade(node)
    node.stop()
    assert "would misread the stored data" in rejection(node, "1")
    choose(node, "2")


@contextlib.contextmanager
def cluster_of_version_1(directory, settings):
    with Cluster(directory, "shop", settings) as cluster:
        nodes = [choose(node, "1") for node in cluster.nodes.values()]
        cluster.start()
        yield cluster, nodes


@pytest.mark.parametrize("settings", [{}, {"cluster.shards": 2}], ids=["one shard", "two shards"])
def test_two_versions_work_together_and_the_new_one_waits_with_what_is_new(tmp_path, settings):
    with cluster_of_version_1(tmp_path, settings) as (cluster, nodes):
        paid = [order(nodes[0], paid=True, qty=1, price=1250)]
        for node in nodes[:2]:
            upgrade(node)
            cluster.wait_for_members(cluster.nodes)
            paid += [order(node, paid=True, quantity=1, gift=False), order(nodes[2], paid=True, qty=1)]
            assert read(node, paid[0], "quantity", "price", "refundable", "status") == (1, 12.5, True, "Paid")
            assert read(nodes[2], paid[-2], "qty", "gift", "status") == (1, False, "Paid")
            assert count(node, "Paid") == count(nodes[2], "Paid") == len(paid)
            for path, body in [("/orders", {"refundable": False}), ("/orders", {"price": 1.5}), ("/halls", {})]:
                said = wait_until(lambda: [a] if "another version" in (a := node.post(path, json=body)).text or a.ok else None, path)[0]
                assert said.status_code == 503 and "when all nodes are upgraded" in said.text
        upgrade(nodes[2])
        for node in nodes:
            assert read(node, order(node, refundable=False, price=1.5), "refundable", "price") == (False, 1.5)
            assert post(node, "/halls", {}).status_code == 201
            assert count(node, "Paid") == len(paid)


def test_a_new_node_that_is_elected_hands_the_lead_to_an_old_one(tmp_path):
    with cluster_of_version_1(tmp_path, {}) as (cluster, (new, old, other)):
        upgrade(new)
        cluster.wait_for_members(cluster.nodes)
        other.kill9()  # it falls behind, so it cannot be elected
        for _ in range(3):
            order(old, qty=1)
        old.kill9()
        other.start()
        assert read(other, order(new, quantity=7, gift=False), "qty") == (7,)
        assert cluster.leader() is other


def test_an_old_node_that_comes_back_after_the_upgrade_stops(tmp_path):
    with cluster_of_version_1(tmp_path, {}) as (cluster, nodes):
        for node in nodes[:2]:
            upgrade(node)
            cluster.wait_for_members(cluster.nodes)
        nodes[2].kill9()
        path = order(nodes[0], refundable=False)
        assert "would misread the stored data" in rejection(nodes[2], "1")
        assert read(choose(nodes[2], "2").start(), path, "refundable") == (False,)
