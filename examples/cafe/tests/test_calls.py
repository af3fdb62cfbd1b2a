"""docs/how-to/unblock-calls.md: inspecting and managing calls, with the sandbox as the provider."""

import json

import jsonschema

from cafe import create, open_cafe
from cluster import Cluster, shards_led
from crema import CAFE, await_text, barrier, run, wait_until

SYSTEM = "cafe"
SLOW_RETRIES = {"stripe.retryMinMs": 60000, "stripe.retryMaxMs": 60000, "stripe.bulkhead.failureRatePercent": 100}


def failing_calls(node, count):
    def listed():
        calls = [call for call in node.get("/actuator/calls").json().get("calls", []) if call["state"] == "failing"]
        return len(calls) == count and calls

    return wait_until(listed, f"{count} failing calls")


def payment_url(node, order_id):
    barrier(node)
    return node.get(f"/orders/{order_id}").json()["paymentUrl"]


def operate(node, *arguments):
    done = run(*arguments, "--url", node.base, "--token", node.settings.get("http.managementToken", "none"), binary=CAFE)
    assert done.returncode == (1 if done.stdout.startswith("DEGRADED") else 0), done.stderr
    return done.stdout


def check_against_openapi(node, path, **values):
    told = node.get("/openapi.json").json()
    schema = told["paths"][path]["get"]["responses"]["200"]["content"]["application/json"]["schema"]
    jsonschema.Draft202012Validator({**schema, "components": told["components"]}).validate(node.get(path.format(**values)).json())


def test_without_a_provider_operators_see_nothing_of_payments(node):
    assert node.get("/actuator/calls").json() == {"services": [], "calls": [], "more": 0}
    for report in ("health", "contexts", "supervisors", "circuitbreakers", "invariants", "schedules"):
        text = node.get(f"/actuator/{report}", headers=node.as_manager).text
        assert not [word for word in ("stripe", "toss", "checkout", "reconciliation", "provider") if word in text], report
    assert {"stripe", "checkout"} <= set(node.get("/actuator/info").json()["unused"])


def test_a_rejected_key_is_named_and_the_node_stays_ready(paying_node, sandbox):
    node = paying_node("stripe", {"stripe.apiKeyFile": sandbox.secret_file("sk_test_revoked")})
    create(node, "/orders", open_cafe(node))
    failing_calls(node, 1)
    for told in (operate(node, "health"), operate(node, "calls", "list")):
        assert "rejects the credentials of stripe.apiKeyFile" in told and "sk_test_revoked" not in told
    for path in ("/actuator/health", "/actuator/conditions", "/actuator/calls", "/actuator/outbox", "/actuator/schedules"):
        check_against_openapi(node, path)
    assert "reconciliation" in operate(node, "schedules")


def test_a_lost_response_is_retried_by_hand_and_traced_to_its_webhook(paying_node, sandbox):
    node = paying_node("stripe", {**SLOW_RETRIES, "stripe.bulkhead.callTimeoutMs": 4000, "faults.enabled": "true", "http.managementToken": "t"})
    operate(node, "fault", "add", "stripe/responses", "--kind", "drop", "--count", 1)
    order_id = create(node, "/orders", open_cafe(node))
    [call] = failing_calls(node, 1)
    assert call["key"] in operate(node, "calls", "list", "--context", "stripe")
    assert node.post(f"/actuator/calls/retry?id={call['id']}", json={}).status_code == 401
    operate(node, "calls", "retry", call["id"])
    sandbox.pay(payment_url(node, order_id), returns=False)
    sandbox.barrier(node)
    assert node.get(f"/orders/{order_id}").json()["status"] == "Ordered"
    assert len(sandbox.payments()) == 1
    trace = operate(node, "trace", f"order/{order_id}")
    for step in (f"stripe  call {call['call']}", "try: no response", "try: 200", f"checkout/{order_id}  result ", f"checkout/{order_id}  webhook "):
        assert step in trace, trace
    check_against_openapi(node, "/orders/{id}/trace", id=order_id)
    await_text(node.data / "logs" / "audit.log", f"/actuator/calls/retry?id={call['id']}")


def test_any_node_lists_retries_and_resolves_the_calls_of_all_shards(tmp_path, sandbox):
    with Cluster(tmp_path, SYSTEM, settings={**sandbox.settings("stripe"), **SLOW_RETRIES, "cluster.shards": 3}) as cluster:
        first, second, third = cluster.start().nodes.values()
        wait_until(lambda: [shards_led(node) for node in (first, second, third)] == [{0}, {1}, {2}], "each node leads its shard", pause_s=0.2)
        sandbox.faults(fail=1)
        coffees, order_ids = open_cafe(first), []
        while len({n % 3 for n in order_ids}) < 3:
            order_ids.append(create(first, "/orders", coffees | {"phoneNumber": f"010{len(order_ids):08}"}))
        calls = {int(call["aggregate"].split("/")[1]): call for call in failing_calls(second, len(order_ids))}
        [service] = third.get("/actuator/calls").json()["services"]
        assert (service["name"], service["waiting"]) == ("stripe", len(order_ids))

        rejected = tmp_path / "response.json"
        rejected.write_text(json.dumps({"error": {"type": "invalid_request_error", "message": "No."}}))
        resolved = list({n % 3: n for n in order_ids}.values())[:2]
        for order_id, node in zip(resolved, (second, third)):
            operate(node, "calls", "resolve", calls[order_id]["id"], "--status", 400, "--body-file", rejected)

        sandbox.faults()
        operate(third, "calls", "retry")
        barrier(first)
        for order_id in order_ids:
            assert first.get(f"/orders/{order_id}").json().get("paymentFailure" if order_id in resolved else "paymentUrl")
        assert len(sandbox.payments()) == len(order_ids) - len(resolved)


def test_every_node_of_a_cluster_names_the_key_that_it_lacks(tmp_path):
    with Cluster(tmp_path, SYSTEM, settings={"payment.provider": "stripe"}) as cluster:
        for node in cluster.start().nodes.values():
            node.await_ready()
            assert "stripe.apiKeyFile" in operate(node, "health")


def test_an_operator_resumes_calls_that_a_restore_has_paused(paying_node, sandbox, tmp_path):
    before = paying_node("stripe")
    operate(before, "backup", tmp_path / "backup")
    before.stop()
    assert run("restore", tmp_path / "backup", "--data", tmp_path / "restored" / "data", binary=CAFE).returncode == 0
    sandbox.faults(fail=1)  # so the reconciliation does not resume them
    node = paying_node("stripe", name="restored")
    assert "Calls to stripe are paused after a restore" in operate(node, "health")
    operate(node, "calls", "resume")
    assert node.get("/actuator/calls").json()["services"][0]["state"] == "running"
    assert "paused" not in operate(node, "health")
