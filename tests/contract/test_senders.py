"""An operator lists the senders that are rejected for their failures, and lifts a rejection (docs/explanation/failures.md#senders)."""

import pytest

from crema import run, wait_until
from people import People

EXCEPTIONS_MAX = 5


@pytest.mark.every_layout
def test_an_operator_lists_a_rejected_sender_and_lifts_the_rejection(make_node, tmp_path):
    def order(token):
        return node.post("/orders", json={"phoneNumber": "01011112222", "productName": "coffee", "qty": 1, "amt": 1000},
                         headers={"Authorization": "Bearer " + token})

    def senders(*words):
        return run("senders", *words, "--url", node.base, "--token", "drill")

    people = People(tmp_path)
    eve, kim = (people.token("customer", sub=name, phoneNumber="01011112222") for name in ("eve", "kim"))
    as_operator = {"Authorization": "Bearer drill"}
    node = make_node(people.settings | {"faults.enabled": "true", "http.managementToken": "drill"})
    assert senders("list").stdout == "No sender is rejected.\n"
    assert node.post("/actuator/faults", json={"target": "payment", "kind": "throw"}, headers=as_operator).status_code == 201
    assert [order(eve).status_code for _ in range(EXCEPTIONS_MAX)] == [500] * EXCEPTIONS_MAX
    wait_until(lambda: order(eve).status_code == 429, "a rejection")
    assert node.delete("/actuator/faults", headers=as_operator).ok
    assert 0 < int(order(eve).headers["Retry-After"]) <= 60
    assert order(kim).status_code == 201

    [rejected] = node.get("/actuator/senders", headers=as_operator).json()
    assert "eve" in rejected["name"] and "of payment threw" in rejected["reason"] and 0 < rejected["remainingMs"] <= 60_000
    assert rejected["id"] in senders("list").stdout
    assert node.delete(f"/actuator/senders/{rejected['id']}", headers={"Authorization": "Bearer " + eve}).status_code == 403
    assert senders("lift", rejected["id"]).stdout == f"The rejection of sender {rejected['id']} is lifted.\n"
    wait_until(lambda: senders("list").stdout == "No sender is rejected.\n", "an empty list")
    assert order(eve).status_code == 201
    assert "is not rejected" in senders("lift", rejected["id"]).stderr
    assert "16 hexadecimal digits" in senders("lift", "eve").stderr
