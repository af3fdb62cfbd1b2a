"""Continuous backup to a directory and to a bucket: a restore needs nothing else, and a failing store stops no order."""

import datetime
import re
import shutil
import signal

import pytest

from cluster import Cluster, await_backups, place_with_key
from crema import all_rows, await_backup, backup_health, barrier, assert_invariants_hold, place, run, run_ok, wait_until
from erasure import SMALL_FILES, files_with, forget
from lost_changes import reverting
from s3 import KEY, SERVERS, put, s3_server


@pytest.fixture
def directory(tmp_path_factory):
    return tmp_path_factory.mktemp("backup")


@pytest.fixture
def restored_orders(make_node):
    def restore(url, *options):
        node = make_node(started=False)
        said = run("restore", url, "--data", node.data, *options)
        assert said.returncode == 0 and "the backup has the changes up to 20" in said.stdout, said.stdout + said.stderr
        assert run("verify", "--data", node.data).returncode == 0
        assert_invariants_hold(node.start())
        return {row_id for row_id, _ in all_rows(node, "orders")}
    return restore


def await_error(node, words):
    wait_until(lambda: words in backup_health(node)["errors"], f"the backup's error '{words}'")


def timelines_in(directory):
    return [path for path in directory.iterdir() if path.is_dir()]


@pytest.mark.parametrize("shards", [1, 3])
def test_an_empty_node_restores_its_backup_when_it_starts(make_node, directory, shards):
    node, orders = make_node({"backup.url": directory, "cluster.shards": shards}), set()
    for loss in range(2):
        orders |= {place(node, f"010{loss}{n:07}") for n in range(3)}
        await_backup(node)
        node.kill9()
        shutil.rmtree(node.data)
        assert_invariants_hold(node.start())
        assert {row_id for row_id, _ in all_rows(node, "orders")} == orders and len(orders) == 3 * (loss + 1)
    assert not (node.data / ".restore").exists()


def test_idle_shards_do_not_make_a_backup_look_older_than_it_is(make_node, directory, tmp_path):
    node = make_node({"backup.url": directory, "cluster.shards": 3})
    place(node)
    await_backup(node)
    before_order = datetime.datetime.now(datetime.timezone.utc).strftime("%Y-%m-%dT%H:%M:%S.%f")[:-3]
    place(node)
    barrier(node)
    await_backup(node)
    node.kill9()
    said = run("restore", directory, "--data", tmp_path / "restored")
    assert re.search(r"has the changes up to (\S+)Z", said.stdout)[1] >= before_order
    assert "replay" not in said.stdout + said.stderr


def test_an_empty_node_does_not_start_without_its_store(make_node, directory):
    said = make_node({"backup.url": directory / "unmounted"}, started=False).startup_error()
    assert "create or mount it" in said and "backup.autoRestore=false" in said


def test_a_key_encrypts_the_backup_and_can_be_rotated(make_node, directory, tmp_path, restored_orders):
    keys, old, new = tmp_path / "keys", "01" * 32, "ab" * 32
    keys.write_text(old[1:])
    node = make_node({"backup.url": directory, "backup.keyFile": keys}, started=False)
    assert "openssl rand -hex 32" in run("serve", "--data", node.data, f"--set=backup.url={directory}", f"--set=backup.keyFile={keys}").stderr
    orders = set()
    for lines in ([old], [new, old]):
        keys.write_text("\n".join(lines) + "\n")
        orders.add(place(node.start(), "01098765432"))
        await_backup(node)
        node.stop()
    assert files_with(node.data, "98765432") and not files_with(directory, "98765432")
    assert restored_orders(directory, f"--set=backup.keyFile={keys}") == orders
    assert "set backup.keyFile" in run("restore", directory, "--dry-run").stderr
    keys.write_text(new)
    assert "No key in backup.keyFile decrypts" in run("restore", directory, "--dry-run", f"--set=backup.keyFile={keys}").stderr


def test_one_base_backup_lasts_through_restarts_and_restores_any_time(make_node, directory, restored_orders):
    node = make_node({"backup.url": directory})
    first = place(node)
    barrier(node)
    await_backup(node)
    then = datetime.datetime.now(datetime.timezone.utc).isoformat(timespec="milliseconds")
    node.restart()
    second = place(node)
    node.kill9()
    third = place(node.start())
    node.stop()
    shutil.rmtree(node.data)
    assert len(list(directory.glob("*/shard-0/bases/*-*"))) == 1
    assert restored_orders(directory) == {first, second, third}
    assert restored_orders(directory, "--to", then) == {first}
    assert run("verify", "--data", directory).returncode == 0
    end = re.search(r"changes up to (\S+)", run("restore", directory, "--dry-run").stdout)[1]
    assert restored_orders(directory, "--to", end) == {first, second, third}


def test_a_node_that_starts_without_its_store_claims_no_age(make_node, directory):
    node = make_node({"backup.url": directory / "unmounted", "backup.autoRestore": "false"})
    place(node)
    await_error(node, "create or mount it")
    assert "ageMs" not in backup_health(node)
    assert backup_health(node)["status"] == "DEGRADED"
    (directory / "unmounted").mkdir()
    await_backup(node)


@pytest.mark.parametrize("options", [(), ("--replay",)], ids=["copy", "replay"])
def test_a_restored_node_takes_over_the_place_and_its_ancestor_gets_its_erasures(make_node, directory, restored_orders, options):
    node = make_node({"backup.url": directory, **SMALL_FILES})
    first = place(node, "01098765432")
    await_backup(node)
    node.kill9()
    [ancestor] = timelines_in(directory)
    assert "not empty" in run("restore", directory, "--data", node.data).stderr
    shutil.rmtree(node.data)
    assert run("restore", directory, "--data", node.data, *options).returncode == 0
    second = place(node.start())
    await_backup(node)
    forget(node, "phoneNumber=01098765432")
    node.stop()
    assert restored_orders(directory) == {first, second}
    assert "erasures to repeat: 1" in run("restore", ancestor, "--dry-run").stdout


def test_two_nodes_at_one_place_keep_their_backups_apart(make_node, directory, restored_orders):
    for count in (1, 2):
        node = make_node({"backup.url": directory, "backup.autoRestore": "false"})
        for _ in range(count):
            place(node)
        if count == 1:
            await_backup(node)
        else:
            await_error(node, "several timelines")
        node.stop()
    assert "several timelines" in run("restore", directory, "--dry-run").stderr
    assert sorted(len(restored_orders(timeline)) for timeline in timelines_in(directory)) == [1, 2]
    assert "several timelines" in make_node({"backup.url": directory}, started=False).startup_error()


def test_an_idle_node_keeps_its_backup_against_a_trial_restore_and_an_empty_node(make_node, directory, restored_orders):
    node, trial = make_node({"backup.url": directory}), make_node({"backup.url": directory}, started=False)
    orders = {place(node)}
    barrier(node)
    await_backup(node)
    assert "another node still writes" in make_node({"backup.url": directory}, started=False).startup_error()
    run_ok("restore", directory, "--data", trial.data)
    place(trial.start())
    await_error(trial, "is not backed up")
    assert backup_health(trial)["status"] == "DEGRADED"
    await_backup(node)
    node.stop()
    place(trial.restart())
    await_error(trial, "is not backed up")
    assert list(directory.rglob(re.search(r"is the writer (\w+)", backup_health(trial)["errors"])[1] + "-*"))
    assert restored_orders(directory) == orders


def test_an_original_that_returns_after_a_trial_restore_names_the_timeline_to_remove(make_node, directory, restored_orders):
    node, trial = make_node({"backup.url": directory}), make_node({"backup.url": directory}, started=False)
    orders = {place(node)}
    await_backup(node)
    node.stop()
    run_ok("restore", directory, "--data", trial.data)
    place(trial.start())
    await_backup(trial)
    trial.stop()
    await_error(node.start(), "several timelines")
    shutil.rmtree(directory / re.search(r"move /(\w+)/", backup_health(node)["errors"])[1])
    await_backup(node)
    assert restored_orders(directory) == orders


def test_a_restore_does_not_choose_between_copies_of_a_data_directory(make_node, directory, restored_orders):
    node, clone = make_node({"backup.url": directory}), make_node({"backup.url": directory}, started=False)
    await_backup(node)
    node.stop()
    shutil.copytree(node.data, clone.data, dirs_exist_ok=True)
    orders = {place(node.start()), place(node)}
    node.stop()
    place(clone.start())
    await_error(clone, "copied or reverted")
    assert backup_health(clone)["status"] == "DEGRADED"
    clone.stop()
    wrong = re.search(r"conflicts/(\w+)-", run("restore", directory, "--dry-run").stderr)[1]
    [timeline] = timelines_in(directory)
    assert restored_orders(timeline) == orders
    for path in list(directory.rglob(f"*{wrong}*")):
        path.unlink()
    assert restored_orders(directory) == orders


def test_an_erasure_makes_no_gap_and_every_restore_forgets(make_node, directory, tmp_path):
    node = make_node({"backup.url": directory, **SMALL_FILES})
    place(node, "01098765432")
    barrier(node)
    await_backup(node)
    before = set(directory.glob("*/*/commits/*-*"))
    forget(node, "phoneNumber=01098765432")
    place(node, "01011112222")
    node.stop()
    assert len(list(directory.glob("*/shard-0/bases/*-*"))) == 1
    for name in ("whole", "truncated"):
        run_ok("restore", directory, "--data", tmp_path / name, "--set", f"data.logSegmentBytes={1 << 20}")
        assert not files_with(tmp_path / name, "98765432") and bool(files_with(tmp_path / name, "11112222")) == (name == "whole")
        for later in set(directory.glob("*/*/commits/*-*")) - before:
            later.unlink()


def test_shards_continue_their_backups_after_a_failover(tmp_path, directory, restored_orders):
    with Cluster(tmp_path / "cluster", settings={"cluster.shards": 3, "backup.url": directory}) as cluster:
        n1, n2, _ = cluster.start().nodes.values()
        orders = {place_with_key(n2, f"010{n:08}") for n in range(6)}
        await_backups(cluster)
        n1.kill9()
        orders |= {place_with_key(n2, f"010{n:08}") for n in range(6)}
        barrier(n2)
        await_backups(cluster)
    assert restored_orders(directory, "--shards", 1) == orders


@pytest.mark.parametrize("program", SERVERS)
def test_a_bucket_that_hangs_or_rejects_stops_no_order(make_node, directory, restored_orders, program):
    with s3_server(program, directory) as (server, settings):
        node = make_node({**settings, "backup.url": "s3://bucket/a/b"})
        orders = {place(node)}
        await_backup(node)
        server.send_signal(signal.SIGSTOP)
        wait_until(lambda: orders.add(place(node)) or backup_health(node)["ageMs"] > 2000, "a growing age")
        server.send_signal(signal.SIGCONT)
        key = (directory / "key").read_text()
        (directory / "key").write_text("tester:wrong")
        orders.add(place(node))
        await_error(node, "check the credentials")
        orders.add(place(node))
        (directory / "key").write_text(key)
        node.kill9()
        await_backup(node.start())
        assert put(settings["backup.s3.endpoint"] + "/bucket/a/b/-[1-1000]")  # fills the first page of a listing
        assert restored_orders("s3://bucket/a/b", *(f"--set={name}={value}" for name, value in settings.items())) == orders
        assert "backup.url" in run("backup", "s3://bucket/x", "--url", node.base).stderr


@pytest.mark.parametrize("program", SERVERS)
def test_recover_finds_the_bucket_without_settings_and_the_directory_has_no_secret(make_node, directory, tmp_path, program):
    (tmp_path / "key").write_text("ab" * 32)
    with s3_server(program, directory) as (_, settings):
        node = make_node({**settings, "backup.url": "s3://bucket/live", "backup.keyFile": tmp_path / "key", "cluster.shards": 2})
        with reverting(node):
            order = place(node)
            await_backup(node)
        assert not files_with(node.data, KEY.split(":")[1]) and not files_with(node.data, "ab" * 32)
        said = run_ok("recover", "--data", node.data, "--yes").stdout
        assert "backup at s3://bucket/live" in said and "keeps: what the backup has" in said
        assert node.start().get(f"/orders/{order}").ok
        await_backup(node)


def test_a_single_backup_is_encrypted_and_a_node_restores_it_by_starting(make_node, tmp_path):
    (tmp_path / "key").write_text("ab" * 32)
    backup, key = tmp_path / "single", {"backup.keyFile": tmp_path / "key"}
    node = make_node(key)
    order = place(node)
    assert run("backup", backup, "--url", node.base).returncode == 0
    assert "is not empty" in run("backup", backup, "--url", node.base).stderr
    node.stop()
    assert "backup.keyFile" in run("verify", "--data", backup).stderr
    assert "clean: " in run("verify", "--data", backup, "--set", f"backup.keyFile={tmp_path / 'key'}").stdout
    assert make_node({**key, "backup.url": backup}).get(f"/orders/{order}").ok
