"""A system under test that is split into microservices, each with nodes of its own, and a gateway."""

import json
import re

from cluster import Cluster
from crema import Node, free_port, run, run_ok, wait_until


def contexts_of(system, **options):
    """Those that can be a microservice. The program names them when it is asked for another one."""
    told = run("serve", system, "--node", "n", "--join", "127.0.0.1:1", "--contexts", "no-such-context", **options)
    return re.search(r" has ([\w, -]+)", told.stderr)[1].split(", ")


class Microservices(Cluster):
    """A node for each context, named after it. `groups`: lists of contexts that share one. `scaled`: the number of nodes, by microservice;
    further ones are called payment-2, payment-3. Each has one shard. No shards are reserved, unless `has_default_shards`."""

    def __init__(self, directory, system="cafeteria", settings=None, groups=(), scaled=None, binary=None, contexts=None,
                 has_default_shards=False):
        options = {"binary": binary or Node(directory, system=system).binary}
        grouped = [context for group in groups for context in group]
        runs = {"gateway": ["none"]}
        for group in [*groups, *([context] for context in contexts or contexts_of(system, **options) if context not in grouped)]:
            runs[group[0]] = group
            runs.update({f"{group[0]}-{n}": group for n in range(2, (scaled or {}).get(group[0], 1) + 1)})
        split = {"cluster.microservices": ",".join(map("+".join, groups))} if groups else {}
        if not has_default_shards:
            split.update({"cluster.shards": 1, "cluster.reservedShardRanges": 0})
        super().__init__(directory, system, {**split, **(settings or {})}, names=list(runs))
        for name, group in runs.items():
            self.nodes[name].settings["cluster.contexts"] = ",".join(group)
            self.nodes[name].binary = options["binary"]
        self.gateway = self.nodes["gateway"]

    def start(self):
        for node in self.nodes.values():
            node.launch()
        try:
            self.wait_until_whole()
        except AssertionError as late:
            said = "\n".join(f"{name}: {node.tail(10)}" for name, node in self.nodes.items())
            status = json.dumps(self.status(self.gateway))
            self.end()
            raise AssertionError(f"{late}\n{status}\n{said}") from None
        return self

    def define(self, name, contexts, settings=None, environment=None):
        """A further node, which is not started, and which no node's cluster.join lists."""
        run_ok("certs", self.directory / "certificates", name)
        (self.directory / name).mkdir()
        own = self.settings_of(name, f"127.0.0.1:{free_port()}", [self.gateway.settings["cluster.listen"], self.gateway.settings["cluster.join"]])
        self.nodes[name] = Node(self.directory / name, {**self.gateway.settings, **own, "cluster.contexts": contexts, **(settings or {})},
                                system=self.system, binary=self.gateway.binary, environment=environment)
        return self.nodes[name]

    def wait_until_whole(self):
        """Until each node is ready and knows every leader, and each microservice has a vote in the coordination shard."""
        def is_whole(node):
            status = node.is_ready_or_dead() and self.status(node)
            if not status or status["status"] != "UP":
                return False
            voters = [[m for m in shard["nodes"] if m["role"] in ("leader", "follower")] for shard in status["shards"]]
            return len(voters[0]) == len(status["microservices"]) + 1 and all(
                len(voters[shard]) == (len(m["nodes"]) - 1) // 2 * 2 + 1 for m in status["microservices"] for shard in m["shards"])
        wait_until(lambda: all(map(is_whole, self.nodes.values())), "all microservices")

    def await_down(self, *names):
        """Until the gateway reports exactly these microservices as down."""
        wait_until(lambda: self.down() == set(names), f"the outage of {names}")

    def down(self, via=None):
        """The microservices that a node reports as down."""
        return {m["name"] for m in self.status(via or self.gateway)["microservices"] if m["status"] == "DOWN"}
