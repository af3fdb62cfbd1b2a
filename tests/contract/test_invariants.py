"""A system's invariants: /actuator/invariants and `crema invariants`."""

import re

import pytest

from crema import DEADLINE_S, barrier, assert_invariants_hold, drink_of, place, run, set_status, wait_until

TIME = re.compile(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z")


def drinks_of(node):
    return next(invariant for invariant in node.get("/actuator/invariants").json()["invariants"] if invariant["name"] == "drinks")


@pytest.mark.every_layout
def test_orders_that_stand_have_all_that_belongs_to_them(make_node):
    node = make_node()
    first = place(node, amt=1000)
    place(node, amt=200)
    drink_of(node, first)
    set_status(node, f"/orders/{first}", "OrderCanceled")
    invariants = assert_invariants_hold(node)
    assert set(invariants) == {"payments", "amounts", "sales", "drinks"}
    assert invariants["payments"]["left"] == {"name": "orders", "sum": 1} and invariants["payments"]["right"] == {"name": "payments", "sum": 1}
    assert invariants["amounts"]["left"]["sum"] == invariants["amounts"]["right"]["sum"] == invariants["sales"]["right"]["sum"] == 200
    told = node.get("/actuator/invariants").json()
    assert TIME.fullmatch(told["at"]) and told["pendingSeconds"] == 60 and told["upTo"] > 0
    shown = run("invariants", "--url", node.base)
    assert shown.returncode == 0 and re.search(r"payments +satisfied +orders 1 +payments 1", shown.stdout), shown.stdout


def test_an_order_that_lacks_its_drink_is_pending(make_node):
    node = make_node({"invariants.pendingSeconds": 10 * DEADLINE_S})
    node.context("drink").stop()
    order = place(node)
    barrier(node, may_be_blocked=True)
    [late] = drinks_of(node)["differences"]
    assert TIME.fullmatch(late.pop("since"))
    assert late == {"of": f"order/{order}", "left": 1, "right": 0, "status": "pending"}


def test_a_difference_that_lasts_violates_its_invariant_until_it_is_gone(make_node):
    node = make_node({"invariants.pendingSeconds": 1})
    node.context("drink").stop()
    order = place(node)
    wait_until(lambda: drinks_of(node)["status"] == "violated", "a violated invariant")
    assert node.get("/actuator/invariants").json()["status"] == "violated"
    assert 'crema_invariant_violations{invariant="drinks"} 1' in node.get("/actuator/prometheus").text
    shown = run("invariants", "--url", node.base)
    assert shown.returncode == 1 and f"violated  order/{order}: orders 1 above drinks" in shown.stdout, shown.stdout
    assert f"crema trace order/{order}" in shown.stdout
    node.context("drink").start()
    assert_invariants_hold(node)
    assert run("invariants", "--url", node.base).returncode == 0


@pytest.mark.parametrize("system", ["breakfast", "hotel", "preorder", "rewards"])
def test_each_system_has_invariants(make_node, system):
    node = make_node(system=system)
    invariants = assert_invariants_hold(node)
    assert len(invariants) >= 2 and all(invariant["says"].endswith(".") for invariant in invariants.values())
