"""The cluster and the microservices whose data each release saves (tests/contract/released/unfinished.py)."""

import contextlib
import http.server
import json
import threading

from cluster import Cluster
from crema import BINARY, run
from microservices import Microservices

SMALL_FILES = {"data.logSegmentBytes": 65536, "data.preallocateBytes": 0}
SYSTEM_OF = {"cluster": "subscriptions", "microservices": "cafeteria"}
PROGRAM_OF = {"cluster": BINARY.with_name("subscriptions"), "microservices": BINARY}
ERASED_EMAIL, ERASED_PHONE = "erased@example.com", "01098765432"
# The node rejects the second line, so the import is unfinished.
IMPORTED_PHONES = ["01070000001", "no phone number", "01070000003"]


def define_nodes(layout, directory, settings, environment=None):
    """Returns the nodes, which are not started. They use no TLS, since no certificate is valid at every time that a test may set."""
    settings = {**SMALL_FILES, "cluster.tls": "false", **settings}
    if layout == "cluster":
        whole = Cluster(directory, settings={**settings, "cluster.shards": 3})
    else:
        whole = Microservices(directory, settings=settings, groups=[["drink", "customercenter"]])
    for node in whole.nodes.values():
        node.binary, node.system, node.environment = PROGRAM_OF[layout], SYSTEM_OF[layout], dict(environment or {})
        node.settings = {name: value for name, value in node.settings.items() if not (name.startswith("cluster.") and "File" in name)}
    return whole


def import_orders(node, phones):
    file = node.directory / "orders.jsonl"
    fields = ({"phoneNumber": phone, "productName": "tea", "qty": 1, "amt": 500} for phone in phones)
    file.write_text("".join(json.dumps({"command": "place_order", "fields": one}) + "\n" for one in fields))
    return run("import", file, "--url", node.base)


@contextlib.contextmanager
def payment_gateway():
    """Yields a gateway for the system `subscriptions`. It lists each request in `charges`, and fails it unless `is_up`."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            charge = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
            server.charges.append({"email": charge["email"], "key": self.headers["Idempotency-Key"]})
            self.send_response(200 if server.is_up else 503)
            self.end_headers()
            self.wfile.write(b'{"paid": true}')

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        server.charges, server.is_up, server.url = [], True, f"http://127.0.0.1:{server.server_port}"
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield server
        finally:
            server.shutdown()
