"""Browsers that sign in by one-time links: docs/how-to/sign-in.md."""

import json
import secrets

import pytest

from browser import Browser
from cafe import GUEST, SHOP, basket, open_cafe, sell, won
from cluster import Cluster, answered
from crema import CAFE, barrier, embedded, id_of, run, wait_until
from devices import DEVICES, owner_link, printed_links
from microservices import Microservices, contexts_of

SYSTEM = "cafe"


def use(browser, link):
    return answered(lambda: browser.post("/session", json={"link": link.split("#")[-1]}))


def joined(node, link):
    browser = Browser(node.base)
    answer = use(browser, link)
    assert answer.status_code == 200, answer.text
    return browser


def change(browser, method, path, **options):
    headers = {"Idempotency-Key": secrets.token_hex(8)}
    return wait_until(lambda: [a] if (a := browser.request(method, path, headers=headers, **options)).status_code < 503 else None)[0]


def link_for(owner, role="barista"):
    key = secrets.token_hex(16)
    answer = change(owner, "POST", "/devices", json={"name": "Tablet", "role": role, "key": key})
    assert answer.status_code == 201, answer.text
    return f"{id_of(answer.headers['Location'])}.{key}"


def revoke(owner, link):
    assert change(owner, "DELETE", "/devices/" + link.split(".")[0]).status_code == 204


def statuses(owner):
    return [row["status"] for row in embedded(answered(lambda: owner.get("/devices")), "devices")]


def follow_drinks(browser, node):
    stream = answered(lambda: browser.get(node.base + "/events?context=drink&follow=true&from=end", stream=True))
    assert stream.status_code == 200
    return stream.iter_lines(chunk_size=1)


def test_a_link_works_once_for_its_role_and_no_key_is_stored(make_node):
    node = make_node(DEVICES)
    assert node.get("/orders").status_code == 401
    owner = joined(node, owner_link(node))
    link = link_for(owner)
    assert node.get("/drinks", headers={"Cookie": f"crema-session=device.{link}"}).status_code == 401
    tablet = Browser(node.base)
    assert use(owner, link).status_code == 409
    assert tablet.post("/session", json={"link": link}, headers={"Origin": "https://evil.example"}).status_code == 403
    assert use(tablet, link).raw.headers.getlist("Set-Cookie")[0].endswith("Secure; HttpOnly; SameSite=Strict; Max-Age=34560000")
    for wrong in (link, owner_link(node), "", "999." + "0" * 32, tablet.cookie().removeprefix("device.")):
        assert use(Browser(node.base), wrong).status_code == 401
    assert node.get("/drinks", headers={"Cookie": f"crema-session=device.{link}"}).status_code == 401
    assert [tablet.get(path).status_code for path in ("/drinks", "/devices", "/actuator/settings")] == [200, 403, 403]
    assert tablet.get("/drinks", headers={"Cookie": ""}).status_code == 401  # on the same connection
    assert tablet.post("/devices", json={"name": "Mine", "role": "manager", "key": "0" * 32}).status_code == 403
    assert owner.post("/devices", json={"name": "Weak", "role": "manager", "key": "1234"}).json()["field"] == "key"
    examples = owner.get("/openapi.json").json()["paths"]["/devices"]["post"]["requestBody"]["content"]["application/json"]["examples"]
    assert "published example" in owner.post("/devices", json=examples["invite_device"]["value"]).json()["detail"]
    assert owner.post("/shops", json=SHOP, headers={"Crema-Page": None}).status_code == 403

    node.restart()
    assert tablet.who()["roles"] == ["barista"]
    cookie = tablet.cookie()
    assert tablet.request("DELETE", "/session").status_code == 204
    assert node.get("/drinks", headers={"Cookie": f"crema-session={cookie}"}).status_code == 401
    node.stop()
    assert len(printed_links(node)) == 1
    stored = b"".join(file.read_bytes() for file in node.data.rglob("*") if file.is_file())
    assert not [text for text in (link, cookie, owner.cookie(), owner_link(node)) if text.split(".")[-1].encode() in stored]


def test_a_revocation_ends_streams_and_is_audited(make_node):
    node = make_node(DEVICES)
    owner = joined(node, owner_link(node))
    tablet = joined(node, link := link_for(owner))
    assert owner.post("/shops", json=SHOP).ok and owner.post("/products", json={"productName": "coffee", "price": won(500)}).ok
    lines = follow_drinks(tablet, node)
    assert owner.post("/orders", json=basket(paymentMethod="Cash")).ok
    assert b"DrinkOrdered" in next(lines)
    revoke(owner, link)
    assert owner.post("/orders", json=basket(paymentMethod="Cash")).ok
    assert next(lines, None) is None
    assert tablet.get("/drinks").status_code == 401
    node.stop()
    audit = [json.loads(line) for line in (node.data / "logs" / "audit.log").read_text().splitlines()]
    assert sorted((line["who"], line["method"], line["target"]) for line in audit if line["status"] < 300) == [
        ("device 1 (Owner)", "DELETE", "/devices/2"), ("device 1 (Owner)", "POST", "/devices"), ("device 1 (Owner)", "POST", "/session"),
        ("device 2 (Tablet)", "POST", "/session")]


@pytest.mark.parametrize("shards", [1, 3])
def test_a_revocation_ends_what_the_device_has_issued_and_a_sign_out_ends_only_its_links(make_node, shards):
    node = make_node({**DEVICES, "cluster.shards": shards})
    owner = joined(node, owner_link(node))
    lost = joined(node, link := link_for(owner, "manager"))
    go_between = joined(node, link_for(lost, "manager"))
    thief, spare, spare_of_go_between = joined(node, link_for(go_between, "manager")), link_for(lost), link_for(go_between)
    assert go_between.request("DELETE", "/session").status_code == 204
    assert use(Browser(node.base), spare_of_go_between).status_code == 401
    barrier(node)
    assert thief.get("/orders").status_code == 200

    revoke(owner, link)
    assert use(Browser(node.base), spare).status_code == 401
    barrier(node)
    assert thief.get("/orders").status_code == 401
    assert statuses(owner) == ["Active"]


def test_an_owner_who_has_lost_every_device_gets_back_in(make_node):
    node = make_node(DEVICES)
    joined(node, owner_link(node))
    barrier(node)  # the sign-in revokes the owner's open links, and must not find the next one
    node.settings["security.ownerLink"] = "true"
    assert statuses(joined(node.restart(), owner_link(node, 1))) == ["Active", "Active"]


def test_a_restore_brings_no_revoked_device_back(make_node, tmp_path):
    node = make_node(DEVICES)
    owner = joined(node, owner_link(node))
    tablet, unused = joined(node, link := link_for(owner)), link_for(owner)
    assert node.post("/actuator/backup", json={"directory": str(tmp_path / "backup")}, headers=node.as_manager).ok
    revoke(owner, link)
    revoke(owner, unused)
    node.stop()
    node.data = tmp_path / "restored"
    assert run("restore", tmp_path / "backup", "--data", node.data, binary=CAFE).returncode == 0
    node.start()
    assert tablet.get("/drinks").status_code == use(tablet, unused).status_code == 401
    assert use(owner, owner_link(node, 1)).ok
    barrier(node)
    assert statuses(owner).count("Active") == 1


def test_devices_need_the_setting_and_the_module(make_node, tmp_path):
    assert make_node().post("/devices", json={"name": "Early", "role": "manager", "key": "0" * 32}).status_code == 409
    rejected = run("serve", "hotel", "--data", tmp_path / "hotel", "--listen", "127.0.0.1:0", "--set", "security.devices=true")
    assert rejected.returncode == 2 and "security.devices is not a setting" in rejected.stderr


@pytest.mark.parametrize("copies", [3, 1])
def test_every_node_knows_a_device_and_its_revocation(tmp_path, copies):
    with Cluster(tmp_path, SYSTEM, settings={**DEVICES, "cluster.shards": 3, "cluster.replicas": copies}) as cluster:
        nodes = list(cluster.start().nodes.values())
        links = [owner_link(node) for node in nodes]
        owner = joined(nodes[1], links[0])
        barrier(nodes[1])
        assert statuses(owner) == ["Active"]
        tablet = joined(nodes[0], link := link_for(owner))
        if copies == 3:
            nodes.pop(0).kill9()
        streams = [follow_drinks(tablet, node) for node in nodes]
        revoke(owner, link)
        for node, lines in zip(nodes, streams):
            assert answered(lambda: tablet.get(node.base + "/drinks", headers={"Crema-Read": "local"})).status_code == 401
            assert next(lines, None) is None


def test_staff_continue_while_the_microservice_of_the_devices_is_down(tmp_path, request):
    rest = [c for c in contexts_of(SYSTEM, binary=CAFE) if c != "device"]
    system = Microservices(tmp_path, SYSTEM, {**DEVICES, "http.sseHeartbeatMs": 100}, groups=[rest], contexts=[*rest, "device"])
    request.addfinalizer(system.end)
    gateway, counter = system.start().gateway, system.nodes[rest[0]]
    owner = joined(gateway, owner_link(gateway))
    stolen, tablet = joined(gateway, link := link_for(owner)), joined(gateway, tablets_link := link_for(owner))
    assert change(owner, "POST", "/shops", json=SHOP).ok
    assert change(owner, "POST", "/products", json={"productName": "coffee", "price": won(500)}).ok
    revoke(owner, link)

    def serves(node):
        lines = follow_drinks(tablet, node)
        assert [next(lines) for _ in range(3)] == [b""] * 3  # heartbeats
        owner.base = node.base
        assert change(owner, "POST", "/orders", json=basket(paymentMethod="Cash")).status_code == 201
        assert b"DrinkOrdered" in next(filter(None, lines))
        assert answered(lambda: stolen.get(node.base + "/drinks")).status_code == 401

    system.nodes["device"].kill9()
    system.await_down("device")
    for node in (gateway, counter):
        serves(node)
        serves(node.restart())

    system.nodes["device"].start()
    revoke(owner, tablets_link)
    for node in system.nodes.values():
        assert answered(lambda: tablet.get(node.base + "/drinks")).status_code == 401


def test_a_void_names_its_device_and_only_a_manager_sees_that_and_the_float(make_node):
    node = make_node(DEVICES)
    owner = joined(node, owner_link(node))
    tablet = joined(node, link_for(owner))
    coffee = open_cafe(owner, cashFloat=won(50000))
    order_id = sell(tablet, coffee)
    barrier(node)
    assert tablet.get(f"/drinks/{order_id}").ok
    assert tablet.post(f"/orders/{order_id}/void", json={"reason": "Wrong order"}).ok
    barrier(node)
    [listed] = embedded(owner.get("/reversals"), "reversals")
    assert (listed["madeBy"], listed["reason"]) == ("device 2 (Tablet)", "Wrong order")
    assert owner.get("/products/1/events").json()["principal"] == {"kind": "device", "id": "1", "name": "Owner"}
    hers = node.post("/orders", json=coffee, headers=GUEST).headers["Location"]
    assert owner.get(hers + "/events").json()["principal"] == {"kind": "guest"}
    for client, headers in ((node, GUEST), (tablet, {})):
        for path in ("/shops", "/shops/1", "/shops/1/events", "/events?context=shop", "/events?context=menu"):
            answer = client.get(path, headers=headers)
            assert answer.ok and "principal" not in answer.text and "cashFloat" not in answer.text
        assert [client.get(path, headers=headers).status_code for path in ("/reversals", "/cashFloats", "/shops?cashFloat.amount=50000")] == [403, 403, 400]


@pytest.mark.timed
def test_an_unused_device_expires_and_an_older_one_in_use_does_not(make_node):
    node = make_node({**DEVICES, "devices.idleExpiryMs": 5000})
    owner = joined(node, owner_link(node))
    tablet = joined(node, link_for(owner))
    wait_until(lambda: statuses(owner) == ["Active"], "the tablet's expiry")
    assert tablet.get("/drinks").status_code == 401
    assert json.loads(owner.get("/devices/2/events").text.splitlines()[-1])["principal"] == {"kind": "timer", "id": "expiry"}
