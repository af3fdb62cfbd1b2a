"""A system's consistency checks: /actuator/books and `crema books`."""

import re

import pytest

from crema import DEADLINE_S, barrier, books_balance, drink_of, place, run, set_status, wait_until

TIME = re.compile(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z")


def drinks_of(node):
    return next(book for book in node.get("/actuator/books").json()["books"] if book["name"] == "drinks")


@pytest.mark.every_layout
def test_orders_that_stand_have_all_that_belongs_to_them(make_node):
    node = make_node()
    first = place(node, amt=1000)
    place(node, amt=200)
    drink_of(node, first)
    set_status(node, f"/orders/{first}", "OrderCanceled")
    books = books_balance(node)
    assert set(books) == {"payments", "amounts", "sales", "drinks"}
    assert books["payments"]["left"] == {"name": "orders", "sum": 1} and books["payments"]["right"] == {"name": "payments", "sum": 1}
    assert books["amounts"]["left"]["sum"] == books["amounts"]["right"]["sum"] == books["sales"]["right"]["sum"] == 200
    told = node.get("/actuator/books").json()
    assert TIME.fullmatch(told["at"]) and told["pendingSeconds"] == 60 and told["upTo"] > 0
    shown = run("books", "--url", node.base)
    assert shown.returncode == 0 and re.search(r"payments +balanced +orders 1 +payments 1", shown.stdout), shown.stdout


def test_an_order_that_lacks_its_drink_is_pending(make_node):
    node = make_node({"books.pendingSeconds": 10 * DEADLINE_S})
    node.context("drink").stop()
    order = place(node)
    barrier(node, may_be_blocked=True)
    [late] = drinks_of(node)["differences"]
    assert TIME.fullmatch(late.pop("since"))
    assert late == {"of": f"order/{order}", "left": 1, "right": 0, "status": "pending"}


def test_a_difference_that_lasts_breaks_its_book_until_it_is_gone(make_node):
    node = make_node({"books.pendingSeconds": 1})
    node.context("drink").stop()
    order = place(node)
    wait_until(lambda: drinks_of(node)["status"] == "broken", "a broken book")
    assert node.get("/actuator/books").json()["status"] == "broken"
    assert 'crema_books_broken{book="drinks"} 1' in node.get("/actuator/prometheus").text
    shown = run("books", "--url", node.base)
    assert shown.returncode == 1 and f"broken  order/{order}: orders 1 above drinks" in shown.stdout, shown.stdout
    assert f"crema trace order/{order}" in shown.stdout
    node.context("drink").start()
    books_balance(node)
    assert run("books", "--url", node.base).returncode == 0


@pytest.mark.parametrize("system", ["breakfast", "hotel", "preorder", "rewards"])
def test_each_system_has_books(make_node, system):
    node = make_node(system=system)
    books = books_balance(node)
    assert len(books) >= 2 and all(book["says"].endswith(".") for book in books.values())
