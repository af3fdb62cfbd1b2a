"""Upgrades the real program from its first release, on one node and in a cluster, and restores it."""

import contextlib
import datetime
import http.server
import threading

import pytest

from cluster import Cluster, answered, back_up
from crema import BINARY, SETTABLE_CLOCK, Node, barrier, assert_invariants_hold, embedded, id_of, run, run_ok, set_clock
from gateway import Gateway
from layouts import in_layout

OLD, NEW = BINARY.with_name("subscriptions_v1"), BINARY.with_name("subscriptions")


@pytest.fixture
def settings():
    Gateway.results.clear()
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Gateway) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield {"gateway.url": f"http://127.0.0.1:{server.server_port}", "runtime.buildStepSize": 2}
        server.shutdown()


def create(node, path, body):
    answer = answered(lambda: node.post(path, json=body, headers={"Idempotency-Key": next(iter(body.values()))}))
    assert answer.status_code == 201, answer.text
    return id_of(answer.headers["Location"])


def points(node):
    """After a barrier."""
    barrier(node)
    return sorted(row["points"] for row in embedded(answered(lambda: node.get("/subscriptions")), "subscriptions"))


def subscribe_eight(node, points_each=1):
    plan = create(node, "/plans", {"name": "Monthly", "price": {"amount": 1800, "currency": "EUR"}})
    subscription_ids = [create(node, "/subscriptions", {"email": f"{name}@example.com", "planId": plan}) for name in ["declined", *"abcdefg"]]
    assert points(node) == [0] + [points_each] * 7
    return subscription_ids


def check_upgrade(backup):
    def files():
        return {path: path.read_bytes() for path in backup.rglob("*") if path.is_file() and "lock" not in path.name}
    before = files()
    done = run_ok("check-upgrade", backup, binary=NEW)
    for line in ["/subscriptions is rebuilt from its events, as version 2", "/subscriptions: 7 of 8 rows differ", "points: 1 -> 18", "/invoices: 0 of 8"]:
        assert line in done.stdout
    assert files() == before


@pytest.mark.every_layout
def test_each_period_gets_one_invoice_and_one_charge(tmp_path, settings, layout, request):
    node = in_layout(layout)(tmp_path, settings | SETTABLE_CLOCK, system="subscriptions", binary=NEW)
    request.addfinalizer(node.kill9)
    _, canceled, *_ = subscribe_eight(node.start(), points_each=18)
    assert node.post(f"/subscriptions/{canceled}/cancel").ok
    node.kill9()
    set_clock(node.start(), datetime.datetime.now(datetime.UTC) + datetime.timedelta(days=40))
    assert points(node) == [0, 18] + [36] * 6
    assert sum(result["paid"] for result in Gateway.results.values()) == 7 + 6
    assert_invariants_hold(node)


def test_an_upgrade_does_what_its_check_reports_and_can_be_rolled_back(tmp_path, settings):
    with contextlib.ExitStack() as stack:
        node = Node(tmp_path, settings, system="subscriptions", binary=OLD).start()
        stack.callback(node.kill9)
        subscribe_eight(node)
        back_up(node, tmp_path / "backup")
        check_upgrade(tmp_path / "backup")
        assert "rebuild nothing" in run("check-upgrade", tmp_path / "backup", binary=OLD).stdout
        for node.binary, expected in (NEW, 18), (OLD, 1):
            tag = node.get("/subscriptions/2").headers["ETag"]
            node.restart()
            assert node.get("/subscriptions/2", headers={"If-None-Match": tag}).json()["points"] == expected
            assert points(node) == [0] + [expected] * 7
            assert node.post("/subscriptions/2/cancel", headers={"If-Match": tag}).status_code == 412
            assert node.post("/subscriptions/2/cancel", headers={"If-Match": node.get("/subscriptions/2").headers["ETag"]}).ok
        node.stop()
        assert run("verify", "--data", node.data, binary=OLD).returncode == 0


def test_the_renewals_that_a_restore_repeats_are_charged_once(tmp_path, settings):
    next_month = datetime.datetime.now(datetime.UTC) + datetime.timedelta(days=40)
    with contextlib.ExitStack() as stack:
        node = Node(tmp_path, settings | SETTABLE_CLOCK, system="subscriptions", binary=OLD).start()
        stack.callback(node.kill9)
        subscribe_eight(node)
        back_up(node, tmp_path / "backup", "--token", SETTABLE_CLOCK["http.managementToken"])
        set_clock(node, next_month)
        assert points(node) == [0] + [2] * 7
        node.kill9()
        node.data.rename(tmp_path / "lost")
        run("restore", tmp_path / "backup", "--data", node.data, binary=OLD, check=True)
        node.start()
        set_clock(node, next_month)
        assert node.post("/actuator/calls/resume?service=gateway", json={}, headers=node.as_manager).ok
        assert points(node) == [0] + [2] * 7
    assert sum(result["paid"] for result in Gateway.results.values()) == 2 * 7


def test_a_rolling_upgrade_leaves_one_rule_on_every_node(tmp_path, settings):
    cluster = Cluster(tmp_path, "subscriptions", {**settings, "cluster.shards": 2, "cluster.replicas": 2})
    with contextlib.ExitStack() as stack:
        stack.callback(cluster.end)
        nodes = list(cluster.nodes.values())
        for node in nodes:
            node.binary = OLD
        cluster.start()
        subscription_ids = subscribe_eight(nodes[0])
        back_up(nodes[0], tmp_path / "backup")
        check_upgrade(tmp_path / "backup")
        for node in nodes:
            node.binary = NEW
            node.restart()
        for node in nodes:
            assert points(node) == [0] + [18] * 7
            assert [answered(lambda: node.get(f"/subscriptions/{n}")).json()["points"] for n in subscription_ids] == [0] + [18] * 7
            assert sum(r["net"]["amount"] for r in embedded(answered(lambda: node.get("/revenues")), "revenues")) == 7 * 1800
            for invoice in embedded(answered(lambda: node.get("/invoices")), "invoices"):
                assert id_of(invoice["_links"]["subscription"]["href"]) % 2 == id_of(invoice["_links"]["self"]["href"]) % 2
