"""The crash test shared by all systems: kill -9 at random moments under load, then check the invariants.

A Story defines one system's clients and invariants. Clients send requests with idempotency keys. The node is killed and restarted, and half
of the unanswered requests are retried with the same key. At the end, every key must return its original response, the invariants must hold
before and after a restart, and `crema verify` must be clean.
"""

import collections
import dataclasses
import json
import random
import threading

import requests

from crema import BINARY, DEADLINE_S, PROGRAMS, assert_invariants_hold, id_of, run_ok, wait_until

RECENT = 300
REPLAYED_MAX = 3000


@dataclasses.dataclass
class Asked:
    """One request with an idempotency key, from the client's point of view."""

    method: str
    path: str
    body: dict
    key: str
    usual: set  # the expected statuses
    status: int | None = None
    answer: tuple | None = None  # status, Location and body of the 2xx response

    def ask(self, session, base, timeout_s=DEADLINE_S):
        reply = session.request(self.method, base + self.path, json=self.body, headers={"Idempotency-Key": self.key}, timeout=timeout_s)
        self.status = reply.status_code
        if reply.ok:
            # Strip the node's address: another node of a cluster returns the same response with its own address.
            said = reply.status_code, reply.headers.get("Location", "").replace(base, ""), json.loads(reply.text.replace(base, ""))
            assert self.answer in (None, said), f"key {self.key} has another answer now: {said} instead of {self.answer}"
            self.answer = said
        else:
            assert self.answer is None, f"key {self.key} is rejected now: {reply.text}"
        return reply

    def ask_until_answered(self, node, rejections):
        """Nodes need some time to reconnect after a network fault. Without `rejections`, this sends one request."""
        def answered():
            reply = self.ask(node.session, node.base)
            return reply.status_code not in rejections and [reply]
        return wait_until(answered, f"an answer for key {self.key}")[0]

    def made(self):
        return id_of(self.answer[1])


class Person:
    """One client thread's access to the node."""

    def __init__(self, load, number, rng):
        self.load, self.story, self.number, self.rng = load, load.story, number, rng
        self.session, self.count = requests.Session(), 0

    def send(self, method, path, body, usual):
        """Sends a request with a new idempotency key."""
        self.count += 1
        asked = Asked(method, path, body, f"r{self.load.round}-p{self.number}-{self.count}", usual)
        self.load.asked.append(asked)
        self.note(asked.ask(self.session, self.load.node.base, self.load.patience_s), method, path, usual)
        if asked.status == 201:
            self.story.known.append(asked.made())
        return asked

    def delete(self, path, usual):
        """Sends no key, because DELETE is idempotent."""
        reply = self.session.delete(self.load.node.base + path, timeout=self.load.patience_s)
        self.note(reply, "DELETE", path, usual)
        return reply.status_code

    def note(self, reply, method, path, usual):
        if reply.status_code not in usual | self.load.rejections:
            self.load.odd[f"{method} {path.split('/')[1]} {reply.status_code} {reply.text}"] += 1

    def someone(self):
        """The id of a recently created resource."""
        known = self.story.known
        if not known:
            threading.Event().wait(0.01)  # nobody has ordered yet
            return None
        return known[self.rng.randrange(max(0, len(known) - RECENT), len(known))]


class Load:
    """The clients of one round. They stop at the first broken connection, which marks the crash, unless rejections are expected."""

    def __init__(self, node, story, rng, number, rejections=frozenset()):
        self.node, self.story, self.round, self.rejections = node, story, number, rejections
        self.patience_s = 2 if rejections else DEADLINE_S  # a client that gives up leaves an unknown outcome, as a rejection does
        self.over = threading.Event()
        self.asked, self.errors, self.odd = [], [], collections.Counter()
        people = [(act, Person(self, n, random.Random(rng.random()))) for n, act in enumerate(story.people())]
        self.threads = [threading.Thread(target=self.live, args=one) for one in people]
        for thread in self.threads:
            thread.start()

    def live(self, act, person):
        try:
            while not self.over.is_set():
                try:
                    act(person)
                except requests.RequestException:
                    if not self.rejections:
                        return
                    self.over.wait(0.1)  # then try another node
        except BaseException as error:  # reported by end(); an assertion in a thread would otherwise be lost
            self.errors.append(repr(error))

    def end(self):
        self.over.set()
        for thread in self.threads:
            thread.join(DEADLINE_S)
            assert not thread.is_alive()
        assert not self.errors, self.errors
        assert not self.odd, f"rejections before the crash: {self.odd}"


class Story:
    """One system's clients and invariants. `known`: the ids of created resources; `asked`: every request."""

    may_be_gone = False  # whether a created resource can leave its collection

    def __init__(self):
        self.known, self.asked = [], []

    def open(self, node):
        """Creates the initial data."""

    def people(self):
        """Returns one function per client, which is called repeatedly with the Person."""
        raise NotImplementedError

    def check(self, node):
        raise NotImplementedError

    def finish(self, node, rng):
        """Further requests after the last crash, before the last checks."""

    def answered(self, method):
        return [a for a in self.asked if a.answer and a.method == method]

    def exist_once(self, marks, mark_of):
        """Checks that each acknowledged POST created one resource, and that none exists without a request. `marks` identifies all existing
        resources."""
        by_mark = collections.Counter(marks)
        assert not [m for m, n in by_mark.items() if n != 1], "made twice"
        posts = [a for a in self.asked if a.method == "POST"]
        assert not {mark_of(a.body) for a in posts if a.answer} - by_mark.keys(), "answered ones are lost"
        assert not by_mark.keys() - {mark_of(a.body) for a in posts}, "nobody asked for these"


def stopped_data(node):
    """Stops the node, and returns its data directory."""
    node.stop()
    return node.data


def verify(system, data, *more):
    run_ok("verify", "--system", system, "--data", data, *more, binary=PROGRAMS.get(system, BINARY))


def kill_9_at_random_moments(node, story, rng, rounds, stop_and_get_data=stopped_data, rejections=frozenset()):
    """`stop_and_get_data` returns None if it has verified the data itself.
    `rejections`: the statuses that clients may get during a fault, and that leave the request's outcome unknown."""
    story.open(node)
    for number in range(1, rounds + 1):
        load = Load(node, story, rng, number, rejections)
        moment = rng.uniform(0.02, 1.0)
        threading.Event().wait(moment)  # randomizes the crash time; not a wait for a result
        node.kill9()
        load.end()
        node.start()
        story.asked += load.asked
        lost = [a for a in load.asked if a.status is None or a.status in rejections]
        print(f"round {number}: killed after {moment:.3f} s, {len(load.asked)} requests, {len(lost)} without an answer")
        # An unanswered request took effect completely or not at all. Some clients retry it, and others do not.
        for a in lost[: len(lost) // 2 + 1]:
            reply = a.ask_until_answered(node, rejections)
            assert a.status in a.usual, reply.text
            if a.status == 201:
                story.known.append(a.made())
        for a in load.asked[-20:]:
            if a.answer and a.method == "POST":
                assert node.get(a.answer[1]).status_code in (200, 404 if story.may_be_gone else 200)
    story.check(node)
    assert_invariants_hold(node)
    story.finish(node, rng)

    answered = [a for a in story.asked if a.answer]
    print(f"{len(answered)} requests answered, {sum(a.status is None for a in story.asked)} never, the others rejected")
    assert answered
    for a in rng.sample(answered, min(REPLAYED_MAX, len(answered))):
        a.ask(node.session, node.base)  # ask() compares the response
    story.check(node)

    if data := stop_and_get_data(node):
        verify(node.system, data, "--rebuild-views")
    node.start()
    story.check(node)
    assert_invariants_hold(node)
