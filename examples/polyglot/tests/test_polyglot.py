"""The example's real processes, started by its run.sh: a node with a gRPC front door, and two Python services."""

import concurrent.futures
import contextlib
import http.server
import json
import os
import pathlib
import signal
import sqlite3
import subprocess
import threading

import pytest
import requests

from crema import DEADLINE_S, consecutive_ports, free_port, wait_until

RUN = pathlib.Path(__file__).resolve().parents[1] / "run.sh"
PYTHON = RUN.parents[2] / "build/polyglot/bin/python"
PHONE = "01012345678"
TO_JSON = """import sys
from google.protobuf.json_format import MessageToJson
from opentelemetry.proto.collector.trace.v1.trace_service_pb2 import ExportTraceServiceRequest as Request
import base64, json
for r in json.loads(MessageToJson(Request.FromString(sys.stdin.buffer.read())))["resourceSpans"]:
    for s in r["scopeSpans"][0]["spans"]:
        print(json.dumps({"name": s["name"]} | {k: base64.b64decode(s.get(k, "")).hex() for k in ("traceId", "spanId", "parentSpanId")}))
"""


class Example:
    def __init__(self, directory):
        self.directory, self.processes, self.port = directory, [], consecutive_ports()
        self.environment = {**os.environ, "PORT": str(self.port), "CREMA_FEED__ACK_TIMEOUT_MS": "2000", "CREMA_FAULTS__ENABLED": "true"}
        (directory / "data/polyglot").mkdir(parents=True)
        (directory / "data/polyglot/inventory.key").write_text("not-a-secret\n")

    def spawn(self, *arguments, **options):
        self.processes.append(
            subprocess.Popen([RUN, *arguments], cwd=self.directory, env=self.environment, start_new_session=True, text=True, **options)
        )
        return self.processes[-1]

    def start(self, name, offset=None):
        usual, path = {"node": (0, "/actuator/health/readiness"), "customer_center": (11, "/mypages"), "inventory": (12, "/stock")}[name]
        process = self.spawn(name, *([] if offset is None else ["--port", str(self.port + offset)]))
        wait_until(lambda: self.get(path, offset or usual) is not None, name)
        return process

    def get(self, path, offset=0):
        with contextlib.suppress(requests.ConnectionError):
            if (answer := requests.get(f"http://127.0.0.1:{self.port + offset}{path}", timeout=DEADLINE_S)).ok:
                return answer.json()
        return None

    def send(self, method, path, body=None, **headers):
        return requests.request(method, f"http://127.0.0.1:{self.port}{path}", json=body, headers=headers, timeout=DEADLINE_S)

    def grpc(self, *arguments):
        """Returns the order, or the name of the status and its message."""
        done = subprocess.run(
            [RUN, "client", *map(str, arguments)], cwd=self.directory, env=self.environment, capture_output=True, text=True
        )
        return json.loads(done.stdout) if done.returncode == 0 else done.stderr.strip()

    def status(self, collection, order_id):
        return (self.get(f"/{collection}/{order_id}") or {}).get("status")


def kill9(process):
    process.kill()
    process.wait()


@pytest.fixture
def example(tmp_path_factory):
    made = Example(tmp_path_factory.mktemp("polyglot"))
    yield made
    for process in made.processes:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)
        process.wait()


@pytest.fixture
def collector():
    """Yields the URL of a collector, and its spans. The node sends JSON, and Python's exporter sends Protocol Buffers."""
    spans = []

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            body = self.rfile.read(int(self.headers["Content-Length"]))
            if "json" in self.headers["Content-Type"]:
                spans.extend(span for part in json.loads(body)["resourceSpans"] for span in part["scopeSpans"][0]["spans"])
            else:
                spans.extend(map(json.loads, subprocess.check_output([PYTHON, "-c", TO_JSON], input=body).splitlines()))
            self.send_response(200)
            self.send_header("Content-Length", 0)
            self.end_headers()

        def log_message(self, *_):
            pass

    with http.server.ThreadingHTTPServer(("127.0.0.1", free_port()), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        yield f"http://127.0.0.1:{server.server_port}", spans
        server.shutdown()


def test_one_command_starts_all_and_one_trace_shows_the_call_the_actors_and_the_services(example, collector):
    example.environment["OTEL_EXPORTER_OTLP_ENDPOINT"], spans = collector
    everything = example.spawn(stdout=subprocess.PIPE)
    assert any("is ready" in line for line in everything.stdout)
    assert example.grpc("place", PHONE, "coffee", 2, 1000)["id"] == 1
    wait_until(lambda: example.get("/mypages/1", 11) and example.get("/stock", 12)["coffee"] == 998, "both services")

    def root_of(name):
        by_id = {span["spanId"]: span for span in list(spans)}
        span = next((span for span in by_id.values() if span["name"] == name), None)
        while span and span.get("parentSpanId"):
            span = by_id.get(span["parentSpanId"])
        return span and span["name"]

    for name in ("PUT /reservations", "process Ordered", "process PaymentApproved"):
        wait_until(lambda name=name: root_of(name) == "cafeteria.v1.Orders/Place", f"the parents of {name}")
    assert example.get("/customers/+82 10 1234 5678", 11)["spent"] == 1000
    assert example.spawn().wait(DEADLINE_S) == example.spawn("customer_center").wait(DEADLINE_S) == 1
    everything.terminate()
    assert everything.wait(DEADLINE_S) == 0 and example.get("/stock", 12) is None and example.get("/orders") is None


def test_grpc_maps_keys_rejections_and_deadlines_and_streams_an_order(example):
    example.start("node")
    example.start("inventory")
    placed = example.grpc("--key", "k", "place", "010-1234-5678", "coffee", 2, 1000)
    assert placed == {"id": 1, "phone_number": PHONE, "product_name": "coffee", "qty": 2, "amt": 1000, "status": "Ordered"}
    assert example.grpc("--key", "k", "place", "010-1234-5678", "coffee", 2, 1000) == example.grpc("get", 1) == placed
    assert example.grpc("place", PHONE, "coffee", -1, 1000).startswith("INVALID_ARGUMENT: Field 'qty'")
    assert {example.grpc(call, 9).partition(":")[0] for call in ("get", "cancel", "watch")} == {"NOT_FOUND"}

    watch = example.spawn("client", "watch", "1", stdout=subprocess.PIPE)
    assert json.loads(watch.stdout.readline())["status"] == "Ordered"
    for status in ("Receipted", "Made"):
        wait_until(lambda status=status: example.send("PATCH", "/drinks/1", {"status": status}).ok, "the drink")
        assert json.loads(watch.stdout.readline())["status"] == status

    assert example.send("POST", "/actuator/contexts/payment/stop").ok
    assert example.grpc("place", PHONE, "coffee", 1, 1000).startswith("UNAVAILABLE")
    assert example.send("POST", "/actuator/contexts/payment/start").ok
    assert example.send("POST", "/actuator/faults", {"target": "payment", "kind": "slow", "delayMinMs": 3000, "delayMaxMs": 3000}).ok
    assert example.grpc("--timeout", 1, "place", PHONE, "coffee", 1, 1000).startswith("DEADLINE_EXCEEDED")
    assert example.get("/actuator/barrier") is not None and example.get("/orders")["page"]["totalElements"] == 1


def test_the_inventory_is_called_durably_and_a_refusal_compensates_the_order(example):
    node = example.start("node")
    first, second = (example.grpc("place", PHONE, "tea", 2, 500)["id"] for _ in range(2))
    wait_until(lambda: example.status("reservations", second) == "Requested", "the request")
    kill9(node)
    example.start("inventory")
    example.start("node")
    wait_until(lambda: {example.status("reservations", n) for n in (first, second)} == {"Reserved", "Refused"}, "the inventory's answers")
    kept, refused = (first, second) if example.status("reservations", first) == "Reserved" else (second, first)
    wait_until(lambda: example.status("payments", refused) == "PaymentCanceled", "the refund")
    assert example.grpc("get", refused)["status"] == "OrderCanceled" and example.get("/stock", 12)["tea"] == 1

    url = f"http://127.0.0.1:{example.port + 12}/reservations/{example.get(f'/reservations/{kept}')['reference']}"
    repeated = {"json": {"productName": "tea", "qty": 2}, "timeout": DEADLINE_S}
    assert requests.put(url, **repeated).status_code == 401
    assert requests.put(url, headers={"Authorization": "Bearer not-a-secret"}, **repeated).status_code == 204
    assert example.get("/stock", 12)["tea"] == 1
    assert example.grpc("cancel", kept)["status"] == "OrderCanceled"
    wait_until(lambda: example.get("/stock", 12)["tea"] == 3, "the release")


def test_two_customer_centers_apply_each_event_once_through_kills_of_either_side(example):
    node = example.start("node")
    centers = [example.start("customer_center", offset) for offset in (10, 11)]
    over, placed = threading.Event(), []

    def order_all_the_time():
        body = {"phoneNumber": PHONE, "productName": "coffee", "qty": 1, "amt": 7}
        while not over.is_set() or not placed:
            with contextlib.suppress(requests.RequestException):
                if example.send("POST", "/orders", body, **{"Idempotency-Key": str(len(placed))}).ok:
                    placed.append(body)

    def await_more_orders():
        wanted = len(placed) + 30
        wait_until(lambda: len(placed) >= wanted, "further orders")

    with concurrent.futures.ThreadPoolExecutor() as pool:
        ordering = pool.submit(order_all_the_time)
        try:
            for _ in range(2):
                await_more_orders()
                for center in centers:
                    kill9(center)
                await_more_orders()
                centers = [example.start("customer_center", offset) for offset in (10, 11)]
                await_more_orders()
                kill9(node)
                node = example.start("node")
            await_more_orders()
        finally:
            over.set()
        ordering.result()

    def is_current():
        [group] = example.get("/actuator/groups") or [{"lag": None}]
        return group["lag"] == 0

    assert example.send("PATCH", "/orders/1", {"status": "OrderCanceled"}).ok
    wait_until(lambda: example.status("payments", 1) == "PaymentCanceled" and is_current(), "the group's catching up")
    assert example.get(f"/customers/{PHONE}", 11)["spent"] == 7 * (len(placed) - 1)
    told = example.get(f"/mypages/search/findByPhoneNumber?phoneNumber={PHONE}", 10)
    assert len(told) == len(placed)
    assert told[:20] == [{name: row[name] for name in told[0]} for row in example.get("/mypages")["_embedded"]["mypages"]]

    # Without its offsets, the group gets every event again.
    for center in centers:
        kill9(center)
    wait_until(lambda: example.send("DELETE", "/actuator/groups/customer-center").ok, "the deletion of the group")
    example.start("customer_center")
    wait_until(is_current, "the second delivery")
    with contextlib.closing(sqlite3.connect(example.directory / "data/polyglot/customer-center.db")) as db:
        assert db.execute("SELECT spent FROM customers").fetchall() == [(7 * (len(placed) - 1),)]
