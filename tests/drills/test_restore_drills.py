"""Clusters that lose disks, and come back from their continuous backup."""

import contextlib
import shutil

import pytest

from cluster import Cluster, answered, back_up, place_with_key
from crema import await_backup, books_balance, run, wait_until
from microservices import Microservices


@pytest.fixture
def place(tmp_path):
    (tmp_path / "backup").mkdir()
    return tmp_path / "backup"


@contextlib.contextmanager
def running(cluster):
    try:
        yield cluster.start()
    finally:
        cluster.end()


def lose(node):
    node.kill9()
    shutil.rmtree(node.data)


def await_backups(cluster):
    for node in cluster.running():
        await_backup(node)


def await_totals(node, count, *collections):
    def totals():
        return {answered(lambda: node.get(f"/{collection}?size=1")).json()["page"]["totalElements"] for collection in collections}
    wait_until(lambda: totals() == {count}, 30, f"{count} of each of {collections}")


def restore_only(place, what, node):
    said = run("restore", place, "--only", what, "--data", node.data)
    assert said.returncode == 0, said.stderr
    return said.stdout


@contextlib.contextmanager
def backup_held_back(shard_folder):
    """Afterwards, the backup lacks what the shard has sent meanwhile."""
    before = set(shard_folder.glob("commits/*-*"))
    yield
    for later in set(shard_folder.glob("commits/*-*")) - before:
        later.unlink()


def verify(node, directory):
    back_up(node, directory)
    verified = run("verify", "--data", directory)
    assert verified.returncode == 0, verified.stdout + verified.stderr


def test_empty_microservices_restore_themselves(tmp_path, place):
    with running(Microservices(tmp_path / "split", settings={"backup.url": place})) as system:
        orders = [place_with_key(system.gateway) for _ in range(3)]
        await_backups(system)
        for node in system.nodes.values():
            node.kill9()
            shutil.rmtree(node.data)
        assert place_with_key(system.start().gateway) not in orders
        await_totals(system.gateway, 4, "orders", "payments", "drinks", "mypages")
        books_balance(system.gateway)
        wait_until(lambda: not list(tmp_path.glob("split/*/*/.restore")), what="the removal of the other shards' data")
        verify(system.gateway, tmp_path / "copy")


def test_a_lost_microservice_gets_again_what_the_others_have_sent_it(tmp_path, place, make_node):
    with running(Microservices(tmp_path / "split", settings={"backup.url": place})) as system:
        door, drink = system.gateway, system.nodes["drink"]
        place_with_key(door)
        await_totals(door, 1, "drinks")
        await_backups(system)
        with backup_held_back(next(place.glob("*/shard-2"))):
            for _ in range(2):
                place_with_key(door)
            await_totals(door, 3, "drinks")
            books_balance(door)
            lose(drink)
        place_with_key(door)
        await_backups(system)
        assert "choose among 0 to 5, customercenter, drink," in run("restore", place, "--only", "tea", "--data", drink.data).stderr
        assert "restored the microservice 'drink'" in restore_only(place, "drink", drink)
        drink.start()
        system.wait_until_whole()
        await_totals(door, 4, "orders", "drinks", "mypages")
        books_balance(door)
        verify(door, tmp_path / "copy")
        await_backups(system)
    whole = make_node({"backup.url": place})
    await_totals(whole, 4, "orders", "drinks", "mypages")


def test_what_a_lost_microservice_had_caused_is_listed_and_leaves_the_views(tmp_path, place):
    with running(Microservices(tmp_path / "split", settings={"backup.url": place, "books.pendingSeconds": 1})) as system:
        door, order = system.gateway, system.nodes["order"]
        place_with_key(door)
        await_totals(door, 1, "drinks", "mypages")
        await_backups(system)
        with backup_held_back(next(place.glob("*/shard-3"))):
            lost = place_with_key(door)
            await_totals(door, 2, "drinks", "mypages")
            books_balance(door)
            lose(order)
        await_backups(system)
        assert f"inconsistent: payment/{lost} at" in restore_only(place, "order", order)
        order.start()
        system.wait_until_whole()
        await_totals(door, 1, "orders", "mypages")
        wait_until(lambda: door.get("/actuator/books").json()["status"] == "broken", 30, "a payment without an order")
        assert place_with_key(door) > lost
        await_totals(door, 3, "payments", "drinks")


def test_a_lost_shard_returns_while_the_others_sell(tmp_path, place):
    settings = {"cluster.shards": 3, "cluster.replicas": 1, "backup.url": place}
    with running(Cluster(tmp_path / "cluster", settings=settings)) as cluster:
        n1, _, n3 = cluster.nodes.values()
        phones = {place_with_key(n1, phone) % 3: phone for phone in (f"010{n:08}" for n in range(12))}
        await_backups(cluster)
        lose(n3)
        n3.launch()  # as a supervisor would
        place_with_key(n1, phones[0])
        wait_until(lambda: cluster.status(n3), 30, "the empty node")
        n3.stop()
        await_backups(cluster)
        restore_only(place, 2, n3)
        assert "has data" in run("restore", place, "--only", 2, "--data", n3.data).stderr
        n3.start()
        cluster.wait_for_members(cluster.nodes)
        place_with_key(n1, phones[2])
        await_totals(n1, 14, "orders", "drinks", "mypages")
        books_balance(n1)


def test_a_restored_node_begins_its_cluster_under_the_usual_flags(tmp_path, place, make_node):
    original = make_node({"backup.url": place})
    place_with_key(original)
    await_backup(original)
    cluster = Cluster(tmp_path / "cluster", settings={"cluster.shards": 3})
    assert run("restore", place, "--shards", 3, "--data", cluster.nodes["n2"].data).returncode == 0
    with running(cluster):
        await_totals(cluster.nodes["n1"], 1, "orders")
