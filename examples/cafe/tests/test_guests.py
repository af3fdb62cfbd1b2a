"""Guests on real connections: their orders, their streams, and their limits behind a proxy."""

import json
import secrets

import pytest

from cafe import SHOP, open_cafe, sell
from cluster import Cluster, answered
from crema import barrier, drink_of, id_of, set_status
from people import People

SYSTEM = "cafe"


def guest(address="192.0.2.1"):
    return {"Crema-Guest-Key": secrets.token_hex(16), "X-Forwarded-For": address}


@pytest.fixture
def serve(make_node, tmp_path):
    """A node with tokens and one order, whose page all guests may read. Requests without a guest's key are a manager's."""
    def start(settings):
        people, permissions = People(tmp_path), tmp_path / "permissions.json"
        permissions.write_text(json.dumps({name: [{"role": "anonymous", "may": ["read"]}] for name in ("mypages", "products")}))
        node = make_node({**people.settings, "security.permissionsFile": permissions, "http.managementToken": "t", **settings})
        node.session.headers["Authorization"] = "Bearer " + people.token("manager")
        drink_of(node, sell(node, open_cafe(node)))
        assert node.get("/mypages/1").json().get("receipts")
        return node

    return start


def test_a_guest_follows_the_row_of_a_view_and_her_key_is_not_logged(serve):
    node, hers = serve({"log.level": "debug", "http.sseHeartbeatMs": 600000}), guest()
    rows = map(json.loads, node.lines("/mypages/1/events?follow=true", headers={**hers, "Authorization": None}))
    assert next(rows)["status"] == "Ordered"
    assert set_status(node, f"/drinks/{drink_of(node, 1)}", "Receipted").ok
    assert next(rows)["status"] == "Receipted"
    for path in ("/orders", "/events?context=menu&group=mine"):
        assert node.get(path, headers=hers).status_code == 403
    assert {"anonymous": []} in node.get("/openapi.json").json()["paths"]["/mypages/{id}/events"]["get"]["security"]
    node.stop()
    logged = "".join(file.read_text() for file in (node.output, *(node.data / "logs").iterdir()))
    assert '"who":"anonymous"' in logged and hers["Crema-Guest-Key"] not in logged


@pytest.mark.parametrize("has_tokens", [True, False])
def test_a_guest_orders_and_sees_only_her_order(make_node, tmp_path, has_tokens):
    people = People(tmp_path)
    access = people.settings if has_tokens else {"security.insecure": "true"}
    node = make_node({**access, "http.managementToken": "t", "http.trustedProxies": "127.0.0.1", "guests.unpaidPerAddressMax": 1})
    node.session.headers["Authorization"] = "Bearer " + people.token("manager")
    hers, his, basket = guest(), guest(), open_cafe(node)
    assert node.get("/products", headers=hers).ok
    for of_staff in ({"paymentMethod": "Cash"}, {"phoneNumber": "01012345678"}):
        assert node.post("/orders", json=basket | of_staff, headers=hers).status_code == 422, of_staff

    once = {"Idempotency-Key": "once"}
    order_id = id_of(node.post("/orders", json=basket, headers=hers | once).headers["Location"])
    again = node.post("/orders", json=basket, headers=hers | once | {"X-Forwarded-For": "192.0.2.9"})
    assert (id_of(again.headers["Location"]), again.headers["Idempotency-Replayed"]) == (order_id, "true")
    assert node.post("/orders", json=basket, headers=his | once).status_code == 409
    assert node.post("/orders", json=basket, headers=guest("192.0.2.2")).status_code == 201

    barrier(node)
    assert node.get(f"/mypages/{order_id}").ok
    for path in (f"/{collection}/{order_id}{end}" for collection in ("orders", "mypages") for end in ("", "/events")):
        assert [node.get(path, headers=who).status_code for who in (hers, his)] == [200, 404], path
    for path in ("/orders/search/findByStatus?status=AwaitingPayment", "/drinks", "/receipts", "/events?context=order", f"/orders/{order_id}/trace"):
        assert node.get(path, headers=hers).status_code == 403, path
    assert node.post(f"/orders/{order_id}/pay", json={"paymentMethod": "Cash", "amt": basket["amt"]}, headers=hers).status_code == 403
    assert [set_status(node, f"/orders/{order_id}", "OrderCanceled", headers=who).status_code for who in (his, hers)] == [404, 200]
    assert node.post("/shops", json={**SHOP, "openingHours": []}).ok
    assert node.post("/orders", json=basket | {"ignoreOpeningHours": True}, headers=guest("192.0.2.3")).status_code == 409


def test_a_guest_is_known_to_nodes_without_a_copy_of_her_order(tmp_path):
    with Cluster(tmp_path, SYSTEM, settings={"cluster.shards": 3, "cluster.replicas": 1, "security.insecure": "true"}) as cluster:
        nodes = list(cluster.start().nodes.values())
        basket = open_cafe(nodes[0])
        for node in nodes:
            hers = guest()
            order_id = id_of(answered(lambda: node.post("/orders", json=basket, headers=hers)).headers["Location"])
            barrier(node)
            assert node.get(f"/mypages/{order_id}", headers=hers).ok
            rows = map(json.loads, filter(None, node.lines(f"/mypages/{order_id}/events?follow=true", headers=hers)))
            assert next(rows)["status"] == "AwaitingPayment"
            assert [set_status(node, f"/orders/{order_id}", "OrderCanceled", headers=who).status_code for who in (guest(), hers)] == [404, 200]
            assert any(row["status"] == "OrderCanceled" for row in rows)
