"""spec/cafeteria.md: the original experiments with the original tools (HTTPie, siege). The flow tests have those that stop a context."""

import http.client
import json

import pytest

from clients import Clients
from crema import DEADLINE_S, await_log, barrier, drink_of, order_body, place, total
from httpie import httpie
from restarts import InheritedNode
from siege import await_orders, siege, under_siege


def check_orders(node, count):
    """Every order has its payment, its drink and its rows, and there are no orphans."""
    barrier(node)
    assert {total(node, collection) for collection in ("orders", "payments", "drinks", "orderinfos", "mypages")} == {count}


def test_cancel_after_the_barista_has_begun(make_node, phone):
    node = make_node()
    order_id = place(node, phone)
    drink_of(node, order_id)
    status, headers, body = httpie(node, "PATCH", f"http://HOST/drinks/{order_id}", "status=Receipted")
    assert status == 200 and body["status"] == "Receipted" and headers["content-type"].startswith("application/json")
    status, _, body = httpie(node, "PATCH", f"http://HOST/orders/{order_id}", "status=OrderCanceled")
    assert status == 200 and body["status"] == "OrderCanceled"
    barrier(node)
    assert httpie(node, f"http://HOST/orders/{order_id}")[2]["status"] == "Ordered"
    assert httpie(node, f"http://HOST/payments/{order_id}")[2]["status"] == "PaymentApproved"
    assert httpie(node, f"http://HOST/drinks/{order_id}")[2]["status"] == "Receipted"
    await_log(node, "Your Order is already started. You cannot cancel!!")
    await_log(node, f"To. {phone}")


@pytest.mark.parametrize("connection", ["keep-alive", "close"])
def test_plain_siege(make_node, tmp_path, connection):
    node = make_node()
    check_orders(node, siege(tmp_path, node.base + "/orders", order_body(), concurrent=255, connection=connection))


def test_plain_siege_of_a_view_by_a_thousand_users(make_node, tmp_path):
    node = make_node()
    for _ in range(30):
        place(node)
    siege(tmp_path, node.base + "/mypages", concurrent=1000)
    check_orders(node, 30)


@pytest.fixture
def inherited(tmp_path):
    node = InheritedNode(tmp_path, {"http.drainIdleMs": 1000 * DEADLINE_S}).start()  # a stalled client must not count as idle
    yield node
    node.kill9()


def test_graceful_restart_under_siege(inherited, tmp_path):
    with under_siege(tmp_path, inherited.base + "/orders", order_body(), connection="close") as load:
        for _ in range(3):
            await_orders(inherited)
            inherited.replace()
    check_orders(inherited, sum(load.results))
    inherited.stop()


class KeepAliveCustomer(http.client.HTTPConnection):
    """Orders on one connection until a response closes it. Never retries, so every error counts.

    Replaces siege 4.0.7, which reuses a connection after `Connection: close` and counts that as a failure with any server.
    """

    connections = 0

    def connect(self):
        self.connections += 1
        super().connect()

    def order(self):
        self.request("POST", "/orders", json.dumps(order_body()), {"Content-Type": "application/json"})
        answer = self.getresponse()
        answer.read()
        return answer.status


def test_graceful_restart_under_kept_alive_connections(inherited):
    customers = [KeepAliveCustomer("127.0.0.1", inherited.port, timeout=DEADLINE_S) for _ in range(30)]
    with Clients(*(customer.order for customer in customers)) as load:
        for _ in range(3):
            load.await_more(100)
            inherited.replace()
    for customer in customers:
        customer.close()
    assert set(load.results) == {201}
    assert all(customer.connections <= 4 for customer in customers)  # one per server process: only restarts closed them
    check_orders(inherited, len(load.results))
    inherited.stop()
