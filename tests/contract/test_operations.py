"""spec/http.md, "Operations": health through start and graceful stop, the actuator, contexts, the zombie drill."""

import re
import subprocess
import threading

import pytest
import requests

from crema import BINARY, DEADLINE_S, REPOSITORY, await_spans, barrier, drink_of, order_body, place, run, total, wait_until


def test_health_shapes(node):
    body = node.get("/actuator/health").json()
    assert body["status"] == "UP" and body["groups"] == ["liveness", "readiness"] and isinstance(body["components"], dict) and body["components"]
    for group in ("liveness", "readiness"):
        answer = node.get(f"/actuator/health/{group}")
        assert answer.status_code == 200 and answer.json()["status"] == "UP"


def test_nothing_is_served_before_readiness(make_node):
    """From launch on, every response is DOWN or UP, and the status changes to UP only once."""
    node = make_node()
    for _ in range(200):
        place(node)
    node.kill9()
    node.launch()
    states = []

    def ready():
        try:
            answer = requests.get(node.base + "/actuator/health/readiness", timeout=DEADLINE_S)
        except requests.RequestException:
            return False
        states.append((answer.status_code, answer.json()["status"]))
        return answer.status_code == 200

    wait_until(ready, "readiness", pause_s=0.001)
    assert set(states[:-1]) <= {(503, "DOWN")} and states[-1] == (200, "UP")
    assert total(node, "orders") == 200


@pytest.mark.timed
def test_a_graceful_stop_finishes_what_is_in_flight(make_node):
    node = make_node({"payment.slow.minMs": 1500, "payment.slow.maxMs": 1500, "http.drainIdleMs": 5000,
                      "payment.bulkhead.callTimeoutMs": 20000, "runtime.askTimeoutMs": 20000, "runtime.requestTimeoutMs": 20000})
    watcher = requests.Session()
    assert watcher.get(node.base + "/actuator/health/readiness", timeout=DEADLINE_S).status_code == 200
    answers = []
    poster = threading.Thread(target=lambda: answers.append(node.post("/orders", json=order_body())))
    poster.start()
    wait_until(lambda: re.search(r'"inFlight":\s*[1-9]', node.get("/actuator/circuitbreakers").text), "the order is in flight")
    node.terminate()

    closed = []

    def down():
        # Uses an existing connection, because the listener closes immediately.
        try:
            answer = watcher.get(node.base + "/actuator/health/readiness", timeout=DEADLINE_S)
        except requests.ConnectionError:
            return True
        # The signal can arrive between a response's status and its headers, so only a later response must be DOWN.
        assert answer.status_code == 503 or not any(closed), "UP while draining"
        closed.append(answer.headers.get("Connection", "").lower() == "close")
        return answer.status_code == 503

    wait_until(down, "readiness DOWN", pause_s=0.005)
    poster.join()
    assert [a.status_code for a in answers] == [201]
    assert answers[0].headers.get("Connection", "").lower() == "close"
    for idle in (watcher, node.session):  # otherwise the node waits http.drainIdleMs for them
        idle.close()
    assert node.wait_for_exit() == 0
    node.settings.clear()
    node.start()
    assert total(node, "orders") == 1


def test_idle_connections_do_not_hold_up_a_stop(make_node):
    node = make_node({"http.drainIdleMs": 300})
    idle = [node.connect() for _ in range(20)]
    node.stop()
    for connection in idle:
        connection.close()


def test_a_second_sigterm_is_no_harm(make_node):
    node = make_node()
    node.terminate()
    node.terminate()
    assert node.wait_for_exit() == 0


def test_info(node):
    body = node.get("/actuator/info").json()
    assert body["system"] == "cafeteria" and re.fullmatch(r"\d+\.\d+\.\d+.*", body["version"])


def test_prometheus_counts_requests_by_route_and_status(node):
    def metrics():
        answer = node.get("/actuator/prometheus")
        assert answer.status_code == 200 and answer.headers["Content-Type"].startswith("text/plain")
        return answer.text

    def count(route, status):
        lines = [x for x in metrics().splitlines() if not x.startswith("#") and f'"{route}"' in x and f'"{status}"' in x and "_bucket" not in x]
        return sum(float(x.rsplit(" ", 1)[1]) for x in lines if re.search(r"(_total|_count)\{", x))

    before = count("/orders", 201)
    place(node)
    assert count("/orders", 201) >= before + 1
    assert node.get("/orders/99999999").status_code == 404
    assert count("/orders/{id}", 404) >= 1
    assert "/orders/99999999" not in metrics()  # one series a route, not a resource
    for part in ("_bucket{", "mailbox", "batch", "commit", "active_aggregates", "restart", "dead_letter", "outbox"):
        assert part in metrics(), part
    for line in metrics().splitlines():
        assert line.startswith("#") or re.match(r'^[a-zA-Z_:][a-zA-Z0-9_:]*(\{.*\})? [-+0-9.eE]+(Inf|NaN)?$', line), line


def test_the_last_hour_of_figures(node):
    def figures(query=""):
        answer = node.get(f"/actuator/history{query}")
        assert answer.status_code == 200
        return answer.json()

    def has_a_step_with_an_order():
        place(node)  # a single order may be split between two steps
        series = figures()["series"]
        steps = zip(*(series[name] for name in ("requests", "p50Ms", "p99Ms", "commitMs", "events", "memoryMB", "cpuPercent")))
        return any(all((value or 0) > 0 for value in step) for step in steps)

    wait_until(has_a_step_with_an_order, "a step with all figures", pause_s=0.5)
    shown = figures()
    lengths = {len(values) for values in shown["series"].values()}
    assert shown["stepSeconds"] == 5 and len(lengths) == 1 and re.fullmatch(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z", shown["to"])
    assert shown["series"]["requests"][0] is None  # since when, nobody knows
    assert [len(values) for values in figures("?last=1")["series"].values()] == [1] * len(shown["series"])
    assert node.get("/actuator/history?last=0").status_code == 400
    assert node.get("/actuator/history?node=nobody").status_code == 404


def test_the_documented_limits_are_constants_with_those_values():
    limits = re.findall(r"^\| `([\w.]+)` \| ([\d,]+) \|", (REPOSITORY / "docs/reference/limits.md").read_text(), re.MULTILINE)
    assert limits
    for name, value in limits:
        line = [BINARY, "config", "explain", "--set", f"{name.replace('SERVICE', 'kakaotalk')}=1"]
        assert f"is a constant ({value.replace(',', '')})" in subprocess.run(line, env={}, capture_output=True, text=True).stderr


def test_settings_are_shown_to_operators_and_no_secret_is(make_node):
    node = make_node({"http.managementToken": "a-secret-of-the-house", "runtime.timersMax": 7})
    assert node.get("/actuator/settings").status_code == 401
    answer = node.get("/actuator/settings", headers=node.as_manager)
    assert answer.status_code == 200 and "a-secret-of-the-house" not in answer.text
    settings = {s["name"]: s for s in answer.json()}
    assert settings["runtime.timersMax"]["value"] == 7 and settings["runtime.timersMax"]["origin"] != settings["runtime.outboxMax"]["origin"]
    assert settings["http.managementToken"]["secret"] and set(settings["http.managementToken"]["value"]) == {"*"}


@pytest.mark.every_layout
def test_supervisors_are_listed(node):
    answer = node.get("/actuator/supervisors")
    assert answer.status_code == 200
    for context in ("order", "payment", "drink", "sale", "customercenter"):
        assert context in answer.text
    tree = answer.json()
    assert tree["name"] == "root" and tree["strategy"] == "one_for_one" and tree["restartsInPeriod"] == 0
    payment = next(c for c in tree["children"] if c["name"] == "payment")
    assert payment["strategy"] == "one_for_one" and payment["lifetime"] == "permanent"
    assert {"active", "mailbox", "intensity", "periodMs", "restartsInPeriod"} <= payment.keys()
    bulkhead, = (c for c in payment["children"] if not c["name"].startswith("relay-"))
    limit = node.get("/actuator/circuitbreakers").json()["circuitBreakers"]["payment"]["limits"]["maxConcurrent"]
    assert bulkhead["circuit"] == "CLOSED" and bulkhead["strategy"] == "one_for_one"
    assert bulkhead["slots"]["maxConcurrent"] >= limit  # the sum of all shards
    partitions = bulkhead["children"]
    assert [c["name"] for c in partitions] == [f"partition-{n}" for n in range(16)]
    assert sum(c["active"] for c in partitions) <= payment["active"]


def test_traces(node):
    trace_id = node.post("/orders", json=order_body()).headers["traceparent"].split("-")[1]
    await_spans(node, trace_id, {"request"})
    assert trace_id in node.get("/actuator/traces").text
    assert node.get(f"/actuator/traces/{trace_id}").status_code == 200
    assert node.get(f"/actuator/traces/{'0' * 32}").status_code == 404


def test_contexts_can_be_stopped_and_started(make_node):
    node = make_node()
    names = [c["name"] for c in node.get("/actuator/contexts").json()]
    assert names[:5] == ["order", "payment", "drink", "sale", "customercenter"]
    assert {c["state"] for c in node.get("/actuator/contexts").json()} == {"running"}
    drink = node.context("drink")
    drink.stop()
    assert node.post("/actuator/contexts/drink/stop", json={}).status_code in (200, 409)
    order_id = place(node)
    assert node.get("/drinks/search/findByOrderId", params={"orderId": order_id}).json()["_embedded"]["drinks"] == []
    drink.start()
    drink_of(node, order_id)
    assert node.post("/actuator/contexts/nothing/stop", json={}).status_code == 404
    assert node.get("/actuator/contexts/drink/stop").status_code == 405


@pytest.mark.every_layout
def test_any_node_stops_a_context_in_all_shards(node):
    node.context("drink").stop()
    orders = [place(node, f"010{n:08}") for n in range(6)]
    barrier(node, may_be_blocked=True)
    waiting = node.get("/actuator/outbox", params={"context": "drink"}).json()["messages"]
    node.context("drink").start()
    assert {message["to"] for message in waiting} >= {f"drink/{order}" for order in orders}
    assert all(drink_of(node, order) for order in orders)


def test_a_stopped_context_is_still_stopped_for_the_customers_reads(make_node):
    """A stopped context handles no messages, but its stored data stays readable."""
    node = make_node()
    order_id = place(node)
    node.context("order").stop()
    assert node.get(f"/orders/{order_id}").status_code == 200
    assert node.post("/orders", json=order_body()).status_code == 503
    node.context("order").start()
    place(node)


def test_what_waits_for_a_stopped_context_is_listed_with_that_reason(make_node):
    node = make_node()
    assert node.get("/actuator/outbox").json() == {"messages": [], "more": 0}
    node.context("drink").stop()
    order_id = place(node)
    barrier(node, may_be_blocked=True)
    waiting = node.get("/actuator/outbox", params={"context": "drink"}).json()["messages"]
    assert len(waiting) == 1 and waiting[0].pop("since").endswith("Z")
    assert waiting[0].pop("id") and waiting[0].pop("kind") == "message"
    assert waiting == [{"from": f"payment/{order_id}", "to": f"drink/{order_id}", "message": "make_drink", "state": "context stopped"}]
    assert node.get("/actuator/outbox", params={"context": "sale"}).json()["messages"] == []
    assert node.get("/actuator/outbox", params={"context": "nothing"}).status_code == 400
    told = run("outbox", "--url", node.base).stdout
    assert told.startswith("drink is stopped; start it: crema context start drink\n") and told.endswith(f"crema trace payment/{order_id}\n")
    node.context("drink").start()
    drink_of(node, order_id)
    assert "No messages are waiting" in run("outbox", "--url", node.base).stdout


def test_dead_letters_are_listed(node):
    answer = node.get("/actuator/deadletters")
    assert answer.status_code == 200 and answer.json() == []
    assert node.post("/actuator/deadletters/drop?id=1", json={}).json()["skipped"] == 1


def test_management_asks_for_its_token_where_one_is_set(make_node):
    node = make_node({"http.managementToken": "a-secret-of-the-house"})
    assert node.get("/actuator/health").status_code == 200
    rejected = node.post("/actuator/contexts/drink/stop", json={})
    assert rejected.status_code == 401 and "Bearer" in rejected.headers["WWW-Authenticate"]
    assert node.post("/actuator/contexts/drink/stop", json={}, headers={"Authorization": "Bearer wrong"}).status_code == 401
    assert node.post("/actuator/contexts/drink/stop", json={}, headers={"Authorization": "Bearer a-secret-of-the-house"}).status_code == 200
    assert "a-secret-of-the-house" not in node.output.read_text()


@pytest.mark.every_layout
@pytest.mark.parametrize("headers, status", [
    ({"X-Forwarded-For": "10.0.0.1"}, 403),  # clients of a local proxy do not count as local
    ({"Host": "rebound.example"}, 403),
    ({"Origin": "http://localhost:3000", "Sec-Fetch-Site": "same-site"}, 403),
    ({"Origin": "https://other.example", "Content-Type": "text/plain"}, 403),  # a page can send this type without a preflight
])
def test_management_without_a_token_is_for_programs_of_this_machine_only(node, headers, status):
    rejected = node.post("/actuator/contexts/drink/stop", headers={**node.as_manager, **headers})
    assert rejected.status_code == status, rejected.text
    assert node.context("drink").state() == "running"


def test_the_zombie_drill_exists_only_where_faults_are_enabled(node, make_node):
    assert node.get("/isHealthy").status_code == node.get("/makeZombie").status_code == 404
    drill = make_node({"faults.enabled": "true", "http.managementToken": "t"})
    assert drill.get("/isHealthy").status_code == 200
    assert drill.get("/makeZombie").status_code == 401
    assert drill.get("/makeZombie", headers=drill.as_manager).status_code == 200
    assert drill.get("/isHealthy").status_code == 500
    assert drill.get("/actuator/health/liveness").status_code == 503


@pytest.mark.parametrize("name, value, fix", [("callTimeoutM", 1, "payment.bulkhead.callTimeoutMs"), ("callTimeoutMs", 60001, "60000")])
def test_a_wrong_setting_stops_the_start_with_one_line(make_node, name, value, fix):
    [said] = make_node({f"payment.bulkhead.{name}": value}, started=False).startup_error(2).strip().splitlines()
    assert f"payment.bulkhead.{name}" in said and fix in said


def test_a_second_node_on_the_same_data_is_rejected(make_node):
    first = make_node(name="shared")
    second = make_node(name="shared", started=False)
    second.startup_error()
    place(first)
