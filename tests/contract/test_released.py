"""Data that a released version has written, and left when it was killed: this one goes on with it."""

import json
import pathlib
import tarfile

import pytest

from crema import all_events, embedded, nothing_under_way, run

RELEASED = sorted((pathlib.Path(__file__).parent / "released").glob("*.tar.gz"))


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
