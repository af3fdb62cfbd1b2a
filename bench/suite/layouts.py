"""The cafeteria as a sharded cluster and as microservices. `settings_of_node` is called once for each node."""

import contextlib
import tempfile

import crema
from cluster import Cluster
from microservices import Microservices
from suite.servers import node

LAYOUTS = ("one process", "24 shards", "microservices")


def spread(cluster):
    """Whether each shard is led by its preferred node."""
    shards = (cluster.status(cluster.nodes["n1"]) or {}).get("shards", [])
    names = sorted(cluster.nodes)
    return shards and all(shard.get("leader") == names[number % len(names)] for number, shard in enumerate(shards))


@contextlib.contextmanager
def started(bench, make, binary, settings_of_node):
    with tempfile.TemporaryDirectory(dir=bench.directory) as directory:
        system = make(directory)
        for one in system.nodes.values():
            one.binary = binary
            one.settings.update(settings_of_node())
        try:
            system.start()
            yield system
        finally:
            system.end()


@contextlib.contextmanager
def sharded_cluster(bench, count, binary, shards=None, settings_of_node=dict):
    """A cluster of `count` nodes, with three replicas per shard. By default, it has as many shards as nodes."""
    settings, names = {**bench.settings, "cluster.shards": shards or count, "cluster.replicas": 3}, [f"n{i + 1}" for i in range(count)]
    with started(bench, lambda directory: Cluster(directory, settings=settings, names=names), binary, settings_of_node) as cluster:
        crema.wait_until(lambda: spread(cluster), "the leaders are balanced", pause_s=0.2)
        yield cluster


def split(bench, binary=crema.BINARY, settings_of_node=dict, **options):
    return started(bench, lambda directory: Microservices(directory, settings=bench.settings, **options), binary, settings_of_node)


@contextlib.contextmanager
def nodes_of(layout, bench, settings_of_node=dict):
    """One of LAYOUTS. The first node takes the requests."""
    if layout == "one process":
        with node(bench.directory / "whole", {**bench.settings, **settings_of_node()}) as whole:
            yield [whole]
    else:
        is_split = layout == "microservices"
        with split(bench, crema.BINARY, settings_of_node) if is_split else sharded_cluster(bench, 3, crema.BINARY, 24, settings_of_node) as system:
            yield system.running()
