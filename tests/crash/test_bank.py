"""Jepsen's bank test: clients move money among a few accounts while processes are killed. No balance is ever negative, and none is lost."""

import collections

import pytest

from cluster import Cluster, answered
from crema import all_events, all_rows, barrier
from microservices import Microservices
from rounds import Story, kill_9_at_random_moments
from test_cluster_crash import TOKEN, AsOneNode, backed_up_data

OPENED_WITH = {"bank": 0, "ann": 1000, "bob": 1000, "cat": 1000, "dan": 0, "eve": 0}
TOTAL = sum(OPENED_WITH.values())


class Bank(Story):
    def open(self, node):
        for owner, balance in OPENED_WITH.items():
            opened = answered(lambda: node.session.post(node.base + "/accounts", json={"owner": owner, "balance": balance},
                                                        headers={"Idempotency-Key": owner}))
            assert opened.status_code == 201, opened.text

    def people(self):
        def transfer(person):
            payer, payee = person.rng.sample(sorted(OPENED_WITH), 2)
            body = {"payer": payer, "payee": payee, "amount": person.rng.randint(1, 700), "express": person.rng.random() < 0.3}
            person.send("POST", "/transfers", body, {201, 409})

        def read(person):
            reply = person.session.get(person.load.node.base + "/accounts", timeout=person.load.patience_s)
            person.note(reply, "GET", "/accounts", {200})
            if reply.ok:
                balances = [account["balance"] for account in reply.json()["_embedded"]["accounts"]]
                assert min(balances, default=0) >= 0, balances
                assert sum(balances) == TOTAL, balances
        return [transfer] * 6 + [read]

    def check(self, node):
        barrier(node)
        transfers = dict(all_rows(node, "transfers"))
        for a in self.answered("POST"):
            assert a.body.items() <= transfers[a.made()].items()
        assert len(transfers) <= sum(a.status != 409 for a in self.asked), "a rejected transfer exists"
        expected = collections.Counter(OPENED_WITH)
        for t in transfers.values():
            expected[t["payer"]] -= t["amount"] + t["express"]
            expected[t["payee"]] += t["amount"]
            expected["bank"] += t["express"]
        assert {a["owner"]: a["balance"] for _, a in all_rows(node, "accounts")} == dict(expected)

        balances = dict(OPENED_WITH)
        for event in all_events(node):
            if sign := {"Debited": -1, "Credited": 1}.get(event["eventType"]):
                assert event["transferId"] in transfers, event
                balances[event["owner"]] += sign * event["amount"]
                assert event["balance"] == balances[event["owner"]] >= 0, event
        assert balances == expected


class AsOneProcess(AsOneNode):
    """Microservices, of which a crash may kill any."""

    def __init__(self, system, rng):
        super().__init__(system, rng, door="gateway")

    def kill9(self):
        self.dead = self.cluster.nodes[self.rng.choice(["account", "transfer"])]
        self.dead.kill9()

    def start(self):
        for node in self.cluster.nodes.values():
            if node.process is None:
                node.launch()
        self.cluster.wait_until_whole()


def test_one_process(make_node, rng, rounds):
    node = make_node(system="bank")
    kill_9_at_random_moments(node, Bank(), rng, 3 * rounds)


@pytest.mark.parametrize("layout, adapter, shards, stop", [(Cluster, AsOneNode, 3, backed_up_data), (Microservices, AsOneProcess, 1, AsOneProcess.stop)],
                         ids=["cluster", "microservices"])
def test_several_processes(tmp_path, rng, rounds, layout, adapter, shards, stop):
    with layout(tmp_path, "bank", {"http.managementToken": TOKEN, "cluster.shards": shards}) as system:
        kill_9_at_random_moments(adapter(system.start(), rng), Bank(), rng, 3 * rounds, stop, rejections={503, 504})
