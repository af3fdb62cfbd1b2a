"""Jepsen's list-append workload: transactions are strictly serializable, including their read-only asks, while processes are killed.

    pytest tests/crash/test_list_append.py --rounds 500
"""

import collections
import concurrent.futures
import itertools
import pprint
import random
import threading
import time

import requests

from anomalies import ABORTED, COMMITTED, UNKNOWN, Append, Read, Transaction, find_anomalies
from cluster import Cluster
from crema import wait_until
from microservices import Microservices

SYSTEM = "lists"
CLIENTS = 6
KEYS_IN_USE = 12  # few, so that transactions conflict
OPERATIONS_PER_KEY = 30  # then a new key replaces it, so lists stay short, and many reads find no aggregate
COMMITS_PER_CRASH = 100
KINDS = ["read"] * 30 + ["append"] * 20 + ["reject"]


class Workload:
    """Makes the transactions of all clients, and keeps their history. A plan is a list of rounds, a round is a list of parallel asks, and
    an ask is a list of nested operations."""

    def __init__(self, doors, rng):
        self.doors, self.rng = doors, random.Random(rng.random())
        self.history, self.over = [], threading.Event()
        self.planning, self.values = threading.Lock(), itertools.count(1)
        self.keys, self.uses = list(range(KEYS_IN_USE)), collections.Counter()

    def operation(self, kind, key):
        return {"kind": kind, "key": key, "value": next(self.values)}

    def random_plan(self):
        """Nested asks follow one order of keys in each transaction, because a cycle within a transaction is rejected. Different
        transactions have opposite orders, so they do deadlock."""
        def some(make, counts):
            return [make() for _ in range(self.rng.choice(counts))]

        def ask():
            keys = sorted(self.rng.sample(self.keys, self.rng.choice([1, 1, 1, 1, 2, 3])), reverse=descends)
            self.uses.update(keys)
            return [self.operation(self.rng.choice(KINDS), key) for key in keys]

        with self.planning:
            for i, key in enumerate(self.keys):
                if self.uses[key] >= OPERATIONS_PER_KEY:
                    self.keys[i] = max(self.keys) + 1
            descends = self.rng.random() < 0.5
            return some(lambda: some(ask, [1, 1, 2, 3]), [1, 1, 2, 3])

    def run(self, plan):
        """Sends the transaction to any node, once, and returns its outcome."""
        operations = [(number, o) for number, asks in enumerate(plan) for ask in asks for o in ask]
        body = {"rounds": [{"asks": [{"operations": ask} for ask in asks]} for asks in plan]}
        began, outcome, reads = time.monotonic_ns(), UNKNOWN, []
        try:
            answer = self.rng.choice(self.doors).post("/transactions", json=body)
        except requests.RequestException:
            pass
        else:
            is_rejected = any(o["kind"] == "reject" for _, o in operations)
            assert answer.status_code in (409 if is_rejected else 201, 503, 504), f"{answer.text} for {plan}"
            if answer.status_code == 201:
                seen = {read["readId"]: read["values"] for read in answer.json()["reads"]}
                outcome, reads = COMMITTED, [Read(o["key"], seen[o["value"]], number) for number, o in operations if o["kind"] == "read"]
            elif answer.status_code == 409 or answer.json().get("outcome") == "not-done":
                outcome = ABORTED
        appends = [Append(o["key"], o["value"], number) for number, o in operations if o["kind"] == "append"]
        self.history.append(Transaction(outcome, began, time.monotonic_ns(), appends, reads))
        return outcome

    def client(self):
        while not self.over.is_set():
            if self.run(self.random_plan()) != COMMITTED:
                self.over.wait(0.05)  # a backoff while a node is down; not a wait for a result

    def count(self, outcome):
        return sum(t.outcome == outcome for t in self.history)

    def read_every_list(self):
        """Reveals the appends that no client has read, or their loss."""
        for key in self.uses:
            wait_until(lambda: self.run([[[self.operation("read", key)]]]) == COMMITTED, f"a read of list {key}")


def check_history_of_crashes(doors, victims, await_recovery, rng, rounds):
    """Clients send their requests to `doors`. Meanwhile, the `victims` are killed and restarted in turn."""
    workload, crashes = Workload(doors, rng), 3 * rounds
    with concurrent.futures.ThreadPoolExecutor(CLIENTS) as pool:
        clients = [pool.submit(workload.client) for _ in range(CLIENTS)]

        def await_commits():
            goal = workload.count(COMMITTED) + COMMITS_PER_CRASH
            wait_until(lambda: workload.count(COMMITTED) >= goal or any(client.done() for client in clients), f"{goal} commits")

        try:
            for victim in itertools.islice(itertools.cycle(victims), crashes):
                await_commits()
                victim.kill9()
                victim.launch()
                await_recovery()
            await_commits()
        finally:
            workload.over.set()
    for client in clients:
        client.result()  # raises what has ended a client early
    print(dict(collections.Counter(t.outcome for t in workload.history)))
    assert workload.count(COMMITTED) >= (crashes + 1) * COMMITS_PER_CRASH
    workload.read_every_list()

    anomalies = find_anomalies(workload.history)
    kinds = dict(collections.Counter(anomaly.kind for anomaly in anomalies))
    assert not kinds, f"{kinds}. The first is this {anomalies[0].kind}:\n{pprint.pformat(anomalies[0].evidence, width=140)}"


def test_one_process_with_shards(make_node, rng, rounds):
    node = make_node({"cluster.shards": 3})
    check_history_of_crashes([node], [node], node.await_ready, rng, rounds)


def test_a_cluster(tmp_path, rng, rounds):
    with Cluster(tmp_path, SYSTEM, {"cluster.shards": 3}) as cluster:
        nodes = list(cluster.start().nodes.values())
        check_history_of_crashes(nodes, nodes, lambda: cluster.wait_for_members(cluster.nodes), rng, rounds)


def test_microservices(tmp_path, rng, rounds):
    with Microservices(tmp_path, SYSTEM, {"cluster.shards": 2}) as system:
        victims = [system.start().nodes["list"], system.nodes["transaction"]]
        check_history_of_crashes([system.gateway], victims, system.wait_until_whole, rng, rounds)
