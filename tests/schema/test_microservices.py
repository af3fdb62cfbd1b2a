"""One microservice of a real program (bakery.cpp) gets a new version, while the others keep the old one."""

import contextlib
import itertools
import json
import threading
import uuid

import pytest

from crema import BINARY, id_of, wait_until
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


def row(node, path):
    found = wait_until(lambda: (answer := node.get(path)).status_code == 200 and answer.json(), 30, path)
    return {name: value for name, value in found.items() if name in ("minutes", "topping")}


def version_problems(node):
    return [c["detail"] for c in node.get("/actuator/conditions").json()["conditions"] if c["type"] == "UnreadableInput"]


def test_old_microservices_read_what_a_new_one_records(make_system):
    system = make_system()
    deploy(system, "oven", "payment")
    door, number = system.gateway, order(system.gateway)
    assert row(door, f"/pages/{number}") == row(door, f"/loaves/{number}") == {"minutes": 20}
    assert row(system.nodes["oven"], f"/loaves/{number}") == {"minutes": 20, "topping": "flour"}
    assert door.get("/payments").json()["page"]["totalElements"] == 1
    assert [json.loads(line)["eventType"] for line in door.get("/events?context=payment").text.splitlines()] == ["Paid"]
    assert version_problems(door) == []
    deploy(system, "office")
    assert row(door, f"/pages/{number}") == {"minutes": 20}
    assert row(system.nodes["office"], f"/pages/{number}") == {"minutes": 20, "topping": "flour"}


def test_a_message_that_its_receiver_cannot_read_waits_and_says_so(make_system):
    system = make_system()
    deploy(system, "order")
    new, oven = system.nodes["order"], system.nodes["oven"]
    plain, topped, behind = order(new), order(new, topping="poppy"), order(new)
    assert wait_until(lambda: version_problems(oven), what="the problem") == [
        "The context 'oven' cannot read what the microservice 'order' sends: 'bake' has a field that this version does not declare. "
        "It waits until this node runs a version that can."]
    assert row(oven, f"/loaves/{plain}") == {"minutes": 10}
    assert oven.get(f"/loaves/{topped}").status_code == oven.get(f"/loaves/{behind}").status_code == 404

    deploy(system, "oven")
    assert [row(oven, f"/loaves/{number}")["topping"] for number in (plain, topped, behind)] == ["", "poppy", "flour"]
    assert version_problems(oven) == []


def test_no_request_fails_while_a_microservice_with_replicas_is_deployed(make_system):
    system = make_system(groups=[["payment", "oven"]], scaled={"payment": 3})
    door, answers, over = system.gateway, [], threading.Event()

    def use():
        for key in itertools.takewhile(lambda _: not over.is_set(), itertools.count()):
            answers.append(door.post("/orders", json={}, headers={"Idempotency-Key": str(key)}))
            answers.append(door.get("/loaves"))

    client = threading.Thread(target=use)
    client.start()
    try:
        deploy(system, "payment", "payment-2", "payment-3")
    finally:
        over.set()
        client.join()
    assert [answer.text for answer in answers if not answer.ok] == []
    assert row(door, f"/pages/{order(door)}") == {"minutes": 20}
