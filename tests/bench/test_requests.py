import http.server
import threading

from suite.load import measure


def test_an_exact_number_of_orders_is_placed():
    paths = []

    class Shop(http.server.BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"

        def do_POST(self):
            self.rfile.read(int(self.headers["Content-Length"]))
            paths.append(self.path)
            self.wfile.write(b"HTTP/1.1 201 Created\r\nContent-Length: 2\r\n\r\n{}")

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Shop) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        try:
            assert measure(server.server_port, "orders", "/cafeteria/orders", 500, connections=4, seconds=20).requests == 500
        finally:
            server.shutdown()
    assert paths == ["/cafeteria/orders"] * 500
