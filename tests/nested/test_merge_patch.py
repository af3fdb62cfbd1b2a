"""PATCH is a JSON merge patch (RFC 7396), whichever node receives it (customers.hpp)."""

from concurrent.futures import ThreadPoolExecutor

import pytest

from cluster import answered
from crema import BINARY, dead_letters, inject, wait_until
from layouts import in_layout

PROGRAM = BINARY.parent / "tests" / "baskets"
ALFREDS = {
    "phone": "030-0074321",
    "fax": "030-0076545",
    "discount": 5,
    "office": {"city": "Berlin", "region": "BE"},
    "credit": {"amount": 1000, "currency": "EUR"},
    "tags": ["a", "b"],
}


@pytest.fixture(scope="module", params=["process", "cluster"])
def node(request, tmp_path_factory):
    settings = {"faults.enabled": "true", "http.managementToken": "a-token-of-the-operator"}
    started = in_layout(request.param)(tmp_path_factory.mktemp("node"), settings, system="customers", binary=PROGRAM).start()
    yield started
    started.kill9()


@pytest.fixture
def customer(node):
    return answered(lambda: node.post("/customers", json=ALFREDS)).headers["Location"]


def details(answer):
    assert answer.status_code == 200, answer.text
    return {name: answer.json()[name] for name in ALFREDS}


@pytest.mark.parametrize(
    "patch, changed",
    [
        ({}, {}),
        ({"phone": "1"}, {"phone": "1"}),
        ({"fax": None}, {"fax": None}),
        ({"discount": 0}, {"discount": 0}),
        ({"office": {"city": "Bonn"}}, {"office": {"city": "Bonn", "region": "BE"}}),
        ({"office": {"region": None}}, {"office": {"city": "Berlin", "region": None}}),
        ({"office": None}, {"office": None}),
        ({"tags": ["c"]}, {"tags": ["c"]}),
    ],
)
def test_an_absent_member_keeps_its_value_and_null_clears_it(node, customer, patch, changed):
    assert details(node.patch(customer, json=patch)) == ALFREDS | changed
    assert details(node.get(customer)) == ALFREDS | changed


def test_an_amount_does_not_inherit_the_present_currency(node, customer):
    assert node.patch(customer, json={"credit": {"amount": 5}}).status_code == 422


def test_concurrent_patches_of_different_fields_are_all_kept(node, customer):
    def count_up(name, as_value):
        for n in range(40):
            assert details(node.patch(customer, json={name: as_value(n)}))[name] == as_value(n)

    with ThreadPoolExecutor(3) as pool:
        list(pool.map(count_up, ["phone", "fax", "discount"], [str, str, int]))
    assert details(node.get(customer)) == ALFREDS | {"phone": "39", "fax": "39", "discount": 39}


def test_an_absent_member_and_null_are_different_requests_under_one_idempotency_key(node, customer):
    key = {"Idempotency-Key": customer}
    assert details(node.patch(customer, json={"phone": "1"}, headers=key))["fax"] == ALFREDS["fax"]
    assert node.patch(customer, json={"phone": "1"}, headers=key).headers["Idempotency-Replayed"] == "true"
    assert node.patch(customer, json={"phone": "1", "fax": None}, headers=key).status_code == 422


def test_a_replayed_patch_keeps_the_values_that_the_customer_has_by_then(node, customer):
    fault = inject(node, target="customer/" + customer.rsplit("/", 1)[1], kind="throw")
    assert node.patch(customer, json={"phone": "1"}, headers={"Idempotency-Key": customer}).status_code == 500
    assert node.delete(f"/actuator/faults/{fault['id']}", headers=node.as_manager).ok
    assert details(answered(lambda: node.patch(customer, json={"fax": "2"})))["phone"] == ALFREDS["phone"]
    [letter] = wait_until(lambda: dead_letters(node), "the dead letter")
    assert node.post("/actuator/deadletters/replay", params={"id": letter["id"]}, headers=node.as_manager).json()["done"] == 1
    wait_until(lambda: details(node.get(customer)) == ALFREDS | {"phone": "1", "fax": "2"}, "the replayed patch")
