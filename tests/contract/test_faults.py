"""Fault injection through /actuator/faults and `crema fault`, and the effect of each kind on clients."""

import pytest

from crema import Node, await_log, order_body, place, run, total, wait_until

TOKEN = {"Authorization": "Bearer drill"}
SETTINGS = {"faults.enabled": "true", "http.managementToken": "drill"}


@pytest.fixture(scope="module")
def node(tmp_path_factory):
    shared = Node(tmp_path_factory.mktemp("node"), SETTINGS)
    shared.start()
    yield shared
    shared.stop()


@pytest.fixture(autouse=True)
def healed(node):
    yield
    assert node.delete("/actuator/faults", headers=TOKEN).status_code == 200


def add(node, expected=201, **fields):
    answer = node.post("/actuator/faults", json=fields, headers=TOKEN)
    assert answer.status_code == expected, answer.text
    return answer.json()


def fired(node, fault):
    return node.get(f"/actuator/faults/{fault['id']}", headers=TOKEN).json()["fired"]


def test_they_exist_only_where_they_are_enabled(make_node):
    plain = make_node()
    for answer in (plain.get("/actuator/faults"), plain.post("/actuator/faults", json={"target": "payment", "kind": "throw"})):
        assert answer.status_code == 404 and "faults.enabled" in answer.json()["detail"]


def test_without_a_token_they_are_for_this_machine_and_not_for_its_web_pages(make_node):
    node = make_node({"faults.enabled": "true"})
    zombie = {"target": "node", "kind": "zombie"}
    for foreign in ({"Origin": "https://shop.example"}, {"Origin": "null"}, {"Sec-Fetch-Site": "same-site"}, {"Host": "rebound.example"},
                    {"X-Forwarded-For": "203.0.113.9"}, {"Forwarded": "for=203.0.113.9"}):
        assert node.post("/actuator/faults", json=zombie, headers=foreign).status_code == 403, foreign
    assert node.post("/actuator/faults", data='{"target":"node","kind":"zombie"}', headers={"Content-Type": "text/plain"}).status_code == 415
    for redirected in ({}, {"Sec-Fetch-Site": "none"}):
        rejected = node.get("/makeZombie", headers=redirected)
        assert rejected.status_code == 403 and "http.managementToken" in rejected.json()["detail"]
    assert node.get("/actuator/faults").json() == []
    assert node.post("/actuator/faults", json=zombie).status_code == 201
    assert node.get("/isHealthy").status_code == 500


def test_on_another_address_they_need_a_token():
    done = run("config", "explain", "--listen", "0.0.0.0:8080", "--set", "security.insecure=true", "--set", "faults.enabled=true")
    assert done.returncode == 2
    said = done.stderr.splitlines()
    assert len(said) == 1 and "faults.enabled" in said[0] and "http.managementToken" in said[0]


def test_they_are_for_who_has_the_token(node):
    assert node.get("/actuator/faults").status_code == 401
    assert node.post("/actuator/faults", json={"target": "payment", "kind": "throw"}).status_code == 401
    assert node.delete("/actuator/faults").status_code == 401
    assert node.get("/actuator/faults", headers=TOKEN).json() == []


def test_one_is_added_found_and_removed(node):
    answer = node.post("/actuator/faults", json={"target": "payment", "kind": "slow", "delayMinMs": 5, "delayMaxMs": 10}, headers=TOKEN)
    assert answer.status_code == 201
    added = answer.json()
    assert added["target"] == "payment" and added["kind"] == "slow" and added["state"] == "on" and added["fired"] == 0
    where = answer.headers["Location"]
    assert where == f"{node.base}/actuator/faults/{added['id']}"
    assert node.get(where, headers=TOKEN).json() == added
    assert node.get("/actuator/faults", headers=TOKEN).json() == [added]
    assert node.delete(where, headers=TOKEN).status_code == 204
    assert node.get(where, headers=TOKEN).status_code == node.delete(where, headers=TOKEN).status_code == 404


@pytest.mark.parametrize("fields, field, fix", [
    ({"kind": "throw"}, "target", "required"),
    ({"target": "payment"}, "kind", "required"),
    ({"target": "paymnt", "kind": "throw"}, "target", "did you mean 'payment'?"),
    ({"target": "payment", "kind": "thro"}, "kind", "did you mean 'throw'?"),
    ({"target": "payment", "kind": "slow"}, "delayMaxMs", "such as 620"),
    ({"target": "payment", "kind": "throw", "rate": 1.5}, "rate", "between 0 and 1"),
    ({"target": "payment", "kind": "drop"}, "target", "order->payment"),
    ({"target": "payment/partition-99", "kind": "crash"}, "target", "partition-15"),
    ({"target": "payment", "kind": "throw", "durationS": 1}, "durationS", "did you mean 'durationMs'?"),
])
def test_what_is_wrong_is_named_with_the_fix(node, fields, field, fix):
    problem = add(node, 422, **fields)
    assert problem["field"] == field and fix in problem["detail"]


def test_what_cannot_be_read_is_malformed(node):
    problem = add(node, 400, target="payment", kind="throw", count="many")
    assert problem["field"] == "count"


def test_a_slow_payment_is_slow_and_counted(node, phone):
    fault = add(node, target="payment", kind="slow", delayMinMs=300, delayMaxMs=300)
    answer = node.post("/orders", json=order_body(phone))
    assert answer.status_code == 201 and answer.elapsed.total_seconds() > 0.3
    assert fired(node, fault) >= 1
    line = next(text for text in node.get("/actuator/prometheus").text.splitlines() if text.startswith('crema_faults_fired_total{kind="slow"}'))
    assert float(line.split()[-1]) >= 1
    await_log(node, "an injected fault fired")


def test_a_payment_that_throws_fails_the_order_and_keeps_nothing(node, phone):
    before = total(node, "orders")
    add(node, target="payment", kind="throw")
    assert node.post("/orders", json=order_body(phone)).status_code == 500
    assert total(node, "orders") == before
    node.delete("/actuator/faults", headers=TOKEN)
    place(node, phone)


def test_a_crashed_supervisor_is_seen_and_restarted(node, phone):
    add(node, target="payment/partition-3", kind="crash")

    def partition():
        root = node.get("/actuator/supervisors").json()
        payment = next(c for c in root["children"] if c["name"] == "payment")
        bulkhead = next(c for c in payment["children"] if c["name"] == "bulkhead")
        return next(c for c in bulkhead["children"] if c["name"] == "partition-3")

    wait_until(lambda: partition()["restarts"] == 1 and partition()["state"] == "running", "the restart")
    assert partition()["lastFailure"]
    for _ in range(16):
        place(node, phone)


def test_a_zombie_is_healed_without_a_restart(node):
    fault = add(node, target="node", kind="zombie")
    assert node.get("/isHealthy").status_code == 500 and node.get("/actuator/health/liveness").status_code == 503
    node.delete(f"/actuator/faults/{fault['id']}", headers=TOKEN)
    assert node.get("/isHealthy").status_code == 200 and node.get("/actuator/health/liveness").status_code == 200


def test_make_zombie_is_one_of_them(node):
    assert node.get("/makeZombie", headers=node.as_manager).status_code == 200
    listed = node.get("/actuator/faults", headers=TOKEN).json()
    assert [(f["target"], f["kind"]) for f in listed] == [("node", "zombie")]
    assert node.get("/isHealthy").status_code == 500


@pytest.mark.parametrize("target, kind", [("node", "kill"), ("journal", "torn"), ("journal", "fail"), ("journal", "full")])
def test_a_node_that_is_killed_or_whose_disk_fails_recovers_what_it_answered(make_node, phone, target, kind):
    node = make_node(SETTINGS)
    orders = [place(node, phone) for _ in range(20)]
    try:
        add(node, target=target, kind=kind)
        node.post("/orders", json=order_body(phone))
    except OSError:
        pass  # the process exits before it responds
    code = node.wait_for_exit()
    assert code == (-9 if kind == "kill" else code) and code != 0
    node.session.close()
    node.start()
    for order_id in orders:
        assert node.get(f"/orders/{order_id}").status_code == 200
    assert total(node, "orders") in (20, 21)
    node.stop()
    assert run("verify", "--data", node.data).returncode == 0


def test_every_system_has_its_own_under_all(make_node):
    node = make_node(SETTINGS, system="--all")
    assert node.post("/hotel/actuator/faults", json={"target": "book->pay", "kind": "drop"}, headers=TOKEN).status_code == 201
    assert len(node.get("/hotel/actuator/faults", headers=TOKEN).json()) == 1
    assert node.get("/cafeteria/actuator/faults", headers=TOKEN).json() == []
    assert node.get("/actuator/faults", headers=TOKEN).status_code == 404


def test_a_shard_that_is_no_number_is_rejected(node):
    rejected = node.get("/actuator/faults?shard=first", headers=node.as_manager)
    assert (rejected.status_code, rejected.json()["field"]) == (400, "shard")


def test_the_command_line_adds_lists_and_clears(node):
    at = ["--url", node.base, "--token", "drill"]
    added = run("fault", "add", "order->payment", "--kind", "drop", "--rate", "0.1", "--for", "30s", *at)
    assert added.returncode == 0 and "is active: drop at order->payment" in added.stdout
    listed = run("fault", "list", *at)
    assert "order->payment" in listed.stdout and "drop" in listed.stdout
    assert run("fault", "list", "--url", node.base).returncode == 1
    rejected = run("fault", "add", "order", "--kind", "drop", *at)
    assert rejected.returncode == 1 and "a route between two contexts" in rejected.stderr
    assert run("fault", "clear", *at).stdout == "No faults are left.\n"
    assert run("fault", "list", *at).stdout == "There are no faults.\n"
