"""The cafeteria as five processes and a gateway: what the loss of each one costs, and a restore into microservices and back."""

import concurrent.futures
import itertools
import json
import time

import pytest

from clients import Clients
from cluster import await_status, back_up, insist, place_with_key
from crema import all_events, barrier, assert_invariants_hold, drink_of, order_body, place, run, run_ok, set_status, total, wait_until
from microservices import Microservices
from pending_order import SETTINGS as PATIENT
from pending_order import STOCK, locks, pending_order, stock
from siege import await_orders, under_siege


@pytest.fixture
def make_system(tmp_path):
    made = []

    def make(name="split", **options):
        made.append(Microservices(tmp_path / name, **options))
        return made[-1]

    yield make
    for system in made:
        system.end()


def kill(system, name):
    system.nodes[name].kill9()
    for node in system.running():
        await_status(node, lambda status: {m["name"] for m in status["microservices"] if m["status"] != "UP"} == {name}, f"{name} is missed")


def revive(system, name):
    system.nodes[name].start()
    system.wait_until_whole()


def check_orders(node):
    """Each order has its payment, its drink and its page, and the invariants hold."""
    assert_invariants_hold(node)
    assert len({total(node, collection) for collection in ("orders", "payments", "drinks", "mypages")}) == 1


def await_text(node, path, text):
    """For an effect while a microservice is down, because a barrier would wait for that microservice."""
    wait_until(lambda: (answer := node.get(path)).ok and text in answer.text, f"'{text}' in {path}")


def test_the_loss_of_a_process_costs_only_what_needs_it(make_system):
    system = make_system().start()
    door = system.gateway
    assert place(door) == 1

    kill(system, "drink")
    assert place(door) == 2
    await_text(door, "/mypages/2", "Ordered")
    for rejected in (door.get("/drinks"), door.get("/drinks/1"), set_status(door, "/drinks/1", "Receipted")):
        assert rejected.status_code == 503 and "microservice 'drink'" in rejected.json()["detail"]
    assert door.get("/orders/2/trace").json()["complete"] is False
    revive(system, "drink")

    kill(system, "customercenter")  # it leads the coordination shard, too
    assert place(door) == 3
    await_text(door, "/drinks/3", "PaymentApproved")
    await_text(door, "/events?group=billing&context=order", '"id":3')
    revive(system, "customercenter")

    for participant in ("payment", "sale"):
        kill(system, participant)
        rejected = door.post("/orders", json=order_body())
        assert rejected.status_code == 503 and f"microservice '{participant}'" in rejected.json()["detail"]
        assert door.get("/actuator/circuitbreakers").json()["circuitBreakers"][participant]["state"] == "OPEN"
        assert door.get("/orders/1").status_code == 200
        revive(system, participant)
        place(door)

    door.kill9()
    place(system.nodes["sale"])
    check_orders(system.nodes["drink"])
    assert total(system.nodes["drink"], "payments") == 6


def test_a_stream_from_the_end_has_no_old_event_while_another_microservice_is_down(make_system):
    system = make_system().start()
    door = system.gateway
    kill(system, "drink")
    order_id = place(door)
    for path in ("/events?context=order&from=end", f"/orders/{order_id}/events?from=end"):
        wait_until(lambda: (answer := door.get(path)).ok and "Ordered" not in answer.text, f"the end of {path}")


def read_until(lines, is_last):
    """The events and notices of an NDJSON stream, up to the first that satisfies `is_last`."""
    read = []
    while not (read and is_last(read[-1])):
        read.append(json.loads(next(filter(None, lines))))
    return read


def test_a_partial_stream_goes_on_without_a_microservice_and_has_each_event_once(make_system):
    system = make_system().start()
    door, other, partial = system.gateway, system.nodes["sale"], {"Prefer": "partial"}
    drink_of(door, place(door))
    [shard] = next(m["shards"] for m in system.status(door)["microservices"] if m["name"] == "drink")

    def follow(node, start):
        return node.lines(f"/events?follow=true&from={start}", headers=partial)

    def is_event(kind, order_id):
        return lambda line: (line.get("eventType"), line.get("id")) == (kind, order_id)

    def offsets(lines):
        return sorted(line["offset"] for line in lines if "eventType" in line)

    stays = follow(door, 0)
    of_staying = read_until(stays, is_event("DrinkOrdered", 1))
    kill(system, "drink")
    of_staying += read_until(stays, lambda line: line.get("missingShards") == [shard])  # no commit wakes it
    assert of_staying[-1]["detail"] == "The microservice 'drink' is unavailable."
    for path, headers in (("/events", {}), ("/events?context=drink", partial), ("/drinks/1", {})):
        rejected = door.get(path, headers=headers)
        assert (rejected.status_code, rejected.headers["Crema-Missing-Shards"]) == (503, str(shard))

    before = offsets(of_staying)
    end = door.get("/events?from=end", headers=partial).headers["Crema-From"]
    assert place(door) == 2
    of_staying += read_until(stays, is_event("Ordered", 2))
    of_moving = read_until(follow(door, end), is_event("Ordered", 2))
    assert place(door) == 3
    of_moving += read_until(follow(other, of_moving[-1]["_next"]), is_event("Ordered", 3))
    sse = other.get("/events?follow=false", headers={**partial, "Accept": "text/event-stream"}).text
    assert 'event: missing-shards\ndata: {"missingShards":[' in sse
    last_id = [line for line in sse.splitlines() if line.startswith("id: ")][-1].removeprefix("id: ")
    printed = run("events", "--url", door.base)
    assert printed.returncode == 1 and printed.stdout.count(" Ordered ") == 3 and "'drink' is unavailable" in printed.stderr

    revive(system, "drink")
    check_orders(door)
    assert set_status(door, "/drinks/3", "Receipted").ok
    everything = offsets(all_events(door))
    of_staying += read_until(stays, is_event("Receipted", 3))
    of_moving += read_until(follow(system.nodes["order"], of_moving[-1]["_next"]), is_event("Receipted", 3))
    assert offsets(of_staying) == [offset for offset in everything if offset <= of_staying[-1]["offset"]]
    assert offsets(of_moving) == [offset for offset in offsets(of_staying) if offset not in before]
    assert [line["missingShards"] for line in of_staying if "missingShards" in line][-1] == []
    late = door.get("/events?type=DrinkOrdered", headers={**partial, "Last-Event-ID": last_id}).text.splitlines()
    assert sorted(json.loads(line)["id"] for line in late) == [1, 2, 3]  # that reader began while drink was down


def test_each_payment_is_recorded_or_dropped_when_order_dies_in_its_transactions(make_system):
    system = make_system().start()
    door = system.gateway

    def order():
        return door.post("/orders", json=order_body()).headers.get("Location")

    drink_of(door, place(door))
    with Clients(*[order] * 8) as clients:
        clients.await_more(50)
        system.nodes["order"].kill9()
        assert set_status(door, "/drinks/1", "Receipted").status_code == 200
        revive(system, "order")
    check_orders(door)
    assert all(door.get(accepted).status_code == 200 for accepted in clients.results)


def test_the_loss_of_a_process_with_a_coordinator_locks_its_participants_until_it_is_back(make_system):
    system = make_system(system="breakfast", settings=PATIENT).start()
    door, pay = system.gateway, system.nodes["pay"]
    shard_of = {m["name"]: m["shards"][0] for m in system.status(door)["microservices"]}

    def await_intent():
        wanted = [("pay/1", "order/1", "waiting for another shard")]
        wait_until(lambda: [(h["aggregate"], h["coordinator"], h["state"]) for h in locks(door)] == wanted, "the payment's intent")

    with pending_order(door, shard_of["pay"], order_at=system.nodes["order"]):
        kill(system, "order")
    await_intent()
    wait_until(lambda: door.get("/pays/1").status_code == 503, "the stored intent")
    pay.kill9()
    pay.start()
    await_intent()
    rejected = door.get("/pays/1")
    assert rejected.status_code == 503 and "microservice 'order'" in rejected.json()["detail"]
    assert door.get("/pays/1", headers={"Prefer": "partial"}).status_code == 404
    assert stock(door) == STOCK  # an overlapping step is only tentative, so it has left no intent
    revive(system, "order")
    barrier(door)
    assert locks(door) == []
    assert (total(door, "orders"), total(door, "pays"), stock(door)) == (0, 0, STOCK)
    assert door.patch("/foodCatalogs/1", json={"stock": 50}).status_code == 200


def test_a_planned_stop_of_a_process_with_a_coordinator_releases_its_participants(make_system):
    system = make_system(system="breakfast", settings=PATIENT).start()
    door = system.gateway
    [shard_of_pay] = next(m["shards"] for m in system.status(door)["microservices"] if m["name"] == "pay")
    with pending_order(door, shard_of_pay) as order:
        assert "foodCatalog/1" in [h["aggregate"] for h in locks(door)]
        system.nodes["order"].stop()
        assert door.patch("/foodCatalogs/1", json={"stock": 50}).status_code == 200
        system.nodes["order"].start()
    assert order.answer.result().status_code == 201
    assert (total(door, "orders"), stock(door)) == (1, 48)


def test_a_microservice_with_replicas_is_restarted_and_no_request_fails(make_system):
    system = make_system(groups=[["order", "payment", "sale"]], scaled={"order": 3}).start()
    for name in ("order", "order-2", "order-3"):
        system.nodes[name].stop()
        place_with_key(system.gateway)
        revive(system, name)
        place_with_key(system.gateway)
    check_orders(system.gateway)


@pytest.mark.parametrize("name", ["order", "payment", "customercenter"])  # a coordinator, a participant, and views
def test_siege_notices_no_restart_of_a_single_node(make_system, tmp_path, name):
    system = make_system().start()
    door = system.gateway
    with under_siege(tmp_path, door.base + "/orders", order_body()) as load:
        await_orders(door)
        system.nodes[name].restart()
        system.wait_until_whole()
    check_orders(door)
    assert total(door, "orders") == sum(load.results)


@pytest.mark.timed
def test_a_slow_restart_is_awaited_beyond_the_time_limits_of_asks_and_reads(make_system):
    system = make_system(groups=[["order", "payment", "drink", "customercenter"]], settings={"runtime.requestTimeoutMs": 30_000}).start()
    door = system.gateway
    place(door)
    system.nodes["sale"].stop()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        order = pool.submit(door.post, "/orders", json=order_body())
        reads = [pool.submit(door.get, path) for path in ("/sales", "/sales/1")]
        assert not concurrent.futures.wait([order, *reads], timeout=3.5).done
        system.nodes["sale"].start()
        assert [asked.result().status_code for asked in (order, *reads)] == [201, 200, 200]
    assert (total(door, "orders"), total(door, "payments")) == (2, 2)

    system.nodes["sale"].kill9()  # its earlier notice must not count
    assert "microservice 'sale' does not answer" in door.post("/orders", json=order_body()).json()["detail"]


@pytest.mark.timed
def test_a_node_that_stays_stopped_is_awaited_only_for_the_request_timeout(make_system):
    system = make_system(settings={"runtime.requestTimeoutMs": 2000}).start()
    door = system.gateway
    place(door)
    system.nodes["payment"].stop()
    assert door.post("/orders", json=order_body()).status_code in (503, 504)
    wait_until(lambda: "microservice 'payment' does not answer" in door.post("/orders", json=order_body()).text, "a rejection")
    began = time.monotonic()
    assert (door.post("/orders", json=order_body()).status_code, door.get("/payments/1").status_code) == (503, 503)
    assert time.monotonic() - began < 1
    assert total(door, "orders") == 1


def test_a_microservice_grows_to_three_nodes_and_shrinks_and_no_request_fails(make_system):
    system = make_system(groups=[["order", "sale", "drink", "customercenter"]], settings={"cluster.shards": 3, "cluster.removeAfterMs": 3_600_000},
                         has_default_shards=True)
    for node in system.nodes.values():
        node.settings["cluster.join"] += "," + node.settings["cluster.listen"]
    door, customers = system.start().gateway, itertools.count()
    added = [system.define(f"payment-{number}", "payment") for number in (2, 3)]

    def order():
        return door.post("/orders", json=order_body(f"010{next(customers):08}"))

    def await_payment(nodes, leaders):
        def has_them(status):
            [own] = [m for m in status["microservices"] if m["name"] == "payment"]
            return (len(own["nodes"]), len({status["shards"][shard]["leader"] for shard in own["shards"]})) == (nodes, leaders)
        await_status(door, has_them, f"payment has {nodes} nodes, of which {leaders} lead")

    with Clients(order) as client:
        for is_again in (False, True):  # the second time, they have the data of the first
            for node in added:
                node.launch()
            await_payment(nodes=3, leaders=3)
            if is_again:
                insist(door, "cluster", "lead", "payment-2")
                await_payment(nodes=3, leaders=1)
            for node in added:
                node.terminate()
            assert [node.wait_for_exit() for node in added] == [0, 0]
            await_payment(nodes=1, leaders=1)
    assert [answer.text for answer in client.results if answer.status_code != 201] == []
    check_orders(door)
    assert total(door, "payments") == len(client.results)


def test_a_restore_turns_one_process_into_microservices_and_back(make_system, make_node, tmp_path):
    whole = make_node()
    order_ids = [place(whole) for _ in range(5)]
    back_up(whole, tmp_path / "of-whole")
    run_ok("restore", tmp_path / "of-whole", "--data", tmp_path / "restored", "--microservices", "each", "--shards", 1,
           "--set", "cluster.reservedShardRanges=0")

    system = make_system()
    for name, node in system.nodes.items():
        if name != "gateway":
            (tmp_path / "restored" / name).rename(node.data)
    door = system.start().gateway
    assert set_status(door, f"/orders/{order_ids[0]}", "OrderCanceled").status_code == 200
    barrier(door)
    assert door.get(f"/mypages/{order_ids[0]}").json()["status"] == "OrderCanceled"
    assert place(door) == 6
    check_orders(door)
    back_up(door, tmp_path / "of-split")
    run_ok("verify", "--data", tmp_path / "of-split")

    again = make_node(started=False)
    run_ok("restore", tmp_path / "of-split", "--data", again.data, "--microservices", "none")
    assert run("verify", "--data", again.data).returncode == 0
    again.start()
    assert total(again, "orders") == 6
    check_orders(again)
    copied = run("restore", tmp_path / "of-split", "--data", tmp_path / "copy")
    assert copied.returncode == 0 and (tmp_path / "copy" / "drink" / "shard-2" / "data.mdb").exists(), copied.stderr


@pytest.mark.parametrize("settings, says", [
    (["--contexts", "tea"], "there is no context 'tea'"),
    (["--contexts", "order,payment"], "set cluster.microservices=order+payment on all nodes"),
    (["--contexts", "kakaotalk"], "is an external service"),
    (["--contexts", "order", "--set", "cluster.microservices=order+sale,payment+sale"], "'sale' is named twice"),
    (["--contexts", "none", "--set", "cluster.microservices=order+payment+sale+drink+customercenter"], "all contexts would be in one"),
    (["--contexts", "order", "--set", "cluster.shards=11"], "can have 10 at most"),
    (["--contexts", "order", "--set", "cluster.addedMicroservices=drink,sale"], "more than cluster.reservedShardRanges allows"),
    (["--set", "cluster.microservices=order+sale"], "cluster.contexts is not"),
])
def test_a_wrong_split_is_rejected_with_its_fix(tmp_path, settings, says):
    told = run("serve", "--data", tmp_path / "data", "--node", "n", "--join", "127.0.0.1:1", *settings)
    assert told.returncode != 0 and says in told.stderr, told.stderr
    assert not (tmp_path / "data").exists()
