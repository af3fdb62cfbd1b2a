"""Constraints hold while real clients race, in each layout, and while processes are killed."""

import concurrent.futures
import contextlib
import itertools
import threading

import pytest
import requests

from cluster import Cluster
from crema import Node, wait_until
from microservices import Microservices

SYSTEM = "searching"
CLIENTS = 100


class Running:
    def __init__(self, doors, victims, await_recovery):
        self.doors, self.victims, self.await_recovery = doors, victims, await_recovery

    def send(self, number, method, path, body=None):
        return requests.request(method, self.doors[number % len(self.doors)].base + path, json=body, timeout=60)

    def rows(self, collection):
        page = self.doors[0].get(f"/{collection}?size=1000").json()
        assert "next" not in page["_links"]
        return {id_of(row): row for row in page["_embedded"][collection]}


def id_of(resource):
    return int(resource["_links"]["self"]["href"].rsplit("/", 1)[1])


@pytest.fixture(params=["process", "cluster", "microservices"])
def system(request, tmp_path):
    if request.param == "process":
        node = Node(tmp_path, system=SYSTEM).start()
        yield Running([node], [node], node.await_ready)
        node.kill9()
    elif request.param == "cluster":
        with Cluster(tmp_path, SYSTEM, {"cluster.shards": 3}) as cluster:
            nodes = list(cluster.start().nodes.values())
            yield Running(nodes, nodes, lambda: cluster.wait_for_members(cluster.nodes))
    else:
        groups = [["order", "invoice"], ["product", "voucher"], ["customer", "job"]]
        with Microservices(tmp_path, SYSTEM, {"cluster.shards": 2}, groups=groups) as split:
            yield Running([split.start().gateway], [split.nodes["order"], split.nodes["product"]], split.wait_until_whole)


def test_of_100_clients_that_race_for_an_address_exactly_one_gets_it(system):
    start = threading.Barrier(CLIENTS)

    def join(number):
        start.wait()
        return system.send(number, "POST", "/customers", {"email": "Ann@a.org" if number % 2 else "ann@A.org", "region": number})

    with concurrent.futures.ThreadPoolExecutor(CLIENTS) as pool:
        responses = list(pool.map(join, range(CLIENTS)))
    assert sorted(r.status_code for r in responses) == [201] + [409] * (CLIENTS - 1)
    assert {r.json()["field"] for r in responses if r.status_code == 409} == {"email"}
    assert len(system.rows("customers")) == 1


def test_no_order_refers_to_a_deleted_product(system):
    outcomes, over = [], threading.Event()

    def race(number):
        """Orders a new product while another thread deletes it."""
        with concurrent.futures.ThreadPoolExecutor(2) as pair:
            for turn in itertools.takewhile(lambda _: not over.is_set() and len(outcomes) < 600, itertools.count()):
                with contextlib.suppress(requests.RequestException):
                    added = system.send(number, "POST", "/products", {"category": "tea"})
                    if added.status_code != 201:
                        continue
                    product = id_of(added.json())
                    both = [("POST", "/orders", {"lines": [{"productId": product}]}), ("DELETE", f"/products/{product}")]
                    sent = {call[0]: pair.submit(system.send, number + turn, *call) for call in (both if turn % 2 else both[::-1])}
                    outcomes.append((sent["POST"].result().status_code, sent["DELETE"].result().status_code))

    def await_races():
        goal = min(600, len(outcomes) + 40)
        wait_until(lambda: len(outcomes) >= goal, f"{goal} races")

    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        clients = [pool.submit(race, number) for number in range(4)]
        try:
            for victim in system.victims[:2]:
                await_races()
                victim.kill9()
                victim.launch()
                system.await_recovery()
            await_races()
        finally:
            over.set()
    for client in clients:
        client.result()
    assert {(201, 409), (422, 204)} <= set(outcomes)
    assert (201, 204) not in outcomes
    assert {line["productId"] for order in system.rows("orders").values() for line in order["lines"]} <= set(system.rows("products"))
