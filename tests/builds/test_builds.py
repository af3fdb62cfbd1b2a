"""Adds a view and a finder to a real program with existing data (box_office.cpp), on a standalone node and in a cluster.

The edition "throws" fails to apply an order of 2,500. Its build therefore stalls at that order for as long as a test needs."""

import contextlib
import os
import subprocess

import pytest

from cluster import Cluster, answered
from crema import BINARY, DEADLINE_S, Node, await_log, barrier
from erasure import unpack
from postgresql import PROGRAMS, Database

PROGRAM = BINARY.parent / "tests" / "box_office"
SUM = "/sales/search/sumByBuyer?buyer=ann"
COPIED_SUM = "SELECT sum(price) FROM boxoffice.sales"
READS = ["/sales", "/sales?sort=price", "/sales/1", "/sales/2", "/sales/search/findByBuyer?buyer=ann", SUM]
BUYERS = [f"buyer{n}" for n in range(8)]  # in both of two shards
STEPS = {"runtime.buildStepSize": 2}


def choose(node, edition):
    node.binary, node.environment = PROGRAM, {"BOX_OFFICE": edition}
    return node


def upgrade(node, edition):
    node.stop()
    choose(node, edition).start()


def run(*arguments, edition="", code=0):
    done = subprocess.run([PROGRAM, *map(str, arguments)], capture_output=True, text=True, timeout=DEADLINE_S,
                          env={**os.environ, "BOX_OFFICE": edition})
    assert done.returncode == code, done.stdout + done.stderr
    return done.stdout + (done.stderr if code else "")


def order(node, price, buyer="ann", times=1):
    for _ in range(times):
        key = {"Idempotency-Key": os.urandom(8).hex()}
        assert answered(lambda: node.post("/orders", json={"buyer": buyer, "price": price}, headers=key)).status_code == 201


def revenue(node):
    barrier(node)
    return answered(lambda: node.get(SUM)).json()[0]["price"]


def rejection_of_failed_build(node, path):
    """The barrier returns once the build has failed, because the view is then blocked."""
    assert barrier(node, may_be_blocked=True)
    rejected = node.get(path)
    assert "step failed" in rejected.text
    return rejected


@pytest.fixture
def node(tmp_path):
    one = choose(Node(tmp_path, STEPS, system="boxoffice"), "")
    yield one
    one.kill9()


def test_a_view_says_that_it_is_being_built_and_then_has_all_history(node, tmp_path):
    node.start()
    order(node, 1, "bert", times=10)
    order(node, 2500, times=10)
    upgrade(node, "sales,finder,throws")
    for path in READS:
        rejected = rejection_of_failed_build(node, path)
        assert (rejected.status_code, rejected.headers["Retry-After"], rejected.json()["type"]) == (503, "1", "/problems/being-built")
        assert "/sales is incomplete: 50 % (10 of 20 journal offsets)" in rejected.json()["detail"]
        if path not in ("/sales/1", "/sales/2"):
            assert node.get(path, headers={"Accept": "text/csv"}).status_code == 503
    assert node.get("/problems/being-built").ok
    assert "/sales is incomplete" in run("export", tmp_path / "tables", "--url", node.base, code=1, edition="sales,finder,throws")
    assert node.get("/actuator/health").json()["status"] == "DEGRADED" and node.is_ready()
    assert "The background job 'views/sales' is overdue" in run("health", "--url", node.base, code=1)
    await_log(node, "this price is not expected")
    assert len(answered(lambda: node.get("/orders/search/findBy?price=2500")).json()["_embedded"]["orders"]) == 10
    order(node, 2500)
    barrier(node, may_be_blocked=True)
    assert node.get("/tickets/21").ok

    run("backup", tmp_path / "backup", "--url", node.base)
    assert "FAULT: /sales is incomplete" in run("verify", "--data", tmp_path / "backup", code=1, edition="sales,finder")
    node.kill9()
    choose(node, "sales,finder").start()
    assert revenue(node) == 27_500
    assert "builds" not in node.get("/actuator/health").json()["components"]
    node.stop()
    assert "note:" not in run("verify", "--data", node.data, edition="sales,finder")

    node.data = unpack(tmp_path / "backup", tmp_path / "unpacked")
    node.start()
    assert revenue(node) == 27_500


def test_a_raised_version_rebuilds_the_copy_in_postgresql(node):
    if PROGRAMS is None:
        pytest.skip("Debian's package postgresql is not installed.")
    database = Database()
    try:
        node.settings["postgresql.url"] = database.url
        node.start()
        order(node, 2500, times=11)
        upgrade(node, "sales")
        assert revenue(node) == 27_500
        assert database.ask(COPIED_SUM) == [{"sum": 27_500}]
        upgrade(node, "sales,fee")
        assert revenue(node) == 28_600
        assert database.ask(COPIED_SUM) == [{"sum": 28_600}]
    finally:
        database.end()


def test_totals_are_whole_on_every_node_and_in_postgresql_while_another_view_fails(tmp_path):
    if PROGRAMS is None:
        pytest.skip("Debian's package postgresql is not installed.")
    with contextlib.ExitStack() as stack:
        database = Database()
        stack.callback(database.end)
        cluster = Cluster(tmp_path, "boxoffice", {"cluster.shards": 2, "cluster.replicas": 2, "postgresql.url": database.url})
        stack.callback(cluster.end)
        nodes = [choose(node, "sales,throws,tiers") for node in cluster.nodes.values()]
        cluster.start()
        for buyer in BUYERS:
            order(nodes[0], 2500, buyer)
        whole = {"price": 2500, "total": 8, "income": {"amount": 20_000, "currency": "EUR"}}
        for node in nodes:
            rejection_of_failed_build(node, "/sales")
            assert answered(lambda: node.get("/tiers/2500")).json().items() >= whole.items()
            assert [row["total"] for row in answered(lambda: node.get("/tiers?total[gt]=7")).json()["_embedded"]["tiers"]] == [8]

        assert database.ask("SELECT total, income::text, income_currency FROM boxoffice.tiers") == [{"total": 8, "income": "200.00", "income_currency": "EUR"}]
        with pytest.raises(AssertionError, match="the view sales is incomplete"):
            database.ask("SELECT count(*) FROM boxoffice.sales")

        for node in nodes:
            node.kill9()
        for node in nodes:
            choose(node, "sales,tiers")
        cluster.start()
        barrier(nodes[0])
        assert not database.ask("SELECT shard FROM boxoffice.copies WHERE incomplete <> '[]'")
        assert database.ask("SELECT (SELECT count(*) FROM boxoffice.sales), total FROM boxoffice.tiers") == [{"count": 8, "total": 8}]


def test_a_build_goes_on_under_other_leaders_and_every_node_rejects_until_it_ends(tmp_path):
    cluster = Cluster(tmp_path, "boxoffice", {**STEPS, "cluster.shards": 2, "cluster.replicas": 2})
    with contextlib.ExitStack() as stack:
        stack.callback(cluster.end)
        nodes = [choose(node, "") for node in cluster.nodes.values()]
        cluster.start()
        order(nodes[0], 1, "bert", times=10)
        order(nodes[0], 2500, times=40)
        for buyer in BUYERS:
            order(nodes[0], 2500, buyer)
        for node in nodes:
            upgrade(node, "sales,finder,throws")
        cluster.wait_for_members(cluster.nodes)
        for node in nodes:  # two of them lack one shard
            for path in READS:
                assert rejection_of_failed_build(node, path).json()["type"] == "/problems/being-built"
        office = answered(lambda: nodes[0].get("/actuator/contexts")).json()[1]
        assert [(b["name"], b["state"]) for b in office["builds"]] == [("sales", "failed")]

        for node in nodes:
            node.kill9()
            choose(node, "sales,finder").start()
            order(node, 2500)
        for node in nodes:
            assert revenue(node) == 43 * 2500
            assert answered(lambda: node.get("/sales/2")).ok and answered(lambda: node.get("/sales/3")).ok
            assert answered(lambda: node.get("/orders/search/findBy?price=2500")).json()["page"]["totalElements"] == 43 + len(BUYERS)
