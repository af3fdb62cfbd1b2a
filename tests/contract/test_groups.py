"""Consumer groups over HTTP: GET /events?group=, and their management endpoints."""

import concurrent.futures
import json
import socket

import pytest

from cluster import Cluster, answered, back_up, leader_of_three_shards
from crema import all_events, await_metric, barrier, place, run, run_ok, wait_until


def take(node, group, **parameters):
    """Returns a batch of order events, and its receipt. Waits out a leader change."""
    answer = answered(lambda: node.get("/events", params={"group": group, "context": "order", **parameters}))
    assert answer.ok, answer.text
    assert answer.headers["Cache-Control"] == "no-store" and answer.headers["Content-Type"] == "application/x-ndjson"
    events = [json.loads(line) for line in answer.text.splitlines()]
    assert all(event.pop("_traceparent").startswith(f"00-{event['traceId']}-") for event in events)
    return events, answer.headers.get("Crema-Receipt")


def acknowledge(node, group, receipt):
    return answered(lambda: node.post("/events/acknowledgements", json={"group": group, "receipt": receipt})).status_code


def read_to_the_end(node, group, **parameters):
    seen = []
    while (batch := take(node, group, **parameters))[1]:
        seen += batch[0]
        assert acknowledge(node, group, batch[1]) == 204
    return seen


def ids(events):
    return sorted(event["id"] for event in events)


@pytest.mark.every_layout
def test_a_group_gets_each_event_once_from_any_node(node, phone):
    for _ in range(20):
        place(node, phone)
    barrier(node)
    assert sorted(read_to_the_end(node, "billing", size=2), key=lambda event: event["offset"]) == all_events(node, context="order")


@pytest.mark.parametrize("query, field", [("group=", "group"), ("group=%ff", "group"), ("group=" + "g" * 256, "group"), ("group=g&from=1", "from"),
                                          ("group=g&size=0", "size"), ("group=g&size=1001", "size"), ("group=g&waitMs=30001", "waitMs"),
                                          ("group=g&context=tea", "context"), ("size=1", "size")])
def test_a_wrong_parameter_is_named(node, query, field):
    answer = node.get("/events?" + query)
    assert answer.status_code == 400 and answer.json()["detail"].startswith(field + ":")


@pytest.mark.every_layout
def test_five_readers_share_the_work(make_node):
    node = make_node()
    for _ in range(60):
        place(node)
    barrier(node)
    with concurrent.futures.ThreadPoolExecutor(5) as pool:
        shares = pool.map(lambda _: read_to_the_end(node, "billing", context=None, size=3), range(5))
        assert sorted((event for share in shares for event in share), key=lambda event: event["offset"]) == all_events(node)


def test_a_partition_has_one_reader_until_it_acknowledges(make_node):
    node = make_node()
    for _ in range(9):
        place(node)
    assert node.request("HEAD", "/events?group=billing&context=order").status_code == 200  # and claims no batch
    receipts = {events[0]["id"]: receipt for events, receipt in (take(node, "billing", size=1, member="till") for _ in range(8))}
    assert sorted(receipts) == list(range(1, 9)) and take(node, "billing") == ([], None)
    [group] = node.get("/actuator/groups").json()
    assert (group["lag"], group["members"]) == (9, [{"id": "till", "protocol": "http"}])
    await_metric(node, "crema_feed_lag_events 9")
    assert node.delete("/actuator/groups/billing", headers=node.as_manager).status_code == 409
    assert acknowledge(node, "billing", receipts[1]) == 204
    events, receipt = take(node, "billing")
    assert ids(events) == [9]
    assert acknowledge(node, "billing", receipts[1]) == 204 and take(node, "billing") == ([], None)  # a repeat releases no claim
    assert acknowledge(node, "another", receipt) == 409
    assert acknowledge(node, "billing", receipt + "x") == acknowledge(node, "", receipt) == 422


@pytest.mark.every_layout
def test_a_batch_that_nobody_acknowledges_comes_again(make_node):
    node = make_node({"feed.ackTimeoutMs": 200})
    place(node)
    events, _ = take(node, "billing")
    assert take(node, "billing", waitMs=30000, size=1000)[0] == events != []


def test_a_reader_that_leaves_any_node_while_it_waits_keeps_no_partition(tmp_path, request):
    cluster = Cluster(tmp_path, settings={"feed.ackTimeoutMs": 3_600_000})
    request.addfinalizer(cluster.end)
    for node in cluster.start().nodes.values():
        read_to_the_end(node, "billing")
        with node.connect() as left:
            left.sendall(b"GET /events?group=billing&context=order&waitMs=30000 HTTP/1.1\r\nHost: localhost\r\n\r\n")
            left.shutdown(socket.SHUT_WR)
            order_id = place(node)
            assert b"Crema-Receipt" not in left.makefile("rb").read()
        events, receipt = wait_until(lambda: (batch := take(node, "billing", waitMs=5000))[1] and batch, "the batch that nobody got")
        assert ids(events) == [order_id] and acknowledge(node, "billing", receipt) == 204


def test_an_offset_is_reported_as_committed_only_when_it_is_durable(make_node):
    node = make_node({"faults.enabled": "true", "http.managementToken": "secret"})

    def committed():
        groups = answered(lambda: node.get("/actuator/groups", headers=node.as_manager)).json()
        return sum(partition.get("committed", 0) for group in groups for partition in group["partitions"])

    place(node)
    barrier(node)
    _, receipt = take(node, "billing")
    slow_disk = {"target": "journal", "kind": "slow", "delayMinMs": 500, "delayMaxMs": 500}
    assert node.post("/actuator/faults", json=slow_disk, headers=node.as_manager).status_code == 201
    with concurrent.futures.ThreadPoolExecutor() as pool:
        pool.submit(acknowledge, node, "billing", receipt)  # the kill may interrupt it
        wait_until(committed, "the commit")
        node.kill9()
    node.start()
    assert committed() == 1


def test_places_and_receipts_outlive_a_kill_and_a_deleted_group_begins_anew(make_node):
    node = make_node({"feed.groupsMax": 1})
    place(node)
    assert ids(read_to_the_end(node, "billing")) == [1]
    place(node)
    _, receipt = take(node, "billing")
    node.kill9()
    node.start()
    assert acknowledge(node, "billing", receipt) == 204 and take(node, "billing") == ([], None)
    assert "too many consumer groups" in node.get("/events?group=another").json()["detail"]
    assert [node.delete("/actuator/groups/billing", headers=node.as_manager).status_code for _ in range(2)] == [204, 404]
    node.restart()
    assert ids(read_to_the_end(node, "billing")) == [1, 2]


def test_a_restore_keeps_the_places_of_groups(make_node):
    node = make_node()
    place(node)
    place(node)
    read_to_the_end(node, "billing")
    place(node)
    _, receipt = take(node, "billing")
    first = all_events(node, context="order")[0]["offset"]
    node.stop()
    assert run("verify", "--data", node.data).returncode == 0
    for more, expected in [([], [3]), (["--to", first], [])]:
        restored = make_node(started=False)
        run_ok("restore", node.data, "--data", restored.data, *more)
        assert acknowledge(restored.start(), "billing", receipt) == 410
        assert ids(read_to_the_end(restored, "billing")) == expected


def test_a_group_goes_on_at_the_same_events_in_another_number_of_shards(make_node, tmp_path):
    with leader_of_three_shards(tmp_path / "three", {}) as node:
        for n in range(12):
            place(node, f"010{n:08}")
        assert len(read_to_the_end(node, "billing")) == 12
        unread = sorted(place(node, f"010{n:08}") for n in range(6))
        back_up(node, tmp_path / "backup")
    restored = make_node(started=False)
    planned, done = (run("restore", tmp_path / "backup", "--data", restored.data, "--shards", 1, *more) for more in (["--dry-run"], []))
    assert "not kept: the timeline" in done.stdout and planned.stdout.split("would restore ")[1] in done.stdout
    assert ids(read_to_the_end(restored.start(), "billing")) == unread
