"""Guests on real connections: their streams, and their limits behind a proxy. The rules for rows are in tests/http/guests_test.cpp."""

import json
import secrets

import pytest

from crema import drink_of, order_body, set_status, wait_until
from people import People


def guest(address="192.0.2.1"):
    return {"Crema-Guest-Key": secrets.token_hex(16), "X-Forwarded-For": address}


@pytest.fixture
def serve(make_node, tmp_path):
    """A node with tokens and one order, whose page all guests may read. Requests without a guest's key are a manager's."""
    def start(settings):
        people, permissions = People(tmp_path), tmp_path / "permissions.json"
        permissions.write_text(json.dumps({name: [{"role": "anonymous", "may": ["read"]}] for name in ("mypages", "products")}))
        node = make_node({**people.settings, "security.permissionsFile": permissions, **settings})
        node.session.headers["Authorization"] = "Bearer " + people.token("manager")
        assert node.post("/orders", json=order_body()).ok
        wait_until(lambda: node.get("/mypages/1").ok)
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
    assert {"guest": []} in node.get("/openapi.json").json()["paths"]["/mypages/{id}/events"]["get"]["security"]
    node.stop()
    logged = "".join(file.read_text() for file in (node.output, *(node.data / "logs").iterdir()))
    assert '"who":"anonymous"' in logged and hers["Crema-Guest-Key"] not in logged


@pytest.mark.parametrize("proxy, expected", [("127.0.0.1", [200, 200, 429, 200, 503, 200]), ("10.0.0.1", [200, 200, 429, 429, 429, 200])])
def test_streams_count_by_address_and_leave_room_for_staff(serve, proxy, expected):
    node = serve({"security.guestOpenMax": 2, "http.eventStreamsMax": 4, "http.trustedProxies": proxy})
    senders = [guest(), guest(), guest(), guest("192.0.2.2"), guest("192.0.2.3"), {}]
    streams = [node.get("/mypages/1/events?follow=true", headers=headers, stream=True) for headers in senders]
    assert [stream.status_code for stream in streams] == expected
