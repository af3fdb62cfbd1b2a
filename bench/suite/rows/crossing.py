"""Orders that take three products from three shards, compared with the same orders in one shard. Three nodes, each leading one shard."""

import shutil

import crema
from cluster import Cluster
from suite.figures import Metric, RowResult, at_least, at_most
from suite.load import measure as load
from suite.pairs import measure_in_turn, ratios
from suite.rows.scale import spread


def measure(bench):
    directory = bench.directory / "crossing"
    shutil.rmtree(directory, ignore_errors=True)
    cluster = Cluster(directory, "depot", {"cluster.shards": 3, **bench.settings})
    try:
        cluster.start()
        crema.wait_until(lambda: spread(cluster), 30, "each node leads a shard")
        door = cluster.nodes["n1"]

        def orders(shards, connections):
            def run(number, seconds):
                result = load(door.port, "reserve", shards, seed=number, connections=connections, seconds=seconds)
                crema.books_balance(door)
                return result
            return run
        busy, quiet = (measure_in_turn(bench, f"crossing, {n} connections", orders(1, n), orders(3, n)) for n in (100, 1))
    finally:
        cluster.end()
        shutil.rmtree(directory, ignore_errors=True)
    return RowResult("crossing", [
        Metric("orders in three shards / in one", "", ratios(busy), at_least(0.5)),
        Metric("orders in three shards", "/s", [three.per_second for _, three in busy]),
        Metric("p50 of a single customer in three shards / in one", "", [three.p50_ms / one.p50_ms for one, three in quiet], at_most(2.5)),
        Metric("p50 of a single customer in three shards", "ms", [three.p50_ms for _, three in quiet]),
    ])
