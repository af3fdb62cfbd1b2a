"""GET /{collection}/{id}/trace and `crema trace`: the causal tree of one aggregate, from the journal."""

import json
import re

import jsonschema
import pytest

import crema
from crema import barrier, place, set_status


def every_step(steps, cause=None):
    for step in steps:
        yield step, cause
        yield from every_step(step["steps"], step)


def complete_tree(node, path):
    """Returns the tree after a barrier, when none of its messages is in flight."""
    barrier(node)
    answer = node.get(path)
    assert answer.status_code == 200, answer.text
    assert all(step["state"] != "waiting" for step, _ in every_step(answer.json()["steps"]))
    return answer.json()


@pytest.fixture
def order_id(node, phone):
    order_id = place(node, phone)
    barrier(node)
    assert set_status(node, f"/orders/{order_id}", "OrderCanceled").status_code == 200
    barrier(node)
    return order_id


@pytest.mark.every_layout
def test_an_order_and_its_cancel_from_request_to_notification(node, order_id):
    tree = complete_tree(node, f"/orders/{order_id}/trace")
    assert tree["aggregate"] == f"order/{order_id}" and tree["complete"] is True
    links = {(cause["aggregate"].split("/")[0] if cause else None, step["aggregate"].split("/")[0], *step.get("events", []))
             for step, cause in every_step(tree["steps"])}
    assert links == {(None, "order", "Ordered"), ("order", "payment", "PaymentApproved"), ("payment", "sale", "SaleCounted"),
                     ("payment", "drink", "DrinkOrdered"), ("order", "customercenter"),
                     (None, "order", "OrderCanceled"), ("order", "drink", "DrinkCanceled"), ("drink", "payment", "PaymentCanceled"),
                     ("payment", "sale", "SaleUncounted")}
    for step, cause in every_step(tree["steps"]):
        assert step["state"] == "recorded"
        assert 0 <= step.get("queuedMs", 0) <= step["handledMs"] <= tree["durationMs"]
        if cause and "traceId" in step:
            assert step["traceId"] == cause["traceId"]


def test_it_is_as_the_openapi_document_says(node, order_id):
    document = node.get("/openapi.json").json()
    assert "get" in document["paths"]["/orders/{id}/trace"] and "/mypages/{id}/trace" not in document["paths"]
    schema = {"$ref": "#/components/schemas/causalTree", "components": document["components"]}
    tree = node.get(f"/orders/{order_id}/trace").json()
    jsonschema.Draft202012Validator(schema).validate(tree)
    del tree["steps"][0]["cause"]
    with pytest.raises(jsonschema.ValidationError):
        jsonschema.Draft202012Validator(schema).validate(tree)


def test_it_shows_what_went_wrong_without_sampling(make_node):
    node = make_node({"faults.enabled": "true", "http.managementToken": "drill", "trace.samplePercent": 0})
    for target, kind, count in (("drink/1", "throw", 2), ("payment->drink", "drop", 1), ("payment/2", "full", 1)):
        assert node.post("/actuator/faults", json={"target": target, "kind": kind, "count": count}, headers=node.as_manager).status_code == 201
    assert place(node) == 1
    assert node.post("/orders", json=crema.order_body()).status_code == 503
    schema = {"$ref": "#/components/schemas/causalTree", "components": node.get("/openapi.json").json()["components"]}
    for order_id in (1, 2):
        jsonschema.Draft202012Validator(schema).validate(complete_tree(node, f"/orders/{order_id}/trace"))

    def marks(order_id):
        lines = crema.run("trace", f"order/{order_id}", "--url", node.base).stdout.splitlines()[1:]
        return [line.split("! ")[1] if "! " in line else line.lstrip("|`- ").split("/")[0] for line in lines]

    assert marks(1) == ["order", "payment", "sale", "drink", "hit by injected fault 2 (drop)", "hit 2 times by injected fault 1 (throw)",
                        "crashed 2 times: its handler failed", "restarted 2 times", "redelivered 3 times", "customercenter"]
    rejection = "rejected: Too many requests wait for payment. Try again later."
    assert marks(2) == ["order", rejection, "payment", "hit by injected fault 3 (full)", rejection]
    node.kill9()
    node.start()
    assert marks(1)[-1].startswith("Failures may be missing")


def test_it_holds_no_customers_data(node, order_id, phone):
    text = node.get(f"/orders/{order_id}/trace").text
    assert phone not in text and "coffee" not in text


def test_what_has_no_tree(node):
    for path in ("/orders/99999999/trace", "/orders/0/trace", "/orders/x/trace", "/mypages/1/trace", "/orders/1/trace/1"):
        answer = node.get(path)
        assert answer.status_code == 404 and answer.json()["status"] == 404, path
    assert "view" in node.get("/mypages/1/trace").json()["detail"]
    assert node.post("/orders/1/trace").status_code == 405
    assert node.request("OPTIONS", "/orders/1/trace").headers["Allow"] == "GET, HEAD, OPTIONS"


def test_a_participant_of_a_failed_transaction_still_has_its_tree(make_node):
    node = make_node({"payment.slow.minMs": 300, "payment.slow.maxMs": 300, "payment.bulkhead.callTimeoutMs": 100})
    assert node.post("/orders", json=crema.order_body()).status_code == 504
    barrier(node)
    assert node.get("/payments/1").status_code == 404
    root, = node.get("/payments/1/trace").json()["steps"]
    assert root["state"] == "rejected"
    assert [(mark["kind"], mark["note"]) for mark in root["marks"]] == [("rejection", "'payment' did not answer in time.")]


def test_it_survives_a_restart(make_node):
    node = make_node()
    order_id = place(node)
    steps = [(step["aggregate"], step["cause"], step["sequence"]) for step, _ in every_step(complete_tree(node, f"/orders/{order_id}/trace")["steps"])]
    node.restart()
    after = node.get(f"/orders/{order_id}/trace").json()
    assert [(step["aggregate"], step["cause"], step["sequence"]) for step, _ in every_step(after["steps"])] == steps


def test_the_command_line_draws_it(node, order_id):
    drawn = crema.run("trace", f"order/{order_id}", "--url", node.base)
    assert drawn.returncode == 0 and drawn.stderr == ""
    assert re.search(rf"\|- payment/{order_id}( \(.*\))?  asked -> PaymentApproved", drawn.stdout) and drawn.stdout.isascii()
    assert crema.run("trace", f"orders/{order_id}", "--url", node.base, "--mermaid").stdout.startswith("sequenceDiagram\n")
    assert json.loads(crema.run("trace", f"order/{order_id}", "--url", node.base, "--json").stdout)["aggregate"] == f"order/{order_id}"
    nobody = crema.run("trace", "order/99999999", "--url", node.base)
    assert nobody.returncode == 1 and "404" in nobody.stderr
