"""Data in several shards: clients see one system, regardless of the previous number of shards."""

import contextlib
import functools
import itertools
import json
import shutil
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
import requests

from clients import Clients
from cluster import NAMES, Cluster, an_order_in_each_shard, answered, await_status, back_up, leader_of_three_shards, place_with_key
from crema import all_events, all_rows, barrier, assert_invariants_hold, drink_of, id_of, order_body, place, run, run_ok, set_status, total, wait_until
from erasure import files_with, forget

PHONES = [f"010{n:08}" for n in range(6)]
SHARDS = {"cluster.shards": 3}
FAULTS = {"faults.enabled": "true", "http.managementToken": "drill", "runtime.poisonAttempts": 2}


def restore(backup, directory, *options):
    run_ok("restore", backup, "--data", directory, *options)
    run_ok("verify", "--data", directory)


@pytest.fixture
def cluster_with(tmp_path):
    """Starts three nodes from the given data."""
    made = []

    def begin(data, replicas):
        cluster = Cluster(tmp_path / "cluster", settings={**SHARDS, "cluster.replicas": replicas})
        made.append(cluster)
        first = cluster.nodes["n1"]
        shutil.copytree(data, first.data, dirs_exist_ok=True)
        join = first.settings.pop("cluster.join")
        for node in cluster.nodes.values():
            node.launch()
        cluster.wait_for_members(cluster.nodes)
        first.settings["cluster.join"] = join
        return cluster
    yield begin
    for cluster in made:
        cluster.end()


def months(node):
    return {(row["phoneNumber"], row["yyyymm"]): row["sumAmt"] for _, row in all_rows(node, "sales")}


@pytest.mark.parametrize("replicas", [0, 1])
def test_what_one_node_had_goes_on_in_three_shards_and_back(make_node, cluster_with, tmp_path, replicas):
    alone = make_node()
    orders = [place(alone, phone, {"Idempotency-Key": f"{phone}-{n}"}) for n in range(4) for phone in PHONES]
    assert set_status(alone, f"/orders/{orders[0]}", "OrderCanceled").status_code == 200
    assert_invariants_hold(alone)
    before, sums = dict(all_rows(alone, "orders")), months(alone)
    alone.stop()
    restore(alone.data, tmp_path / "three", "--shards", "3")

    cluster = cluster_with(tmp_path / "three", replicas)
    n1, n2, n3 = cluster.nodes.values()
    assert (n1.data / "lock").read_text() == str(n1.process.pid)
    assert {row_id: row["status"] for row_id, row in all_rows(n2, "orders")} == {row_id: row["status"] for row_id, row in before.items()}
    assert months(n3) == sums
    assert [n1.get(f"/orders/{row_id}").json()["status"] for row_id in orders] == [before[row_id]["status"] for row_id in orders]
    # Retried orders are not duplicated, old orders can be changed, and new orders add to the same totals.
    again = n2.post("/orders", json=order_body(PHONES[1]), headers={"Idempotency-Key": f"{PHONES[1]}-0"})
    assert id_of(again.headers["Location"]) == orders[1] and total(n1, "orders") == len(orders)
    assert set_status(n3, f"/orders/{orders[2]}", "OrderCanceled").status_code == 200
    new = [place_with_key(node, phone) for node in (n1, n2, n3) for phone in PHONES]
    assert not set(new) & set(orders)
    assert_invariants_hold(n2)
    assert sum(months(n1).values()) == sum(sums.values()) + 1000 * (len(new) - 1)

    back_up(n3, tmp_path / "backup")
    happened = len(all_events(n1))
    cluster.end()
    restore(tmp_path / "backup", tmp_path / "one", "--shards", "1")
    once_more = make_node(started=False)
    shutil.copytree(tmp_path / "one", once_more.data)
    once_more.start()
    assert total(once_more, "orders") == len(orders) + len(new)
    assert len(all_events(once_more)) == happened
    assert_invariants_hold(once_more)


def test_a_backup_of_busy_shards_is_consistent(tmp_path):
    """With two replicas of each shard, the node reads one shard from another node."""
    cluster = Cluster(tmp_path / "busy", settings={**SHARDS, "cluster.replicas": 2})
    backups, numbers = {}, itertools.count()

    def order_at(node):
        answer = node.post("/orders", json=order_body(f"010{next(numbers):08}"))
        return id_of(answer.headers["Location"]) if answer.status_code == 201 else None

    with cluster, Clients(*(functools.partial(order_at, node) for node in 2 * list(cluster.start().nodes.values()))) as customers:
        customers.await_more(30)
        for backup in (tmp_path / "first", tmp_path / "second"):
            backups[backup] = set(customers.results)
            back_up(cluster.nodes["n1"], backup)

    for backup in backups:
        assert run("verify", "--data", backup).returncode == 0
        restored = Cluster(tmp_path / f"from-{backup.name}", settings=SHARDS, names=["n1"])
        node = restored.nodes["n1"]
        copied = run_ok("restore", backup, "--data", node.data)
        replayed = run("restore", backup, "--replay", "--data", restored.directory / "replayed")
        assert copied.stdout.replace(str(node.data), str(restored.directory / "replayed")) == replayed.stdout
        run_ok("verify", "--data", node.data)
        del node.settings["cluster.join"]
        with restored:
            restored.start()
            node.await_ready()
            assert_invariants_hold(node)
            assert backups[backup] <= {row_id for row_id, _ in all_rows(node, "orders")}
            assert sum(months(node).values()) == 1000 * total(node, "orders")
            node.stop()
        run_ok("verify", "--data", node.data)


def test_data_that_lack_a_shard_are_rejected(tmp_path):
    backup = tmp_path / "backup"
    with leader_of_three_shards(tmp_path, {}) as node:
        an_order_in_each_shard(node)
        back_up(node, backup)
        node.stop()

    def rejects(why, *command):
        said = run(*command)
        assert said.returncode != 0 and why in said.stderr, said

    for directory in (*backup.glob("*/shard-2"), node.data / "shard-2"):
        shutil.rmtree(directory)
    rejects("shard-2 is missing", "verify", "--data", backup)
    rejects("shard-2 is missing", "restore", backup, "--data", tmp_path / "restored")
    assert not list((tmp_path / "restored").glob("shard-*"))
    rejects("shard-2 is missing", "verify", "--data", node.data)
    rejects("has no data of shard 2", "recover", "--data", node.data, "--yes")
    rejects("lacks shard-2", "serve", "--data", node.data, "--listen", "127.0.0.1:0", "--node", "n1", "--cluster-listen", "127.0.0.1:0",
            "--set", "cluster.tls=false", "--set", "cluster.shards=3")


@pytest.mark.parametrize("names, replicas", [(NAMES, 0), (NAMES + ["n4"], 3)])
def test_who_lives_elsewhere_is_told(tmp_path, names, replicas):
    """A booking is in its room's shard. Guests and hosts are notified in their own shards."""
    with Cluster(tmp_path, "hotel", {"cluster.shards": len(names), "cluster.replicas": replicas}, names=names).start() as cluster:
        nodes = list(cluster.nodes.values())
        for n in range(1, 13):
            stay = {"roomId": n, "price": 1000, "startDate": 20210505, "endDate": 20210508, "guestId": 3, "hostId": 4}
            answer = nodes[n % 3].post("/books", json=stay, headers={"Idempotency-Key": f"stay-{n}"})
            assert answer.status_code == 201, answer.text
        barrier(nodes[0])
        assert total(nodes[0], "notifications") == 4 * 12
        nodes[1].kill9()
        assert nodes[0].delete(f"/books/{id_of(answer.headers['Location'])}").status_code in (200, 204)
        barrier(nodes[0])  # also waits until each shard has a leader
        assert total(nodes[2], "notifications") == 4 * 12 + 2
        trace = nodes[0].get(f"/books/{id_of(answer.headers['Location'])}/trace").json()
        told = [step for tree in trace["steps"] for step in tree["steps"] if step["aggregate"].startswith("alarm/")]
        assert told and all(step["state"] == "recorded" and set(step["events"]) <= {"Notified"} for step in told), trace


def test_oldest_and_newest_mean_time_also_after_a_restore(tmp_path):
    def phones(node, path):
        [rows] = node.get(path).json()["_embedded"].values()
        return [row["phoneNumber"] for row in rows]

    def check(node):
        barrier(node)
        for path in ("/orders?", "/drinks/search/findByStatus?status=PaymentApproved&", "/mypages?", "/salePages?"):
            assert phones(node, path) == came
            assert phones(node, path + "sort=created,desc&size=4&page=1") == came[::-1][4:8]

    came = [PHONES[0]] * 6 + PHONES[::-1]
    with leader_of_three_shards(tmp_path / "three", {}) as node:
        for phone in came:
            drink_of(node, place(node, phone))
            now = time.time()  # creation times are in milliseconds, and must differ
            wait_until(lambda: time.time() > now + 0.001, "the next millisecond")
        check(node)
        back_up(node, tmp_path / "backup")
    for shards in (2, 1):
        restored = Cluster(tmp_path / f"into-{shards}", settings={"cluster.shards": shards}, names=["n1"])
        restore(tmp_path / "backup", restored.nodes["n1"].data, "--shards", str(shards))
        del restored.nodes["n1"].settings["cluster.join"]
        with restored:
            node = restored.start().nodes["n1"]
            check(node)


def operate(node, *words, fails=False):
    done = run(*words, "--url", node.base, "--token", "drill")
    assert (done.returncode != 0) == fails, done.stdout + done.stderr
    return done.stderr if fails else done.stdout


def listed(node, group):
    return json.loads(operate(node, group, "list", "--json"))


def await_fault(node, kind, fired=0):
    """Waits until the node lists a fault of this kind that has fired so often, and returns it."""
    def found():
        faults = answered(lambda: node.get("/actuator/faults", headers=node.as_manager)).json()
        return next((fault for fault in faults if fault["kind"] == kind and fault["fired"] >= fired), None)
    return wait_until(found, f"the fault '{kind}'")


def test_a_fault_of_the_journal_strikes_the_shard_that_it_is_for(tmp_path):
    with leader_of_three_shards(tmp_path, FAULTS) as node:
        slow = ("fault", "add", "journal", "--kind", "slow", "--delay", "1")
        assert "0 to 2 is expected" in (rejection := operate(node, *slow, "--shard", 3, fails=True)) and "--shard" in rejection
        for shard in range(3):
            assert f"crema fault clear 1 --shard {shard}" in operate(node, *slow, "--shard", shard)
        an_order_in_each_shard(node)
        assert [(fault["shard"], fault["fired"] > 0) for fault in listed(node, "fault")] == [(0, True), (1, True), (2, True)]

        operate(node, "fault", "clear", 1, "--shard", 1)
        assert [fault["shard"] for fault in listed(node, "fault")] == [0, 2]
        operate(node, "fault", "clear")
        assert listed(node, "fault") == []


def test_a_fault_is_found_where_its_answer_says(tmp_path):
    with leader_of_three_shards(tmp_path, FAULTS) as node:
        added = node.post("/actuator/faults?shard=2", json={"target": "drink", "kind": "throw"}, headers=node.as_manager)
        assert node.get(added.headers["Location"].removeprefix(node.base), headers=node.as_manager).json() == added.json()

        in_all = node.post("/actuator/faults", json={"target": "payment", "kind": "throw", "rate": 0.1}, headers=node.as_manager)
        assert node.get(in_all.headers["Location"].removeprefix(node.base), headers=node.as_manager).json() == in_all.json()
        assert [fault for fault in listed(node, "fault") if fault["id"] == in_all.json()["id"]] == [in_all.json()]
        operate(node, "fault", "clear", in_all.json()["id"])
        assert [fault["target"] for fault in listed(node, "fault")] == ["drink"]
        operate(node, "fault", "add", "node", "--kind", "jump", "--by", "1h")
        assert sorted(fault["kind"] for fault in listed(node, "fault")) == ["jump", "throw"]
        assert node.delete("/actuator/faults", headers=node.as_manager).json() == {"removed": 2}


def test_dead_letters_of_several_shards_are_replayed_and_dropped(tmp_path):
    with leader_of_three_shards(tmp_path, FAULTS) as node:
        operate(node, "fault", "add", "drink", "--kind", "throw")
        orders = an_order_in_each_shard(node)
        barrier(node)
        operate(node, "fault", "clear")

        letters = listed(node, "deadletters")
        assert len(letters) == total(node, "orders")
        assert f"{len(letters)} would be dropped" in operate(node, "deadletters", "drop", "--context", "drink", "--dry-run")
        operate(node, "deadletters", "replay", *[letter["id"] for letter in letters if letter["shard"] == 1])
        dropped = operate(node, "deadletters", "drop", "--error", "injected fault")
        assert all((f"  {letter['id']}  " in dropped) == (letter["shard"] != 1) for letter in letters)
        assert drink_of(node, orders[1])
        assert listed(node, "deadletters") == []
        assert {row_id % 3 for row_id, _ in all_rows(node, "drinks")} == {1}


def test_a_drop_names_what_it_changed_and_the_shard_that_did_not_answer(tmp_path):
    with Cluster(tmp_path, settings={**SHARDS, **FAULTS, "cluster.replicas": 1}).start() as cluster:
        node, _, lost = cluster.running()
        answered(lambda: node.post("/actuator/contexts/drink/stop", json={}, headers={"Authorization": "Bearer drill"}))
        an_order_in_each_shard(node)
        count = total(node, "orders")
        assert f"{count} moved to the dead letters" in operate(node, "outbox", "drop", "--context", "drink")
        letters = listed(node, "deadletters")
        lost.kill9()
        told = run("deadletters", "drop", "--all", "--json", "--url", node.base, "--token", "drill")
        outcome = json.loads(told.stdout)
        [failed] = outcome["failedShards"]
        assert told.returncode == 1 and f"Shard {failed['shard']}" in told.stderr
        assert {int(e["id"]) for e in outcome["entries"]} == {d["id"] for d in letters if d["shard"] != failed["shard"]}


def test_a_node_with_shards_becomes_a_zombie_when_it_says_so(tmp_path):
    with leader_of_three_shards(tmp_path, FAULTS) as node:
        assert node.get("/makeZombie", headers=node.as_manager).text == "zombie\n"
        assert node.get("/isHealthy").status_code == 500


def test_a_fault_of_a_node_strikes_the_node_that_is_asked(tmp_path):
    with Cluster(tmp_path, settings={**FAULTS, "cluster.shards": 2}) as cluster:
        n1, n2, n3 = cluster.start().nodes.values()
        operate(n3, "fault", "add", "node", "--kind", "zombie")
        assert [node.get("/isHealthy").status_code for node in (n1, n2, n3)] == [200, 200, 500]
        zombie = await_fault(n1, "zombie")
        operate(n1, "fault", "clear", zombie["id"])
        wait_until(lambda: n3.get("/isHealthy").ok)
        operate(n3, "fault", "add", "n2->n3", "--kind", "drop", "--rate", 0.01, "--for", "60s")
        assert await_fault(n2, "drop")["rate"] == 0.01
        operate(n3, "fault", "add", "node", "--kind", "kill", fails=True)
        assert n3.wait_for_exit() == -9 and n1.process.poll() is None
        await_status(n1, lambda status: status["nodes"][2]["connection"] == "DOWN", "n1 misses n3")
        # While a leader changes, the command fails for that reason instead.
        wait_until(lambda: "1 of 3 voters would remain" in operate(n1, "cluster", "drain", "n2", fails=True), "the reason not to stop")


def test_a_standalone_node_with_shards_loses_no_order_when_it_is_killed(make_node):
    node, orders, customers = make_node(SHARDS), [], itertools.count()

    def order():
        with contextlib.suppress(requests.RequestException):
            return place(node, f"010{next(customers):08}")

    for _ in range(3):
        with Clients(*[order] * 8) as clients:
            clients.await_more(200)
            node.kill9()
        orders += clients.results
        node.start()
    assert len(set(orders)) == len(orders) and {row_id % 3 for row_id in orders} == {0, 1, 2}
    assert set(orders) <= {row_id for row_id, _ in all_rows(node, "orders")}
    assert_invariants_hold(node)
    node.stop()
    assert run("verify", "--data", node.data).returncode == 0


def test_a_standalone_node_with_shards_is_restored_and_becomes_a_cluster(make_node, cluster_with, tmp_path):
    node = make_node(SHARDS)
    orders = an_order_in_each_shard(node).values()
    back_up(node, tmp_path / "backup")
    restored = make_node(SHARDS, started=False)
    restore(tmp_path / "backup", restored.data)
    assert total(restored.start(), "orders") == total(node, "orders")
    node.stop()
    last = cluster_with(node.data, 0).nodes["n3"]
    assert all(drink_of(last, row_id) for row_id in orders)
    assert_invariants_hold(last)


def test_a_standalone_node_that_was_killed_becomes_a_cluster_with_all_its_orders(make_node, cluster_with):
    node = make_node(SHARDS)
    last = an_order_in_each_shard(node)[2]
    phone = node.get(f"/orders/{last}").json()["phoneNumber"]
    node.restart()
    place(node, phone)
    count = total(node, "orders")
    node.kill9()
    assert total(cluster_with(node.data, 0).nodes["n2"], "orders") == count


@pytest.mark.parametrize("closed", [True, False])
def test_a_damaged_shared_log_is_replaced_only_if_no_shard_needs_it(make_node, closed):
    node = make_node(SHARDS)
    an_order_in_each_shard(node)
    count = total(node, "orders")
    node.stop() if closed else node.kill9()
    with open(min(node.data.glob("log/*.log")), "r+b") as segment:
        segment.write(b"damage")
    if closed:
        assert total(node.start(), "orders") == count
    else:
        assert node.launch().wait_for_exit() == 1 and "is damaged" in node.tail()


def test_an_erasure_in_one_shard_leaves_nothing_in_the_shared_log(make_node):
    node, gone, stays = make_node(SHARDS), "01073519468", "01086420975"
    for phone in (gone, stays):
        set_status(node, f"/orders/{place(node, phone)}", "OrderCanceled")
    an_order_in_each_shard(node)
    assert_invariants_hold(node)
    assert any(name.startswith("log/") for name in files_with(node.data, gone[3:]))
    forget(node, f"phoneNumber={gone}")
    assert files_with(node.data, gone[3:]) == set()
    count = total(node, "orders")
    node.kill9()
    assert total(node.start(), "orders") == count and files_with(node.data, stays[3:])


@pytest.mark.parametrize("in_cluster", [False, True])
def test_a_shard_whose_commit_hangs_does_not_hold_up_the_others(make_node, tmp_path, in_cluster):
    with leader_of_three_shards(tmp_path, FAULTS) if in_cluster else contextlib.nullcontext(make_node({**SHARDS, **FAULTS})) as node:
        phones = {shard: node.get(f"/orders/{row_id}").json()["phoneNumber"] for shard, row_id in an_order_in_each_shard(node).items()}
        operate(node, "fault", "add", "journal", "--kind", "slow", "--delay", "60000", "--shard", 1)
        with ThreadPoolExecutor(1) as pool:
            held = pool.submit(place, node, phones[1])
            await_fault(node, "slow", fired=1)
            for shard in 10 * (0, 2):
                assert place(node, phones[shard]) % 3 == shard
            assert not held.done()
            node.kill9()
