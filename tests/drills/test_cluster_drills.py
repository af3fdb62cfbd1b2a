"""A three-node cluster: any node serves requests, and any node may fail."""

import concurrent.futures
import os
import shutil
import threading
import time
import uuid

import pytest
import requests

from clients import Clients
from cluster import BalancedCluster, Cluster, answered, await_status, back_up, from_all_shards, insist, place_with_key, transfer_leadership
from crema import DEADLINE_S, await_log, drink_of, mypages, order_body, place, run, run_ok, total, wait_until


@pytest.fixture
def cluster(tmp_path):
    made = Cluster(tmp_path)
    yield made.start()
    made.end()


def test_any_node_answers_and_sees_what_was_answered_before(cluster, phone):
    nodes = list(cluster.nodes.values())
    for count, node in enumerate(nodes * 5, start=1):
        order_id = place_with_key(node, phone)
        for other in nodes:
            assert other.get(f"/orders/{order_id}").json()["phoneNumber"] == phone
            assert total(other, "orders") == count
    drink_of(nodes[1], order_id)
    for node in nodes:
        assert len(mypages(node, phone)) == count
    told = run("cluster", "status", "--url", nodes[2].base).stdout
    assert "led by" in told and "follower" in told and "(asked)" in told


def test_a_stopped_context_stays_stopped_under_the_next_leader(cluster):
    leader, (other, _) = cluster.leader_and_followers()
    leader.context("payment").stop()
    leader.kill9()
    from_all_shards(other, "/actuator/contexts")
    rejected = other.post("/orders", json=order_body()).json()
    assert (rejected["outcome"], rejected["detail"]) == ("not-done", "The context 'payment' is stopped; try again when it runs.")
    other.context("payment").start()
    place(other)


def test_a_dead_leader_is_replaced_and_comes_back(cluster, phone):
    for round_number in range(3):
        leader, followers = cluster.leader_and_followers()
        before = place(followers[0], phone)
        leader.kill9()
        # The request waits for the next leader, so the client needs no retry.
        after = place(followers[1], phone)
        assert after > before
        assert followers[0].get(f"/orders/{after}").status_code == 200
        leader.start()
        applied = cluster.status(followers[0])["applied"]
        await_status(leader, lambda status: status["applied"] >= applied, "it has caught up")
        assert total(leader, "orders") == 2 * (round_number + 1)


def test_two_of_three_continue_after_a_power_cut_of_all(cluster, phone):
    order_id = place_with_key(cluster.nodes["n1"], phone)
    founder, *others = cluster.nodes.values()  # the cluster began with n1: the others were let in by changes of the members
    cluster.end()
    for node in cluster.nodes.values():
        run_ok("verify", "--data", node.data)
    for node in others:
        node.launch()
    others[0].await_ready()
    assert others[0].get(f"/orders/{order_id}").json()["phoneNumber"] == phone
    assert place_with_key(others[1], phone) > order_id
    founder.start()
    assert total(founder, "orders") == 2


def test_a_leader_whose_disk_is_full_lets_another_one_lead(tmp_path, small_disk, phone):
    mib = 1024 * 1024
    cluster = Cluster(tmp_path, settings={"data.reserveBytes": 4 * mib, "data.preallocateBytes": mib, "data.logSegmentBytes": 65536})
    full, other = cluster.nodes["n1"], cluster.nodes["n2"]
    full.data = small_disk / "data"
    with cluster:
        cluster.start()
        transfer_leadership(cluster, "n1", other)
        place(other, phone)
        ballast = small_disk / "ballast"
        free = os.statvfs(small_disk)
        ballast.write_bytes(bytes(free.f_bavail * free.f_frsize - 3 * mib))
        placed = 1

        def another_leads():
            nonlocal placed  # writes use up the remaining space; then they are briefly rejected
            placed += other.post("/orders", json=order_body(phone)).status_code == 201
            return cluster.leader() is not full

        def is_known_as_full():  # a reusable log segment may give the node space for a while
            return ("its disk is full" in run("cluster", "status", "--url", other.base).stdout and
                    "is full" in run("cluster", "lead", "n1", "--url", other.base).stderr)
        wait_until(lambda: another_leads() and is_known_as_full(), "another leader")
        place(full, phone)  # any node accepts writes
        ballast.unlink()
        insist(other, "cluster", "lead", "n1")
        place(other, phone)
        assert total(full, "orders") == placed + 2


def test_a_leader_that_was_paused_finds_another_one_in_its_place(cluster, phone):
    paused, followers = cluster.leader_and_followers()
    for count in range(1, 4):
        paused.pause()
        order_id = place(followers[0], phone)
        paused.resume()
        # It was the leader a moment ago, as far as it knows: it must not answer from what it had.
        assert answered(lambda: paused.get(f"/orders/{order_id}")).json()["phoneNumber"] == phone
        assert place(paused, phone) > order_id
        assert {total(node, "orders") for node in cluster.nodes.values()} == {2 * count}
        paused, followers = cluster.leader_and_followers()
    for node in cluster.nodes.values():
        assert "the node stops" not in (node.data / "logs" / "crema.log").read_text()


def test_without_a_majority_nothing_is_done_and_it_is_said(cluster):
    leader, (survivor, follower) = cluster.leader_and_followers()
    others = [follower, leader]
    survivor.settings.update({"runtime.requestTimeoutMs": 1000, "cluster.queryTimeoutMs": 1000})  # it gets only requests that must fail
    survivor.restart()
    place_with_key(leader)
    for node in others:
        node.kill9()
    rejected = survivor.post("/orders", json=order_body())
    assert rejected.status_code == 503, rejected.text
    read = survivor.get("/orders")
    assert read.status_code == 503 and "majority" in read.json()["detail"]
    await_status(survivor, lambda status: not status["leader"] and not survivor.is_ready(), "it has no leader, and is not ready")
    old = survivor.get("/orders", headers={"Crema-Read": "local"})
    assert old.status_code == 200 and int(old.headers["Crema-Read"].removeprefix("local; lagMs=")) > 0
    assert run("cluster", "status", "--url", survivor.base).stdout.startswith("There is no leader")
    for node in others:
        node.launch()
    survivor.await_ready()
    assert total(leader, "orders") in (1, 2)  # the order with an unknown outcome may exist


def test_a_group_that_is_deleted_without_a_majority_is_not_said_to_be_kept(cluster):
    leader, followers = cluster.leader_and_followers()
    place_with_key(leader)
    receipt = answered(lambda: leader.get("/events", params={"group": "billing", "waitMs": 20_000})).headers["Crema-Receipt"]
    assert leader.post("/events/acknowledgements", json={"group": "billing", "receipt": receipt}).status_code == 204
    for node in followers:
        node.pause()
    rejected = leader.delete("/actuator/groups/billing")
    for node in followers:
        node.resume()
    assert rejected.status_code == 503
    assert rejected.json()["outcome"] == "unknown" or "billing" in answered(lambda: leader.get("/actuator/groups")).text


def test_an_empty_node_that_joins_nobody_begins_no_cluster(tmp_path):
    node = Cluster(tmp_path).nodes["n1"]
    del node.settings["cluster.join"]
    for _ in range(2):  # the first start leaves empty files
        assert "cluster.join is not set" in node.startup_error()


@pytest.mark.parametrize("leads", [True, False], ids=["leader", "follower"])
def test_a_node_that_is_cut_off_ends_its_streams(tmp_path, leads):
    with Cluster(tmp_path, settings={"http.sseHeartbeatMs": 100, "runtime.requestTimeoutMs": 3000}) as cluster:
        cluster.start()
        node = cluster.leader() if leads else cluster.followers()[0]
        lines = node.lines("/events?follow=true")
        assert next(lines) == ""
        for other in cluster.running():
            if other is not node:
                other.kill9()
        assert not any(lines)  # fails if the heartbeats go on


def test_a_node_that_lost_its_disk_comes_back_as_a_new_one(cluster, phone):
    lost = cluster.followers()[0]
    for _ in range(20):
        place_with_key(cluster.leader(), phone)
    lost.kill9()
    shutil.rmtree(lost.data)
    lost.launch()
    cluster.wait_for_members(cluster.nodes)
    assert total(lost, "orders") == 20
    # Its vote counts: with it, another one may be lost.
    next(node for node in cluster.followers() if node is not lost).kill9()
    place(lost, phone)


@pytest.mark.parametrize("before, after", [(1, 3), (3, 1), (3, 2), (3, 5)])
def test_another_number_of_shards_is_rejected_and_changes_nothing(tmp_path, request, before, after):
    cluster = Cluster(tmp_path, settings={"cluster.shards": before})
    request.addfinalizer(cluster.end)
    node = cluster.start().nodes["n1"]
    node.kill9()
    files = sorted(node.data.rglob("*"))
    node.settings["cluster.shards"] = after
    assert node.launch().wait_for_exit() == 1
    assert f"has data in {before} shard" in node.tail() and "Set cluster.shards back" in node.tail()
    assert sorted(node.data.rglob("*")) == files
    node.settings["cluster.shards"] = before
    place_with_key(node.start())


@pytest.mark.parametrize("settings, name, differing, logged", [
    ({"cluster.shards": 3}, "n3", {"cluster.shards": 5}, "with 3 shards"),
    ({}, "n2", {"phone.country": "DE"}, "phone.country='KR', not phone.country='DE'"),
], ids=["shards", "country"])
def test_a_new_node_that_would_store_data_differently_joins_once_that_is_corrected(tmp_path, settings, name, differing, logged):
    with Cluster(tmp_path, settings=settings) as cluster:
        odd = cluster.nodes[name]
        correct = odd.settings
        odd.settings = correct | differing
        for node in cluster.nodes.values():
            node.launch()
        await_log(odd, logged)
        odd.kill9()
        odd.settings = correct
        odd.launch()
        cluster.wait_for_members(cluster.nodes)


def test_who_has_no_certificate_of_the_cluster_does_not_join(cluster, tmp_path):
    foreign_node = Cluster(tmp_path / "others").nodes["n2"]
    foreign_node.settings["cluster.join"] = cluster.nodes["n1"].settings["cluster.listen"]
    foreign_node.launch()
    try:
        await_log(foreign_node, "certificate")
        assert not foreign_node.is_ready()
        assert set(cluster.roles(cluster.nodes["n1"])) == {"n1", "n2", "n3"}
    finally:
        foreign_node.kill9()


def test_a_node_that_is_removed_while_it_is_down_joins_again_once_it_is_started(cluster):
    leader, (gone, other) = cluster.leader_and_followers()
    name = cluster.name_of(gone)
    running = run("cluster", "remove", name, "--url", leader.base)
    assert running.returncode == 1 and "Stop it first" in running.stderr
    gone.kill9()
    insist(leader, "cluster", "remove", name)  # until its end is noticed
    await_status(other, lambda status: name not in {m["node"] for m in status["nodes"]}, "the others forget it")
    assert "no node" in run("cluster", "remove", name, "--url", leader.base).stderr
    order_id = place(other)
    gone.launch()
    cluster.wait_for_members(cluster.nodes)
    assert gone.get(f"/orders/{order_id}").status_code == 200
    await_log(gone, "removed from the cluster")


def test_a_survivor_goes_on_alone_when_the_others_are_lost_for_good(cluster, phone):
    survivor = cluster.followers()[0]
    for _ in range(5):
        place(survivor, phone)
    assert total(survivor, "orders") == 5  # the read waits for this replica, which a commit does not need
    survivor.kill9()
    data = ["--data", survivor.data]
    needless = run("recover", "--yes", *data)
    assert needless.returncode == 1 and "needs only an empty directory" in needless.stderr, needless
    cluster.end()
    asked = run("recover", *data)
    assert asked.returncode == 1 and "--yes" in asked.stdout
    assert run("recover", "--yes", *data).returncode == 0
    survivor.start()
    assert total(survivor, "orders") == 5
    place(survivor, phone)
    # New nodes may join it.
    new = next(node for node in cluster.nodes.values() if node is not survivor)
    shutil.rmtree(new.data)
    new.settings["cluster.join"] = survivor.settings["cluster.listen"]
    new.launch()
    await_status(new, lambda status: [m["role"] for m in status["nodes"]].count("follower") == 1, "the new node is a voter")
    assert total(new, "orders") == 6


def test_a_node_is_taken_out_of_service_and_back(cluster, phone):
    leader, (other, _) = cluster.leader_and_followers()
    name = cluster.name_of(leader)
    run_ok("cluster", "drain", name, "--url", other.base)
    await_status(other, lambda status: status["leader"] not in ("", name) and not leader.is_ready(), "it leads no more, and is sent nothing")
    await_status(other, lambda status: any(m["drained"] for m in status["nodes"]), "the others know it")
    assert "drained" in run("cluster", "status", "--url", other.base).stdout
    place_with_key(leader, phone)
    run_ok("cluster", "add", name, "--url", other.base)
    leader.await_ready()
    place_with_key(leader, phone)
    transfer_leadership(cluster, name, other)
    leader.await_ready()
    place_with_key(leader, phone)


@pytest.mark.timed
def test_all_nodes_stay_ready_while_the_lead_is_handed_over(cluster, phone):
    """A node may report DOWN one second after losing its leader, and a busy machine may be that slow. Only earlier responses count."""
    grace_s = 0.9
    nodes = list(cluster.nodes.values())

    def order_at_each():
        for node in nodes:
            assert answered(lambda: node.post("/orders", json=order_body(phone))).status_code == 201

    def downs_of(node, over, until):
        downs = 0
        with requests.Session() as probe:
            probe.trust_env = False
            while not over.wait(0.001):
                status = probe.get(node.base + "/actuator/health/readiness", timeout=DEADLINE_S).status_code
                if time.monotonic() >= until:
                    break
                downs += status != 200
        return downs

    for _ in range(4):
        heir = cluster.name_of(cluster.followers()[0])
        began, over = time.monotonic(), threading.Event()
        order_at_each()  # so each node has had a leader since `began`
        for node in nodes:
            node.await_ready()
        with concurrent.futures.ThreadPoolExecutor(len(nodes)) as pool:
            probes = [pool.submit(downs_of, node, over, began + grace_s) for node in nodes]
            try:
                insist(nodes[0], "cluster", "lead", heir)
                order_at_each()
            finally:
                over.set()
        assert [probe.result() for probe in probes] == [0, 0, 0]


@pytest.mark.timed  # HAProxy must notice a stopping node within http.drainDelayMs
def test_behind_haproxy_each_order_with_a_key_is_stored_once_during_a_rolling_restart(tmp_path):
    def place_twice():
        key = {"Idempotency-Key": str(uuid.uuid4())}
        order_id = place(site, "01012345678", headers=key)
        assert place(site, "01012345678", headers=key) == order_id
        return order_id

    site = BalancedCluster(tmp_path, "cafeteria")
    try:
        site.start()
        with Clients(place_twice, place_twice) as customers:
            for node in site.cluster.nodes.values():
                node.restart()
                site.cluster.wait_for_members(site.cluster.nodes)
                wait_until(site.sends_to_all, "HAProxy sends requests to all nodes")
                customers.await_more(10)
        assert total(site, "orders") == len(set(customers.results)) == len(customers.results)
    finally:
        site.stop()


def test_any_node_makes_a_backup_that_a_node_alone_can_serve(cluster, make_node, phone, tmp_path):
    order_id = place_with_key(cluster.leader(), phone)
    alone = make_node(started=False)
    back_up(cluster.followers()[0], tmp_path / "backup")
    assert run("restore", tmp_path / "backup", "--data", alone.data).returncode == 0
    assert alone.start().get(f"/orders/{order_id}").json()["phoneNumber"] == phone


@pytest.mark.timed  # the faults last longer than the peer timeout
def test_the_cluster_withstands_what_is_done_to_it_on_purpose(tmp_path, phone):
    token = {"http.managementToken": "drill", "faults.enabled": "true"}
    cluster = Cluster(tmp_path, settings=token)

    with cluster:
        cluster.start()
        orders = 0
        for fault in (["shard", "--kind", "step-down"], ["node/{0}", "--kind", "pause", "--for", "3s"], ["{0}->{1}", "--kind", "cut", "--for", "3s"],
                      ["{0}->{1}", "--kind", "delay", "--delay", "20-50", "--for", "3s"], ["{0}->{1}", "--kind", "drop", "--rate", "0.3", "--for", "3s"]):
            leader, followers = cluster.leader_and_followers()
            names = [cluster.name_of(node) for node in (leader, followers[0])]
            insist(followers[1], "fault", "add", *(word.format(*names) for word in fault), "--token", "drill")
            orders += 1
            place_with_key(followers[1], phone)
            if fault[0] == "shard":
                await_status(followers[1], lambda status: status["leader"] not in ("", names[0]), "another one leads")
        wait_until(lambda: followers[1].get("/actuator/faults", headers=leader.as_manager).json() == [], "every fault ends by itself")
        assert {total(node, "orders") for node in cluster.nodes.values()} == {orders}


def test_a_leader_whose_disk_fails_makes_room_for_another(tmp_path, phone):
    with Cluster(tmp_path, settings={"http.managementToken": "drill", "faults.enabled": "true"}) as cluster:
        leader, (other, _) = cluster.start().leader_and_followers()
        before = place(other, phone)
        run_ok("fault", "add", "journal", "--kind", "fail", "--url", other.base, "--token", "drill")
        assert place(other, phone) > before
        assert leader.wait_for_exit() != 0
        leader.start()
        assert total(leader, "orders") == 2


def test_more_shards_take_no_more_threads_and_no_more_log(tmp_path):
    def footprint(shards):
        cluster = Cluster(tmp_path / str(shards), settings={"cluster.shards": shards}, names=["n1"])
        cluster.nodes["n1"].prefix = ["taskset", "--cpu-list", str(min(os.sched_getaffinity(0)))]  # more cores justify more threads
        with cluster:
            node = cluster.start().nodes["n1"]
            from_all_shards(node, "/actuator/contexts")
            threads = len(os.listdir(f"/proc/{node.process.pid}/task"))
            return threads, {str(path.relative_to(node.data).parent) for path in node.data.rglob("log/*.log")}

    (threads, logs), (more_threads, more_logs) = footprint(4), footprint(24)
    assert more_threads < threads + 10  # a pool adds a thread for a while if one of its loops blocks
    assert logs == more_logs == {"log"}
