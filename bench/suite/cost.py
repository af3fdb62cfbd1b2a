"""What an order costs the machine: the node's processor time, and what goes to the disk."""

import contextlib
import os
import re

DISK = re.compile(r"\s*\d+ +\d+ (?:[svh]d[a-z]+|nvme\d+n\d+) ")
SECTOR = 512


def processor_s(pid):
    """Of all threads, the kernel's part included."""
    with open(f"/proc/{pid}/stat", encoding="ascii") as stat:
        user, system = stat.read().rpartition(")")[2].split()[11:13]
    return (int(user) + int(system)) / os.sysconf("SC_CLK_TCK")


def device_bytes():
    """Written to all disks. Of whole disks only: what goes to a part of one would count twice."""
    os.sync()  # log files would else be written during a later round
    with open("/proc/diskstats", encoding="ascii") as stats:
        return sum(int(line.split()[9]) * SECTOR for line in stats if DISK.match(line))


class Costs:
    """A value a round, of as many orders as were answered in it."""

    def __init__(self):
        self.processor_us, self.device_bytes = [], []

    @contextlib.contextmanager
    def of(self, pid):
        """Yields a call that takes the number of orders."""
        seconds, written, orders = processor_s(pid), device_bytes(), []
        yield orders.append
        self.processor_us.append((processor_s(pid) - seconds) * 1e6 / orders[0])
        self.device_bytes.append((device_bytes() - written) / orders[0])
