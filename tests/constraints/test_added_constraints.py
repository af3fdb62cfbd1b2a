"""Adds constraints to a real program with existing data (main.cpp), in each layout."""

import json

import pytest

from cluster import answered
from crema import BINARY, id_of, run, wait_until
from layouts import in_layout

PROGRAM = BINARY.parent / "tests" / "mail_order"
CUSTOMERS = 2000


def command(*arguments, code=0):
    done = run(*arguments, binary=PROGRAM)
    assert done.returncode == code, done.stdout + done.stderr
    return done.stdout


def create(node, path, **fields):
    created = node.post(path, json=fields)
    assert created.status_code == 201, created.text
    return id_of(created.headers["Location"])


def conditions(node):
    """The details of the conditions that are about constraints or builds, by type and subject."""
    listed = answered(lambda: node.get("/actuator/conditions")).json()["conditions"]
    return {(c["type"], c["subject"]): c.get("detail", "") for c in listed if c["type"].startswith(("Constraint", "Building"))}


@pytest.fixture(params=["process", "cluster", "microservices"])
def node(request, tmp_path):
    kind = in_layout(request.param, contexts=["customer", "product", "order"])
    one = kind(tmp_path, system="mail", binary=PROGRAM, environment={"MAIL_ORDER_UNCONSTRAINED": "yes"})
    yield one
    one.kill9()


def test_violating_rows_are_listed_before_and_after_the_upgrade(node, tmp_path):
    node.start()
    lines = tmp_path / "customers.jsonl"
    lines.write_text("".join(json.dumps({"command": "sign_up", "fields": {"email": f"c{n}@x"}}) + "\n" for n in range(CUSTOMERS)))
    command("import", lines, "--url", node.base)
    ann, twin = (create(node, "/customers", email=email) for email in ("ann@x", "ANN@x"))
    dangling = create(node, "/orders", gift="tea")

    command("backup", tmp_path / "backup", "--url", node.base)
    predicted = command("check-upgrade", tmp_path / "backup", code=1)
    assert f"PROBLEM: A constraint is violated by customer/{min(ann, twin)}, customer/{max(ann, twin)}: " in predicted
    assert f"PROBLEM: A constraint is violated by order/{dangling}: 'gift' refers to" in predicted

    node.kill9()
    for process in (node, *getattr(node, "peers", {}).values()):
        process.environment["MAIL_ORDER_UNCONSTRAINED"] = ""
    node.start()
    violated = {("ConstraintViolated", "customer"), ("ConstraintViolated", "order")}
    wait_until(lambda: conditions(node).keys() == violated, "the end of the check")
    health = command("health", "--url", node.base, code=1)
    assert all(name in health for name in (f"customer/{ann}", f"customer/{twin}", f"order/{dangling}")) and "@x" not in health
    assert node.post("/customers", json={"email": "C7@x"}).status_code == 409

    command("backup", tmp_path / "later", "--url", node.base)
    assert f"FAULT: A constraint is violated by order/{dangling}" in command("verify", "--data", tmp_path / "later", code=1)

    assert node.post(f"/customers/{twin}/changeEmail", json={"newEmail": "twin@x"}).ok
    create(node, "/products", sku="tea")
    wait_until(lambda: not conditions(node), "the check of the corrected rows")
    node.stop()
    command("verify", "--data", node.data)
    if getattr(node, "layout", "") == "microservices":
        assert "note: the references from /orders to /products were not checked" in command("verify", "--data", node.peers["order"].data)
