"""Whether a restore copies or replays, `verify` is clean and every list equals the original's."""

import json

import pytest

from cluster import Cluster, back_up, leader_of_three_shards
from crema import Node, all_rows, barrier, assert_invariants_hold, place, run, set_status
from erasure import unpack

LISTS = ("orders", "payments", "sales", "drinks", "mypages", "orderinfos", "salePages")
PHONES = [f"010{n:08}" for n in range(6)]


def lists_of(node):
    return {name: [(row_id, {k: v for k, v in row.items() if k != "_links"}) for row_id, row in all_rows(node, name)] for name in LISTS}


def timeline_of(node):
    return node.get("/events?from=end").headers["Crema-Timeline"]


def order_each(node, key):
    return [place(node, phone, {"Idempotency-Key": key + phone}) for phone in PHONES]


def fill_and_back_up(node, backup):
    orders = order_each(node, "first")
    canceled = order_each(node, "second")[0]
    assert set_status(node, f"/orders/{canceled}", "OrderCanceled").ok
    barrier(node)
    assert len(all_rows(node, "salePages")) == 13
    back_up(node, backup)
    reports = [json.loads(line) for line in run("verify", "--data", backup, "--json").stdout.splitlines()]
    assert reports and not any(r["outboxEntries"] for r in reports)
    return orders, lists_of(node), timeline_of(node)


def restore(backup, target, *options):
    """Returns the command's standard error."""
    planned, done = (run("restore", backup, "--data", target, *options, *more) for more in (["--dry-run"], []))
    assert done.returncode == 0, done.stderr
    assert planned.stdout.split("would restore ")[1] in done.stdout and "calls are paused" in planned.stdout
    assert run("verify", "--data", target).returncode == 0
    return done.stderr


def check_goes_on(node, orders, lists, timeline):
    barrier(node)
    assert lists_of(node) == lists  # views resume from their checkpoints
    assert timeline_of(node) != timeline
    assert order_each(node, "first") == orders
    assert not set(order_each(node, "third")) & dict(lists["orders"]).keys()
    assert_invariants_hold(node)


@pytest.fixture(scope="module")
def original(tmp_path_factory):
    node = Node(tmp_path_factory.mktemp("original")).start()
    try:
        return node.directory / "backup", fill_and_back_up(node, node.directory / "backup")
    finally:
        node.stop()


@pytest.mark.parametrize("options", [[], ["--replay"]])
def test_one_node(original, make_node, options):
    backup, expected = original
    node = make_node(started=False)
    assert "because" not in restore(backup, node.data, *options)
    assert (b"timeline/" in (node.data / "shard-0" / "data.mdb").read_bytes()) == (not options)  # only a copy notes where the old timeline ended
    check_goes_on(node.start(), *expected)


def test_damaged_derived_data_are_derived_again(original, make_node, tmp_path):
    backup, expected = original
    file = unpack(backup, tmp_path / "damaged") / "shard-0" / "data.mdb"
    file.write_bytes(file.read_bytes().replace(b"checkpoint/", b"checkpoint."))
    node = make_node(started=False)
    assert "replayed, because the backup is damaged" in restore(tmp_path / "damaged", node.data)
    check_goes_on(node.start(), *expected)


def test_three_shards_begin_a_new_cluster(tmp_path):
    with leader_of_three_shards(tmp_path / "old", {}) as old:
        expected = fill_and_back_up(old, tmp_path / "backup")
    cluster = Cluster(tmp_path / "new", settings={"cluster.shards": 3}, names=["n2"])
    node = cluster.nodes["n2"]
    del node.settings["cluster.join"]
    assert "because" not in restore(tmp_path / "backup", node.data)
    with cluster:
        cluster.start()
        node.await_ready()
        check_goes_on(node, *expected)
