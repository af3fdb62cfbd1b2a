"""Faults on real threads under load. tests/actors/fault_drills_test.cpp has each kind of fault in virtual time."""

from clients import Clients
from crema import all_rows, barrier, dead_letters, embedded, id_of, inject, order_body, run_ok, total

# The ask timeout is short because a dropped ask waits for it. Any order may be rejected here.
SETTINGS = {"faults.enabled": "true", "runtime.poisonAttempts": 50, "runtime.askTimeoutMs": 500}


def test_crashing_actors_and_unreliable_messages_lose_and_double_nothing(make_node):
    node, unknown = make_node(SETTINGS), []
    inject(node, target="payment", kind="slow", delayMinMs=1, delayMaxMs=10)
    for target, kind in (("payment", "crash"), ("drink", "throw"), ("order", "crash")):
        inject(node, target=target, kind=kind, rate=0.04)
    for link in ("order->payment", "payment->drink", "payment->sale"):
        for kind in ("drop", "delay", "repeat", "reorder"):
            inject(node, target=link, kind=kind, rate=0.02, **({"delayMinMs": 5, "delayMaxMs": 50} if kind == "delay" else {}))

    def order():
        answer = node.post("/orders", json=order_body())
        if answer.status_code == 201:
            return id_of(answer.headers["Location"])
        if answer.json().get("outcome") != "not-done":
            unknown.append(answer.text)
        return None

    with Clients(*[order] * 20) as clients:
        clients.await_more(400)
        faults = node.get("/actuator/faults").json()
        assert node.delete("/actuator/faults", headers=node.as_manager).ok
        clients.await_more(40)
    assert {fault["kind"] for fault in faults if fault["fired"]} == {fault["kind"] for fault in faults}

    barrier(node)
    orders = dict(all_rows(node, "orders"))
    assert set(clients.results) <= orders.keys() and len(clients.results) <= len(orders) <= len(clients.results) + len(unknown)
    assert {total(node, collection) for collection in ("payments", "drinks", "orderinfos", "mypages")} == {len(orders)}
    assert sum(sale["sumAmt"] for sale in embedded(node.get("/sales"), "sales")) == 1000 * len(orders)
    assert dead_letters(node) == []
    node.stop()
    run_ok("verify", "--rebuild-views", "--data", node.data)
