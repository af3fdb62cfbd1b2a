"""Orders that take stock in several shards, on three nodes that are killed: each commits whole or leaves nothing."""

from cluster import Cluster
from crema import all_rows, barrier, run
from rounds import Story, kill_9_at_random_moments
from test_cluster_crash import TOKEN, AsOneNode, backed_up_data

INITIAL_STOCK = 1000


class Warehouse(Story):
    def people(self):
        def order(person):
            lines = [{"site": site, "sku": str(person.rng.randrange(200)), "qty": person.rng.choice([1] * 30 + [INITIAL_STOCK + 1])}
                     for site in (1, 2, 3)]
            buyer = f"{person.load.round}-{person.number}-{person.count}"
            person.send("POST", "/orders", {"site": person.rng.randint(1, 3), "buyer": buyer, "lines": lines}, {201, 409})
        return [order] * 6

    def check(self, node):
        barrier(node)
        orders = [order for _, order in all_rows(node, "orders")]
        self.exist_once([order["buyer"] for order in orders], lambda body: body["buyer"])
        assert sum(INITIAL_STOCK - stock["left"] for _, stock in all_rows(node, "stocks")) == 3 * len(orders)
        report = node.get("/reports/1").json()
        assert (report["orders"], report["units"]) == (len(orders), 3 * len(orders))

    def finish(self, node, rng):
        traced = run("trace", f"order/{self.known[-1]}", "--url", node.base, "--token", TOKEN, binary=node.door.binary).stdout
        assert all(f", shard {shard})" in traced for shard in range(3)) and "(n" in traced, traced


def test_kill_9_of_any_node(tmp_path, rng, rounds):
    with Cluster(tmp_path, "warehouse", {"http.managementToken": TOKEN, "cluster.shards": 3}) as cluster:
        kill_9_at_random_moments(AsOneNode(cluster.start(), rng), Warehouse(), rng, 2 * rounds, backed_up_data, rejections={503, 504})
