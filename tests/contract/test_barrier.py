"""GET /actuator/barrier: it returns when acknowledged changes have had their effects, and otherwise says what is pending."""

import concurrent.futures
import threading

import pytest

from crema import barrier, by_order, inject, mypages, place
from microservices import Microservices
from resources import rejected

NO_TIMEOUT = "/actuator/barrier?timeoutMs=600000"  # far beyond the client's deadline


def pending(answer, *named):
    problem = rejected(answer, 409, *named)
    assert problem["type"] == "/problems/effects-pending"
    return problem["pending"]


@pytest.mark.every_layout
def test_it_returns_after_messages_and_views_while_others_keep_ordering(node):
    is_over = threading.Event()

    def keep_ordering():
        while not is_over.is_set():
            place(node)

    with concurrent.futures.ThreadPoolExecutor() as pool:
        load = [pool.submit(keep_ordering) for _ in range(3)]
        try:
            for phone in (f"010{n:08}" for n in range(5)):
                order = place(node, phone)
                answer = node.get(NO_TIMEOUT)
                assert (answer.status_code, answer.json()) == (200, {"status": "complete"})
                assert len(by_order(node, "drinks", order)) == 1 and [row["orderId"] for row in mypages(node, phone)] == [order]
        finally:
            is_over.set()
    for customer in load:
        customer.result()


def test_it_does_not_wait_for_a_stopped_context_and_names_it(make_node):
    node = make_node()
    node.context("drink").stop()
    order = place(node)
    effects = pending(node.get(NO_TIMEOUT), "cannot complete", "'drink'")
    assert effects == [{"kind": "message", "name": "drink", "state": "context stopped", "blocked": True}]
    node.context("drink").start()
    assert barrier(node) == [] and len(by_order(node, "drinks", order)) == 1


@pytest.mark.timed
def test_it_names_a_message_whose_handler_hangs_after_its_timeout(make_node):
    node = make_node({"faults.enabled": "true"})
    inject(node, target="drink", kind="hang", count=1)
    order = place(node)
    answer = node.get("/actuator/barrier?timeoutMs=300")
    assert [(e["kind"], e["name"], e["blocked"]) for e in pending(answer, "timeoutMs", "'drink'")] == [("message", "drink", False)]
    assert answer.elapsed.total_seconds() > 0.29
    assert node.delete("/actuator/faults", headers=node.as_manager).ok
    assert barrier(node) == [] and len(by_order(node, "drinks", order)) == 1


@pytest.mark.parametrize("query", ["timeoutMs=0", "timeoutMs=600001", "timeoutMs=-1", "timeoutMs=soon", "timeout=1"])
def test_a_wrong_parameter_is_named(node, query):
    assert rejected(node.get(f"/actuator/barrier?{query}"), 400)["field"] == query.split("=")[0]


def test_the_shortest_timeout_is_accepted(node):
    assert node.get("/actuator/barrier?timeoutMs=1").status_code in (200, 409)


def test_it_needs_the_management_token(make_node):
    node = make_node({"http.managementToken": "secret"})
    rejected(node.get("/actuator/barrier"), 401)
    assert node.get("/actuator/barrier", headers=node.as_manager).status_code == 200


def test_a_stopping_node_answers_503(make_node):
    node = make_node({"http.drainDelayMs": 60_000})
    node.begin_to_stop()
    rejected(node.get(NO_TIMEOUT), 503, "stopping")


def test_it_names_a_microservice_that_is_down_and_passes_after_its_restart(tmp_path):
    with Microservices(tmp_path, groups=[["order", "payment", "sale"]]).start() as system:
        gateway = system.gateway
        system.nodes["drink"].kill9()
        order = place(gateway)
        effects = pending(gateway.get("/actuator/barrier?timeoutMs=300"), "timeoutMs")
        assert any(e["kind"] == "shard" and "'drink'" in e["name"] and not e["blocked"] for e in effects), effects
        system.nodes["drink"].start()
        assert barrier(gateway) == [] and len(by_order(gateway, "drinks", order)) == 1
