"""Once a read has shown one step of a transaction, later reads show all of its steps, or say that a shard cannot know."""

from concurrent.futures import ThreadPoolExecutor

import pytest
import requests

from cluster import answered
from crema import embedded, wait_until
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
        answer = node.get(path)
        assert balance_of_bob(answer) == paid or PENDING in answer.headers, path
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
            answer = gateway.post(path + "/perform", json=append(key))
            assert answer.status_code == 200 or PENDING in answer.headers, answer.text
        create_list(4)
        events = gateway.get("/events", headers=gateway.as_manager)
        assert events.text.count('"Appended"') == 6 or PENDING in events.headers


def test_while_the_coordinator_is_down_a_row_with_an_intent_says_that_it_may_be_stale(bank):
    accounts = bank.system.nodes["account"]
    bank.delay_commits("transfer", 20_000)
    bank.pay_bob()
    locks = lambda: accounts.get("/actuator/locks", params={"shard": bank.shards["account"]}, headers=accounts.as_manager).json()["locks"]
    wait_until(lambda: len(locks()) >= 2, "the intents")
    for node, path in bank.reads_of_bob():  # the transaction is undecided, and its coordinator says so
        wait_until(lambda: PENDING not in (answer := node.get(path)).headers and balance_of_bob(answer) == 1, path)

    bank.system.nodes["transfer"].kill9()
    bank.system.await_down("transfer")
    for node, path in bank.reads_of_bob():
        wait_until(lambda: PENDING in node.get(path).headers, f"{PENDING} of {path}")
        answer = node.get(path, headers={"If-None-Match": node.get(path).headers["ETag"]})
        assert (balance_of_bob(answer), answer.headers[PENDING]) == (1, str(bank.shards["account"]))
        assert answer.headers["Cache-Control"] == "no-store"
        assert PENDING not in node.get(path, headers={"Crema-Read": "local"}).headers
    assert PENDING not in bank.gateway.get("/accounts/key/bank").headers

    bank.system.nodes["transfer"].launch()
    wait_until(lambda: PENDING not in bank.gateway.get("/accounts/key/bob").headers, "the end of the transaction")
