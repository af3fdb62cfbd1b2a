"""Given a damaged data directory or an invalid target point, offline commands exit with a helpful message."""

import json
import os
import re
import shutil

import pytest

from crema import Node, await_path, barrier, place, run, run_ok, total
from erasure import unpack


@pytest.fixture(scope="module")
def data(tmp_path_factory):
    """The directory of a node that took some orders and was stopped."""
    node = Node(tmp_path_factory.mktemp("offline"))
    node.start()
    for _ in range(60):
        place(node)
    barrier(node)
    assert node.post("/actuator/backup", json={"directory": str(node.data.parent / "backup")}).status_code == 200
    node.stop()
    return node.data


@pytest.fixture
def cut(data, tmp_path):
    """The data file of a backup, truncated to 80 %. Removing only the last pages might lose nothing, because they may be free."""
    copy = tmp_path / "cut"
    unpack(data.parent / "backup", copy)
    file = copy / "shard-0" / "data.mdb"
    os.truncate(file, file.stat().st_size * 80 // 100)
    return copy


def test_verify_of_a_cut_file_names_the_places(cut):
    said = run("verify", "--data", cut)
    assert said.returncode == 1, said.stderr
    assert re.search(r"^shard-0: FAULT: Page \d+ of .* is beyond the end of the file, which was truncated\.$", said.stdout, re.MULTILINE), said.stdout
    assert "nothing else was checked" in said.stdout and "crema recover" in said.stdout
    assert "clean" not in said.stdout


def test_verify_of_a_cut_file_as_json(cut):
    said = run("verify", "--data", cut, "--json")
    assert said.returncode == 1, said.stderr
    report = json.loads(said.stdout)
    assert report["clean"] is False and report["readable"] is False
    assert report["faultsTotal"] >= len(report["faults"]) >= 1
    assert report["faults"][0].startswith("Page ") and "crema recover" in report["advice"]


def test_verify_of_a_cut_file_that_is_to_be_repaired_writes_nothing(cut):
    before = (cut / "shard-0" / "data.mdb").read_bytes()
    said = run("verify", "--rebuild-views", "--data", cut)
    assert said.returncode == 1 and "FAULT: Page " in said.stdout, said.stderr
    assert (cut / "shard-0" / "data.mdb").read_bytes() == before


def test_verify_of_a_whole_directory_as_json(data):
    report = json.loads(run("verify", "--data", data, "--json").stdout)
    assert report["clean"] is True and report["readable"] is True
    assert report["faultsTotal"] == 0 and report["faults"] == [] and report["advice"] == ""
    assert report["records"] >= 240


@pytest.mark.parametrize("per_mille", [1, 100, 300, 500, 700, 900])
def test_a_file_cut_anywhere_ends_with_a_word(data, tmp_path, per_mille):
    copy, to = tmp_path / "copy", tmp_path / "to"
    unpack(data.parent / "backup", copy)
    os.truncate(copy / "shard-0" / "data.mdb", (copy / "shard-0" / "data.mdb").stat().st_size * per_mille // 1000)
    verified = run("verify", "--data", copy)
    assert verified.returncode == 1
    assert verified.stdout.startswith("shard-0: FAULT: Page ") or verified.stderr.startswith("crema: "), (verified.stdout, verified.stderr)
    restored = run("restore", copy, "--data", to)
    if "rebuilds everything else" in verified.stdout:
        assert restored.returncode == 0 and run("verify", "--data", to).returncode == 0, restored.stderr
    else:
        assert restored.returncode == 1 and restored.stderr.startswith("crema: "), restored.stderr
        assert not to.exists()


def test_a_target_that_is_not_in_the_journal_is_rejected_with_the_range(data, tmp_path):
    last = json.loads(run("verify", "--data", data, "--json").stdout)["lastOffset"]
    for target in ("99999999", "0"):
        said = run("restore", data, "--data", tmp_path / "to", "--to", target)
        assert said.returncode == 1
        assert f"--to {target} is not an event of this journal: offsets are from 1 to {last}" in said.stderr
    assert not (tmp_path / "to").exists()


def test_a_number_of_seconds_is_told_how_a_time_is_written(data, tmp_path):
    said = run("restore", data, "--data", tmp_path / "to", "--to", "1614225600")
    assert said.returncode == 1
    assert "a time is written as 2021-02-25T04:00:00.000" in said.stderr
    assert not (tmp_path / "to").exists()


def test_a_time_outside_the_journal_is_rejected_with_the_range(data, tmp_path):
    for target, why in (("2001-02-25T04:00:00Z", "is before the first record"), ("2999-02-25T04:00:00Z", "is in the future")):
        said = run("restore", data, "--data", tmp_path / "to", "--to", target)
        assert said.returncode == 1
        assert why in said.stderr and re.search(r"the records are from 20\S+ to 20\S+", said.stderr), said.stderr
    assert not (tmp_path / "to").exists()


def test_a_dry_run_says_what_a_restore_does_and_writes_nothing(data, tmp_path):
    to = tmp_path / "to"
    before = sorted(p.name for p in data.iterdir())
    planned = run("restore", data, "--data", to, "--to", "1", "--dry-run")  # the first order, whose transaction is restored whole
    assert planned.returncode == 0, planned.stderr
    assert planned.stdout.startswith("would restore ") and "the last event kept is 3," in planned.stdout
    assert not to.exists()
    assert sorted(p.name for p in data.iterdir()) == before
    done = run("restore", data, "--data", to, "--to", "1")
    assert done.returncode == 0, done.stderr
    assert done.stdout.split(": ", 1)[1] == planned.stdout.removeprefix("would restore ")
    assert run("verify", "--data", to).returncode == 0


def test_what_is_derived_and_damaged_is_made_anew_by_a_restore(data, tmp_path):
    """Overwrites each page in turn. If the report says that the journal is readable, a restore recovers everything."""
    whole = (data / "shard-0" / "data.mdb").read_bytes().rstrip(b"\0")
    tried = restored = 0
    for page in range(2, len(whole) // 4096, 5):
        copy = tmp_path / f"page{page}"
        shutil.copytree(data, copy)
        with open(copy / "shard-0" / "data.mdb", "r+b") as file:
            file.seek(page * 4096)
            file.write(bytes(4096))
        report = json.loads(run("verify", "--data", copy, "--json").stdout)
        tried += 1
        if not report["clean"] and "rebuilds everything else" in report["advice"]:
            to = tmp_path / f"to{page}"
            said = run("restore", copy, "--data", to)
            assert said.returncode == 0, said.stderr
            assert run("verify", "--data", to).returncode == 0
            restored += 1
        shutil.rmtree(copy)
        if restored == 3:
            break
    assert restored > 0, tried


def test_a_killed_node_is_restored_and_its_views_are_rebuilt_with_all_of_its_log(make_node):
    node, restored = make_node(), make_node(started=False)
    for _ in range(5):
        place(node)
    node.kill9()
    run_ok("restore", node.data, "--data", restored.data)
    assert [entry.name for entry in restored.data.rglob("log")] == []
    assert total(restored.start(), "orders") == 5
    run_ok("verify", "--rebuild-views", "--data", node.data)
    place(node.start())  # its old stream is still in the log
    node.kill9()
    assert total(node.start(), "orders") == 6


def test_a_damaged_log_is_rejected_and_replaced_only_when_told_to(tmp_path):
    node = Node(tmp_path)
    node.start()
    orders = [place(node) for _ in range(40)]
    barrier(node)
    timeline = node.get("/events?from=end").headers["Crema-Timeline"]
    node.kill9()
    segment = node.data / "log" / "0000000000000001.log"
    sound = segment.read_bytes()
    spoilt = bytearray(sound)
    half = sound[:len(sound.rstrip(b"\0")) // 2]
    spoilt[len(half.rstrip(b"\0")) - 1] ^= 1  # no checksum covers the zeros between two entries
    segment.write_bytes(spoilt)

    place_of_it = re.compile(re.escape(f"segment {segment} at offset ") + r"\d+")
    for error in (node.startup_error(), run("verify", "--data", node.data).stderr):
        assert place_of_it.search(error) and "'crema recover'" in error, error
    before = sorted(node.data.rglob("*"))
    said = run("recover", "--data", node.data)
    assert said.returncode == 1 and place_of_it.search(said.stdout) and "--yes" in said.stdout, said
    assert re.search(r"this directory: up to offset \d+, of 2", said.stdout)
    assert re.search(r"loses: the damaged commit, and \d+ later commits", said.stdout)
    assert segment.read_bytes() == spoilt and sorted(node.data.rglob("*")) == before

    said = run("recover", "--yes", "--data", node.data)
    assert said.returncode == 0 and str(node.data / "shard-0" / "replaced") in said.stdout, said
    assert (node.data / "shard-0" / "replaced" / "log" / segment.name).read_bytes() == spoilt
    assert "clean" in run("verify", "--data", node.data).stdout
    node.start()
    kept = node.get("/orders").json()["page"]["totalElements"]
    assert 0 < kept < len(orders)
    assert node.get(f"/events?from={timeline}-1").status_code == 410
    assert place(node) > orders[kept - 1]
    node.stop()


def test_a_log_that_lost_all_its_entries_is_not_taken_for_a_new_one(tmp_path):
    node = Node(tmp_path)
    node.start()
    place(node)
    await_path(node.data / "log" / "0000000000000002.log")  # the segment that is made ahead
    node.kill9()
    (node.data / "log" / "0000000000000001.log").unlink()
    assert "0000000000000002.log at offset 0, which has no entry" in node.startup_error()
    said = run("recover", "--data", node.data)
    # A flush runs in the background after the start, so the data file may or may not have the shard's first commits. The command offers to
    # keep such commits, and names the loss. If there is nothing to keep, the command asks for a backup.
    names_the_loss = "loses: any later commits that cannot be read from the log" in said.stdout and "--yes" in said.stdout
    assert said.returncode != 0 and (names_the_loss or "give a backup with --from" in said.stderr), said
