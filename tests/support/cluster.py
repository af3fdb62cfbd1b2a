"""A cluster under test. Its nodes can be started, queried and killed individually, or used through a load balancer."""

import contextlib
import itertools
import json
import os
import pathlib
import re
import subprocess
import time
import uuid

import requests

from crema import DEADLINE_S, REPOSITORY, Node, backed_up_shards, free_port, place, run, run_ok, wait_until

NAMES = ["n1", "n2", "n3"]


def answered(ask):
    """Returns the first response that is not "try again". On a busy machine, a shard may lose its leader at any time."""
    return wait_until(lambda: [answer] if (answer := ask()).status_code != 503 else None, "an answer")[0]


def from_all_shards(node, path):
    """The first response of a management endpoint that omits no shard. A shard can be missing while its leader changes."""
    def complete():
        answer = node.get(path, headers=node.as_manager)
        return answer.status_code != 503 and "Crema-Missing-Shards" not in answer.headers and [answer]
    return wait_until(complete, f"{path} from all shards")[0]


def place_with_key(node, *phone):
    """Sends one request. With a key, a leader that loses its term forwards the order; without one, it returns 503."""
    return place(node, *phone, headers={"Idempotency-Key": str(uuid.uuid4())})


def read_as_a_group(node):
    """The phone numbers of the orders that the group "billing" has not consumed yet."""
    phones = []
    while receipt := (batch := wait_until(lambda: node.get("/events?group=billing&context=order"), "a batch")).headers.get("Crema-Receipt"):
        phones += [json.loads(line)["phoneNumber"] for line in batch.text.splitlines()]
        assert answered(lambda: node.post("/events/acknowledgements", json={"group": "billing", "receipt": receipt})).status_code == 204
    return sorted(phones)


def insist(node, *words):
    """Runs a command against the node until it succeeds. It fails while a leader changes, or until the cluster has noticed a change."""
    said = set()

    def succeeds():
        done = run(*words, "--url", node.base)
        if done.returncode != 0 and done.stderr not in said:
            said.add(done.stderr)
            print(done.stderr)  # pytest shows it with a failure
        return done.returncode == 0
    wait_until(succeeds, f"crema {words}", pause_s=0.1)


def await_status(node, condition=lambda status: True, what="a status"):
    """Waits until the node's view of its cluster satisfies the condition, and returns that view."""
    return wait_until(lambda: (status := Cluster.status(node)) and condition(status) and status, what)


def await_report(node, text):
    """Waits until the node's view of its cluster mentions the text."""
    await_status(node, lambda status: text in str(status), f"'{text}' in the status")


def back_up(node, directory, *options):
    """Takes a backup. Retries if a shard's leader changes during the transfer."""
    def is_made():
        made = run("backup", directory, *options, "--url", node.base)
        assert made.returncode == 0 or "try again" in made.stderr, made.stderr
        return made.returncode == 0
    wait_until(is_made, "a backup")


def await_backups(cluster):
    """Waits until the continuous backup has everything that was committed before the call, in each shard that has a replica on a running
    node. A node reports only the shards that it leads, so waiting node by node would miss a shard whose leadership moves meanwhile."""
    since = time.monotonic()

    def replicas_of(node):
        own = next(m for m in await_status(node)["nodes"] if m["node"] == cluster.name_of(node))
        return own.get("replicas", [0])

    needed = {shard for node in cluster.running() for shard in replicas_of(node)}

    def is_complete():
        reported = [backed_up_shards(node, since) for node in cluster.running()]
        return None not in reported and needed <= set().union(*reported)
    wait_until(is_complete, f"the backup of the shards {sorted(needed)}")


def transfer_leadership(cluster, name, via):
    """A transfer fails if the new leader stalls for an election timeout."""
    def leads():
        return run("cluster", "lead", name, "--url", via.base).returncode == 0 and cluster.leader() is cluster.nodes[name]
    wait_until(leads, f"{name} leads")


def shards_led(node):
    """The shards that the node leads. Requires a cluster with several shards."""
    return {int(shard) for shard in re.findall(r'^crema_cluster_leads{shard="(\d+)"} 1$', node.get("/actuator/prometheus").text, re.MULTILINE)}


class Cluster:
    """Nodes n1 to n3 by default, with certificates created as a new user would. `network`: a network to use instead of loopback."""

    def __init__(self, directory, system="cafeteria", settings=None, network=None, names=tuple(NAMES)):
        self.directory = pathlib.Path(directory)
        run_ok("certs", self.directory / "certificates", *names)
        hosts = {name: network.address(name) if network else "127.0.0.1" for name in names}
        links = {name: f"{hosts[name]}:{free_port()}" for name in names}
        self.system, self.nodes = system, {}
        for name in names:
            own = self.settings_of(name, links[name], [at for other, at in links.items() if other != name] or [links[name]])
            if network:
                own["security.insecure"] = "true"  # the network is private
            (self.directory / name).mkdir(parents=True, exist_ok=True)
            self.nodes[name] = Node(self.directory / name, {**own, **(settings or {})}, system=system, host=hosts[name],
                                    prefix=network.prefix(name) if network else ())

    def settings_of(self, name, listen, join):
        certificates = self.directory / "certificates"
        return {
            "cluster.node": name,
            "cluster.listen": listen,
            "cluster.join": ",".join(join),
            "cluster.authorityFile": certificates / "authority.pem",
            "cluster.certificateFile": certificates / f"{name}.pem",
            "cluster.keyFile": certificates / f"{name}-key.pem",
        }

    def start(self):
        for node in self.nodes.values():
            node.launch()
        self.wait_for_members(self.nodes)
        return self

    def wait_for_members(self, names, deadline_s=DEADLINE_S):
        """Waits until each of these nodes sees all of them as voters. With fewer replicas than nodes, waits until each shard has its
        replicas on its nodes of the ring."""
        replicas = int(self.nodes[min(names)].settings.get("cluster.replicas", 0))

        def is_settled(number, shard):
            ring = sorted(m["node"] for m in shard["nodes"] if not (replicas and m["drained"]))
            placed = {ring[(number + i) % len(ring)] for i in range(min(replicas or len(ring), len(ring)))}
            votes = {m["node"]: m["role"] in ("leader", "follower") for m in shard["nodes"] if m["role"] != "none"}
            return shard["leader"] and {m["node"] for m in shard["nodes"]} == set(names) and votes == dict.fromkeys(placed, True)

        def together():
            seen = [self.status(self.nodes[name]) for name in names]
            settled = all(seen) and all(is_settled(*shard) for one in seen for shard in enumerate(one.get("shards", [one])))
            return settled and (not replicas or all(self.nodes[m["node"]].is_ready() for m in seen[0]["nodes"] if not m["drained"]))
        try:
            wait_until(together, f"{names} are one cluster", deadline_s=deadline_s)
        except AssertionError as late:
            said = "\n".join(f"{name}: {self.status(self.nodes[name])}\n{self.nodes[name].tail()}" for name in names)
            raise AssertionError(f"{late}\n{said}") from None

    @staticmethod
    def status(node):
        """Returns None if the node does not respond."""
        try:
            answer = requests.get(node.base + "/actuator/cluster", headers=node.as_manager, timeout=DEADLINE_S, verify=node.authority)
            return answer.json() if answer.status_code == 200 else None
        except requests.RequestException:
            return None

    def roles(self, node):
        status = self.status(node)
        return {m["node"]: m["role"] for m in status["nodes"]} if status else {}

    def name_of(self, node):
        return next(name for name, one in self.nodes.items() if one is node)

    def running(self):
        return [node for node in self.nodes.values() if node.process is not None]

    def leader(self):
        """Waits until the running nodes agree on a running leader, and returns it."""
        def agreed():
            leaders = {(self.status(node) or {}).get("leader") for node in self.running()}
            return leaders.pop() if len(leaders) == 1 else None
        return self.nodes[wait_until(lambda: (name := agreed()) and self.nodes[name].process is not None and name, "a leader")]

    def leader_and_followers(self):
        """From one observation, because an election can happen between two."""
        leader = self.leader()
        return leader, [node for node in self.running() if node is not leader]

    def followers(self):
        return self.leader_and_followers()[1]

    def end(self):
        for node in self.nodes.values():
            node.kill9()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.end()


@contextlib.contextmanager
def leader_of_three_shards(directory, settings, system="cafeteria"):
    """A single-node cluster. Its leadership never moves, so injected faults stay in effect."""
    with Cluster(directory, system, {**settings, "cluster.shards": 3}, names=["n1"]) as cluster:
        node = cluster.start().nodes["n1"]
        node.await_ready()
        from_all_shards(node, "/actuator/contexts")  # readiness needs only one shard
        yield node


def an_order_in_each_shard(node):
    """Places orders until each of three shards has at least one. Returns one order id per shard."""
    orders, customers = {}, itertools.count()
    while len(orders) < 3:
        order_id = place(node, f"010{next(customers):08}")
        orders[order_id % 3] = order_id
    return orders


class BalancedCluster(Node):
    """Three nodes behind HAProxy, with the interface of one node. Any of them may serve a request."""

    def __init__(self, directory, system, shards=1, replicas=0):
        super().__init__(directory, system=system)
        # The delay lets HAProxy stop sending requests to a stopping node before its listener closes.
        self.cluster = Cluster(directory, system, {"http.drainDelayMs": 800, "cluster.shards": shards, "cluster.replicas": replicas})

    def launch(self):
        self.cluster.start()
        doors = {f"CREMA_{name.upper()}": f"127.0.0.1:{node.port}" for name, node in self.cluster.nodes.items()}
        with open(self.output, "ab") as out:
            self.process = subprocess.Popen(["haproxy", "-f", str(REPOSITORY / "deploy" / "haproxy.cfg")], stdout=out, stderr=out,
                                            env={**os.environ, **doors, "CREMA_LISTEN": f"127.0.0.1:{self.port}"})
        return self

    def tail(self, lines=40):
        return "\n".join([super().tail(lines), *(node.tail(lines) for node in self.cluster.nodes.values())])

    def sends_to_all(self):
        """HAProxy logs each node that it removes from rotation or adds back."""
        told = self.output.read_text()
        return told.count(" is DOWN") == told.count(" is UP")

    def stop(self):
        self.kill9()
        self.cluster.end()
