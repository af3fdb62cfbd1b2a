"""POST /orders by 100 connections while another process keeps the disk busy: it writes and syncs 16 MiB a second."""

import os
import threading
import time

from suite.figures import Metric, RowResult, at_most
from suite.load import measure as run
from suite.servers import node

MIB = 2**20
BYTES, EVERY_S = 16 * MIB, 1.0


class BusyDisk(threading.Thread):
    """Rewrites one file continuously. `longest_ms` is its slowest sync, which shows the disk's own latency."""

    def __init__(self, path):
        super().__init__(daemon=True)
        self.path, self.over, self.longest_ms = path, threading.Event(), 0.0

    def run(self):
        block = os.urandom(MIB)
        with open(self.path, "wb", buffering=0) as file:
            while not self.over.wait(EVERY_S):
                file.seek(0)
                for _ in range(BYTES // MIB):
                    file.write(block)
                begun = time.perf_counter()
                os.fdatasync(file.fileno())
                self.longest_ms = max(self.longest_ms, (time.perf_counter() - begun) * 1000)

    def end(self):
        self.over.set()
        self.join()
        os.unlink(self.path)


def measure(bench):
    with node(bench.directory / "busy", bench.settings) as crema_node:
        run(crema_node.port, "post", seconds=bench.warm_up_s)
        disk = BusyDisk(bench.directory / "busy.disk")
        disk.start()
        try:
            loads = [run(crema_node.port, "post", seed=n, seconds=bench.seconds) for n in range(bench.rounds)]
        finally:
            disk.end()
    return RowResult("busy", [
        Metric("p99 / p50", "", [load.p99_ms / load.p50_ms for load in loads], at_most(10)),
        Metric("p99", "ms", [load.p99_ms for load in loads]),
        Metric("maximum latency", "ms", [load.max_ms for load in loads]),
        Metric("orders", "/s", [load.per_second for load in loads]),
        Metric("the disk's longest sync of 16 MiB", "ms", [disk.longest_ms]),
    ])
