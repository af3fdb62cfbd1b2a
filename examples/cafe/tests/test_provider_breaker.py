"""The breaker drill with a real cause: examples/cafe/config/provider-breaker.json, against the sandbox."""

import pytest

from cafe import WAIT, open_cafe
from crema import REPOSITORY, all_rows, barrier, assert_invariants_hold, drink_of, id_of, total, wait_until

SYSTEM = "cafe"
CONFIG = REPOSITORY / "examples/cafe/config/provider-breaker.json"


def circuit(node):
    return node.get("/actuator/circuitbreakers").json()["circuitBreakers"]["stripe"]["state"]


@pytest.mark.timed
@pytest.mark.parametrize("fault", [{"delayMs": 1000}, {"fail": 1}], ids=["slow", "failing"])
def test_customers_are_told_to_try_later_until_the_provider_is_well(paying_node, sandbox, fault):
    node = paying_node("stripe", {"stripe.bulkhead.openMs": 1000}, config=CONFIG)
    sandbox.faults(**fault)
    coffees, taken = open_cafe(node), []

    def rejection():
        answer = node.post("/orders", json=coffees)
        if answer.status_code != 201:
            return [answer]
        taken.append(id_of(answer.headers["Location"]))
        return None

    [rejected] = wait_until(rejection, "a rejected order")
    assert rejected.status_code == 503 and "Retry-After" in rejected.headers
    assert "circuit is open" in rejected.json()["detail"] and rejected.json()["outcome"] == "not-done"
    assert total(node, "orders") == len(taken) and total(node, "drinks") == 0 and sandbox.ledger()["charges"] == 0

    sandbox.faults()
    barrier(node)
    assert circuit(node) == "CLOSED"
    assert all("paymentUrl" in order for _, order in all_rows(node, "orders"))
    assert len(sandbox.payments()) == len(taken), "a repeated call made a second page"
    assert rejection() is None
    for order_id in (taken[0], taken[-1]):
        sandbox.pay(node.get(f"/orders/{order_id}", headers=WAIT).json()["paymentUrl"])
        drink_of(node, order_id)
    assert sandbox.ledger()["net"] == assert_invariants_hold(node)["money"]["left"]["sum"] == 2000
