"""This version can use the data of each released version (docs/reference/compatibility.md). released/make.py writes the archives."""

import json
import pathlib
import subprocess

import pytest

from crema import all_events, barrier, embedded, run_ok
from samples import SYSTEMS

VERSIONS = ["0.1"]
pytestmark = [pytest.mark.parametrize("system", SYSTEMS), pytest.mark.parametrize("version", VERSIONS)]


@pytest.fixture
def released(tmp_path, version, system):
    subprocess.run(["tar", "-xf", pathlib.Path(__file__).parent / "released" / f"{version}-{system}.tar.gz", "-C", tmp_path], check=True)
    return tmp_path


def offline(node, *arguments):
    run_ok(*arguments, "--data", node.data, "--system", node.system)


def without_additions(now, then):
    """A later version may add fields to a response."""
    if isinstance(now, dict) and isinstance(then, dict):
        return {name: without_additions(now[name], then[name]) for name in now.keys() & then.keys()}
    if isinstance(now, list) and isinstance(then, list) and len(now) == len(then):
        return list(map(without_additions, now, then))
    return now


def expected(released, part):
    return json.loads((released / "expected.json").read_text())[part]


def check_rows(node, released):
    barrier(node)  # a changed view is rebuilt
    for collection, rows in expected(released, "rows").items():
        assert without_additions(embedded(node.get(f"/{collection}"), collection), rows) == rows, collection


def test_a_data_directory_serves_the_same_events_and_rows(make_node, released, system):
    node = make_node(system=system, started=False)
    (released / "killed").rename(node.data)
    offline(node, "verify")
    node.start()
    events = expected(released, "events")
    assert without_additions(all_events(node)[:len(events)], events) == events
    check_rows(node, released)
    path, body = [(path, body) for method, path, body in SYSTEMS[system].requests if method == "POST"][0 if system == "hotel" else -1]
    assert node.post(path, json=body).status_code == 201
    node.stop()
    offline(node, "verify")


def test_a_backup_is_restored(make_node, released, system):
    node = make_node(system=system, started=False)
    offline(node, "restore", released / "backup")
    check_rows(node.start(), released)


def test_the_journals_of_three_shards_are_replayed(make_node, released, system):
    node = make_node(system=system, started=False)
    offline(node, "restore", released / "shards", "--shards", 1)
    check_rows(node.start(), released)
