"""Erasing a person while the node serves: the orders stay in the invariants, and no file or answer identifies the person."""

import concurrent.futures
import json
import os
import shutil
import time

import pytest

from cluster import Cluster, answered, back_up, place_with_key
from crema import all_events, all_rows, barrier, assert_invariants_hold, mypages, order_body, place, run, run_ok, set_status, total, wait_until
from erasure import SMALL_FILES, answers_with, files_of_nodes_with, files_with, forget

HIS, OTHERS = "01098765432", "01011112222"
HIS_DIGITS = HIS[3:]


def verify(data):
    run_ok("verify", "--data", data)


def last_erasure(node):
    return answered(lambda: node.get("/actuator/erasures")).json()["erasures"][0]


@pytest.fixture
def with_orders(make_node):
    node = make_node(SMALL_FILES)
    for key, phone in enumerate((HIS, OTHERS, HIS)):
        place(node, phone, {"Idempotency-Key": f"key-{key}"})
    barrier(node)
    return node


@pytest.mark.every_layout
def test_no_file_and_no_answer_has_the_number_and_his_orders_still_work(with_orders):
    node = with_orders.restart()  # fills the data file
    his = mypages(node, HIS)[0]["orderId"]
    packed = set() if node.peers else {"data.mdb, unpacked", "log/0000000000000001.log, unpacked"}  # a shard may have too little to pack
    assert files_of_nodes_with(node, HIS_DIGITS) >= {"data.mdb", "logs/crema.log", *packed}
    assert answers_with(node, HIS_DIGITS) >= {f"/orders/{his}", f"/drinks/{his}/events", "/sales", "/events"}
    month = next(sale["yyyymm"] for _, sale in all_rows(node, "sales"))
    assert node.get(f"/sales/key/{HIS}%7C{month}").ok
    offsets = [event["offset"] for event in all_events(node)]
    forget(node, "phoneNumber=+82 10-9876-5432")
    barrier(node)
    assert len(all_events(node, type="PersonForgotten")) == 7
    assert [event["offset"] for event in all_events(node)][:-7] == offsets

    assert set_status(node, f"/orders/{his}", "OrderCanceled").ok
    barrier(node)
    assert [sale["sumAmt"] for _, sale in all_rows(node, "sales")] == [1000, 1000]
    assert_invariants_hold(node)
    assert not files_of_nodes_with(node, HIS_DIGITS) and not answers_with(node, HIS_DIGITS)
    assert files_of_nodes_with(node, OTHERS) >= {"data.mdb", "logs/crema.log"}
    place(node, HIS)  # he can return as a new customer
    barrier(node)
    assert len(mypages(node, HIS)) == 1
    node.stop()
    verify(node.data)


def test_a_dry_run_prints_his_data_and_erases_nothing(with_orders):
    said = run("forget", "order/1", "--dry-run", "--url", with_orders.base, check=True)
    copy = {entry["resource"]: entry["events"] for entry in json.loads(said.stdout)}
    assert copy.keys() == {f"/{collection}/{n}" for collection in ("orders", "payments", "drinks") for n in (1, 3)} | {"/sales/1"}
    assert all(event["phoneNumber"] == HIS for events in copy.values() for event in events)
    assert with_orders.get("/orders/3").json()["phoneNumber"] == HIS and last_erasure(with_orders)["state"] == "previewed"


def test_a_management_action_rejects_what_it_does_not_understand(with_orders):
    node, subjects = with_orders, {"subjects": ["order/1"]}
    rejected = [node.post("/actuator/erasures?dryrun=true", json=subjects), node.post("/actuator/erasures?dryRun=yes", json=subjects),
               node.post("/actuator/erasures", json={**subjects, "dryRun": True}), node.post("/actuator/contexts/drink/stop?dryRun=true", json={}),
               node.post("/actuator/contexts/drink/stop", json={"dryRun": True}), node.request("DELETE", "/actuator/groups/a?dryRun=true")]
    assert [answer.status_code for answer in rejected] == [400, 400, 422, 400, 422, 400]
    assert node.get("/actuator/erasures").json()["erasures"] == []


def test_an_erasure_ends_while_he_keeps_ordering(with_orders):
    with concurrent.futures.ThreadPoolExecutor() as pool:
        forgetting = pool.submit(forget, with_orders, f"phoneNumber={HIS}")

        def keep_ordering():
            while not forgetting.done():
                assert with_orders.post("/orders", json=order_body(HIS)).status_code in (201, 503)
        for done in [forgetting, *(pool.submit(keep_ordering) for _ in range(3))]:
            done.result()
    assert with_orders.get("/orders/1").json()["phoneNumber"] != HIS
    place(with_orders, HIS)
    assert_invariants_hold(with_orders)


def test_the_access_log_is_deleted_after_a_week(make_node):
    node = make_node(started=False)
    (logs := node.data / "logs").mkdir(parents=True)
    for name, days in {"access.log": 1, "access.1.log": 6, "access.2.log": 8}.items():
        (logs / name).write_text('{"time":"2021-02-25T04:00:00.000Z"}\n')
        os.utime(logs / name, (time.time() - days * 86400,) * 2)
    node.start()
    wait_until(lambda: {file.name for file in logs.glob("access.*")} == {"access.log", "access.1.log", "access.2021-02-25.log"})


def test_others_order_meanwhile(with_orders):
    with concurrent.futures.ThreadPoolExecutor() as pool:
        forgetting, orders = pool.submit(forget, with_orders, "order/1"), 3
        while not forgetting.done():
            orders = place(with_orders, OTHERS)
        forgetting.result()
    with_orders.kill9()
    assert total(with_orders.start(), "orders") == orders > 3
    with_orders.stop()
    verify(with_orders.data)
    assert not files_with(with_orders.data, HIS_DIGITS)


@pytest.mark.every_layout
def test_a_customer_is_forgotten_and_a_food_of_the_same_name_stays(make_node):
    node = make_node(system="breakfast")
    customer = node.post("/customers", json={"name": "Kiwi", "phone": HIS, "address": "Seoul", "age": 30}).headers["Location"]
    food = node.post("/foodCatalogs", json={"name": "Kiwi", "stock": 1, "price": 1}).headers["Location"]
    forget(node, "name=Kiwi")
    kiwi = node.get(customer).json()
    assert (kiwi["name"][:10], kiwi["phone"], kiwi["address"], kiwi["age"]) == ("forgotten-", None, None, None)
    assert node.get(food).json()["name"] == "Kiwi"


def test_a_restore_of_an_older_backup_forgets_him_again(with_orders, tmp_path):
    back_up(with_orders, tmp_path / "backup")
    shutil.copytree(tmp_path / "backup", tmp_path / "archived")
    forget(with_orders, f"phoneNumber={HIS}")
    back_up(with_orders, tmp_path / "newer")
    assert files_with(tmp_path / "backup", HIS_DIGITS) and not files_with(tmp_path / "newer", HIS_DIGITS)
    ways = [["backup"], ["backup", "--replay"], ["backup", "--shards", 2], ["archived", "--erasures", with_orders.data / "shard-0" / "erasures"], ["newer", "--shards", 2]]
    for number, (backup, *options) in enumerate(ways):
        data = tmp_path / f"restored-{number}"
        said = run("restore", tmp_path / backup, "--data", data, *options, "--set", f"data.logSegmentBytes={1 << 20}")
        assert said.returncode == 0 and ("erasures to repeat: 1" in said.stdout) == (backup != "newer"), said.stdout + said.stderr
        assert files_with(data, OTHERS) and not files_with(data, HIS_DIGITS), options
        verify(data)


def test_a_cluster_loses_its_leader_in_the_middle_and_waits_for_its_files(tmp_path):
    with Cluster(tmp_path / "cluster", settings={"cluster.shards": 3, **SMALL_FILES}) as cluster:
        cluster.start()
        leader, (follower, _) = cluster.leader_and_followers()
        for phone in (HIS, HIS, OTHERS, *(f"010{n:08}" for n in range(4))):
            place_with_key(follower, phone)
        barrier(follower)
        back_up(follower, tmp_path / "backup")
        wait_until(lambda: all(files_with(node.data, HIS_DIGITS) for node in cluster.running()), "his number on each node")
        assert answered(lambda: follower.post("/actuator/erasures", json={"subjects": [f"phoneNumber={HIS}"]})).status_code == 202
        leader.kill9()
        wait_until(lambda: last_erasure(follower)["waitsFor"] == [f"The purge of node {cluster.name_of(leader)} has not finished."], "the wait")
        leader.start()
        wait_until(lambda: last_erasure(follower)["state"] == "complete", "the erasure")
        assert [files_with(node.data, HIS_DIGITS) for node in cluster.running()] == [set()] * 3
        assert not answers_with(leader, HIS_DIGITS)
        assert_invariants_hold(follower)
    verify(leader.data)
    assert run("restore", tmp_path / "backup", "--data", tmp_path / "restored").returncode == 0
    assert not files_with(tmp_path / "restored", HIS_DIGITS)


@pytest.mark.every_layout
def test_the_command_says_when_nobody_is_found(make_node):
    node = make_node(SMALL_FILES)
    for subject, why in ((f"phoneNumber={HIS}", "No data matches"), ("qty=2", "phoneNumber=TEXT")):
        said = run("forget", subject, "--url", node.base)
        assert said.returncode == 1 and why in said.stderr, said.stderr
    assert "complete" in run("forget", "--list", "--url", node.base).stdout
    assert node.post("/actuator/erasures", json={"subjects": [1]}).json()["field"] == "subjects"
    assert not files_of_nodes_with(node, HIS_DIGITS)  # the request had it
