"""`crema recover` on a standalone node. Clusters and microservices are in test_restore_drills.py."""

import shutil

import pytest

from cluster import an_order_in_each_shard, answered, back_up
from crema import await_backup, place, run, total


def recover(node, *options):
    return run("recover", "--data", node.data, *options, "--yes")


def test_a_damaged_data_file_is_replaced_by_its_own_backup_and_by_no_other(make_node, tmp_path):
    node, stranger = make_node(), make_node()
    place(node, "01055555555")
    back_up(node, tmp_path / "own")
    back_up(stranger, tmp_path / "other")
    assert "Another process" in recover(node).stderr
    node.stop()
    assert "is of another history" in recover(node, "--from", tmp_path / "other").stderr
    data = node.data / "shard-0" / "data.mdb"
    data.write_bytes(data.read_bytes().replace(b"01055555555", b"01055555554"))
    assert "crema restore --replay" in recover(node).stderr
    assert not (node.data / ".recover").exists()
    assert "keeps: what the backup has" in recover(node, "--from", tmp_path / "own").stdout
    assert node.start().get("/orders/1").json()["phoneNumber"] == "01055555555"


def test_an_erasure_that_the_backup_lacks_is_reported_and_deletes_the_former_files(make_node, tmp_path):
    node = make_node()
    place(node, "01055555555")
    back_up(node, tmp_path / "backup")
    run("forget", "phoneNumber=01055555555", "--url", node.base, check=True)
    node.stop()
    (node.data / "shard-0" / "data.mdb").write_bytes(b"")
    assert "loses: the erasure" in recover(node, "--from", tmp_path / "backup").stdout
    assert (node.start().data / "shard-0" / "replaced").exists()
    run("forget", "phoneNumber=01055555555", "--url", node.base, check=True)
    assert not (node.data / "shard-0" / "replaced").exists()


def test_one_reverted_shard_comes_back_from_the_continuous_backup_which_then_goes_on(make_node, tmp_path):
    (tmp_path / "backup").mkdir()
    node = make_node({"cluster.shards": 3, "backup.url": tmp_path / "backup"})
    node.stop()
    shutil.copytree(node.data / "shard-1", tmp_path / "snapshot")
    an_order_in_each_shard(node.start())
    orders = total(node, "orders")
    await_backup(node)
    node.stop()
    for name in ("shard-1", "log"):  # the log has the later commits, too
        shutil.rmtree(node.data / name)
    assert "add --shard 1" in recover(node, "--shard", 2).stderr
    shutil.move(tmp_path / "snapshot", node.data / "shard-1")
    said = recover(node, "--shard", 1, "--from", tmp_path / "backup")
    assert "keeps: what the backup has" in said.stdout and "shard 0" not in said.stdout, said
    node.start()
    assert answered(lambda: node.get("/orders")).json()["page"]["totalElements"] == orders
    await_backup(node)


@pytest.mark.parametrize("stage", ["ready", "placing"])
def test_an_interrupted_recovery_keeps_the_node_from_starting_and_is_finished_by_the_next(make_node, stage):
    node = make_node()
    place(node)
    node.stop()
    assert recover(node).returncode == 0
    # Puts the files back to where they are halfway through that stage.
    made = node.data / ".recover" / stage / "shard-0"
    made.mkdir(parents=True)
    for name in ("contents", "replaced", *["data.mdb"] * (stage == "ready")):
        (node.data / "shard-0" / name).rename(made / name)
    if stage == "ready":
        (made / "replaced" / "contents").rename(node.data / "shard-0" / "contents")
    with pytest.raises(AssertionError, match="was interrupted; run 'crema recover --yes' again"):
        node.start()
    assert "An earlier recovery was interrupted" in recover(node).stdout
    assert total(node.start(), "orders") == 1
    assert {"data.mdb", "contents"} <= {file.name for file in (node.data / "shard-0" / "replaced").iterdir()}
