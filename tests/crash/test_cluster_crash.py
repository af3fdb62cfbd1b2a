"""Node crashes and network faults under load: no acknowledged request is lost or executed twice.

    pytest tests/crash/test_cluster_crash.py --rounds 1000
"""

import threading

import pytest

import network
from cluster import NAMES, Cluster, answered, back_up
from crema import BINARY, PROGRAMS, run_ok
from rounds import kill_9_at_random_moments, verify
from test_crash import Cafeteria

TOKEN = "crash"


class AsOneNode:
    """Adapts a cluster to kill_9_at_random_moments. Requests go to one of its nodes, and a crash may kill any node."""

    def __init__(self, cluster, rng, door="n1"):
        self.cluster, self.rng, self.system = cluster, rng, cluster.system
        self.door = cluster.nodes[door]
        self.dead = None

    @property
    def base(self):
        return self.door.base

    @property
    def session(self):
        return self.door.session

    @property
    def as_manager(self):
        return self.door.as_manager

    def get(self, path, **options):
        """For the checks after a crash, while leadership is still being rebalanced."""
        return answered(lambda: self.door.get(path, **{"headers": self.as_manager, **options}))

    def kill9(self):
        self.dead = self.rng.choice([self.cluster.leader(), *self.cluster.running()])
        self.dead.kill9()

    def start(self):
        if self.dead is None:
            for node in self.cluster.nodes.values():
                node.launch()
        else:
            self.dead.start()
        self.dead = None
        self.cluster.wait_for_members(self.cluster.nodes)
        self.door = self.rng.choice(self.cluster.running())

    def stop(self):
        for node in self.cluster.running():
            node.stop()


def backed_up_data(node):
    """Returns a restored backup, because a replica's directory is usable only in its own cluster."""
    directory = node.cluster.directory / "backup"
    back_up(node.door, directory, "--token", TOKEN)
    node.stop()
    restored = directory.with_name("restored")
    run_ok("restore", directory, "--data", restored, binary=PROGRAMS.get(node.system, BINARY))
    return restored


def verified_shards(node):
    """Stops the cluster, and verifies each node's replica of each shard in place."""
    node.stop()
    for one in node.cluster.nodes.values():
        for shard in one.data.glob("shard-*"):
            verify(node.system, shard)


@pytest.mark.parametrize("shards, stop_and_get_data", [(1, backed_up_data), (3, verified_shards)])
def test_kill_9_of_any_node(tmp_path, rng, rounds, shards, stop_and_get_data):
    with Cluster(tmp_path, settings={"http.managementToken": TOKEN, "cluster.shards": shards}) as cluster:
        kill_9_at_random_moments(AsOneNode(cluster.start(), rng), Cafeteria(), rng, rounds, stop_and_get_data)


class Troubled(AsOneNode):
    """Clients use any node. Each "crash" is a random network or node fault that lasts for some time."""

    def __init__(self, cluster, rng, wires):
        super().__init__(cluster, rng)
        self.wires = wires

    @property
    def base(self):
        return self.rng.choice(list(self.cluster.nodes.values())).base

    def pause(self, name):
        self.cluster.nodes[name].pause()

    def kill(self, name):
        self.cluster.nodes[name].kill9()

    def lose_some(self):
        for sender in NAMES:
            for receiver in NAMES:
                if sender != receiver:
                    self.wires.lose(sender, receiver, self.rng.uniform(0.01, 0.3))

    def kill9(self):
        one, other = self.rng.sample(NAMES, 2)
        of_the_network = {
            f"{one} is isolated": lambda: self.wires.isolate(one),
            f"nothing goes from {one} to {other}": lambda: self.wires.lose(one, other),
            f"{one} and {other} are cut off from each other": lambda: self.wires.cut(one, other),
            f"people do not reach {one}": lambda: self.wires.lose("people", one),
            "packets are lost": self.lose_some,
        }
        what, begin = self.rng.choice(sorted(of_the_network.items(), key=lambda trouble: trouble[0]))
        flaps = self.rng.choice([1, 1, 1, 8])
        also = self.rng.choice([None, None, self.pause, self.kill])
        print(f"{what}, {flaps} times, and {also.__name__ if also else 'nothing'} happens to {other}")
        if also:
            also(other)
        for _ in range(flaps):
            begin()
            threading.Event().wait(self.rng.uniform(0.5, 6) / flaps)  # the fault's duration; not a wait for a result
            self.wires.heal()
            if flaps > 1:
                threading.Event().wait(self.rng.uniform(0.02, 0.5))
        for node in self.cluster.running():
            node.resume()

    def start(self):
        for node in self.cluster.nodes.values():
            if node.process is None:
                node.launch()
        self.cluster.wait_for_members(NAMES)


@pytest.fixture
def wires():
    if why := network.why_not():
        pytest.skip(why)
    made = network.Network(NAMES)
    yield made
    made.end()


def test_any_trouble_between_nodes(tmp_path, wires, rng, rounds):
    # The longer faults must outlast the peer timeout, so that connections are closed and made again.
    with Cluster(tmp_path, settings={"http.managementToken": TOKEN, "cluster.peerTimeoutMs": 3000}, network=wires) as cluster:
        kill_9_at_random_moments(Troubled(cluster.start(), rng, wires), Cafeteria(), rng, rounds, backed_up_data, {503, 504})
