"""`crema recover` on a standalone node. Clusters and microservices are in test_restore_drills.py."""

import shutil

import pytest

from cluster import an_order_in_each_shard, answered, back_up
from crema import all_rows, await_backup, barrier, place, run, run_ok, total
from lost_changes import reverting


def recover(node, *options):
    return run("recover", "--data", node.data, *options, "--yes")


def test_a_damaged_data_file_is_replaced_by_its_own_backup_and_by_no_other(make_node, tmp_path):
    node, foreign_node = make_node(), make_node()
    place(node, "01055555555")
    back_up(node, tmp_path / "own")
    back_up(foreign_node, tmp_path / "other")
    assert "Another process" in recover(node).stderr
    node.stop()
    assert "is of another timeline" in recover(node, "--from", tmp_path / "other").stderr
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
    assert "is lost; request it again" in recover(node, "--from", tmp_path / "backup").stdout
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
    assert "recover this shard too with --shard 1" in recover(node, "--shard", 2).stderr
    shutil.move(tmp_path / "snapshot", node.data / "shard-1")
    said = recover(node, "--shard", 1, "--from", tmp_path / "backup")
    assert "keeps: what the backup has" in said.stdout and "shard 0" not in said.stdout, said
    node.start()
    assert answered(lambda: node.get("/orders")).json()["page"]["totalElements"] == orders
    await_backup(node)


def orders_of(node):
    return {row["phoneNumber"] for _, row in all_rows(node, "orders")}


def place_and_back_up(node, phone):
    place(node, phone)
    barrier(node)
    await_backup(node)


def test_the_directory_remembers_its_backup_and_does_not_continue_without_it_unasked(make_node, tmp_path):
    (backup := tmp_path / "backup").mkdir()
    node = make_node({"backup.url": backup})
    with reverting(node):
        place_and_back_up(node, "01011111111")
    backup.rename(tmp_path / "unmounted")
    assert f"there is no backup at {backup}" in recover(node).stderr
    assert not (node.data / "shard-0" / "replaced").exists()
    (tmp_path / "unmounted").rename(backup)
    assert f"backup at {backup}. It may have more" in run("recover", "--data", node.data, "--set", "backup.url=").stdout
    assert "neither the directory nor the backup has" in recover(node, "--earlier-timeline").stderr
    assert "keeps: what the backup has" in recover(node).stdout
    assert orders_of(node.start()) == {"01011111111"}


def test_a_second_attempt_takes_the_better_source_unasked_only_if_that_loses_no_event(make_node, tmp_path):
    (backup := tmp_path / "backup").mkdir()
    node = make_node({"backup.url": backup})
    before, since = {"01011111111"}, {"01022222222"}

    def attempt(*options):
        said = run_ok("recover", "--data", node.data, "--yes", *options).stdout
        await_backup(node.start())
        orders = orders_of(node)
        node.stop()
        return said, orders

    with reverting(node):
        place_and_back_up(node, *before)
    assert attempt("--set", "backup.url=")[1] == set()
    shutil.copytree(backup, tmp_path / "without a new order")
    place_and_back_up(node.start(), *since)
    node.stop()
    said, orders = attempt()
    assert "add --earlier-timeline" in said and orders == since
    assert attempt("--earlier-timeline")[1] == before
    assert attempt("--earlier-timeline")[1] == since
    run_ok("restore", backup, "--dry-run")  # the last timeline has replaced all others

    shutil.rmtree(node.data)
    assert "from before that recovery" in recover(node, "--from", tmp_path / "without a new order").stdout
    node.settings["backup.url"] = ""
    assert orders_of(node.start()) == before


def test_a_recovery_does_not_undo_a_restore(make_node, tmp_path):
    node = make_node({"cluster.shards": 2})
    back_up(node, tmp_path / "restored")
    an_order_in_each_shard(node)
    back_up(node, tmp_path / "later")
    node.stop()
    shutil.rmtree(node.data)
    run_ok("restore", tmp_path / "restored", "--data", node.data)
    node.start().stop()
    said = run("recover", "--data", node.data, "--from", tmp_path / "later").stdout
    assert said.count("keeps: what this directory has") == 2 and "discarded" not in said
    (node.data / "shard-1" / "data.mdb").write_bytes(b"")
    assert "have been restored since" in recover(node, "--from", tmp_path / "later").stderr
    assert not list(node.data.glob("*/replaced"))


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
