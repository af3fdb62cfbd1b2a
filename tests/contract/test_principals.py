"""Every change names who made it, and a node that cannot know serves only its own machine: docs/reference/permissions.md."""

import json

import pytest

from cluster import Cluster, answered
from crema import barrier, id_of, order_body, run
from people import People

PHONE = "01012345678"
KIM = {"kind": "user", "id": "kim", "name": "customer"}


def bearer(token):
    return {"Authorization": f"Bearer {token}"}


def events(node, path, headers):
    answer = answered(lambda: node.get(path, headers=headers))
    assert answer.ok and answer.text, (path, answer.text)
    return [json.loads(line) for line in answer.text.splitlines()]


def test_every_node_records_the_sender_and_shows_it_only_to_managers(tmp_path):
    people = People(tmp_path)
    manager_token = people.token("manager")
    manager, kim = bearer(manager_token), bearer(people.token("customer", phoneNumber=PHONE, sub="kim"))
    barista = bearer(run("key", tmp_path / "machines.json", "till-3", "--role", "barista").stdout.strip())
    with Cluster(tmp_path, settings={**people.settings, "security.machinesFile": tmp_path / "machines.json", "http.managementToken": "t"}) as cluster:
        for name, node in cluster.start().nodes.items():
            placed = answered(lambda: node.post("/orders", json=order_body(PHONE), headers=kim | {"Idempotency-Key": name}))
            order_id = id_of(placed.headers["Location"])
            barrier(node)
            assert node.patch(f"/drinks/{order_id}", json={"status": "Receipted"}, headers=barista).ok
            assert [e["principal"] for e in events(node, f"/drinks/{order_id}/events", manager)] == [KIM, {"kind": "key", "id": "till-3"}]

            for path in ("/events?context=drink", f"/events?context=drink&group={name}-ROLE", f"/orders/{order_id}/events"):
                assert events(node, path.replace("ROLE", "managers"), manager)[0]["principal"] == KIM
                assert not any("principal" in e for e in events(node, path.replace("ROLE", "baristas"), barista))
            assert node.get("/events?context=drink&group=g&principals=true", headers=barista).status_code == 400

            assert node.get(f"/orders/{order_id}/trace", headers=manager).json()["steps"][0]["principal"] == KIM
            her_own = node.get(f"/orders/{order_id}/trace?principals=true", headers=kim)
            assert her_own.ok and "principal" not in her_own.text
            of_drink = node.get(f"/drinks/{order_id}/trace?hidden=,", headers=barista)
            assert of_drink.ok and "PaymentApproved" not in of_drink.text
        assert ", by user kim (customer)\n" in run("trace", f"order/{order_id}", "--url", node.base, "--token", manager_token).stdout


@pytest.mark.parametrize("headers,setting,value", [({"Host": "other.example"}, "security.allowedHosts", ".example"),
                                                   ({"X-Forwarded-For": "192.0.2.1"}, "security.insecure", "true"),
                                                   ({"X-Real-IP": "192.0.2.1"}, "security.insecure", "true"),
                                                   ({"Via": "1.1 proxy"}, "security.insecure", "true")])
def test_a_node_without_sign_in_rejects_foreign_requests_and_names_the_setting(node, make_node, headers, setting, value):
    for rejected in (node.get("/orders", headers=headers), node.get("/ui/", headers=headers), node.post("/orders", json=order_body(), headers=headers)):
        assert rejected.status_code == 403 and setting in rejected.json()["detail"]
    assert make_node({setting: value}).get("/orders", headers=headers).ok
