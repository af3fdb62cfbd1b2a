"""Data that a released version has written, and left when it was killed: this one goes on with it."""

import json
import pathlib
import tarfile

import pytest

from crema import all_events, embedded, nothing_under_way, run

RELEASED = sorted((pathlib.Path(__file__).parent / "released").glob("*.tar.gz"))
FORMAT_8 = sorted((pathlib.Path(__file__).parent / "format_8").glob("*.tar.gz"))


@pytest.mark.parametrize("archive", RELEASED, ids=lambda path: path.name.removesuffix(".tar.gz"))
def test_data_of_a_released_version_are_read(make_node, archive):
    system = archive.name.removesuffix(".tar.gz").rsplit("-", 1)[1]
    node = make_node(system=system, started=False)
    with tarfile.open(archive) as files:
        files.extractall(node.directory)
    told_then = json.loads((node.data / "events.json").read_text())
    verified = run("verify", "--data", node.data, "--system", system)
    assert verified.returncode == 0, verified.stdout + verified.stderr
    node.start()
    assert all_events(node)[:len(told_then)] == told_then
    if system == "cafeteria":  # a finder that did not exist then
        nothing_under_way(node)
        waiting = embedded(node.get("/drinks/search/findByStatus?status=PaymentApproved"), "drinks")
        assert waiting == [drink for drink in embedded(node.get("/drinks"), "drinks") if drink["status"] == "PaymentApproved"] != []
    node.stop()
    verified = run("verify", "--data", node.data, "--system", system)
    assert verified.returncode == 0, verified.stdout + verified.stderr


@pytest.mark.parametrize("archive", FORMAT_8, ids=lambda path: path.name.removesuffix(".tar.gz"))
def test_one_restore_converts_data_of_the_previous_format(make_node, tmp_path, archive):
    system = archive.name.removesuffix(".tar.gz")
    with tarfile.open(archive) as files:
        files.extractall(tmp_path / "old")
    old = tmp_path / "old" / "data"
    refused = run("verify", "--data", old, "--system", system)
    assert refused.returncode != 0 and "convert it with 'crema restore'" in refused.stderr
    node = make_node(system=system, started=False)
    restored = run("restore", old, "--data", node.data)
    assert restored.returncode == 0, restored.stderr
    verified = run("verify", "--data", node.data, "--system", system)
    assert verified.returncode == 0, verified.stdout + verified.stderr
    told_then = json.loads((old / "events.json").read_text())
    node.start()
    assert all_events(node)[:len(told_then)] == told_then
