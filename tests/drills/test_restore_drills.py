"""Clusters and microservices whose data are lost, damaged or reverted, and come back."""

import contextlib
import itertools
import re
import shutil
import uuid

import pytest

from cluster import Cluster, answered, await_backups, await_status, back_up, place_with_key
from crema import await_backup, barrier, assert_invariants_hold, id_of, order_body, run, run_ok, wait_until
from losses import await_open_items
from lost_changes import reverting
from microservices import Microservices

NEW_CUSTOMERS = itertools.count()


@pytest.fixture
def place(tmp_path):
    (tmp_path / "backup").mkdir()
    return tmp_path / "backup"


def lose(node):
    node.kill9()
    shutil.rmtree(node.data)


def totals(node, collections):
    return {answered(lambda: node.get(f"/{collection}?size=1")).json()["page"]["totalElements"] for collection in collections}


def check_totals(node, count, *collections):
    barrier(node)
    assert totals(node, collections) == {count}


def await_repair(node, count, *collections):
    """For the rows that a recovery adds or removes. No request causes that, so a barrier does not wait for it."""
    wait_until(lambda: totals(node, collections) == {count}, f"{count} of each of {collections}")


def recover(node, *options):
    said = run_ok("recover", "--data", node.data, *options, "--yes")
    run_ok("verify", "--data", node.data)
    return said.stdout


def last_words(node):
    """Of a node that does not serve."""
    assert node.launch().wait_for_exit() != 0
    return node.tail()


def write_off(door):
    """Returns the aggregates of the open items."""
    items = await_open_items(door).values()
    run_ok("losses", "write-off", "--all", "--reason", "a test", "--url", door.base)
    assert_invariants_hold(door)
    return {name for item in items for name in item["aggregates"]}


def place_again(door, phone=None):
    """A recovered shard rejects requests until the others have answered it."""
    phone = phone or f"0109{next(NEW_CUSTOMERS):07}"  # the sale of an earlier customer may be fenced
    key = {"Idempotency-Key": str(uuid.uuid4())}
    answer = answered(lambda: door.post("/orders", json=order_body(phone), headers=key))
    assert answer.status_code == 201, answer.text
    return id_of(answer.headers["Location"])


@contextlib.contextmanager
def backup_held_back(shard_folder):
    """Afterwards, the backup lacks what the shard has sent meanwhile."""
    before = set(shard_folder.glob("commits/*-*"))
    yield
    for later in set(shard_folder.glob("commits/*-*")) - before:
        later.unlink()


def verify(node, directory):
    back_up(node, directory)
    run_ok("verify", "--data", directory)


def test_empty_microservices_restore_themselves(tmp_path, place):
    with Microservices(tmp_path / "split", settings={"backup.url": place}).start() as system:
        orders = [place_with_key(system.gateway) for _ in range(3)]
        await_backups(system)
        for node in system.nodes.values():
            node.kill9()
            shutil.rmtree(node.data)
        assert place_with_key(system.start().gateway) not in orders
        check_totals(system.gateway, 4, "orders", "payments", "drinks", "mypages")
        assert_invariants_hold(system.gateway)
        wait_until(lambda: not list(tmp_path.glob("split/*/*/.restore")), "the removal of the other shards' data")
        verify(system.gateway, tmp_path / "copy")


def test_a_lost_microservice_gets_again_what_the_others_have_sent_it(tmp_path, place, make_node):
    with Microservices(tmp_path / "split", settings={"backup.url": place}).start() as system:
        door, drink = system.gateway, system.nodes["drink"]
        place_with_key(door)
        check_totals(door, 1, "drinks")
        await_backups(system)
        with backup_held_back(next(place.glob("*/shard-2"))):
            for _ in range(2):
                place_with_key(door)
            check_totals(door, 3, "drinks")
            assert_invariants_hold(door)
            lose(drink)
        place_with_key(door)
        await_backups(system)
        assert "choose among 0 to 5, customercenter, drink," in run("recover", "--from", place, "--shard", "tea", "--data", drink.data).stderr
        assert not drink.data.exists()
        assert "keeps: what the backup has" in recover(drink, "--set", f"backup.url={place}", "--shard", "drink")
        drink.start()
        system.wait_until_whole()
        await_repair(door, 4, "orders", "drinks", "mypages")
        assert_invariants_hold(door)
        verify(door, tmp_path / "copy")
        await_backups(system)
    whole = make_node({"backup.url": place})
    check_totals(whole, 4, "orders", "drinks", "mypages")


def test_what_a_lost_microservice_had_caused_is_listed_and_leaves_the_views(tmp_path, place):
    with Microservices(tmp_path / "split", settings={"backup.url": place, "invariants.pendingSeconds": 1}).start() as system:
        door, order = system.gateway, system.nodes["order"]
        place_with_key(door)
        check_totals(door, 1, "drinks", "mypages")
        await_backups(system)
        with backup_held_back(next(place.glob("*/shard-3"))):
            lost = place_with_key(door)
            check_totals(door, 2, "drinks", "mypages")
            assert_invariants_hold(door)
            lose(order)
        await_backups(system)
        recover(order, "--from", place, "--shard", "order")
        order.start()
        system.wait_until_whole()
        await_repair(door, 1, "orders", "mypages")
        assert f"payment/{lost}" in write_off(door)
        assert place_again(door) > lost
        check_totals(door, 3, "payments", "drinks")


def test_a_reverted_microservice_does_not_serve_until_it_is_recovered(tmp_path):
    with Microservices(tmp_path / "split").start() as system:
        door, order = system.gateway, system.nodes["order"]
        first = place_with_key(door)
        order.stop()
        shutil.copytree(order.data, tmp_path / "snapshot")
        order.start()
        lost = place_again(door)
        check_totals(door, 2, "payments", "drinks")
        lose(order)
        shutil.move(tmp_path / "snapshot", order.data)
        assert re.search("has gone back in time.*crema recover", last_words(order))
        assert "the coordination shard\n  is set aside" in recover(order)
        order.start()
        assert place_again(door) > lost
        assert (door.get(f"/orders/{first}").status_code, door.get(f"/orders/{lost}").status_code) == (200, 404)
        assert f"payment/{lost}" in write_off(door)
        system.wait_until_whole()


def test_a_microservice_with_a_damaged_log_keeps_more_than_an_older_single_backup(tmp_path):
    with Microservices(tmp_path / "split").start() as system:
        door, payment = system.gateway, system.nodes["payment"]
        place_with_key(door)
        back_up(door, tmp_path / "single")
        kept, _, last = (place_with_key(door, phone) for phone in ("01011111111", "01022222222", "01033333333"))
        check_totals(door, 4, "payments", "drinks")
        payment.kill9()
        segment = payment.data / "log" / "0000000000000001.log"
        segment.write_bytes(segment.read_bytes().replace(b"01022222222", b"01022222223", 1))
        assert "'crema recover'" in last_words(payment)
        assert "keeps: what this directory has" in recover(payment, "--from", tmp_path / "single")
        assert list(payment.data.glob("shard-*/replaced/log/" + segment.name))
        payment.start()
        place_again(door)
        assert door.get(f"/payments/{kept}").status_code == 200
        assert f"order/{last}" in write_off(door)

        # Then it loses its disk, and only that backup is left.
        lose(payment)
        assert "keeps: what the backup has" in recover(payment, "--from", tmp_path / "single", "--shard", "payment")
        payment.start()
        place_again(door)
        assert f"order/{kept}" in write_off(door)
        check_totals(door, 2, "payments")


@pytest.mark.parametrize("worse", ["snapshot", "nothing"])
def test_a_second_attempt_finds_in_the_backup_what_the_first_has_given_up(tmp_path, place, worse):
    with Microservices(tmp_path / "split", groups=[["payment", "drink", "sale", "customercenter"]], settings={"backup.url": place}).start() as system:
        door, order = system.gateway, system.nodes["order"]
        with reverting(order):
            system.wait_until_whole()
            lost = place_with_key(door)
            check_totals(door, 1, "orders", "payments")
            await_backups(system)
        if worse == "nothing":
            shutil.rmtree(order.data)
        run_ok("recover", "--data", order.data, "--shard", "order", "--set", "backup.url=", "--yes")
        order.start()
        await_open_items(door)
        await_backups(system)
        order.stop()
        assert "keeps: what the backup has from before that recovery" in recover(order)
        order.start()
        system.wait_until_whole()
        assert answered(lambda: door.get(f"/orders/{lost}")).ok
        await_backups(system)


def test_the_other_microservices_keep_their_directories_when_the_coordination_shard_is_recovered(tmp_path):
    with Microservices(tmp_path / "split", groups=[["payment", "drink", "sale", "customercenter"]]).start() as system:
        door, order = system.gateway, system.nodes["order"]
        place_with_key(door)
        check_totals(door, 1, "payments")
        for node in system.running():
            node.stop()
        said = recover(order, "--shard", "coordination")
        assert "keep their data directories" in said and "empty" not in said and "move" not in said
        for node in (order, door, system.nodes["payment"]):
            node.launch()
        system.wait_until_whole()
        place_again(door)
        check_totals(door, 2, "orders", "payments")
        assert len({answered(lambda: node.get("/events", params={"from": "end"})).headers["Crema-Timeline"] for node in system.running()}) == 1


def test_after_two_microservices_are_recovered_each_report_names_the_remaining_step(tmp_path, place):
    with Microservices(tmp_path / "split", settings={"backup.url": place}, groups=[["payment", "drink", "sale", "customercenter"]]).start() as system:
        door, lost = system.gateway, [system.nodes["order"], system.nodes["payment"]]
        place_with_key(door)
        check_totals(door, 1, "payments")
        await_backups(system)
        for node in lost:
            lose(node)
        for node, name in zip(lost, ("order", "payment"), strict=True):
            assert "'crema recover --shard coordination'" in recover(node, "--from", place, "--shard", name)
            node.launch()
        wait_until(lambda: "'crema recover --shard coordination'" in run("health", "--url", door.base).stdout, "the step in health")
        wait_until(lambda: [m["status"] for m in system.status(door)["microservices"]] == ["WAITING"] * 2, "the status")

        for node in system.running():
            node.stop()
        recover(door, "--shard", "coordination")
        for node in (door, *lost):
            node.launch()
        system.wait_until_whole()
        place_again(door)
        check_totals(door, 2, "orders", "payments")


def test_the_last_node_of_a_microservice_goes_on_alone(tmp_path):
    with Microservices(tmp_path / "split", groups=[["order", "sale", "drink", "customercenter"]], scaled={"payment": 3}).start() as system:
        door, survivor = system.gateway, system.nodes["payment"]
        place_with_key(door)
        check_totals(survivor, 1, "payments")
        survivor.kill9()
        assert "The node payment-2 votes in the microservice 'payment'" in run("recover", "--data", survivor.data, "--yes").stderr
        others = [system.nodes[name] for name in ("payment-2", "payment-3")]
        for node in others:
            node.kill9()
        folder = re.search(r"move all files out of (shard-\d) in that node's data directory", recover(survivor))[1]
        survivor.start()
        place_again(door)
        check_totals(door, 2, "orders", "payments")
        assert_invariants_hold(door)
        for node in others:
            shutil.rmtree(node.data / folder)
            (node.data / folder).mkdir()
            node.launch()
        system.wait_until_whole()
        check_totals(others[0], 2, "payments")


def test_an_emptied_microservice_rebuilds_its_views_but_begins_without_its_aggregates_only_when_told_to(tmp_path):
    with Microservices(tmp_path / "split").start() as system:
        door, views, payment = system.gateway, system.nodes["customercenter"], system.nodes["payment"]
        lost = place_with_key(door)
        check_totals(door, 1, "mypages")
        lose(views)
        views.start()
        await_repair(door, 1, "mypages")
        system.wait_until_whole()

        lose(payment)
        assert "crema recover" in last_words(payment)
        assert "loses: everything" in run("recover", "--data", payment.data, "--shard", "payment", "--yes", check=True).stdout
        payment.start()
        place_again(door)
        check_totals(door, 1, "payments")
        assert f"order/{lost}" in write_off(door)


def test_a_lost_shard_returns_while_the_others_sell(tmp_path, place):
    settings = {"cluster.shards": 3, "cluster.replicas": 1, "backup.url": place}
    with Cluster(tmp_path / "cluster", settings=settings) as cluster:
        n1, _, n3 = cluster.start().nodes.values()
        phones = {place_with_key(n1, phone) % 3: phone for phone in (f"010{n:08}" for n in range(12))}
        await_backups(cluster)
        lose(n3)
        n3.launch()  # as a supervisor would
        place_with_key(n1, phones[0])
        await_status(n3)
        n3.stop()
        await_backups(cluster)
        recover(n3, "--from", place, "--shard", 2)
        assert "this directory has, whose timeline is the later one" in run("recover", "--from", place, "--data", n3.data).stdout
        n3.start()
        cluster.wait_for_members(cluster.nodes)
        place_again(n1, phones[2])
        check_totals(n1, 14, "orders", "drinks", "mypages")
        assert_invariants_hold(n1)


def test_a_restored_node_begins_its_cluster_under_the_usual_flags(tmp_path, place, make_node):
    original = make_node({"backup.url": place})
    place_with_key(original)
    await_backup(original)
    cluster = Cluster(tmp_path / "cluster", settings={"cluster.shards": 3})
    assert run("restore", place, "--shards", 3, "--data", cluster.nodes["n2"].data).returncode == 0
    with cluster:
        check_totals(cluster.start().nodes["n1"], 1, "orders")
