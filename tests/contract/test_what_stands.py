"""Responses stay true, and report nothing that did not happen. Covers replayed dead letters, rejections based on state that is not yet
durable, and intents, using the real binary with injected faults."""

import concurrent.futures

import jsonschema
import requests

from crema import DEADLINE_S, all_events, barrier, dead_letters, inject, order_body, run, total, wait_until
from pending_order import ORDER, STOCK, locks, pending_order, stock
from pending_order import SETTINGS as PATIENT

SETTINGS = {"faults.enabled": "true", "http.managementToken": "drill"}


def test_a_dead_ask_is_not_sent_again(make_node):
    node = make_node(SETTINGS)
    inject(node, target="payment", kind="throw", count=5)
    key = {"Idempotency-Key": "one order"}
    body = order_body(phone="01012345678", amt=1000)
    assert node.post("/orders", json=body, headers=key).status_code == 500
    assert node.post("/orders", json=body, headers=key).status_code == 201
    barrier(node)
    before = [(e["eventType"], e["id"]) for e in all_events(node)]
    ask = next(letter for letter in dead_letters(node) if letter["kind"] == "ask")
    assert ask["state"] == "given up" and ask["message"] == "approve_payment"
    told = run("deadletters", "replay", ask["id"], "--url", node.base, "--token", "drill")
    assert told.returncode == 1 and "it is an ask" in told.stdout
    assert "given up" in run("deadletters", "list", "--url", node.base, "--token", "drill").stdout
    assert [(e["eventType"], e["id"]) for e in all_events(node)] == before
    assert (total(node, "orders"), total(node, "payments"), total(node, "drinks")) == (1, 1, 1)


def test_a_dead_request_is_sent_again_under_its_key_only(make_node):
    node = make_node(SETTINGS)
    inject(node, target="order", kind="throw", count=10)
    body = order_body()
    for headers in ({"Idempotency-Key": "mine"}, {}):
        assert node.post("/orders", json=body, headers=headers).status_code == 500
    barrier(node)
    assert len(dead_letters(node)) >= 2
    by_state = {letter["state"]: letter["id"] for letter in dead_letters(node)}
    outcome = node.post("/actuator/deadletters/replay?kind=request", headers=node.as_manager).json()
    jsonschema.validate(outcome, {**node.get("/openapi.json").json(), "$ref": "#/components/schemas/backlogOutcome"})
    replayed, rejected = outcome["entries"]
    assert replayed == {"id": str(by_state["replayable"]), "message": "place_order", "to": "order/1", "outcome": "done"}
    assert rejected["outcome"] == "skipped" and "Idempotency-Key" in rejected["reason"]
    again = node.post("/orders", json=body, headers={"Idempotency-Key": "mine"})
    assert again.status_code == 201
    barrier(node)
    assert [letter["state"] for letter in dead_letters(node)] == ["given up"]
    assert total(node, "orders") == 1


def test_a_rejection_waits_for_what_it_rests_on(make_node):
    node = make_node(SETTINGS, system="breakfast")
    assert node.post("/customers", json={"name": "Kim"}).status_code == 201
    assert node.post("/foodCatalogs", json={"name": "egg", "stock": 1, "price": 1000}).status_code == 201
    inject(node, target="journal", kind="slow", delayMinMs=1000, delayMaxMs=1000)
    one = {"qty": 1, "foodcaltalogid": 1, "customerid": 1}
    with concurrent.futures.ThreadPoolExecutor() as pool:
        both = [pool.submit(requests.post, node.base + "/orders", json=one, timeout=DEADLINE_S) for _ in range(2)]
        first = next(concurrent.futures.as_completed(both)).result()
        node.kill9()
    assert first.status_code in (201, 409), first.text
    node.start()
    assert node.get("/foodCatalogs/1").json()["stock"] == 0  # both answers say that the egg is sold


def await_waiter(node):
    """Returns the lock for which a command waits."""
    return wait_until(lambda: next((lock for lock in locks(node) if lock["waiting"]), None), "a command that waits")


def counted(node, metric):
    return next(float(line.split()[-1]) for line in node.get("/actuator/prometheus").text.splitlines() if line.startswith(metric + " "))


def test_an_intent_is_not_seen_and_a_command_that_waits_for_it_is_shown(make_node):
    node = make_node(PATIENT, system="breakfast")
    with pending_order(node) as order:
        assert stock(node) == STOCK and all_events(node, type="StockChanged") == []
        restocked = order.meanwhile(node.patch, "/foodCatalogs/1", json={"stock": 50})
        lock = await_waiter(node)
        jsonschema.validate(lock, {**node.get("/openapi.json").json(), "$ref": "#/components/schemas/lock"})
        assert (lock["aggregate"], lock["coordinator"], lock["state"], lock["waiting"]) == ("foodCatalog/1", "order/1", "transaction in progress", 1)
        assert "foodCatalog/1 locked by order/1; 1 message waits" in run("locks", "--url", node.base, "--token", "drill").stdout
        actor, = node.get("/actuator/actors?aggregate=foodCatalog/1", headers=node.as_manager).json()["actors"]
        assert (actor["state"], actor["lockedBy"]) == ("waiting", "order/1")
    assert order.answer.result().status_code == 201 and restocked.result().status_code == 200
    assert [e["stock"] for e in all_events(node, context="foodCatalog")] == [STOCK, STOCK - ORDER["qty"], 50]
    assert locks(node) == [] and counted(node, 'crema_conflicts_total{context="foodCatalog"}') == 1
    assert '"kind":"conflict"' in node.get("/foodCatalogs/1/trace").text


def test_steps_that_overlap_pass_an_intent_and_a_rejection_waits_for_its_commit_decision(make_node):
    node = make_node(PATIENT, system="breakfast")
    with pending_order(node) as order:
        assert node.post("/orders", json=ORDER).status_code == 201
        assert stock(node) == STOCK - ORDER["qty"]
        too_many = order.meanwhile(node.post, "/orders", json=ORDER)
        await_waiter(node)
        assert sorted((h["aggregate"], h["coordinator"], h.get("oldestWaiter")) for h in locks(node)) == [
            ("customer/1", "order/1", None), ("customer/1", "order/3", None), ("foodCatalog/1", "order/1", "order/3")]
    assert order.answer.result().status_code == 201 and too_many.result().status_code == 409
    assert [e["stock"] for e in all_events(node, type="StockChanged")] == [STOCK - ORDER["qty"], STOCK - 2 * ORDER["qty"]]


def test_a_transaction_whose_coordinator_is_stopped_leaves_nothing(make_node):
    node = make_node(PATIENT, system="breakfast")
    with pending_order(node) as order:
        before = all_events(node)
        node.context("order").stop()
        assert order.answer.result().status_code == 503 and order.answer.result().json()["outcome"] == "not-done"
        assert locks(node) == [] and counted(node, "crema_steps_dropped_total") == 1
    node.restart()  # a graceful stop completes the work in flight
    assert all_events(node) == before and stock(node) == STOCK and dead_letters(node) == []
