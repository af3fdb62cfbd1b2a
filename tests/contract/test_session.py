"""/session: browser sign-in with a token, and protection of the cookie against misuse."""

import json

import pytest
import requests

from browser import Browser
from crema import DEADLINE_S, order_body, run

MINE = "01011111111"
NOBODY = {"asks": True, "signedIn": False, "issuer": False}


def sign_in(node, token, at=""):
    browser = Browser(node.base)
    answer = browser.post(f"{at}/session", json={"token": token})
    assert answer.status_code == 200, answer.text
    return browser


def test_the_cookie_is_as_good_as_the_token(serve, token):
    node = serve()
    kim = token("customer", sub="kim", phoneNumber=MINE)
    browser = Browser(node.base)
    assert browser.who() == NOBODY and browser.get("/orders/1").status_code == 401
    entered = browser.post("/session", json={"token": f" {kim}\n"})
    assert entered.raw.headers.getlist("Set-Cookie")[0] == f"crema-session={kim}; Path=/; Secure; HttpOnly; SameSite=Strict"
    assert entered.headers["Cache-Control"] == "no-store"
    who = entered.json()
    assert who == browser.who() and who.pop("until").endswith("Z")
    assert who == {"asks": True, "signedIn": True, "name": "kim", "roles": ["customer"], "own": {"phoneNumber": MINE}}
    assert browser.post("/orders", json=order_body(MINE)).status_code == 201
    assert browser.get("/orders/1").status_code == 200 and browser.get("/orders").status_code == 403
    # Another node with the same keys accepts the cookie too.
    assert requests.get(serve().base + "/orders/1", cookies={"crema-session": kim}, timeout=DEADLINE_S).status_code == 404


@pytest.mark.every_layout
def test_a_token_with_200_groups_works_for_programs_and_browsers(serve, token):
    node = serve(**{"http.managementToken": "m" * 32})  # with which the harness waits for a cluster
    groups = ",".join(f" {number:036}  " for number in range(200))
    long = token("manager", sub="kim", groups=groups)
    assert len(long) > 10_000 and requests.get(node.base + "/orders", headers={"Authorization": f"Bearer {long}"}, timeout=DEADLINE_S).ok
    browser = sign_in(node, long)
    assert browser.who()["name"] == "kim" and browser.post("/orders", json=order_body(MINE)).status_code == 201
    assert browser.post("/session", json={"token": token("manager", sub="lee", groups=groups[:4000])}).ok
    assert browser.who()["name"] == "lee"
    assert browser.request("DELETE", "/session").ok and not browser.session.cookies


def test_numbers_stay_numbers(serve, token):
    assert sign_in(serve("hotel"), token("guest", guestId=7)).who()["own"] == {"guestId": 7}


def test_a_node_that_asks_nobody_says_so(node):
    browser = Browser(node.base)
    assert browser.who() == {"asks": False}
    assert browser.post("/session", json={"token": "x"}).json() == {"asks": False}
    assert browser.request("DELETE", "/session").status_code == 204
    assert browser.get("/session/sign-in").status_code == browser.get("/session/callback").status_code == browser.get("/session/x").status_code == 404
    assert browser.cookie() is None


def test_what_is_no_token_signs_nobody_in(serve, token):
    browser = Browser(serve().base)
    for body, status in (({"token": "x"}, 401), ({"token": token("customer", iss="theirs")}, 401), ({"token": ""}, 422), ({"token": "a b"}, 422), ({"token": "ñ"}, 422), ({"token": 1}, 422), ({}, 422)):
        assert browser.post("/session", json=body).status_code == status, body
    assert browser.post("/session", data="token=x", headers={"Content-Type": "application/x-www-form-urlencoded"}).status_code == 415
    long = token("customer", much="a" * 12_300)
    too_long = browser.post("/session", json={"token": long})
    assert too_long.status_code == 422 and "16 KB" in too_long.json()["detail"]
    assert browser.get("/orders/1", headers={"Authorization": f"Bearer {long}"}).status_code == 404
    assert browser.cookie() is None


@pytest.mark.parametrize("headers", [
    {"Crema-Page": None},                                       # a form, or a page that may not send headers
    {"Crema-Page": "1", "Origin": "https://evil.example"},
    {"Crema-Page": "1", "Origin": "null"},                      # a sandboxed frame
    {"Crema-Page": "1", "Origin": "http://127.0.0.1:1"},        # another local program, which also receives the cookie
    {"Crema-Page": "1", "Origin": None, "Sec-Fetch-Site": "cross-site"},
    {"Crema-Page": "1", "Origin": None, "Sec-Fetch-Site": "same-site"},
])
def test_a_foreign_page_changes_nothing_by_the_cookie(serve, token, headers):
    node = serve()
    browser = sign_in(node, token("manager", "operator"))
    for method, path, body in (("POST", "/orders", order_body()), ("PATCH", "/orders/1", {"status": "OrderCanceled"}), ("DELETE", "/session", None),
                               ("POST", "/session", {"token": token("customer")}), ("POST", "/actuator/contexts/drink/stop", {})):
        rejected = browser.request(method, path, json=body, headers=headers)
        assert rejected.status_code == 403, (method, path)
    assert browser.get("/orders").json()["page"]["totalElements"] == 0
    assert browser.who()["signedIn"] and all(c["state"] == "running" for c in browser.get("/actuator/contexts").json())
    # The other origin cannot read either: no response has the CORS header that a browser requires.
    assert "Access-Control-Allow-Origin" not in browser.get("/orders", headers={"Origin": "https://evil.example"}).headers
    # Browsers never add a bearer token automatically, so it needs no CSRF check.
    meant = {"Authorization": f"Bearer {token('manager')}", "Crema-Page": None, "Origin": "https://partner.example", "Sec-Fetch-Site": "cross-site"}
    assert browser.post("/orders", json=order_body(), headers=meant).status_code == 201


def test_a_page_whose_name_was_bent_to_this_machine_manages_nothing(serve, token, make_node):
    """DNS rebinding: the browser sees a same-origin request, so only Host reveals the attack. The cookie stays with the real host name."""
    bent = {"Host": "rebound.example", "Origin": "http://rebound.example", "Sec-Fetch-Site": "same-origin", "Crema-Page": "1"}
    asking, open_to_all = serve(), make_node()
    signed_in = sign_in(asking, token("operator"))
    assert signed_in.post("/actuator/contexts/drink/stop", json={}).status_code == 200
    for node, status in ((asking, 401), (open_to_all, 403)):
        for path in ("/actuator/contexts/drink/stop", "/actuator/backup"):
            assert requests.post(node.base + path, json={"directory": "/x"}, headers=bent, timeout=DEADLINE_S).status_code == status
    # Even a cookie for the real host name would not make the rebound name acceptable.
    with_cookie = {"Host": "rebound.example", "Cookie": f"crema-session={signed_in.cookie()}"}
    assert signed_in.post("/actuator/contexts/drink/start", json={}, headers=with_cookie).status_code == 403


def test_authorization_goes_before_the_cookie(serve, token):
    browser = sign_in(serve(), token("barista"))
    assert browser.get("/drinks").status_code == 200
    assert browser.get("/drinks", headers={"Authorization": f"Bearer {token('customer')}"}).status_code == 403
    assert browser.get("/drinks", headers={"Authorization": "Bearer wrong"}).status_code == 401


def test_who_signs_out_is_out_with_all_that_is_open(serve, token):
    node = serve(**{"http.sseHeartbeatMs": 100})
    kim = token("manager", sub="kim")
    browser, others = sign_in(node, kim), sign_in(node, token("manager", sub="lee"))
    streams = [who.session.get(node.base + "/events?follow=true", stream=True, timeout=DEADLINE_S) for who in (browser, others)]
    silent = [stream.iter_lines(chunk_size=1) for stream in streams]
    assert [next(lines) for lines in silent] == [b"", b""]
    assert browser.request("DELETE", "/session").status_code == 204
    assert set(silent[0]) <= {b""}  # the stream ends
    others.post("/orders", json=order_body())
    assert next(line for line in silent[1] if line)
    assert browser.who() == NOBODY and browser.cookie() is None
    for way in ({"Cookie": f"crema-session={kim}"}, {"Authorization": f"Bearer {kim}"}):
        assert requests.get(node.base + "/orders", headers=way, timeout=DEADLINE_S).status_code == 401
    node.stop()  # flushes the log files
    lines = [json.loads(line) for line in (node.data / "logs" / "audit.log").read_text().splitlines()]
    assert [(line["who"], line["method"], line["target"], line["status"]) for line in lines[:3]] == [
        ("kim", "POST", "/session", 200), ("lee", "POST", "/session", 200), ("kim", "DELETE", "/session", 204)]
    told = "".join(file.read_text() for file in (node.data / "logs").iterdir()) + node.output.read_text()
    assert kim.rsplit(".", 1)[1] not in told


def test_a_sign_out_survives_a_crash(serve, token):
    node, kim, lee = serve(), token("manager", sub="kim"), token("manager", sub="lee")
    assert sign_in(node, kim).request("DELETE", "/session").status_code == 204
    node.kill9()
    node.start()
    assert [node.get("/orders", headers={"Cookie": f"crema-session={one}"}).status_code for one in (kim, lee)] == [401, 200]


def test_a_programs_key_outlives_a_browsers_session(make_node, tmp_path):
    machines = tmp_path / "machines.json"
    key = run("key", machines, "till-3", "--role", "barista").stdout.strip()
    node = make_node({"security.machinesFile": machines})
    browser = sign_in(node, key)
    assert browser.who() == {"asks": True, "signedIn": True, "name": "till-3", "roles": ["barista"], "own": {}}
    assert browser.request("DELETE", "/session").status_code == 204 and not browser.who()["signedIn"]
    assert requests.get(node.base + "/drinks", headers={"Authorization": f"Bearer {key}"}, timeout=DEADLINE_S).status_code == 200


def test_each_system_has_a_session_of_its_own(make_node, secrets, token):
    barista = token("barista")
    house = make_node({"security.keysFile": secrets / "tokens.json"}, system="--all")
    browser = sign_in(house, barista, at="/cafeteria")
    assert browser.get("/cafeteria/drinks").status_code == 200
    assert browser.get("/hotel/session").json() == NOBODY and browser.get("/session").status_code == 404
    assert browser.request("DELETE", "/cafeteria/session").status_code == 204
    assert browser.get("/cafeteria/drinks").status_code == 401
    # The revocation applies to all systems on the node.
    assert Browser(house.base).post("/hotel/session", json={"token": barista}).status_code == 401
