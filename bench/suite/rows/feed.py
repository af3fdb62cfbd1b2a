"""How fast one reader catches up with the events of an idle system, in each layout: by the stream, as a group, and with Kafka's client."""

import contextlib
import http.client
import json
import subprocess
import time
import uuid

import crema
from kafka_clients import address_of, java, listening
from suite import load
from suite.figures import MeasuredWrongly, Metric, RowResult, at_least
from suite.layouts import LAYOUTS, nodes_of
from suite.pairs import measure_in_turn
from suite.rows.kafka import result_of, tell
from suite.servers import running

ORDERS = 30_000


def stream(nodes):
    return subprocess.run(["curl", "--silent", "--fail", f"{nodes[0].base}/events"], capture_output=True, check=True).stdout.count(b"\n")


def group(nodes):
    connection, name, events = http.client.HTTPConnection("127.0.0.1", nodes[0].port), uuid.uuid4().hex, 0

    def exchange(method, path, body=None):
        connection.request(method, path, body and json.dumps(body), {"Content-Type": "application/json"})
        answer = connection.getresponse()
        if answer.status >= 300:
            raise MeasuredWrongly(f"{method} {path} got {answer.status}")
        return answer.read().count(b"\n"), answer.headers["Crema-Receipt"]

    while (batch := exchange("GET", f"/events?group={name}&size=1000"))[0]:
        events += batch[0]
        exchange("POST", "/events/acknowledgements", {"group": name, "receipt": batch[1]})
    connection.close()
    return events


def rate_of(read, nodes):
    def side(*_):
        began = time.perf_counter()
        return read(nodes) / (time.perf_counter() - began)
    return side


def measure(bench):
    metrics = []
    with contextlib.ExitStack() as stack:
        layouts = {layout: stack.enter_context(nodes_of(layout, bench, listening)) for layout in LAYOUTS}
        reader = stack.enter_context(running(java("java", "Measured", []), stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))

        def kafka(nodes):
            tell(reader, "read", address_of(nodes[0]))
            return result_of(reader)[0]

        for door, *_ in layouts.values():
            while crema.total(door, "orders") < bench.scaled(ORDERS):
                load.measure(door.port, "post", seconds=1)
            crema.barrier(door)
        for name, read in (("GET /events", stream), ("a group over HTTP", group), ("Kafka's client", kafka)):
            rounds = measure_in_turn(bench, f"feed, {name}", *(rate_of(read, nodes) for nodes in layouts.values()))
            for i, layout in enumerate(layouts):
                metrics.append(Metric(f"{name}, {layout}", "/s", [r[i] for r in rounds]))
                if i > 0:
                    metrics.append(Metric(f"{name}, {layout} / one process", "", [r[i] / r[0] for r in rounds], at_least(0.5) if read is stream else None))
    return RowResult("feed", metrics)
