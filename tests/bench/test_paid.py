import contextlib
import http.server
import threading

import pytest

from suite.figures import MeasuredWrongly
from suite.load import Load, measure
from suite.rows.paid import compared, orders


class Shop(http.server.ThreadingHTTPServer):
    """A shop and its provider in one."""

    def __init__(self, answer, sessions_of_an_order):
        self.sessions = []

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def do_POST(request):
                request.rfile.read(int(request.headers["Content-Length"]))
                self.sessions.extend([request.path] * sessions_of_an_order)
                request.wfile.write(b"HTTP/1.1 201 Created\r\nContent-Length: %d\r\n\r\n%s" % (len(answer), answer))

        super().__init__(("127.0.0.1", 0), Handler)

    def health(self):
        return {"payments": len(self.sessions), "requests": len(self.sessions)}


@contextlib.contextmanager
def shop(answer=b'{"paymentUrl":"http://pay"}', sessions_of_an_order=1):
    with Shop(answer, sessions_of_an_order) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        try:
            yield server
        finally:
            server.shutdown()


def test_every_order_that_is_sent_is_answered_and_counted():
    with shop() as server:
        done = orders(server, server.server_port, "/orders", clients=4, seed=1, seconds=2)
    assert done.requests == len(server.sessions) > 4 and done.seconds < 10


@pytest.mark.parametrize("wrong, why", [({"answer": b'{"status":"AwaitingPayment"}'}, "errors"), ({"sessions_of_an_order": 2}, "sessions"),
                                        ({"sessions_of_an_order": 0}, "sessions")])
def test_an_order_needs_its_page_and_exactly_one_session(wrong, why):
    with shop(**wrong) as server, pytest.raises(MeasuredWrongly, match=why):
        orders(server, server.server_port, "/orders", clients=4, seed=1, seconds=2)


def test_an_exact_number_of_orders_is_placed():
    with shop(answer=b"{}") as server:
        assert measure(server.server_port, "orders", "/cafeteria/orders", 500, connections=4, seconds=20).requests == 500
    assert server.sessions == ["/cafeteria/orders"] * 500


def test_each_goal_is_held_against_the_rival_that_is_better_at_it():
    many = [[Load(requests, 1, 0, 0, 0, 0) for requests in (100, 200, 3000)]]
    one = [[Load(1, 1, p50_ms, 0, 0, 0) for p50_ms in (1, 5, 9, 2)]]
    assert [metric.median for metric in compared(many, one)[:2]] == [15, 0.25]
