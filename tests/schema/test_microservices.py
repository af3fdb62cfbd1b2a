"""One microservice of a real program (bakery.cpp) gets a new version, or is added, while the others keep the old one."""

import contextlib
import json
import os
import shutil
import uuid

import pytest

from clients import Clients
from cluster import answered, back_up
from crema import BINARY, backup_health, barrier, id_of, run, wait_until
from microservices import Microservices


@pytest.fixture
def make_system(tmp_path):
    with contextlib.ExitStack() as running:
        def make(**options):
            system = Microservices(tmp_path, "bakery", binary=BINARY.parent / "tests" / "bakery", **options)
            running.callback(system.end)
            return system.start()
        yield make


def deploy(system, *names):
    for name in names:
        node = system.nodes[name]
        node.stop()
        node.environment = {"BAKERY_VERSION": "2"}
        node.start()
        system.wait_until_whole()


def order(node, **fields):
    made = node.post("/orders", json=fields, headers={"Idempotency-Key": str(uuid.uuid4())})
    assert made.status_code == 201, made.text
    return id_of(made.headers["Location"])


def fields(answer):
    assert answer.status_code == 200, answer.text
    return {name: value for name, value in answer.json().items() if name in ("minutes", "topping")}


def row(node, path):
    barrier(node)
    return fields(node.get(path))


def await_row(node, path):
    """For when a barrier would not end, because a message cannot be delivered."""
    return fields(wait_until(lambda: node.get(path), path))


def await_conditions(node, are_met, what):
    wait_until(lambda: are_met(node.get("/actuator/conditions").text), what)


def version_problems(node):
    return [c["detail"] for c in node.get("/actuator/conditions").json()["conditions"] if c["type"] == "UnreadableInput"]


def test_old_microservices_read_what_a_new_one_records(make_system):
    system = make_system()
    deploy(system, "oven", "payment")
    door, row_id = system.gateway, order(system.gateway)
    assert row(door, f"/pages/{row_id}") == row(door, f"/loaves/{row_id}") == {"minutes": 20}
    assert row(system.nodes["oven"], f"/loaves/{row_id}") == {"minutes": 20, "topping": "flour"}
    assert door.get("/payments").json()["page"]["totalElements"] == 1
    assert [json.loads(line)["eventType"] for line in door.get("/events?context=payment").text.splitlines()] == ["Paid"]
    assert version_problems(door) == []
    deploy(system, "office")
    assert row(door, f"/pages/{row_id}") == {"minutes": 20}
    assert row(system.nodes["office"], f"/pages/{row_id}") == {"minutes": 20, "topping": "flour"}


def test_a_message_that_its_receiver_cannot_read_waits_and_says_so(make_system):
    system = make_system()
    deploy(system, "order")
    new, oven = system.nodes["order"], system.nodes["oven"]
    plain, topped, behind = order(new), order(new, topping="poppy"), order(new)
    await_conditions(oven, lambda text: "UnreadableInput" in text, "the problem")
    assert version_problems(oven) == [
        "The context 'oven' cannot read what the microservice 'order' sends: 'bake' has a field that this version does not declare. "
        "The data waits there until this node is upgraded to a version that can read it."]
    assert await_row(oven, f"/loaves/{plain}") == {"minutes": 10}
    assert oven.get(f"/loaves/{topped}").status_code == oven.get(f"/loaves/{behind}").status_code == 404

    deploy(system, "oven")
    assert [row(oven, f"/loaves/{row_id}")["topping"] for row_id in (plain, topped, behind)] == ["", "poppy", "flour"]
    assert version_problems(oven) == []


def test_no_request_fails_while_a_microservice_with_replicas_is_deployed(make_system):
    system = make_system(groups=[["payment", "oven"]], scaled={"payment": 3})
    door = system.gateway
    with Clients(lambda: order(door), lambda: door.get("/loaves").raise_for_status()):
        deploy(system, "payment", "payment-2", "payment-3")
    assert row(door, f"/pages/{order(door)}") == {"minutes": 20}


ADDS = {"BAKERY_ADDS": "delivery"}
IS_ADDED = {"cluster.addedMicroservices": "delivery"}


def add_delivery(system):
    return system.define("delivery", "delivery", IS_ADDED, ADDS).start()


def deploy_with_delivery(system, name):
    node = system.nodes[name]
    node.stop()
    node.settings.update(IS_ADDED)
    node.environment = ADDS
    return node.start()


def tour(node):
    made = answered(lambda: node.post("/tours", json={"minutes": 5}, headers={"Idempotency-Key": str(uuid.uuid4())}))
    assert made.status_code == 201, made.text
    return id_of(made.headers["Location"])


def offline(system, *arguments, environment=ADDS):
    return run(*arguments, binary=system.gateway.binary, env={**os.environ, **environment})


def test_a_new_context_is_added_as_a_microservice_while_the_others_run(make_system):
    system = make_system(has_default_shards=True)
    door = system.gateway
    first = order(door)
    with Clients(lambda: door.post("/orders", json={}), lambda: door.get("/loaves")) as clients:
        delivery = add_delivery(system)
        assert row(delivery, f"/tours/{tour(delivery)}") == {"minutes": 5}
    assert [answer.text for answer in clients.results if not answer.ok] == []
    assert row(delivery, f"/sales/{first}") == {"minutes": 0}
    assert row(door, f"/pages/{order(door)}") == {"minutes": 10} and version_problems(door) == []

    delivery.kill9()
    await_conditions(door, lambda text: "delivery is down" in text, "a node that does not declare it names it")
    order(door)


def test_messages_for_an_added_microservice_wait_while_it_is_down(make_system):
    system = make_system(has_default_shards=True)
    delivery, door = add_delivery(system), system.gateway
    assert tour(delivery) == 1  # the message of the first order goes to the tour of the same id
    delivery.kill9()
    deploy_with_delivery(system, "oven")
    row_id = order(door)
    assert await_row(door, f"/pages/{row_id}") == {"minutes": 10}
    delivery.start()
    assert row(delivery, f"/tours/{row_id}") == {"minutes": 10}
    await_conditions(delivery, lambda text: "Recovering" not in text, "all its shards have recovered")


def test_an_added_microservice_is_unavailable_until_its_node_runs_and_keeps_its_place(make_system):
    system = make_system(has_default_shards=True)
    door = deploy_with_delivery(system, "gateway")
    wait_until(lambda: "'delivery' is unavailable" in door.post("/tours", json={}).text, "the rejection")
    order(door)
    add_delivery(system)
    row_id = tour(door)

    other = system.define("bikes", "bikes", {"cluster.addedMicroservices": "bikes"}, {"BAKERY_ADDS": "bikes"}).launch()
    assert other.wait_for_exit() == 1
    rejections = ("lists 'bikes' in the place of 'delivery'", "list each added microservice in cluster.addedMicroservices")
    assert any(rejection in other.tail() for rejection in rejections)  # it may first learn of the other claim, or first copy a shard's data
    assert row(door, f"/tours/{row_id}") == {"minutes": 5}


def test_an_added_microservice_is_backed_up_recovered_and_restored(make_system, tmp_path):
    (tmp_path / "live").mkdir()
    system = make_system(has_default_shards=True, settings={"cluster.shards": 3, "backup.url": tmp_path / "live"})
    door = system.gateway
    ordered = order(door)
    delivery = add_delivery(system)
    row_id = tour(delivery)
    back_up(door, tmp_path / "single")
    verified = offline(system, "verify", "--data", tmp_path / "single")
    assert verified.returncode == 0, verified.stdout + verified.stderr
    rejected = offline(system, "restore", tmp_path / "single", "--data", tmp_path / "old", environment={})
    assert rejected.returncode == 1 and "there is no context 'delivery'" in rejected.stderr

    wait_until(lambda: all("ageMs" in backup_health(node) for node in system.nodes.values()), "all shards have a base backup")
    delivery.stop()
    shutil.rmtree(delivery.data)
    recovered = offline(system, "recover", "--data", delivery.data, "--from", tmp_path / "live", "--shard", "delivery", "--yes")
    assert recovered.returncode == 0, recovered.stdout + recovered.stderr
    assert row(delivery.start(), f"/tours/{row_id}") == {"minutes": 5}

    def restart_all(source):
        system.end()
        for name, node in system.nodes.items():
            shutil.rmtree(node.data)
            if source and name != "gateway":
                (source / name).rename(node.data)
            node.settings.update({**IS_ADDED, "cluster.join": ",".join(n.settings["cluster.listen"] for n in system.nodes.values())})
            if source:
                del node.settings["backup.url"]
            node.environment = ADDS
        system.start()
        assert row(door, f"/tours/{row_id}") == {"minutes": 5} and row(door, f"/pages/{ordered}") == {"minutes": 10}

    restart_all(None)  # from the continuous backup
    restored = offline(system, "restore", tmp_path / "single", "--data", tmp_path / "restored")
    assert "cluster.addedMicroservices=delivery --set cluster.reservedShardRanges=1" in restored.stdout, restored.stdout + restored.stderr
    restart_all(tmp_path / "restored")
