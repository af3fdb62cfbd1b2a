"""Spans over HTTP: incoming and outgoing traceparent, the request's span, retention, and export to a collector."""

import re

import pytest

from cluster import Cluster, answered, shards_led
from collector import Collector
from crema import await_spans, barrier, id_of, order_body, place, run, set_status, wait_until
from microservices import Microservices

TRACE = "4bf92f3577b34da6a3ce929d0e0e4736"
CALLER = "00f067aa0ba902b7"


def spans_of(node, trace_id):
    answer = node.get(f"/actuator/traces/{trace_id}")
    return answer.json()["spans"] if answer.status_code == 200 else []


def await_export(collector, trace_id, *names):
    wait_until(lambda: set(names) <= {s["name"] for s in collector.spans() if s["traceId"] == trace_id}, f"{names} at the collector")


def one(spans, kind, name):
    found = [s for s in spans if (s["kind"], s["name"]) == (kind, name)]
    assert len(found) == 1, (kind, name, found)
    return found[0]


def test_an_order_from_the_callers_span_down_to_the_notification(node, phone):
    place(node, phone, headers={"traceparent": f"00-{TRACE}-{CALLER}-01"})
    barrier(node)
    spans = await_spans(node, TRACE, {"request", "wait", "handle", "ask", "commit", "view", "notify"})
    request, order, payment = (one(spans, *which) for which in
                               (("request", "POST /orders"), ("handle", "place_order"), ("handle", "approve_payment")))
    asked, counted = one(spans, "ask", "approve_payment"), one(spans, "ask", "count_sale")
    links = [(asked, order), (payment, asked), (counted, payment), (one(spans, "handle", "count_sale"), counted),
             (one(spans, "handle", "make_drink"), payment), (one(spans, "commit", "place_order"), order), (order, request),
             (one(spans, "wait", "place_order"), request), (one(spans, "notify", "notification"), order)]
    assert request["parentSpanId"] == CALLER and request["note"] == "status=201"
    for child, parent in links:
        assert child["parentSpanId"] == parent["spanId"], (child, parent)
        assert child["startUs"] >= parent["startUs"], (child, parent)
    for inner, outer in ((asked, order), (payment, asked), (one(spans, "commit", "place_order"), request)):
        assert inner["startUs"] + inner["durationUs"] <= outer["startUs"] + outer["durationUs"]
    assert len({s["spanId"] for s in spans}) == len(spans)


def test_a_cancel_is_a_trace_of_its_own(node, phone):
    order_id = place(node, phone)
    barrier(node)
    answer = set_status(node, f"/orders/{order_id}", "OrderCanceled")
    trace_id, root = answer.headers["traceparent"].split("-")[1:3]
    barrier(node)
    spans = await_spans(node, trace_id, {"request", "notify"})
    request = one(spans, "request", "PATCH /orders/{id}")
    assert request["spanId"] == root and "parentSpanId" not in request
    parents = {("cancel_drink", "cancel_order"), ("cancel_payment", "cancel_drink"), ("uncount_sale", "cancel_payment")}
    for message, sender in parents:
        assert one(spans, "handle", message)["parentSpanId"] == one(spans, "handle", sender)["spanId"]


def test_the_actuator_leaves_no_span(node):
    answer = node.get("/actuator/health")
    assert spans_of(node, answer.headers["traceparent"].split("-")[1]) == []


def test_whoever_says_not_sampled_is_believed_unless_it_fails(make_node):
    node = make_node({"trace.slowMs": 0})
    quiet = {"traceparent": f"00-{TRACE}-{CALLER}-00"}
    answer = node.post("/orders", json=order_body(), headers=quiet)
    assert answer.headers["traceparent"].endswith("-00")
    node.context("payment").stop()
    assert node.post("/orders", json=order_body(), headers=quiet).status_code == 503
    spans = await_spans(node, TRACE, {"request"})
    assert one(spans, "request", "POST /orders")["failed"] and one(spans, "ask", "approve_payment")["failed"]
    assert all(s["failed"] for s in spans)


def test_sampling_is_a_share_of_the_requests(make_node):
    node = make_node({"trace.samplePercent": 0, "trace.slowMs": 0})
    answer = node.post("/orders", json=order_body())
    assert answer.headers["traceparent"].endswith("-00")
    barrier(node)
    assert node.get("/actuator/traces").json()["spans"] == []


@pytest.fixture
def make_collector():
    made = []

    def make(statuses):
        made.append(Collector(statuses))
        return made[-1]

    yield make
    for c in made:
        c.close()


def test_spans_reach_the_collector_also_one_that_is_busy_first(make_node, make_collector):
    collector = make_collector([503, 200])
    node = make_node({"trace.otlp.url": collector.url, "trace.otlp.intervalMs": 20})
    answer = node.post("/orders", json=order_body())
    trace_id = answer.headers["traceparent"].split("-")[1]

    await_export(collector, trace_id, "POST /orders", "handle place_order", "ask approve_payment", "handle make_drink", "notify notification")
    path, media, _, body = collector.posts[0]
    assert path == "/v1/traces" and media == "application/json"
    attributes = {a["key"]: a["value"]["stringValue"] for a in body["resourceSpans"][0]["resource"]["attributes"]}
    assert attributes["service.name"] == "crema" and attributes["crema.system"] == "cafeteria"
    ids = [s["spanId"] for s in collector.spans()]
    assert len(ids) == len(set(ids))
    assert "crema_spans_exported_total" in node.get("/actuator/prometheus").text


def test_a_collector_gets_its_headers_and_spans_that_it_rejects_count_as_dropped(make_node, make_collector):
    collector = make_collector([200])
    collector.reply = b'{"partialSuccess": {"rejectedSpans": "100000", "errorMessage": "no quota"}}'
    node = make_node({"trace.otlp.url": collector.url, "trace.otlp.intervalMs": 20}, started=False)
    node.environment = {"OTEL_EXPORTER_OTLP_HEADERS": "api-key=a%20b=, x-team=dark blue"}
    node.start().post("/orders", json=order_body())

    def counted(name):
        lines = node.get("/actuator/prometheus").text.splitlines()
        return next(float(line.split()[-1]) for line in lines if line.startswith(f"crema_spans_{name}_total"))

    wait_until(lambda: counted("dropped"), "the rejection")
    assert counted("exported") == 0
    assert (collector.headers["api-key"], collector.headers["x-team"]) == ("a b=", "dark blue")


def test_a_rejected_order_is_traced_to_its_node_and_shard(tmp_path, make_collector):
    collector = make_collector([200])
    with Cluster(tmp_path, settings={"cluster.shards": 3, "trace.samplePercent": 0, "trace.otlp.url": collector.url, "trace.otlp.intervalMs": 20}) as cluster:
        nodes = list(cluster.start().nodes.values())
        wait_until(lambda: [shards_led(node) for node in nodes] == [{0}, {1}, {2}], "each node leads its shard", pause_s=0.2)
        shard = id_of(answered(lambda: nodes[0].post("/orders", json=order_body())).headers["Location"]) % 3
        leader, asked, third = (nodes[(shard + i) % 3] for i in range(3))
        assert answered(lambda: asked.post("/actuator/contexts/payment/stop", headers=asked.as_manager)).ok
        rejected = asked.post("/orders", json=order_body()).json()
        assert rejected["status"] == 503
        await_spans(third, rejected["traceId"], {"request", "handle", "ask"})
        shown = run("trace", rejected["traceId"], "--url", third.base).stdout
        print(shown)
        assert re.search(rf"\nrequest POST /orders +{cluster.name_of(asked)} +\+.* failed, status=503\n", shown)
        assert re.search(rf"\n    ask approve_payment +payment\S* +{cluster.name_of(leader)} +{shard} .* failed, stopped\n", shown)

        def exported():
            return [{a["key"]: next(iter(a["value"].values())) for a in r["resource"]["attributes"] + s["attributes"]}
                    for *_, body in list(collector.posts) for r in body["resourceSpans"] for s in r["scopeSpans"][0]["spans"]
                    if (s["traceId"], s["name"]) == (rejected["traceId"], "ask approve_payment")]

        await_export(collector, rejected["traceId"], "ask approve_payment")
        ask, = exported()
        assert ask["crema.node"] == ask["service.instance.id"] == cluster.name_of(leader) and ask["crema.shard"] == str(shard)
        unknown = run("trace", TRACE, "--url", third.base)
        assert unknown.returncode == 1 and "trace.samplePercent" in unknown.stderr


def test_microservices_are_services_of_their_own_and_a_tree_has_the_marks_of_all(tmp_path, make_collector):
    collector = make_collector([200])
    system = Microservices(tmp_path, settings={"faults.enabled": "true", "http.managementToken": "drill", "trace.otlp.url": collector.url,
                                               "trace.otlp.intervalMs": 20})
    system.nodes["sale"].settings["trace.serviceName"] = "till"
    with system:
        gateway = system.start().gateway
        for target in ("payment", "drink"):
            assert gateway.post("/actuator/faults", json={"target": target, "kind": "crash", "count": 1}, headers=gateway.as_manager).ok
        assert place(gateway, headers={"traceparent": f"00-{TRACE}-{CALLER}-01"}) == 1

        def exported():
            return {s["spanId"]: s | {a["key"]: a["value"]["stringValue"] for a in r["resource"]["attributes"]}
                    for *_, body in list(collector.posts) for r in body["resourceSpans"] for s in r["scopeSpans"][0]["spans"] if s["traceId"] == TRACE}

        awaited = {("gateway", "POST /orders"), ("order", "commit place_order"), ("order", "ask approve_payment"), ("drink", "handle make_drink"),
                   ("payment", "serve approve_payment"), ("payment", "commit PaymentApproved"), ("till", "serve count_sale"),
                   ("till", "commit SaleCounted"), ("customercenter", "view Ordered")}
        wait_until(lambda: awaited <= {(s["service.name"], s["name"]) for s in exported().values()}, "the spans of six processes")
        spans = exported()
        assert {s["service.namespace"] for s in spans.values()} == {"cafeteria"}
        client, server = 3, 2
        served = [(spans[s["parentSpanId"]], s) for s in spans.values() if s["kind"] == server and s["parentSpanId"] != CALLER]
        assert {(caller["service.name"], caller["kind"], s["service.name"]) for caller, s in served} == {("order", client, "payment"), ("payment", client, "till")}

        def traced(node):
            return run("trace", "order/1", "--url", node.base).stdout

        barrier(gateway)
        assert "DrinkOrdered" in traced(gateway)
        gateway.kill9()  # it ran no step
        for name in ("order", "sale"):
            shown = traced(system.nodes[name])
            assert shown.count("! crashed") == 2 and "may be missing" not in shown, shown
        system.nodes["drink"].kill9()
        shown = wait_until(lambda: traced(system.nodes["sale"]), "a trace without drink")
        assert shown.count("! crashed") == 1 and "Failures may be missing" in shown, shown


def test_what_is_left_reaches_the_collector_at_the_end(make_node, make_collector):
    collector = make_collector([200])
    node = make_node({"trace.otlp.url": collector.url, "trace.otlp.intervalMs": 3600000})
    place(node)
    barrier(node)
    node.stop()
    assert "handle place_order" in {s["name"] for s in collector.spans()}


def test_a_collector_that_is_not_there_holds_up_no_order(make_node):
    node = make_node({"trace.otlp.url": "http://127.0.0.1:9/v1/traces", "trace.otlp.intervalMs": 10})
    for _ in range(50):
        place(node)
    failed = "crema_span_posts_failed_total "
    wait_until(lambda: any(line.startswith(failed) and float(line.split()[1]) > 0 for line in node.get("/actuator/prometheus").text.splitlines()),
               "POSTs that failed")
    node.stop()


def test_a_request_is_told_of_by_opentelemetrys_conventions(make_node, make_collector):
    collector = make_collector([200])
    base = collector.url.removesuffix("/v1/traces")
    node = make_node({"trace.otlp.intervalMs": 50},
                     environment={"OTEL_EXPORTER_OTLP_ENDPOINT": base, "OTEL_SERVICE_NAME": "shop", "OTEL_RESOURCE_ATTRIBUTES": "team=blue"})
    sent = {"traceparent": f"00-{TRACE}-{CALLER}-01", "tracestate": "vendor=1", "User-Agent": "tester/1"}
    place(node, headers=sent)
    assert node.get("/nowhere?a=1&token=secret", headers=sent).status_code == 404

    await_export(collector, TRACE, "POST /orders", "GET")
    spans = {s["name"]: s for s in collector.spans() if s["kind"] == 2}
    attributes = {name: {a["key"]: next(iter(a["value"].values())) for a in s["attributes"]} for name, s in spans.items()}
    assert attributes["POST /orders"].items() >= {
        "http.request.method": "POST", "http.route": "/orders", "http.response.status_code": "201", "url.path": "/orders",
        "url.scheme": "http", "server.address": "127.0.0.1", "server.port": str(node.port), "client.address": "127.0.0.1",
        "network.protocol.version": "1.1", "user_agent.original": "tester/1"}.items()
    assert attributes["GET"].items() >= {"url.path": "/nowhere", "url.query": "a=***&token=REDACTED"}.items()
    assert "http.route" not in attributes["GET"]
    assert all(s["traceState"] == "vendor=1" for s in spans.values())
    resource = collector.posts[0][3]["resourceSpans"][0]["resource"]["attributes"]
    named = {a["key"]: a["value"]["stringValue"] for a in resource}
    assert named["service.name"] == "shop" and named["team"] == "blue" and named["crema.system"] == "cafeteria"
