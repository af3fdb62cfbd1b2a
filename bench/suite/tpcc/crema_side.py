"""examples/tpcc in one process, on three nodes, or as microservices."""

import collections
import contextlib
import csv
import functools
import io
import json
import time

import crema
from cluster import Cluster
from microservices import Microservices
from suite.layouts import spread, started
from suite.servers import node
from suite.tpcc.side import Side
from suite.tpcc.workload import output_of

PROGRAM = crema.PROGRAMS["tpcc"]


class CremaSide(Side):
    """`doors`: the nodes that take requests."""

    name = "Crema"

    def __init__(self, workload, nodes, doors):
        self.workload, self.doors, self.door = workload, doors, doors[0]
        self.pids, self.directories = {one.process.pid for one in nodes}, [one.data for one in nodes]
        self.placed = 0

    def write_files(self):
        return [self.workload.write(self.door.directory / "population.jsonl", "lines")]

    def load(self, files):
        output_of(PROGRAM, "import", *files, "--url", self.door.base)

    def run(self, only, clients, seconds, count):
        done = output_of(*self.workload.command("run", only, clients, seconds, count, *(door.port for door in self.doors)))
        seen = {**json.loads(done.stdout), "why": done.stderr}
        self.placed += seen["placed"]
        return seen

    def settle(self):
        """Waits for the work that follows the last response: the invariants, the copies of the items, and the flush of the data file."""
        crema.barrier(self.door)
        time.sleep(1)

    def rows(self, path, *columns):
        answer = self.door.get(path, headers={"Accept": "text/csv"})
        assert answer.ok, answer.text
        return [tuple(int(row[column]) for column in columns) for row in csv.DictReader(io.StringIO(answer.content.decode("utf-8-sig")))]

    def sums(self, collection, column):
        return dict(self.rows(f"/{collection}/search/sumByWarehouse", "w_id", column))

    def totals(self):
        crema.assert_invariants_hold(self.door)
        orders, waiting = collections.defaultdict(list), collections.defaultdict(list)
        for w, d, *order in self.rows("/orders", "w_id", "d_id", "o_id", "ol_cnt", "lines.count"):
            orders[w, d].append(order)
        for w, d, o_id in self.rows("/newOrders", "w_id", "d_id", "o_id"):
            waiting[w, d].append(o_id)

        def district(w, d, ytd, next_o_id):
            o_ids, ol_cnts, lines = zip(*orders[w, d])
            new = waiting[w, d]
            return w, ytd, next_o_id, max(o_ids), len(o_ids), min(new, default=0), max(new, default=0), len(new), sum(ol_cnts), sum(lines)

        return {"warehouses": dict(self.rows("/warehouses", "w_id", "ytd")),
                "districts": [district(*row) for row in self.rows("/districts", "w_id", "d_id", "ytd", "next_o_id")],
                "history": self.sums("payments", "amount"),
                "paid": sum(self.sums("customers", "c_ytd_payment").values()),
                "taken": sum(self.sums("stocks", "s_order_cnt").values()),
                "new_lines": sum(lines for each in orders.values() for o_id, _, lines in each if o_id > self.workload.customers),
                "acknowledged": self.placed}


@contextlib.contextmanager
def crema_side(bench, workload):
    if bench.layout == "process":
        with node(bench.directory / "tpcc", bench.settings, make=functools.partial(crema.Node, system="tpcc")) as whole:
            yield CremaSide(workload, [whole], [whole])
    elif bench.layout == "cluster":
        settings = {"cluster.shards": 3, "cluster.replicas": 3, **bench.settings}
        with started(bench, lambda directory: Cluster(directory, "tpcc", settings), PROGRAM, dict) as cluster:
            crema.wait_until(lambda: spread(cluster), "the leaders are balanced", pause_s=0.2)
            yield CremaSide(workload, cluster.running(), cluster.running())
    else:
        with started(bench, lambda directory: Microservices(directory, "tpcc", bench.settings), PROGRAM, dict) as system:
            yield CremaSide(workload, system.running(), [system.gateway])
