"""Faults injected under load: acknowledged orders persist, rejected orders leave no data, and the node recovers."""

import os
import threading

from crema import drink_of, embedded, inject, order_body, place, run, total, wait_until
from wrk import wrk

SECONDS = int(os.environ.get("CREMA_DRILL_SECONDS", "6"))
TOKEN = {"Authorization": "Bearer drill"}
SETTINGS = {"faults.enabled": "true", "http.managementToken": "drill", "runtime.poisonAttempts": 50, "runtime.askTimeoutMs": 500}


def fired(node):
    return {f"{f['kind']} {f['target']}": f["fired"] for f in node.get("/actuator/faults", headers=TOKEN).json()}


def healed(node):
    assert node.delete("/actuator/faults", headers=TOKEN).status_code == 200
    wait_until(lambda: not any(c["outbox"] or c["mailbox"] for c in node.get("/actuator/contexts", headers=TOKEN).json()), 60, "nothing is under way")


def chains_are_whole(node):
    wait_until(lambda: len({total(node, c) for c in ("orders", "payments", "drinks", "orderinfos", "mypages")}) == 1, 60, "one of each for every order")
    assert node.get("/actuator/deadletters", headers=TOKEN).json() == []


def test_slow_payments_and_crashing_actors_under_load(make_node, tmp_path, phone):
    node = make_node(SETTINGS)
    inject(node, target="payment", kind="slow", delayMinMs=5, delayMaxMs=40)
    inject(node, target="payment", kind="crash", rate=0.02)
    inject(node, target="drink", kind="throw", rate=0.05)
    inject(node, target="order", kind="crash", rate=0.02)
    figures = wrk(tmp_path, node.base + "/orders", order_body(phone), SECONDS, connections=50)
    said = fired(node)
    healed(node)
    assert all(said.values()), said
    answered = figures["answers"] - figures["refused"]
    assert answered > 100 and figures["broken"] == 0, figures
    # Requests that the load tool abandoned on exit may also have succeeded.
    assert answered <= total(node, "orders") <= answered + 50
    chains_are_whole(node)
    place(node, phone)
    node.stop()
    assert run("verify", "--rebuild-views", "--data", node.data).returncode == 0


def test_lost_late_doubled_and_reordered_messages_under_load(make_node, tmp_path, phone):
    node = make_node(SETTINGS)
    for link in ("order->payment", "payment->drink", "payment->sale"):
        for kind in ("drop", "delay", "repeat", "reorder"):
            inject(node, target=link, kind=kind, rate=0.02, **({"delayMinMs": 5, "delayMaxMs": 50} if kind == "delay" else {}))
    figures = wrk(tmp_path, node.base + "/orders", order_body(phone), SECONDS, connections=50)
    said = fired(node)
    healed(node)
    assert sum(said.values()) > 10, said
    answered = figures["answers"] - figures["refused"]
    assert answered > 100 and figures["broken"] == 0, figures
    assert answered <= total(node, "orders") <= answered + 50
    chains_are_whole(node)
    assert sum(s["sumAmt"] for s in embedded(node.get("/sales"), "sales")) == 1000 * total(node, "orders")  # each counted once
    node.stop()
    assert run("verify", "--rebuild-views", "--data", node.data).returncode == 0


def test_a_context_that_fails_leaves_another_alone(make_node, phone):
    """Every drink fails; who reads and pays does not notice."""
    node = make_node({**SETTINGS, "runtime.askTimeoutMs": 2000})  # every order must succeed here
    orders = [place(node, phone) for _ in range(20)]
    for order_id in orders:
        drink_of(node, order_id)
    inject(node, target="drink", kind="crash")
    over = threading.Event()

    def insist():
        while not over.is_set():
            node.patch(f"/drinks/{orders[0]}", json={"status": "Receipted"})

    insisting = [threading.Thread(target=insist) for _ in range(4)]
    for thread in insisting:
        thread.start()
    for _ in range(100):
        place(node, phone)
    over.set()
    for thread in insisting:
        thread.join()
    tree = node.get("/actuator/supervisors").json()
    drink, payment = (next(c for c in tree["children"] if c["name"] == name) for name in ("drink", "payment"))
    assert drink["entityAndChildRestarts"] > 0 and payment["entityAndChildRestarts"] == 0 and tree["restartsInPeriod"] == 0
    healed(node)
    chains_are_whole(node)
