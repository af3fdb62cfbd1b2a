"""More nodes than replicas: a node serves requests for shards that it does not hold, and replicas move as nodes join and leave."""

import itertools
import json
import re
import shutil

import pytest

from clients import Clients
from cluster import Cluster, answered, await_status, back_up, insist, place_with_key
from crema import all_events, all_rows, barrier, assert_invariants_hold, order_body, place, run, run_ok, set_status, total, wait_until

FIVE = ["n1", "n2", "n3", "n4", "n5"]
PHONES = [f"010{n:08}" for n in range(12)]


@pytest.fixture
def make_cluster(tmp_path):
    """The first `founders` of `names` bootstrap the cluster, and know only each other."""
    made = []

    def make(names, shards, replicas, founders=None):
        cluster = Cluster(tmp_path / "cluster", settings={"cluster.shards": shards, "cluster.replicas": replicas}, names=names)
        made.append(cluster)
        first = [cluster.nodes[name] for name in names[:founders]]
        for node in cluster.nodes.values():
            node.settings["cluster.join"] = ",".join(one.settings["cluster.listen"] for one in first)
        for node in first:
            node.launch()
        cluster.wait_for_members(names[:founders])
        return cluster
    yield make
    for cluster in made:
        cluster.end()


def on_disk(node):
    """The shards that the node has on disk."""
    return {int(shard.name.removeprefix("shard-")) for shard in node.data.glob("shard-*") if not (shard / "no-replica").exists()}


def await_shards(nodes, *shards):
    wait_until(lambda: [on_disk(node) for node in nodes] == list(shards), f"the nodes have the shards {shards}")


def remove(node, name):
    """Leadership is moving meanwhile, so an attempt that fails may still have removed it."""
    def is_removed():
        told = run("cluster", "remove", name, "--url", node.base)
        return told.returncode == 0 or "There is no node" in told.stderr
    wait_until(is_removed, f"the removal of {name}", pause_s=0.2)


def test_every_node_tells_the_same_also_one_that_has_no_data(make_cluster, make_node, tmp_path):
    cluster = make_cluster(FIVE[:4], shards=2, replicas=2)
    nodes = list(cluster.nodes.values())
    await_shards(nodes, {0}, {0, 1}, {1}, set())
    empty = nodes[-1]
    following = empty.lines("/events?follow=true")
    orders = [place_with_key(node, phone) for phone, node in zip(PHONES, itertools.cycle(nodes))]
    assert set_status(empty, f"/orders/{orders[0]}", "OrderCanceled").status_code == 200
    assert_invariants_hold(empty)

    def seen(node, path, **headers):
        answer = answered(lambda: node.get(path, headers={"Host": "localhost", **headers}))
        return answer.status_code, answer.headers.get("ETag"), answer.text if answer.ok else answer.json()["detail"]

    for path in ["/orders", "/orders?sort=phoneNumber,desc&page=1&size=5", f"/orders/{orders[0]}", f"/orders/{orders[0]}/events", "/orders/999",
                 "/orders/999/events", f"/drinks/search/findByOrderId?orderId={orders[1]}", "/payments?sort=nothing", "/events?type=Ordered"]:
        assert len({seen(node, path) for node in nodes}) == 1, path
    assert len({seen(node, "/orders", Accept="text/csv") for node in nodes}) == 1
    assert total(empty, "orders") == len(orders)
    happened = all_events(nodes[1])
    assert list(itertools.islice((json.loads(line) for line in following if line), len(happened))) == happened
    grouped = {}
    while len(grouped) < len(happened):
        batch = answered(lambda: empty.get("/events", params={"group": "billing", "waitMs": 20_000}))
        grouped.update((event["offset"], event) for event in map(json.loads, batch.text.splitlines()))
        answered(lambda: empty.post("/events/acknowledgements", json={"group": "billing", "receipt": batch.headers["Crema-Receipt"]}))
    assert all(event.pop("_traceparent").startswith(f"00-{event['traceId']}-") for event in grouped.values())
    assert [grouped[offset] for offset in sorted(grouped)] == happened
    stale = [answered(lambda: node.patch(f"/orders/{orders[1]}", json={"status": "OrderCanceled"}, headers={"If-Match": '"99"'})) for node in nodes]
    assert {(answer.status_code, answer.json()["detail"]) for answer in stale} == {(412, stale[1].json()["detail"])}

    shown = run("cluster", "status", "--url", empty.base).stdout
    assert re.search(r"^n2 +\S.* 0, 1 +(up|DOWN) for", shown, re.M) and re.search(r"^n4 +none ", shown, re.M), shown
    assert [m["replicas"] for m in await_status(empty)["nodes"]] == [[0], [0, 1], [1], []]

    back_up(empty, tmp_path / "backup")
    wait_until(lambda: not [file for node in nodes for file in node.data.glob("shard-*/lent/*")], "the leaders have deleted their copies")
    run_ok("verify", "--data", tmp_path / "backup")
    alone = make_node(started=False)
    run_ok("restore", tmp_path / "backup", "--data", alone.data, "--shards", 1)
    assert len(all_events(alone.start())) == len(happened)

    # One node's directory does not contain all shards.
    nodes[0].stop()
    assert "shard-1: on other nodes" in run("verify", "--data", nodes[0].data).stdout
    rejected = run("restore", nodes[0].data, "--data", tmp_path / "half")
    assert rejected.returncode != 0 and "shard-1 has no data" in rejected.stderr, rejected.stderr

    # Copying the missing shard from another node completes it.
    nodes[2].stop()
    cluster.end()
    shutil.rmtree(nodes[0].data / "shard-1")
    shutil.copytree(nodes[2].data / "shard-1", nodes[0].data / "shard-1")
    assert "needs a copy of that node's `log`" in run("recover", "--data", nodes[0].data).stdout
    shutil.copytree(nodes[2].data / "log", nodes[0].data / "shard-1" / "log")
    run_ok("recover", "--data", nodes[0].data, "--yes")
    nodes[0].start()
    assert total(nodes[0], "orders") == len(orders)
    for name in ("n2", "n3", "n4"):
        remove(nodes[0], name)
    cluster.wait_for_members(["n1"])


def test_replicas_move_while_orders_continue(make_cluster):
    cluster = make_cluster(FIVE, shards=4, replicas=3, founders=3)
    n1, n2, n3, n4, n5 = cluster.nodes.values()

    def customer(at, reads_at):
        """Retries only if a node asks for a retry."""
        numbers = itertools.count()

        def order():
            n = next(numbers)
            key = {"Idempotency-Key": f"{at.port}-{n}"}
            placed = answered(lambda: at.post("/orders", json=order_body(PHONES[n % len(PHONES)]), headers=key))
            assert placed.status_code == 201, placed.text
            made = placed.headers["Location"].removeprefix(at.base)
            for path in (made, "/orders?size=1"):
                found = answered(lambda: reads_at.get(path))
                assert found.status_code == 200, found.text
            assert found.json()["page"]["totalElements"] > n
            return made
        return order

    def have(*shards):
        await_shards(cluster.running(), *shards)

    with Clients(customer(n1, n3), customer(n3, n1)) as customers:
        n4.launch(), n5.launch()
        cluster.wait_for_members(FIVE)
        have({0, 3}, {0, 1}, {0, 1, 2}, {1, 2, 3}, {2, 3})
        insist(n1, "cluster", "drain", "n2")
        assert [m["replicas"] for m in await_status(n1)["nodes"] if m["node"] == "n2"] == [[]]
        have({0, 2, 3}, set(), {0, 1, 3}, {0, 1, 2}, {1, 2, 3})
        insist(n1, "cluster", "add", "n2")
        have({0, 3}, {0, 1}, {0, 1, 2}, {1, 2, 3}, {2, 3})
        n5.kill9()
        remove(n3, "n5")
        cluster.wait_for_members(FIVE[:4])
        have({0, 2, 3}, {0, 1, 3}, {0, 1, 2}, {1, 2, 3})
    assert {f"/orders/{row_id}" for row_id, _ in all_rows(n4, "orders")} == set(customers.results)
    assert_invariants_hold(n2)


def test_the_number_of_replicas_changes_by_restarting_one_node_after_the_other(make_cluster):
    cluster = make_cluster(FIVE[:4], shards=2, replicas=0)
    nodes, orders = list(cluster.nodes.values()), []
    for replicas, shards in [(3, [{0}, {0, 1}, {0, 1}, {1}]), (0, [{0, 1}] * 4)]:
        for node in nodes:
            node.settings["cluster.replicas"] = replicas
            node.restart()
            orders += [place(node, phone) for phone in PHONES[:4]]
        await_shards(nodes, *shards)
    assert sorted(row_id for row_id, _ in all_rows(nodes[0], "orders")) == sorted(orders)


def test_nodes_without_a_shard_do_not_begin_it_again(make_cluster):
    """cluster.join names only n1 and n2. They must not bootstrap a shard again just because they have no data for it."""
    cluster = make_cluster(FIVE[:3], shards=3, replicas=1, founders=2)
    n1, n2, n3 = nodes = cluster.nodes.values()
    orders = [place(n1, phone) for phone in PHONES]
    n3.launch()
    await_shards(nodes, {0}, {1}, {2})
    cluster.end()
    n1.settings.update({"runtime.requestTimeoutMs": 1000, "cluster.queryTimeoutMs": 1000})  # it gets only a read that must fail
    n1.launch()
    n2.launch()
    await_status(n1, lambda status: [shard["leader"] for shard in status["shards"][:2]] == ["n1", "n2"], "they lead what they have")
    assert n1.get("/orders").status_code == 503
    n1.await_ready()  # for the other shards
    assert await_status(n1)["shards"][2]["leader"] == ""
    n3.start()
    barrier(n2)  # all shards answer
    assert sorted(row_id for row_id, _ in all_rows(n2, "orders")) == sorted(orders)


def test_a_node_that_lost_its_disk_gets_its_shards_again(make_cluster):
    cluster = make_cluster(FIVE[:4], shards=2, replicas=3)
    n1, n2, _, n4 = cluster.nodes.values()
    orders = [place(n4, phone) for phone in PHONES]
    n1.kill9()
    shutil.rmtree(n1.data)
    n1.start()
    assert on_disk(n1) == {0}
    cluster.wait_for_members(cluster.nodes)
    n2.kill9()  # so that n1 is needed
    answered(lambda: n1.get("/orders"))  # all shards have a leader again
    orders += [place(n1, phone) for phone in PHONES]
    assert sorted(row_id for row_id, _ in all_rows(n1, "orders")) == sorted(orders)
