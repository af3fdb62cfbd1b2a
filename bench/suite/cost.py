"""The cost of an order: the node's CPU time, and the bytes written to disk."""

import contextlib
import os
import re

DISK = re.compile(r"\s*\d+ +\d+ (?:[svh]d[a-z]+|nvme\d+n\d+) ")
SECTOR = 512


def processor_s(pid):
    """User and system CPU time of all threads."""
    with open(f"/proc/{pid}/stat", encoding="ascii") as stat:
        user, system = stat.read().rpartition(")")[2].split()[11:13]
    return (int(user) + int(system)) / os.sysconf("SC_CLK_TCK")


def device_bytes():
    """Bytes written to all disks. Partitions are excluded, because their writes would count twice."""
    os.sync()  # otherwise log files would be written during a later round
    with open("/proc/diskstats", encoding="ascii") as stats:
        return sum(int(line.split()[9]) * SECTOR for line in stats if DISK.match(line))


class Costs:
    """One value per round, divided by the number of orders completed in that round."""

    def __init__(self):
        self.processor_us, self.device_bytes = [], []

    @contextlib.contextmanager
    def of(self, pid):
        """Yields a function that takes the number of orders."""
        seconds, written, orders = processor_s(pid), device_bytes(), []
        yield orders.append
        self.processor_us.append((processor_s(pid) - seconds) * 1e6 / orders[0])
        self.device_bytes.append((device_bytes() - written) / orders[0])
