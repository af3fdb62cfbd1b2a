"""Runs a test that was written for one node in the layout that --layout names.

process        one process with one shard
shards         one process with three shards
cluster        three nodes with two replicas of each of three shards, so the node under test forwards some requests
microservices  the gateway of a process for each context
"""

from cluster import Cluster
from crema import DEADLINE_S, Node, wait_until
from microservices import Microservices
from shifted_clock import ShiftedClock

LAYOUTS = ["process", "cluster", "microservices"]  # in which an application can be deployed
# Fifteen processes do not find each other on two busy cores. Each other context has a process of its own.
GROUPS = {"cafe": [["order", "guestQuota"], ["shop", "menu", "picture"], ["drink", "customercenter", "till", "report"],
                   ["reconciliation", "paymentAccount", "accountMovement"]]}


def in_layout(layout, kind=Node, **attributes):
    """A class like `kind`, which is Node or derives from it. Its objects are whole systems."""
    if layout == "shards":
        return type(kind.__name__, (kind,), {"base_settings": {**kind.base_settings, "cluster.shards": 3}})
    return kind if layout == "process" else type(kind.__name__, (WithPeers, kind), {"layout": layout, **attributes})


class WithPeers:
    """The gateway of microservices, or one of three nodes that has replicas of two of three shards.

    It starts, stops and kills its peers together with itself. They have its program and its settings, and write to its output."""

    peer_kind, contexts = Node, None  # for a program without the command line
    whole = None

    def form(self):
        if "runtime.clockSettleMs" in self.settings:  # the test sets the clock
            self.clock = ShiftedClock(self.directory)
            self.environment |= self.clock.environment
        if self.layout == "cluster":
            self.whole, own = Cluster(self.directory, self.system, {"cluster.shards": 3, "cluster.replicas": 2}), "n1"
        else:
            groups = GROUPS.get(self.system, ())
            self.whole, own = Microservices(self.directory, self.system, groups=groups, binary=self.binary, contexts=self.contexts), "gateway"
            self.whole.gateway = self
        # Without TLS, since no certificate is valid at every time that a test may set.
        self.memberships = {name: {setting: value for setting, value in node.settings.items() if not setting.endswith("File")} | {"cluster.tls": "false"}
                            for name, node in self.whole.nodes.items()}
        self.settings |= self.memberships[own]
        self.peers = {name: self.peer_kind(node.directory, config=self.config, system=self.system, environment=self.environment)
                      for name, node in self.whole.nodes.items() if name != own}
        self.whole.nodes = {own: self, **self.peers}

    def launch(self):
        if self.whole is None:
            self.form()
        shared = {name: value for name, value in self.settings.items() if name not in ("http.certificateFile", "http.keyFile")}
        for name, peer in self.peers.items():
            peer.binary, peer.output, peer.settings = self.binary, self.output, shared | self.memberships[name]
            peer.launch()
        super().launch()
        try:
            if self.layout == "cluster":
                self.whole.wait_for_members(self.whole.nodes, DEADLINE_S)
                wait_until(lambda: self.whole.status(self)["status"] == "UP", "a leader for each shard")
            else:
                self.whole.wait_until_whole()
        except AssertionError:
            self.kill9()
            raise
        return self

    def stop(self):
        for peer in self.peers.values():
            peer.terminate()
        super().stop()
        assert {peer.wait_for_exit() for peer in self.peers.values()} == {0}, self.tail()

    def kill9(self):
        super().kill9()
        for peer in self.peers.values():
            peer.kill9()
