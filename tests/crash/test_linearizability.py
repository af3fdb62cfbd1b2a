"""Reads and writes of each food are linearizable while cluster nodes are killed. Porcupine checks the histories.

    pytest tests/crash/test_linearizability.py --rounds 1000
"""

import concurrent.futures
import itertools
import json
import os
import random
import shutil
import subprocess
import threading
import time

import pytest
import requests

from cluster import Cluster, answered
from crema import DEADLINE_S, REPOSITORY, id_of, wait_until
from test_cluster_crash import AsOneNode

SYSTEM = "breakfast"
MODULE = REPOSITORY / "tests" / "crash" / "linearizability"
FOODS = 3  # few, for high contention
CRASHES = 3  # per round; each round has new foods, because unanswered writes slow Porcupine down
PATIENCE_S = [DEADLINE_S] * 4 + [0] * 2  # per client
NOT_DONE = "not-done"
VALUES = itertools.count(1)  # each write has a unique value


def go(*arguments):
    return subprocess.run(["go", *arguments], cwd=MODULE, env={**os.environ, "GOFLAGS": "-buildvcs=false"}, capture_output=True, text=True, timeout=300)


@pytest.fixture(scope="module")
def judge(tmp_path_factory):
    """Returns a function that reports a history's violations. It saves the history and visualizations of the violations in a directory."""
    if not shutil.which("go"):
        pytest.skip("Porcupine needs Go")
    fetched = go("mod", "download")
    if fetched.returncode != 0:
        pytest.skip(f"Go's modules cannot be fetched here: {fetched.stderr[-500:]}")
    program = tmp_path_factory.mktemp("judge") / "linearizability"
    built = go("build", "-o", program, ".")
    assert built.returncode == 0, built.stderr

    def judged(history, directory):
        text = "".join(json.dumps(operation) + "\n" for operation in history)
        (directory / "history.jsonl").write_text(text)
        done = subprocess.run([program, "-pictures", directory], input=text, capture_output=True, text=True, timeout=120)
        assert done.returncode == (1 if done.stdout else 0), done.stderr
        return done.stdout
    return judged


class Person:
    """One client thread's access to the nodes, and its history of operations."""

    def __init__(self, number, nodes, rng):
        self.number, self.nodes, self.rng = number, nodes, rng
        self.session, self.history = requests.Session(), []

    def ask(self, method, food, **request):
        """Sends a request to any node. Returns None if the outcome is unknown, or NOT_DONE if a node says that it will never be
        executed."""
        url = f"{self.rng.choice(self.nodes).base}/foodCatalogs/{food}"
        try:
            answer = self.session.request(method, url, timeout=DEADLINE_S, **request)
        except requests.RequestException:
            return None
        if answer.status_code in (503, 504):
            return NOT_DONE if answer.json().get("outcome") == NOT_DONE else None
        if answer.status_code == 412:
            return "rejected"
        assert answer.status_code == 200, answer.text
        return {"version": int(answer.headers["ETag"].strip('"').split("-")[0]), "value": answer.json()["stock"]}

    def note(self, food, call, asked, answered):
        self.history.append({"key": f"food {food}", "client": self.number, "call": call, "return": time.monotonic_ns(), "input": asked, "output": answered})

    def read(self, food):
        call = time.monotonic_ns()
        answered = self.ask("GET", food)
        if answered is not None:
            self.note(food, call, {"kind": "read"}, answered)
        return answered

    def write(self, food):
        """Retries with the same key for up to PATIENCE_S, and returns whether it got a response. With a patience of 0, it sends no key."""
        asked = {"kind": "write", "value": next(VALUES)}
        headers = {"Idempotency-Key": f"write {asked['value']}"} if PATIENCE_S[self.number] else {}
        if self.rng.random() < 0.5 and (found := self.read(food)):
            asked["if"] = found["version"]
            headers["If-Match"] = f'"{found["version"]}"'
        call, may_be_done = time.monotonic_ns(), False
        while True:
            answered = self.ask("PATCH", food, json={"stock": asked["value"]}, headers=headers)
            if answered == NOT_DONE:
                if not may_be_done:
                    return True  # omitted from the history, so reading this value would violate linearizability
                answered = None
            may_be_done = True
            if answered is not None or time.monotonic_ns() > call + PATIENCE_S[self.number] * 10**9:
                break
        self.note(food, call, asked, answered or "unknown")
        return answered is not None

    def live(self, foods, over):
        """Sends requests until `over` is set, or until a write gets no response."""
        while not over.is_set():
            food = self.rng.choice(foods)
            if self.rng.random() < 0.5:
                self.read(food)
            elif not self.write(food):
                break
        return self.history


def history_of_crashes(node, rng):
    """Records requests and responses while the nodes are killed and restarted one at a time."""
    made = [answered(lambda: node.session.post(node.base + "/foodCatalogs", json={"name": "egg", "stock": 0, "price": 1})) for _ in range(FOODS)]
    foods = [id_of(answer.headers["Location"]) for answer in made]
    people = [Person(number, list(node.cluster.nodes.values()), random.Random(rng.random())) for number in range(len(PATIENCE_S))]
    over = threading.Event()
    with concurrent.futures.ThreadPoolExecutor(len(people)) as pool:
        lives = [pool.submit(person.live, foods, over) for person in people]
        try:
            for _ in range(CRASHES):
                over.wait(rng.uniform(0.02, 1.0))  # randomizes the crash time; not a wait for a result
                node.kill9()
                node.start()
            noted = [len(person.history) for person in people]
            wait_until(lambda: sum(len(person.history) for person in people) > sum(noted) + 100, "people go on")
        finally:
            over.set()
    return [operation for life in lives for operation in life.result()]


class Moving(AsOneNode):
    """Drains or re-adds a node before each crash, so that replicas are moving during the crash."""

    drained = None

    def kill9(self):
        name = self.drained or self.rng.choice(sorted(self.cluster.nodes))
        path = f"/actuator/cluster/{name}/{'add' if self.drained else 'drain'}"
        wait_until(lambda: self.door.post(path, headers=self.door.as_manager).ok, path)
        self.drained = None if self.drained else name
        threading.Event().wait(self.rng.uniform(0, 1.5))  # randomizes the crash time; not a wait for a result
        super().kill9()

    def start(self):
        self.dead.launch()  # a drained node never becomes ready
        self.dead = None
        self.cluster.wait_for_members(self.cluster.nodes)


@pytest.mark.parametrize("nodes, shards, replicas", [(3, 1, 0), (3, 3, 0), (4, 4, 3)])
def test_histories_are_linearizable_while_nodes_die(tmp_path, rng, rounds, judge, nodes, shards, replicas):
    with Cluster(tmp_path, SYSTEM, {"cluster.shards": shards, "cluster.replicas": replicas}, names=[f"n{i + 1}" for i in range(nodes)]) as cluster:
        node = (Moving if replicas else AsOneNode)(cluster.start(), rng)
        for number in range(1, rounds + 1):
            history = history_of_crashes(node, rng)
            print(f"round {number}: {len(history)} operations, {sum(o['output'] == 'unknown' for o in history)} without an answer")
            wrong = judge(history, tmp_path)
            assert not wrong, f"{wrong}The history and pictures of it are in {tmp_path}"


def write(answered, **condition):
    """A write of the value 7, from time 10 to 20."""
    return {"key": "food", "client": 0, "call": 10, "return": 20, "input": {"kind": "write", "value": 7, **condition}, "output": answered}


def read(call, version, value):
    return {"key": "food", "client": 1, "call": call, "return": call + 5, "input": {"kind": "read"}, "output": {"version": version, "value": value}}


WRITTEN = {"version": 2, "value": 7}


@pytest.mark.parametrize("history", [
    [write(WRITTEN), read(12, 2, 7), read(30, 2, 7)],
    [write(WRITTEN), read(12, 1, 0)],
    [write("unknown"), read(30, 1, 0), read(40, 2, 7)],
    [write("unknown"), read(30, 1, 0)],
    [write("rejected", **{"if": 3}), read(30, 1, 0)],
])
def test_what_one_copy_would_answer_is_linearizable(judge, tmp_path, history):
    assert judge(history, tmp_path) == ""


@pytest.mark.parametrize("history", [
    pytest.param([write(WRITTEN), read(30, 1, 0)], id="a stale read"),
    pytest.param([write(WRITTEN), read(12, 2, 7), read(18, 1, 0)], id="a read of less than another one before"),
    pytest.param([write("unknown"), read(30, 2, 7), read(40, 1, 0)], id="a write that is lost after it was seen"),
    pytest.param([write(WRITTEN), read(30, 3, 7)], id="a write that was carried out twice"),
    pytest.param([read(30, 2, 7)], id="a write that is seen after it was rejected for certain"),
    pytest.param([write(WRITTEN, **{"if": 3})], id="a write in spite of its condition"),
])
def test_what_no_single_copy_would_answer_is_not_linearizable(judge, tmp_path, history):
    assert judge(history, tmp_path) == "food is not linearizable.\n"
    assert (tmp_path / "food.html").exists()
