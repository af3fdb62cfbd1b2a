"""The README's experiments and the commands of docs/explanation/spring-and-kafka.md, as microservices with default settings.

test_readme.py has the experiments that name their layout. test_drill_command.py has the drills that docs/explanation/spring-and-kafka.md names."""

import concurrent.futures
import contextlib
import json
import os
import re
import shlex
import signal
import subprocess

import pytest
import requests

import extract
from checkout import Checkout
from crema import DEADLINE_S, REPOSITORY, order_body, wait_until
from siege import under_siege
from terminal import typed_in

README = (REPOSITORY / "README.md").read_text(encoding="utf-8")
ORIGINALS = (REPOSITORY / "docs/explanation/spring-and-kafka.md").read_text(encoding="utf-8")
CAFE = (REPOSITORY / "examples/cafe/README.md").read_text(encoding="utf-8")
PATH = typed_in(README)[0]


def section(page, title):
    return re.search(rf"^## {title}$.*?(?=^## |\Z)", page, re.MULTILINE | re.DOTALL)[0]


def experiment(title):
    """Its steps. Among microservices, a fault has a random id."""
    return [(command, re.sub(r"(Fault|fault|clear) 1\b", r"\1 …", shown)) for command, shown in typed_in(section(README, title))]


class Services(Checkout):
    def __init__(self, directory):
        super().__init__(directory)
        self.type(*PATH)

    def ask(self, method, path, body=None):
        return requests.request(method, self.environment["CREMA_URL"] + path, json=body, timeout=DEADLINE_S)

    def create(self, collection, **fields):
        """Returns the new id, after the effects are complete."""
        answer = self.ask("POST", f"/{collection}", fields)
        assert answer.status_code == 201 and self.ask("GET", "/actuator/barrier").ok, answer.text
        return int(answer.headers["Location"].rpartition("/")[2])

    def count_orders(self):
        return self.ask("GET", "/orders?size=1").json()["page"]["totalElements"]

    def crema(self, command):
        done = subprocess.run(["crema", *shlex.split(command)], env=self.environment, capture_output=True, text=True, timeout=DEADLINE_S)
        return done.stdout + done.stderr

    def pid(self, node):
        return int(next(self.directory.glob(f"data/*/services/{node}/lock")).read_text())


@pytest.fixture
def services(tmp_path):
    with contextlib.closing(Services(tmp_path)) as one:
        yield one


def test_an_actor_crashes_and_the_launcher_shows_the_notification(services):
    services.serve("./run.sh --services", "")
    for command, shown in experiment("Crash an actor"):
        if command.startswith("crema trace"):  # its steps also name their nodes, and the later ones are on their way until the barrier
            assert services.ask("GET", "/actuator/barrier").ok
            shown = "\n".join(line if "! " in line or line == "…" else "…".join(line.replace("…", " ").split()) + "…" for line in shown.splitlines())
            shown = re.sub(r"(?m)^\|…\|", "|  |", shown).replace("|…`-", "|  `-")
        services.type(command, shown)
    services.await_output("To. 01012345678 Your Order is Ordered")
    assert "shard" not in services.crema("trace order/1") + services.crema("actors")


@pytest.mark.timed
def test_the_circuit_opens(services):
    for command, shown in experiment("Open the circuit breaker"):
        services.type(command.replace("./run.sh", "./run.sh --services"), shown)


def test_the_cafe_charges_once(services):
    """The process that dies is that of the checkout, which calls the provider."""
    (start, _), *steps = typed_in(section(CAFE, "Kill the node during a payment"))
    start = start.partition("#")[0] + "--services --no-restart"
    services.serve(start, "")
    services.ports[":8090"] = services.await_output(r"(:\d+)/sandbox/ledger")[1]  # it follows the last node's port
    for command, shown in steps:
        if command.startswith("./run.sh"):
            command = f"{start} --only checkout"
        services.type(command.replace("data/cafe/lock", "data/cafe/services/checkout/lock"), shown)


@pytest.mark.parametrize("system", ["rewards", "breakfast"])
def test_the_first_rows_have_the_ids_that_the_originals_use(services, system):
    services.serve(f"./run.sh --services {system}", "")
    if system == "rewards":
        assert services.create("missions", customerId=11, status="Achieved") == 1
        assert services.ask("GET", "/rewards/1").ok and services.ask("PATCH", "/wallets/1", {"status": "Exchanged"}).ok
        return
    for row_id, (customer, dish) in enumerate([("lee", "pizza"), ("kim", "meat")], 1):
        assert services.create("customers", name=customer) == services.create("foodCatalogs", name=dish, stock=100, price=1000) == row_id
        assert services.create("orders", qty=20, foodcaltalogid=row_id, customerid=row_id) == row_id


def test_each_microservice_is_redeployed_under_siege_without_a_failure_or_a_warning(services):
    [transcript] = [block.text for block in extract.blocks(section(ORIGINALS, "Redeploy under load")) if block.language == "sh"]
    start, siege, kill = transcript.splitlines()
    services.serve(start, "")
    started = len(services.said())
    users, url, body = re.fullmatch(r"siege -c(\d+) .* '(\S+) POST (.*)'", services.here(siege)).groups()
    with under_siege(services.directory, url, json.loads(body), int(users), repetitions=5, connection="close"):  # no request may fail
        for name in ("payment", "order", "sale", "drink", "customercenter"):
            before = services.count_orders()
            wait_until(lambda: services.count_orders() > before, "further orders")
            services.type(kill.replace("payment", name), "")
            wait_until(lambda: len(re.findall(rf"(?m)^{name} .* serves cafeteria", services.said())) == 2, f"the restart of {name}")
            wait_until(lambda: services.ask("GET", "/actuator/cluster").json()["status"] == "UP", "all microservices")
    assert re.findall(r"(?m)^.* (?:warning|error) .*$", services.said()[started:]) == []


def test_the_page_has_no_other_commands():
    rest = ORIGINALS.replace(section(ORIGINALS, "Self-healing"), "")  # that section has a test of its own
    commands = [line.split()[0:3] for block in extract.blocks(rest) if block.language in ("sh", "console") for line in block.text.splitlines()]
    assert [words[0] for words in commands[:3]] == ["./run.sh", "siege", "kill"] and commands[3:] == [["crema", "drill", "scale"]]


@pytest.mark.parametrize("shards", [1, 3])
def test_reports_errors_and_faults_name_contexts_and_microservices(services, shards):
    services.serve("./run.sh --services --no-restart" + (f" --set cluster.shards={shards}" if shards > 1 else ""), "")
    services.crema("fault add payment --kind crash --count 1")
    with concurrent.futures.ThreadPoolExecutor(12) as pool:
        list(pool.map(lambda n: services.create("orders", **order_body(f"0101234{n:04}")), range(12)))
    [fault] = services.ask("GET", "/actuator/faults").json()
    assert (fault["fired"], fault["state"], "shard" in fault) == (1, "over", False)
    assert re.search(r"payment  running, .*1 restart\b.*\n.*bulkhead  running, circuit CLOSED, 0/10000 slots", services.crema("supervisors"))

    os.kill(services.pid("sale"), signal.SIGKILL)
    wait_until(lambda: "'sale' does not answer" in services.ask("POST", "/orders", order_body()).text, "the rejection of an order")
    wait_until(lambda: "The microservice 'sale' is down" in services.crema("cluster status"), "the outage")
    assert re.search(r"─ sale  unavailable\n[├└]", services.crema("supervisors"))
    assert services.crema(f"fault clear {fault['id']}") == f"Fault {fault['id']} is removed.\n"
    said = [services.ask("POST", "/orders", order_body()).json()["detail"], services.ask("GET", "/sales/1").json()["detail"],
            services.ask("GET", "/actuator/circuitbreakers").json()["circuitBreakers"]["sale"]["unreachable"],
            services.crema("cluster status").partition("Cluster ")[0],
            *map(services.crema, ["supervisors", "context list", "invariants", "fault list", "fault add sale --kind crash", "fault clear",
                                  "outbox retry", "context stop drink"])]
    assert [text for text in said if "sale" not in text or re.search(r"(?i)shards?\b:? \d|voter", text)] == []
