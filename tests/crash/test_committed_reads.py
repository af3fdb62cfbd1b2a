"""Once a read has shown one step of a transaction, later reads show all of its steps, or are rejected because a shard cannot know."""

from concurrent.futures import ThreadPoolExecutor

import pytest
import requests

from cluster import answered
from crema import embedded, run, wait_until
from microservices import Microservices

PENDING = "Crema-Pending-Shards"
TOKEN = "a-token-of-the-operator"


class Bank:
    """Ann has 100, and has paid 1 to Bob. The gateway reads from other nodes, and the node `account` from its own replica."""

    def __init__(self, system, pool):
        self.system, self.pool, self.gateway = system, pool, system.gateway
        self.shards = {m["name"]: m["shards"][0] for m in system.status(self.gateway)["microservices"]}
        for owner, balance in {"bank": 0, "ann": 100, "bob": 0}.items():
            opened = answered(lambda: self.gateway.post("/accounts", json={"owner": owner, "balance": balance}, headers={"Idempotency-Key": owner}))
        self.paths_of_bob = [f"/accounts/{opened.json()['id']}", "/accounts/key/bob", "/accounts"]
        assert self.pay_bob().result().status_code == 201

    def pay_bob(self):
        return self.pool.submit(requests.post, self.gateway.base + "/transfers", json={"payer": "ann", "payee": "bob", "amount": 1}, timeout=90)

    def delay_commits(self, of, ms):
        added = self.gateway.post("/actuator/faults", params={"shard": self.shards[of]}, headers=self.gateway.as_manager,
                                  json={"target": "journal", "kind": "slow", "delayMinMs": ms, "delayMaxMs": ms})
        assert added.status_code == 201, added.text

    def reads_of_bob(self):
        return [(node, path) for node in (self.gateway, self.system.nodes["account"]) for path in self.paths_of_bob]


def balance_of_bob(answer):
    assert answer.status_code == 200, answer.text
    rows = embedded(answer, "accounts") if "_embedded" in answer.json() else [answer.json()]
    return next(row["balance"] for row in rows if row["owner"] == "bob")


@pytest.fixture
def bank(tmp_path):
    with Microservices(tmp_path, "bank", {"http.managementToken": TOKEN, "faults.enabled": "true"}) as system, ThreadPoolExecutor(1) as pool:
        yield Bank(system.start(), pool)


def test_a_read_of_a_participant_shows_the_step_once_the_coordinator_does(bank):
    bank.delay_commits("account", 200)
    for paid, (node, path) in enumerate(bank.reads_of_bob(), 2):
        payment = bank.pay_bob()
        wait_until(lambda: len(embedded(bank.gateway.get("/transfers"), "transfers")) == paid, "the transfer")
        assert balance_of_bob(answered(lambda: node.get(path))) == paid, path
        assert payment.result().status_code == 201


def test_the_request_after_a_response_finds_a_participant_that_its_shard_has_yet_to_record(tmp_path):
    with Microservices(tmp_path, "lists", {"http.managementToken": TOKEN, "faults.enabled": "true"}) as system:
        gateway = system.start().gateway
        shard = next(m["shards"][0] for m in system.status(gateway)["microservices"] if m["name"] == "list")

        def append(key):
            return {"operations": [{"kind": "append", "key": key, "value": 1}]}

        def create_list(key):
            created = answered(lambda: gateway.post("/transactions", json={"rounds": [{"asks": [append(key)]}]}, headers={"Idempotency-Key": str(key)}))
            assert created.status_code == 201, created.text

        create_list(1)
        slow = {"target": "journal", "kind": "slow", "delayMinMs": 200, "delayMaxMs": 200}
        assert gateway.post("/actuator/faults", params={"shard": shard}, headers=gateway.as_manager, json=slow).status_code == 201
        for key, path in {2: "/lists/key/2", 3: "/lists/3"}.items():
            create_list(key)
            answer = answered(lambda: gateway.post(path + "/perform", json=append(key), headers={"Idempotency-Key": path}))
            assert answer.status_code == 200, answer.text
        create_list(4)
        assert answered(lambda: gateway.get("/events", headers=gateway.as_manager)).text.count('"Appended"') == 6


def test_while_the_coordinator_is_down_a_row_with_an_intent_is_read_only_on_request(bank):
    gateway, accounts, coordinator = bank.gateway, bank.system.nodes["account"], str(bank.shards["transfer"])
    bank.delay_commits("transfer", 20_000)
    bank.pay_bob()
    locks = lambda: accounts.get("/actuator/locks", params={"shard": bank.shards["account"]}, headers=accounts.as_manager).json()["locks"]
    wait_until(lambda: len(locks()) >= 2, "the intents")
    for node, path in bank.reads_of_bob():  # the transaction is undecided, and its coordinator says so
        assert balance_of_bob(answered(lambda: node.get(path))) == 1

    def assert_rejected(answer):
        assert answer.status_code == 503 and answer.headers["Retry-After"] and PENDING not in answer.headers, answer.text
        assert answer.json()["detail"].startswith("The microservice 'transfer' is unavailable.")
        assert answer.headers["Crema-Missing-Shards"] == coordinator

    bank.system.nodes["transfer"].kill9()
    bank.system.await_down("transfer")
    wait_until(lambda: bank.system.down(via=accounts) == {"transfer"}, "the outage at 'account'")
    for node, path in bank.reads_of_bob():
        assert_rejected(node.get(path))
        for older in ({"Prefer": "partial"}, {"Crema-Read": "local"}):
            answer = node.get(path, headers={**older, "If-None-Match": node.get(path, headers=older).headers["ETag"]})
            assert (balance_of_bob(answer), answer.headers[PENDING]) == (1, coordinator)
            assert answer.headers["Cache-Control"] == "no-store"
    for node in (gateway, accounts):
        assert_rejected(node.get("/accounts", headers={"Accept": "text/csv"}))
        for path in ("/events?context=account", bank.paths_of_bob[0] + "/events"):
            assert_rejected(node.get(path, headers=node.as_manager))
            assert node.get(path, headers={**node.as_manager, "Prefer": "partial"}).headers[PENDING] == coordinator
        unaffected = node.get("/accounts/key/bank")
        assert unaffected.status_code == 200 and PENDING not in unaffected.headers
        assert node.get("/accounts/key/nobody").status_code == 404
    listed = run("events", "--context", "account", "--url", gateway.base, "--token", TOKEN)
    assert listed.returncode == 1 and f"until these shards answer: {coordinator}" in listed.stderr

    bank.system.nodes["transfer"].launch()
    assert PENDING not in answered(lambda: gateway.get("/accounts/key/bob")).headers


def test_while_the_coordinator_is_down_an_aggregate_that_an_intent_creates_is_not_reported_as_absent(tmp_path):
    with Microservices(tmp_path, "lists", {"http.managementToken": TOKEN, "faults.enabled": "true"}) as system, ThreadPoolExecutor(1) as pool:
        gateway, lists = system.start().gateway, system.nodes["list"]
        shards = {m["name"]: m["shards"][0] for m in system.status(gateway)["microservices"]}
        append = {"operations": [{"kind": "append", "key": 1, "value": 1}]}
        other = {"rounds": [{"asks": [{"operations": [{"kind": "append", "key": 2, "value": 1}]}]}]}
        assert answered(lambda: gateway.post("/transactions", json=other, headers={"Idempotency-Key": "other"})).status_code == 201
        assert answered(lambda: gateway.get("/lists/key/2")).status_code == 200
        slow = {"target": "journal", "kind": "slow", "delayMinMs": 20_000, "delayMaxMs": 20_000}
        assert gateway.post("/actuator/faults", params={"shard": shards["transaction"]}, headers=gateway.as_manager, json=slow).status_code == 201
        pool.submit(requests.post, gateway.base + "/transactions", json={"rounds": [{"asks": [append]}]}, timeout=90)
        wait_until(lambda: lists.get("/actuator/locks", params={"shard": shards["list"]}, headers=lists.as_manager).json()["locks"], "the lock")
        system.nodes["transaction"].kill9()
        system.await_down("transaction")

        for answer in (gateway.get("/lists/key/1"), gateway.post("/lists/key/1/perform", json=append, headers={"Prefer": "partial"})):
            assert answer.status_code == 503 and "'transaction' is unavailable" in answer.json()["detail"], answer.text
        partial = gateway.get("/lists/key/1", headers={"Prefer": "partial"})
        assert (partial.status_code, partial.headers[PENDING]) == (404, str(shards["transaction"]))
