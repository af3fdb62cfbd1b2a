"""A network that can be partitioned in either direction. Each node has its own namespace, and the kernel drops the packets."""

import os
import shutil
import subprocess

from crema import is_privileged


def why_not():
    """Returns the reason why this machine cannot create such a network, or None if it can."""
    if not is_privileged():
        return "needs root's privileges, for network namespaces"
    missing = [tool for tool in ("ip", "iptables") if shutil.which(tool) is None]
    return f"needs {' and '.join(missing)}" if missing else None


class Network:
    """The nodes are at `address(name)`. The test is at `address("people")`, in the host's network namespace."""

    def __init__(self, names):
        self.names, self.bridge = list(names), f"crema{os.getpid() % 100_000}"
        self.subnet = f"10.213.{os.getpid() % 250}"
        self._do("ip", "link", "add", self.bridge, "type", "bridge")
        self._do("ip", "address", "add", f"{self.address('people')}/24", "dev", self.bridge)
        self._do("ip", "link", "set", self.bridge, "up")
        for name in self.names:
            inside, port = self._namespace(name), f"{self.bridge}.{name}"
            self._do("ip", "netns", "add", inside)
            self._do("ip", "link", "add", port, "type", "veth", "peer", "name", "eth0", "netns", inside)
            self._do("ip", "link", "set", port, "master", self.bridge, "up")
            self.within(name, "ip", "address", "add", f"{self.address(name)}/24", "dev", "eth0")
            for device in ("lo", "eth0"):
                self.within(name, "ip", "link", "set", device, "up")

    @staticmethod
    def _do(*command):
        subprocess.run(command, check=True, capture_output=True, text=True)

    def _namespace(self, name):
        return f"{self.bridge}-{name}"

    def address(self, name):
        return f"{self.subnet}.{254 if name == 'people' else self.names.index(name) + 1}"

    def prefix(self, name):
        """The prefix that runs a command in the node's namespace."""
        return ["ip", "netns", "exec", self._namespace(name)]

    def within(self, name, *command):
        self._do(*self.prefix(name), *command)

    def lose(self, sender, receiver, share=1.0):
        """Drops this share of the packets from sender to receiver."""
        some = [] if share == 1 else ["-m", "statistic", "--mode", "random", "--probability", str(share)]
        if sender == "people":
            self.within(receiver, "iptables", "-A", "INPUT", "-s", self.address(sender), *some, "-j", "DROP")
        else:
            self.within(sender, "iptables", "-A", "OUTPUT", "-d", self.address(receiver), *some, "-j", "DROP")

    def cut(self, one, other):
        self.lose(one, other)
        self.lose(other, one)

    def isolate(self, name):
        """Disconnects the node from the other nodes. Clients can still reach it."""
        for other in self.names:
            if other != name:
                self.cut(name, other)

    def heal(self):
        for name in self.names:
            self.within(name, "iptables", "-F")

    def end(self):
        for name in self.names:
            subprocess.run(["ip", "netns", "del", self._namespace(name)], check=False)
        subprocess.run(["ip", "link", "del", self.bridge], check=False)
