"""spec/cafeteria.md, the drill table: the original experiments with the original tools (HTTPie, siege), and their expected results.

The load drills run in a short form; CREMA_DRILL_SECONDS=60 gives them the length of the originals.
"""

import http.client
import json
import os
import threading

import pytest

from crema import by_order, embedded, id_of, mypages, order_body, place, set_status, total, wait_until
from httpie import httpie
from restarts import InheritedNode, restart_under
from siege import Siege

SECONDS = int(os.environ.get("CREMA_DRILL_SECONDS", "10"))


def order_tea(node, phone):
    return httpie(node, "http://HOST/orders", f"phoneNumber={phone}", "productName=tea", "qty=1", "amt=5000")


def chains_are_whole(node):
    """Every order has its payment, its drink and its rows, and there are no orphans."""
    wait_until(lambda: len({total(node, c) for c in ("orders", "payments", "drinks", "orderinfos", "mypages")}) == 1, 60, "one of each for every order")


def test_sale_stopped(make_node, phone):
    node = make_node()
    node.context("sale").stop()
    status, headers, body = order_tea(node, phone)
    assert status in (500, 503)
    assert headers["content-type"].startswith("application/problem+json") and body["path"] == "/orders" and body["status"] == status
    for collection in ("orders", "payments", "drinks", "sales", "salePages"):
        assert total(node, collection) == 0, collection
    assert mypages(node, phone) == []
    node.context("sale").start()
    status, headers, body = order_tea(node, phone)
    assert status == 201 and body["status"] == "Ordered" and headers["location"].startswith(node.base + "/orders/")
    chains_are_whole(node)


def test_drink_stopped(make_node, phone):
    node = make_node()
    node.context("drink").stop()
    orders = [place(node, phone) for _ in range(18)]
    for _ in range(2):
        status, _, body = order_tea(node, phone)
        assert status == 201
        orders.append(id_of(body["_links"]["self"]["href"]))
    assert total(node, "drinks") == 0
    node.context("drink").start()
    for order_id in orders:
        drinks = wait_until(lambda: by_order(node, "drinks", order_id), what=f"the drink of order {order_id}")
        assert [(d["orderId"], d["status"]) for d in drinks] == [(order_id, "PaymentApproved")]
    status, headers, body = httpie(node, f"http://HOST/drinks/search/findByOrderId?orderId={orders[-1]}")
    assert status == 200 and headers["content-type"].startswith("application/hal+json")
    assert [(d["orderId"], d["status"]) for d in body["_embedded"]["drinks"]] == [(orders[-1], "PaymentApproved")]
    assert total(node, "drinks") == len(orders)


def test_drink_stopped_through_a_crash(make_node, phone):
    """Messages for a stopped context are queued on disk."""
    node = make_node()
    node.context("drink").stop()
    orders = [place(node, phone) for _ in range(50)]
    set_status(node, f"/orders/{orders[0]}", "OrderCanceled")
    node.kill9()
    node.start()
    assert node.context("drink").state() == "stopped"
    node.context("drink").start()
    chains_are_whole(node)
    assert total(node, "drinks") == 50
    wait_until(lambda: node.get(f"/payments/{orders[0]}").json()["status"] == "PaymentCanceled", what="the canceled order is settled")


def test_cancel_after_the_barista_has_begun(make_node, phone):
    node = make_node()
    order_id = place(node, phone)
    wait_until(lambda: by_order(node, "drinks", order_id), what="the drink")
    status, headers, body = httpie(node, "PATCH", f"http://HOST/drinks/{order_id}", "status=Receipted")
    assert status == 200 and body["status"] == "Receipted" and headers["content-type"].startswith("application/json")
    status, _, body = httpie(node, "PATCH", f"http://HOST/orders/{order_id}", "status=OrderCanceled")
    assert status == 200 and body["status"] == "OrderCanceled"
    wait_until(lambda: httpie(node, f"http://HOST/orders/{order_id}")[2]["status"] == "Ordered", what="the order is Ordered again")
    assert httpie(node, f"http://HOST/payments/{order_id}")[2]["status"] == "PaymentApproved"
    assert httpie(node, f"http://HOST/drinks/{order_id}")[2]["status"] == "Receipted"
    said = "Your Order is already started. You cannot cancel!!"
    logs = lambda: node.tail(10**6) + "".join(p.read_text(errors="replace") for p in node.data.glob("logs/*"))  # noqa: E731
    wait_until(lambda: said in logs() and f"To. {phone}" in logs(), what="the customer is told")


def test_customercenter_stopped_and_started(make_node, phone):
    node = make_node()
    first = place(node, phone)
    wait_until(lambda: mypages(node, phone), what="mypages")
    node.context("customercenter").stop()
    orders = [first] + [place(node, phone) for _ in range(20)]
    wait_until(lambda: total(node, "drinks") == 21, what="drinks")
    set_status(node, f"/drinks/{orders[3]}", "Receipted")
    set_status(node, f"/orders/{orders[4]}", "OrderCanceled")
    assert len(mypages(node, phone)) == 1
    node.context("customercenter").start()
    expected = ["Ordered"] * 21
    expected[3], expected[4] = "Receipted", "OrderCanceled"
    wait_until(lambda: [(r["orderId"], r["status"]) for r in mypages(node, phone)] == list(zip(orders, expected)), what="views complete")
    ledger = wait_until(lambda: (lambda rows: rows if len(rows) == 22 else None)(
        embedded(node.get(f"/salePages/search/findByPhoneNumber?phoneNumber={phone}"), "salePages")), what="the ledger complete")
    assert ledger[-1]["sumAmt"] == 20 * 1000


@pytest.mark.parametrize("connection", ["keep-alive", "close"])
def test_plain_siege(make_node, tmp_path, connection):
    node = make_node()
    figures = Siege(tmp_path, node.base + "/orders", order_body(), seconds=SECONDS, connection=connection).run()
    assert figures["availability"] == 100.0 and figures["failed_transactions"] == 0
    assert figures["transactions"] > 0
    assert total(node, "orders") >= figures["successful_transactions"]
    chains_are_whole(node)


@pytest.fixture
def inherited(tmp_path):
    node = InheritedNode(tmp_path, {"http.drainIdleMs": 10_000}).start()  # a stalled client must not count as idle
    yield node
    node.kill9()


def test_graceful_restart_under_siege(inherited, tmp_path):
    siege = Siege(tmp_path, inherited.base + "/orders", order_body(), seconds=max(SECONDS, 15), connection="close").start()
    restart_under(inherited, siege.running)
    figures = siege.result()
    assert figures["availability"] == 100.0 and figures["failed_transactions"] == 0
    assert total(inherited, "orders") >= figures["successful_transactions"]
    chains_are_whole(inherited)
    inherited.stop()


class KeepAliveCustomer(threading.Thread):
    """Orders on one connection until a response closes it. Never retries, so every error counts.

    Replaces siege 4.0.7, which reuses a connection after `Connection: close` and counts that as a failure with any server.
    """

    def __init__(self, node, over):
        super().__init__(daemon=True)
        self.node, self.over, self.answers, self.errors, self.connections = node, over, [], [], 0

    def run(self):
        body, headers = json.dumps(order_body()), {"Content-Type": "application/json"}
        connection = None
        while not self.over.is_set():
            if connection is None:
                connection = http.client.HTTPConnection("127.0.0.1", self.node.port, timeout=30)
                self.connections += 1
            try:
                connection.request("POST", "/orders", body, headers)
                answer = connection.getresponse()
                answer.read()
                self.answers.append(answer.status)
                if answer.will_close:
                    connection.close()
                    connection = None
            except (OSError, http.client.HTTPException) as error:
                self.errors.append(repr(error))
                connection = None


def test_graceful_restart_under_kept_alive_connections(inherited):
    over = threading.Event()
    customers = [KeepAliveCustomer(inherited, over) for _ in range(100)]
    for customer in customers:
        customer.start()
    restart_under(inherited, lambda: True)
    over.set()
    for customer in customers:
        customer.join(30)
    assert [error for customer in customers for error in customer.errors] == []
    answers = [status for customer in customers for status in customer.answers]
    assert set(answers) == {201}
    assert total(inherited, "orders") == len(answers)
    assert all(customer.connections <= 4 for customer in customers)  # one per server process: only restarts closed them
    chains_are_whole(inherited)
    inherited.stop()
