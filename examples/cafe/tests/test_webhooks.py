"""Webhooks and Prefer: wait with real processes. The tests sign Stripe's webhooks themselves; the sandbox sends none."""

import hashlib
import hmac
import json
import re
import time

import pytest

from cafe import WAIT, open_cafe
from cluster import Cluster, answered, from_all_shards
from crema import CAFE, id_of, run_ok, wait_until
from paying_shop import PayingShop, quick
from people import People
from sandbox import STRIPE_WEBHOOK_SECRET

SYSTEM = "cafe"
ONLY_WEBHOOKS = {**quick("stripe"), "payment.pollMs": 300_000}


def paid_event(reference, session="cs_1"):
    paid = {"id": session, "client_reference_id": reference, "status": "complete", "payment_status": "paid", "amount_total": 1000,
            "currency": "krw", "payment_intent": f"pi_{session}", "url": None}
    return json.dumps({"type": "checkout.session.completed", "data": {"object": paid}}, indent=3).encode()


def expired_event(reference):
    event = json.loads(paid_event(reference))
    event["data"]["object"].update(status="expired", payment_status="unpaid")
    return json.dumps(event).encode()


def event_of(node, order_id):
    checkout = node.get(f"/checkouts/{order_id}").json()
    return paid_event(checkout["reference"], checkout["sessionId"])


def send(node, body, signed=None, prefix=""):
    now = str(int(time.time()))
    signature = hmac.new(STRIPE_WEBHOOK_SECRET.encode(), now.encode() + b"." + (signed or body), hashlib.sha256).hexdigest()
    return node.post(f"{prefix}/webhooks/stripe", data=body, headers={"Stripe-Signature": f"t={now},v1={signature}", "Content-Type": "text/plain"})


def counted(node):
    lines = re.findall(r'^crema_webhooks_total\{.*result="(\w+)".*service="stripe".*\} ([1-9]\d*)$', node.get("/actuator/prometheus").text, re.M)
    return {result: int(count) for result, count in lines}


@pytest.mark.every_layout
def test_a_webhook_is_checked_on_its_bytes_and_is_durable_before_its_answer(make_node, sandbox):
    node = make_node({**sandbox.settings("stripe"), **ONLY_WEBHOOKS})
    shop = PayingShop(node, sandbox)
    order_id, _ = shop.order()
    event = event_of(node, order_id)
    node.context("checkout").stop()

    rejected = send(node, json.dumps(json.loads(event)).encode(), signed=event)
    assert (rejected.status_code, rejected.json()["type"].rsplit("/")[-1]) == (400, "webhook-rejected")
    tunnel = {"Host": "tunnel.example", "X-Forwarded-For": "192.0.2.1"}  # reaches only the webhooks of a node without sign-in
    assert [node.post(path, data=event, headers=tunnel).status_code for path in ("/webhooks/stripe", "/orders")] == [400, 403]
    assert send(node, b'{"type": "invoice.paid", "data": {"object": {}}}').status_code == 200
    assert {m["message"] for m in node.get("/actuator/outbox?context=checkout").json()["messages"]} == {"poll_checkout", "expire_checkout"}
    assert [send(node, event).status_code for _ in range(2)] == [200, 200]
    assert counted(node) == {"rejected": 2, "ignored": 1, "accepted": 2}

    node.kill9()
    node.start().context("checkout").start()
    shop.expect(f"/orders/{order_id}", status="Ordered")
    [ordered] = node.get("/events?type=Ordered").text.splitlines()
    assert json.loads(ordered)["principal"] == {"kind": "webhook", "id": "stripe"}
    assert node.get(f"/orders/{order_id}/trace").status_code == node.get(f"/checkouts/{order_id}/trace").status_code == 200
    assert node.get("/actuator/deadletters").json() == []
    assert "post" in node.get("/openapi.json").json()["paths"]["/webhooks/stripe"]


def test_webhooks_need_no_sign_in_and_lie_below_the_prefix_of_their_system(make_node, sandbox, tmp_path):
    own = {f"cafe.{name}": value for name, value in sandbox.settings("stripe").items()}
    node = make_node({**own, **People(tmp_path).settings}, system="--all", binary=CAFE)
    assert node.get("/cafe/orders").status_code == 401
    assert send(node, b'{"type": "invoice.paid", "data": {"object": {}}}', prefix="/cafe").status_code == 200
    assert send(node, b"{}").status_code == 404
    assert node.get(f"/cafe/webhooks/stripe/return?reference=7-{'0' * 32}", allow_redirects=False).status_code == 303


def test_without_its_secret_a_webhook_gets_503(make_node):
    assert send(node := make_node(), b"{}").status_code == 503
    assert counted(node) == {"unavailable": 1}


def test_a_webhook_without_an_order_is_an_item_or_a_dead_letter_and_disturbs_nothing(make_node, sandbox, tmp_path):
    node = make_node({**sandbox.settings("stripe"), **ONLY_WEBHOOKS})
    shop = PayingShop(node, sandbox)
    first, _ = shop.order()
    for order_id in (2**62, 1000):
        for event in (expired_event(f"{order_id}-{'0' * 32}"), paid_event(f"{order_id}-{'0' * 32}", f"cs_{order_id}")):
            assert send(node, event).status_code == 200
    assert [item["kind"] for item in shop.open_items()] == 2 * ["UnmatchedPayment"]
    dropped, kept = node.get("/actuator/deadletters").json()
    assert kept["error"] == "There is no checkout 1000."
    assert node.post(f"/actuator/deadletters/drop?id={dropped['id']}", json={}).json()["done"] == 1
    assert send(node, event_of(node, first)).status_code == 200
    shop.expect(f"/orders/{first}", status="Ordered")
    node.restart()
    assert shop.order()[0] == first + 1
    node.stop()

    for source, target, shards in [(node.data, tmp_path / "three", 3), (tmp_path / "three", tmp_path / "one" / "data", 1)]:
        for command in [("verify", "--data", source), ("restore", source, "--data", target, "--shards", shards)]:
            run_ok(*command, binary=CAFE)
    restored = make_node(node.settings, name="one")
    assert [letter["error"] for letter in restored.get("/actuator/deadletters").json()] == [kept["error"]]


@pytest.mark.parametrize("replicas", [0, 1])
def test_any_node_of_a_cluster_takes_webhooks_and_waits_for_results(tmp_path, sandbox, replicas):
    """With one replica, each node lacks two of the three shards."""
    with Cluster(tmp_path, SYSTEM, settings={**sandbox.settings("stripe"), **ONLY_WEBHOOKS, "cluster.shards": 3, "cluster.replicas": replicas}) as cluster:
        nodes = list(cluster.start().nodes.values())
        for node in nodes:
            node.await_ready()
        coffees = open_cafe(nodes[0])
        sandbox.faults(delayMs=100)
        for customer in range(12):
            taker, receiver, reader = (nodes[(customer + i) % 3] for i in range(3))
            request = {"json": coffees | {"phoneNumber": f"010{customer:08}"}, "headers": {**WAIT, "Idempotency-Key": str(customer)}}
            answer = taker.post("/orders", **request)
            assert answer.status_code == 201 and "paymentUrl" in answer.json(), answer.text
            again = reader.post("/orders", **request)
            assert (again.headers["Idempotency-Replayed"], again.json()["paymentUrl"]) == ("true", answer.json()["paymentUrl"])
            order_id = id_of(answer.headers["Location"])
            event = event_of(receiver, order_id)
            assert answered(lambda: send(receiver, event)).status_code == 200  # Stripe retries after 503 too
            PayingShop(reader, sandbox).expect(f"/orders/{order_id}", status="Ordered")
        for order_id in range(9000, 9003):  # one in each shard
            for event in (expired_event(f"{order_id}-{'0' * 32}"), paid_event(f"{order_id}-{'0' * 32}", f"cs_{order_id}")):
                assert send(nodes[0], event).status_code == 200
        assert len(from_all_shards(nodes[1], "/actuator/deadletters").json()) == 3
        assert len(PayingShop(nodes[2], sandbox).open_items()) == 3


def test_a_stop_answers_those_who_wait(make_node, sandbox):
    node = make_node({**sandbox.settings("stripe"), **ONLY_WEBHOOKS})
    sandbox.faults(delayMs=60_000)
    order_id = id_of(node.post("/orders", json=open_cafe(node)).headers["Location"])
    with node.connect() as waiting:
        waiting.sendall(f"GET /orders/{order_id} HTTP/1.1\r\nHost: localhost\r\nPrefer: wait=30\r\n\r\n".encode())
        wait_until(lambda: "\ncrema_http_requests_in_flight 1\n" in node.get("/actuator/prometheus").text, "the request to wait")
        node.terminate()
        assert waiting.recv(4096).startswith(b"HTTP/1.1 200")
    node.session.close()
    assert node.wait_for_exit() == 0
