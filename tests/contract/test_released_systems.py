"""This version continues the unfinished work of a released version's cluster and microservices (docs/reference/compatibility.md).

released/unfinished.py describes the data. The nodes' clock is set to a minute after the kill, so the tests do not depend on today's date.
"""

import contextlib
import datetime
import json
import pathlib
import subprocess
import types

import pytest

from cluster import answered, back_up, from_all_shards, insist, place_with_key
from crema import all_events, all_rows, assert_invariants_hold, barrier, by_order, dead_letters, run_ok, wait_until
from erasure import answers_with
from losses import await_open_items, open_items
from released_systems import (
    ERASED_EMAIL,
    ERASED_PHONE,
    IMPORTED_PHONES,
    PROGRAM_OF,
    define_nodes,
    import_orders,
    payment_gateway,
)
from shifted_clock import ShiftedClock
from test_released import VERSIONS, without_additions

pytestmark = [pytest.mark.parametrize("source", ["killed", "backup"]), pytest.mark.parametrize("version", VERSIONS)]


def place_data(whole, layout, source, released, environment):
    if source == "killed":
        for name, node in whole.nodes.items():
            (released / "killed" / name).rename(node.data)
    elif layout == "cluster":
        key = f"--set=backup.keyFile={released / 'backup.key'}"
        run_ok("restore", released / "backup", "--data", whole.nodes["n1"].data, key, binary=PROGRAM_OF[layout], env=environment)
    else:
        split = ["--microservices", "drink+customercenter", "--set=cluster.reservedShardRanges=0"]
        run_ok("restore", released / "backup", "--data", released / "split", *split, env=environment)
        for restored in (released / "split").iterdir():
            restored.rename(whole.nodes[restored.name].data)


@contextlib.contextmanager
def reopened(directory, version, layout, source, settings):
    """Starts the nodes on the released data, and compares their responses. After the test's own work, it verifies all data."""
    archive = pathlib.Path(__file__).parent / "released" / f"{version}-{layout}.tar.gz"
    subprocess.run(["tar", "-xf", archive, "-C", directory], check=True)
    expected = json.loads((directory / "expected.json").read_text())
    clock = ShiftedClock(directory)
    clock.set(datetime.datetime.fromisoformat(expected["killedAt"]) + datetime.timedelta(minutes=1))
    with define_nodes(layout, directory / "nodes", {**settings, "runtime.clockSettleMs": 0}, clock.environment) as whole:
        place_data(whole, layout, source, directory, clock.environment)
        node = next(iter(whole.start().nodes.values()))
        barrier(node, may_be_blocked=True)
        assert without_additions(all_events(node)[: len(expected["events"])], expected["events"]) == expected["events"]
        rows = {path: answered(lambda path=path: node.get(path)).json() for path in expected["rows"]}
        assert without_additions(rows, expected["rows"]) == expected["rows"]

        yield types.SimpleNamespace(node=node, expected=expected, clock=clock)

        assert_invariants_hold(node)
        back_up(node, directory / "afterwards")
    for data in (directory / "afterwards", *(member.data for member in whole.nodes.values())):
        run_ok("verify", "--data", data, binary=PROGRAM_OF[layout], env=clock.environment)


def test_a_cluster_sends_its_waiting_call_and_fires_its_timers(tmp_path, version, source):
    with payment_gateway() as gateway, reopened(tmp_path, version, "cluster", source, {"gateway.url": gateway.url}) as old:
        node = old.node

        def points():
            barrier(node)
            return {row["email"]: row["points"] for _, row in all_rows(node, "subscriptions") if row["status"] == "Active"}

        if source == "backup":
            assert gateway.charges == []
            insist(node, "calls", "resume", "--service", "gateway")
        wait_until(lambda: gateway.charges, "the waiting call")
        assert points() == {"a@example.com": 18, "b@example.com": 18, "waiting@example.com": 18}
        assert all(charge == old.expected["call"] for charge in gateway.charges)
        assert answers_with(node, ERASED_EMAIL) == set()

        old.clock.set(old.clock.now() + datetime.timedelta(days=40))
        assert points() == {"a@example.com": 36, "b@example.com": 36, "waiting@example.com": 36}
        plan = all_rows(node, "plans")[0][0]
        body = {"email": "new@example.com", "planId": plan}
        assert answered(lambda: node.post("/subscriptions", json=body, headers={"Idempotency-Key": "new"})).status_code == 201
        assert points()["new@example.com"] == 18


def test_microservices_finish_their_messages_intents_and_import(tmp_path, version, source):
    with reopened(tmp_path, version, "microservices", source, {}) as old:
        node, orders = old.node, old.expected["orders"]
        assert len(by_order(node, "drinks", orders["waiting"])) == 1
        wait_until(lambda: from_all_shards(node, "/actuator/locks").json()["locks"] == [], "the end of the intents")
        assert answers_with(node, ERASED_PHONE, "01050000000") == set()  # the transaction of the intents has not committed

        (letter,) = dead_letters(node)
        assert by_order(node, "drinks", orders["dead"]) == []
        insist(node, "deadletters", "replay", letter["id"])
        barrier(node)
        assert len(by_order(node, "drinks", orders["dead"])) == 1

        assert list(await_open_items(node)) == [f"order/{orders['open']}"]
        insist(node, "losses", "write-off", "--all", "--reason", "The payment is lost.")
        assert open_items(node) == {}

        # The release kept only a sum of checksums, so the node can compare this line only after its migration.
        assert "differ" in import_orders(node, ["01070000009"]).stderr
        lines = (node.directory / "orders.jsonl").read_text().replace("01070000009", IMPORTED_PHONES[0])
        again = node.post("/actuator/imports/orders.jsonl/lines", data=lines, headers={"Content-Type": "application/octet-stream"})
        assert again.json() == {"imported": 0, "skipped": 1}
        corrected = [IMPORTED_PHONES[0], "01070000002", IMPORTED_PHONES[2]]
        assert import_orders(node, corrected).returncode == 0
        assert sorted(row["phoneNumber"] for _, row in all_rows(node, "orders") if row["productName"] == "tea") == corrected

        order = place_with_key(node, "01060000000")
        barrier(node)
        assert len(by_order(node, "drinks", order)) == 1
