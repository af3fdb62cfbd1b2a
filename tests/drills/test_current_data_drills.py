"""A node serves only on data that are current (docs/how-to/recover-a-shard.md), and other data harm no healthy node."""

import itertools
import os
import shutil
import signal
import subprocess

import pytest
import requests

from cluster import Cluster, answered, back_up, place_with_key
from crema import REPOSITORY, Node, await_backup, barrier, run, run_ok, total, wait_until
from microservices import Microservices

NOT_CURRENT = "The data directory is not current: "


def two_microservices(directory, **settings):
    return Microservices(directory, groups=[["order", "sale", "drink", "customercenter"]], settings=settings)


def lose(*nodes):
    for node in nodes:
        node.kill9()
    for node in nodes:
        shutil.rmtree(node.data, ignore_errors=True)


def rejection_without_serving(node, path):
    """Launches the node, and reads from it until it exits. Returns what it has printed."""
    def has_exited():
        for asked in (path, "/actuator/health/readiness"):
            try:
                assert requests.get(node.base + asked).status_code == 503, asked
            except requests.ConnectionError:
                pass
        return node.process.poll() is not None
    earlier = node.output.stat().st_size
    node.launch()
    wait_until(has_exited, "the node's exit", pause_s=0.001)
    assert node.wait_for_exit() == 1
    return node.output.read_bytes()[earlier:].decode()


def check_sells(system, orders):
    system.wait_until_whole()
    place_with_key(system.gateway)
    barrier(system.gateway)
    assert total(system.gateway, "orders") == total(system.gateway, "payments") == orders + 1


@pytest.mark.parametrize("missing", ["order", "payment"])  # the first microservice also gets the coordination shard
def test_a_microservice_that_lacks_its_restored_directory_does_not_serve_and_can_still_get_it(tmp_path, missing):
    with two_microservices(tmp_path / "split").start() as system:
        place_with_key(system.gateway)
        back_up(system.gateway, tmp_path / "backup")
        lose(*system.nodes.values())
        run_ok("restore", tmp_path / "backup", "--data", tmp_path / "restored")
        other, = {"order", "payment"} - {missing}
        shutil.move(tmp_path / "restored" / other, system.nodes[other].data)
        system.gateway.launch()
        system.nodes[other].launch()
        empty = system.nodes[missing]
        assert NOT_CURRENT + "it is empty" in empty.startup_error()

        lose(empty)
        shutil.move(tmp_path / "restored" / missing, empty.data)
        empty.launch()
        check_sells(system, 1)


def test_data_from_before_a_restore_or_from_another_one_are_rejected_while_the_others_run(tmp_path):
    with two_microservices(tmp_path / "split").start() as system:
        payment = system.nodes["payment"]
        place_with_key(system.gateway)
        back_up(system.gateway, tmp_path / "backup")
        for node in system.nodes.values():
            node.kill9()
        shutil.move(payment.data, tmp_path / "before")
        lose(*system.nodes.values())
        for restored in ("restored", "another"):
            run_ok("restore", tmp_path / "backup", "--data", tmp_path / restored, "--replay")
        for name in ("order", "payment"):
            shutil.move(tmp_path / "restored" / name, system.nodes[name].data)
        check_sells(system.start(), 1)
        payment.kill9()
        shutil.move(payment.data, tmp_path / "current")

        run_ok("recover", "--data", tmp_path / "recovered", "--from", tmp_path / "backup", "--shard", "payment", "--yes")
        for foreign in ("before", "another/payment", "recovered"):
            shutil.move(tmp_path / foreign, payment.data)
            said = rejection_without_serving(payment, "/payments/1")
            assert NOT_CURRENT in said and "of another timeline" in said, foreign
            lose(payment)

        shutil.move(tmp_path / "current", payment.data)
        payment.launch()
        check_sells(system, 2)


def test_a_reverted_node_of_a_sharded_cluster_is_not_read_and_does_not_write_the_backup(tmp_path):
    place = tmp_path / "backup"
    place.mkdir()
    with Cluster(tmp_path / "cluster", settings={"cluster.shards": 3, "cluster.replicas": 1, "backup.url": place}).start() as cluster:
        n1, _, n3 = cluster.nodes.values()

        def sell_in_all_shards():
            orders = {(order := place_with_key(n1, f"010{n:08}")) % 3: order for n in range(12)}
            barrier(n1)
            return orders[2]
        sell_in_all_shards()
        n3.kill9()
        shutil.copytree(n3.data, tmp_path / "snapshot")
        n3.start()
        lost = sell_in_all_shards()
        n1.restart()  # its greeting makes it a witness at once
        await_backup(n3)
        lose(n3)
        shutil.move(tmp_path / "snapshot", n3.data)
        objects = set(place.glob("*/shard-2/*/*"))
        assert objects
        said = rejection_without_serving(n3, f"/orders/{lost}")
        assert NOT_CURRENT in said and "has gone back in time" in said
        assert set(place.glob("*/shard-2/*/*")) == objects


def test_a_reverted_microservice_with_several_replicas_is_not_read(tmp_path):
    """All replicas are reverted, so Raft notices nothing."""
    with Microservices(tmp_path / "split", groups=[["order", "sale", "drink", "customercenter"]], scaled={"payment": 3}).start() as system:
        nodes = [system.nodes[name] for name in ("payment", "payment-2", "payment-3")]
        place_with_key(system.gateway)
        for node in nodes:
            node.kill9()
        for node in nodes:
            shutil.copytree(node.data, node.directory / "snapshot")
            node.launch()
        system.wait_until_whole()
        lost = place_with_key(system.gateway)
        barrier(system.gateway)
        lose(*nodes)
        for node in nodes:
            shutil.move(node.directory / "snapshot", node.data)
            node.launch()

        def is_rejected():
            for node in nodes:
                try:
                    assert requests.get(f"{node.base}/payments/{lost}").status_code == 503
                except requests.ConnectionError:
                    pass
            return any(NOT_CURRENT in node.tail() for node in nodes)
        wait_until(is_rejected, "the rejection", pause_s=0.001)


def test_a_dead_microservice_does_not_keep_another_from_starting(tmp_path):
    with two_microservices(tmp_path / "split").start() as system:
        order = place_with_key(system.gateway)
        barrier(system.gateway)
        for name in ("order", "payment"):
            system.nodes[name].kill9()
        payment = system.nodes["payment"].start()
        assert answered(lambda: payment.get(f"/payments/{order}")).status_code == 200


@pytest.mark.parametrize("options", [["--shards", 2], ["--microservices", "order+sale+drink+customercenter", "--shards", 2, "--set", "cluster.reservedShardRanges=0"]])
def test_a_restore_that_is_killed_at_any_step_leaves_nothing_that_starts_and_can_be_repeated(tmp_path, make_node, options):
    library = tmp_path / "killed_at_rename.so"
    subprocess.run(["cc", "-shared", "-fPIC", "-o", library, REPOSITORY / "tests/support/killed_at_rename.c"], check=True)
    original = make_node()
    place_with_key(original)
    back_up(original, tmp_path / "backup")
    node, target = Node(tmp_path, {"cluster.shards": 2}), tmp_path / "restored"
    for step in itertools.count(1):
        if any(target.glob("[a-z]*/shard-0")):  # a microservice's directory is complete, so the command does not remove it
            shutil.rmtree(target)
        done = run("restore", tmp_path / "backup", "--data", target, *options,
                   env={**os.environ, "LD_PRELOAD": str(library), "KILLED_AT_RENAME": str(step)})
        if done.returncode != -signal.SIGKILL:
            break
        for node.data in (target, target / "order", target / "payment"):
            assert NOT_CURRENT + "it is from a restore that was not finished" in node.startup_error(), step
        for microservice in (target / "order", target / "payment"):  # an operator might move it away
            shards = {file.parent.name for name in ("data.mdb", "no-replica") for file in microservice.glob(f"shard-*/{name}")}
            assert not microservice.exists() or len(shards) == 5, step
    assert step > 2 and done.returncode == 0, done.stderr
    assert not (target / ".restoring").exists()
