"""Every operation that can reuse an offset or an id starts a new timeline, and every read API reports it."""

import shutil

from cluster import Cluster, an_order_in_each_shard, back_up, read_as_a_group
from crema import barrier, place, run, run_ok, set_status


def end_of(node):
    return node.get("/events", params={"from": "end"}).headers["Crema-From"]


def assert_is_lost(node, place_before):
    assert node.get("/events", params={"from": place_before.split("-")[0] + "-1"}).status_code == 410


def test_a_restored_backup_has_a_timeline_of_its_own(make_node, tmp_path):
    node, copy = make_node(), make_node(started=False)
    path = f"/orders/{place(node)}"
    barrier(node)
    back_up(node, tmp_path / "backup")
    before, tag = end_of(node), node.get(path).headers["ETag"]
    run("restore", tmp_path / "backup", "--data", copy.data, check=True)
    copy.start()
    assert_is_lost(copy, before)
    assert set_status(copy, path, "OrderCanceled", headers={"If-Match": tag}).status_code == 412
    own = end_of(copy)
    copy.kill9()
    assert copy.start().get("/events", params={"from": own}).status_code == 200


def test_after_a_recovery_readers_begin_anew_and_a_group_misses_no_new_order(tmp_path, request):
    cluster = Cluster(tmp_path, settings={"cluster.shards": 3}, names=["n1"])
    request.addfinalizer(cluster.end)
    node = cluster.nodes["n1"].start()
    an_order_in_each_shard(node)
    node.stop()
    shutil.copytree(node.data / "shard-1", tmp_path / "behind")
    shutil.copytree(node.data / "log", tmp_path / "behind" / "log")
    node.start()
    lost, new = ([f"010{first + n:08}" for n in range(30)] for first in (100, 200))
    for phone in lost:
        place(node, phone)
    assert set(lost) < set(read_as_a_group(node))
    before = end_of(node)
    node.stop()
    # As on a survivor whose replica of one shard was behind.
    shutil.rmtree(node.data / "shard-1")
    shutil.move(tmp_path / "behind", node.data / "shard-1")
    run_ok("recover", "--yes", "--data", node.data)
    assert run("verify", "--data", node.data).returncode == 0
    node.start()
    for phone in new:
        place(node, phone)
    assert_is_lost(node, before)
    assert read_as_a_group(node) == new


def test_a_cluster_that_begins_with_a_backup_has_a_timeline_of_its_own(make_node, tmp_path, request):
    original = make_node()
    place(original)
    cluster = Cluster(tmp_path / "cluster", names=["n1"])
    request.addfinalizer(cluster.end)
    founder = cluster.nodes["n1"]
    del founder.settings["cluster.join"]
    back_up(original, tmp_path / "backup")
    run("restore", tmp_path / "backup", "--data", founder.data, check=True)
    assert_is_lost(founder.start(), end_of(original))


def test_a_backup_is_not_served(tmp_path, request):
    cluster = Cluster(tmp_path, settings={"cluster.shards": 2}, names=["n1"])
    request.addfinalizer(cluster.end)
    node = cluster.nodes["n1"].start()
    back_up(node, tmp_path / "backup")
    node.stop()
    settings = [word for name, value in node.settings.items() if name.startswith("cluster.") for word in ("--set", f"{name}={value}")]
    rejected = run("serve", "--data", tmp_path / "backup", *settings)
    assert rejected.returncode != 0 and "is a backup; create a data directory" in rejected.stderr, rejected.stderr
