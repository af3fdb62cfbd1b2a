"""The throughput of a cluster compared with one node. Each node is limited to a share of one core, to simulate a small machine."""

import contextlib
import functools
import os
import pathlib
import tempfile

import crema
from cluster import Cluster
from suite.figures import MeasuredWrongly, Metric, RowResult, at_least
from suite.load import Wrk, faultless
from suite.pairs import measure_in_turn
from suite.servers import node

SHARES = {3: 0.33, 6: 0.2}  # share of a core, by number of nodes; on two cores, the load tool needs the rest
LOADS = {"orders": ["post"], "reads": ["get", 500]}
GOALS = {"orders": {3: 1.6, 6: 3}, "reads": {3: 2.4, 6: 4.5}}
PERIOD_US = 10_000
GROUPS = pathlib.Path("/sys/fs/cgroup")


def on_one_core(number):
    """A command prefix that pins a node to one core. With only a quota, its threads would run in parallel, unlike on a small machine."""
    cores = sorted(os.sched_getaffinity(0))
    return ["taskset", "--cpu-list", str(cores[number % len(cores)])]


@contextlib.contextmanager
def held(nodes, share):
    """Limits each node to this share of a core."""
    made = []
    try:
        for number, one in enumerate(nodes):
            controller = GROUPS / "cpu" if (GROUPS / "cpu").is_dir() else GROUPS
            group = controller / f"crema-bench-{number}"
            group.mkdir(exist_ok=True)
            made.append(group)
            if (group / "cpu.max").exists():
                (group / "cpu.max").write_text(f"{int(share * PERIOD_US)} {PERIOD_US}")
            else:
                (group / "cpu.cfs_period_us").write_text(str(PERIOD_US))
                (group / "cpu.cfs_quota_us").write_text(str(int(share * PERIOD_US)))
            (group / "cgroup.procs").write_text(str(one.process.pid))
        yield
    except OSError as error:
        raise MeasuredWrongly(f"the nodes cannot be limited to a share of a core, which requires root and cgroups: {error}") from error
    finally:
        for group in made:
            for pid in (group / "cgroup.procs").read_text().split():
                (group.parent / "cgroup.procs").write_text(pid)
            group.rmdir()


def spread(cluster):
    """Whether each shard has a different leader."""
    shards = (cluster.status(cluster.nodes["n1"]) or {}).get("shards", [])
    return len({shard.get("leader") for shard in shards} - {None, ""}) == len(cluster.nodes)


def all_at_once(ports, what, seed, seconds):
    """Orders or rows per second, summed over all ports."""
    loads = [Wrk(port, *what, seed=seed + i, connections=200, seconds=seconds) for i, port in enumerate(ports)]
    results = [load.result() for load in loads]
    for result in results:
        faultless(result)
    return sum(result.per_second for result in results)


@contextlib.contextmanager
def sharded_cluster(bench, count, binary, prefix_of=lambda number: ()):
    """A cluster of `count` nodes and `count` shards, with three replicas per shard."""
    with tempfile.TemporaryDirectory(dir=bench.directory) as directory:
        settings = {**bench.settings, "cluster.shards": count, "cluster.replicas": 3}
        cluster = Cluster(directory, settings=settings, names=[f"n{i + 1}" for i in range(count)])
        for number, one in enumerate(cluster.nodes.values()):
            one.binary, one.prefix = binary, prefix_of(number)
        try:
            cluster.start()
            crema.wait_until(lambda: spread(cluster), 30, "each node leads a shard")
            yield cluster
        finally:
            cluster.end()


def measure_with(bench, count, share):
    """Returns {workload: per round, [rate of a standalone node, of the cluster, and of the --before cluster]}."""
    with contextlib.ExitStack() as running:
        sides = [[running.enter_context(node(bench.directory / "alone", bench.settings, make=functools.partial(crema.Node, prefix=on_one_core(0))))]]
        for binary in filter(None, (crema.BINARY, bench.before)):
            sides.append(running.enter_context(sharded_cluster(bench, count, binary, on_one_core)).running())
        doors = [[one.port for one in side] for side in sides]
        for ports in doors:
            all_at_once(ports[:1], ["post"], 1, 2)  # some rows to read

        def load(ports, what):
            return lambda n, seconds: all_at_once(ports, what, 10 * n, seconds)
        with held([one for side in sides for one in side], share):
            return {name: measure_in_turn(bench, f"scale, {name} of {count}", *(load(ports, what) for ports in doors)) for name, what in LOADS.items()}


def measure(bench):
    metrics = []
    for count, share in SHARES.items():
        for what, rounds in measure_with(bench, count, share).items():
            name = f"{what} of {count} nodes"
            metrics.append(Metric(f"{name} / standalone", "", [many / one for one, many, *_ in rounds], at_least(GOALS[what][count])))
            metrics.append(Metric(name, "/s", [many for _, many, *_ in rounds]))
            if bench.before:
                metrics.append(Metric(f"{name} / before", "", [many / then for _, many, then in rounds], at_least(1)))
    return RowResult("scale", metrics, detail={what: list(goals.items()) for what, goals in GOALS.items()})
