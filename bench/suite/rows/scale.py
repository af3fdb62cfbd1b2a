"""Does a cluster carry more than one of its nodes? Each is held to a share of one core, as if it had a small machine of its own."""

import contextlib
import functools
import os
import pathlib
import shutil

import crema
from cluster import Cluster
from suite.figures import MeasuredWrongly, Metric, RowResult, at_least
from suite.load import Wrk, faultless
from suite.pairs import measure_in_turn
from suite.servers import node

SHARES = {3: 0.33, 6: 0.2}  # of a core, by the number of nodes: on two cores, the load tool needs what is left
LOADS = {"orders": ["post"], "reads": ["get", 500]}
GOALS = {"orders": {3: 1.6, 6: 3}, "reads": {3: 2.4, 6: 4.5}}
PERIOD_US = 10_000
GROUPS = pathlib.Path("/sys/fs/cgroup")


def on_one_core(number):
    """What a node's command begins with. A quota alone would let its threads run side by side, which no small machine does."""
    cores = sorted(os.sched_getaffinity(0))
    return ["taskset", "--cpu-list", str(cores[number % len(cores)])]


@contextlib.contextmanager
def held(nodes, share):
    """Each to this share of a core."""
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
        raise MeasuredWrongly(f"the nodes cannot be held to a share of a core, which takes root and cgroups: {error}") from error
    finally:
        for group in made:
            for pid in (group / "cgroup.procs").read_text().split():
                (group.parent / "cgroup.procs").write_text(pid)
            group.rmdir()


def spread(cluster):
    """Each shard is led by another node."""
    shards = (cluster.status(cluster.nodes["n1"]) or {}).get("shards", [])
    return len({shard.get("leader") for shard in shards} - {None, ""}) == len(cluster.nodes)


def all_at_once(ports, what, seed, seconds):
    """Orders or rows a second, over all doors."""
    loads = [Wrk(port, *what, seed=seed + i, connections=200, seconds=seconds) for i, port in enumerate(ports)]
    results = [load.result() for load in loads]
    for result in results:
        faultless(result)
    return sum(result.per_second for result in results)


def measure_with(bench, count, share):
    """{what: [ratio of each round]}"""
    directory = bench.directory / "scale"
    shutil.rmtree(directory, ignore_errors=True)
    settings = {**bench.settings, "cluster.shards": count, "cluster.replicas": 3}
    cluster = Cluster(directory, settings=settings, names=[f"n{i + 1}" for i in range(count)])
    for number, one in enumerate(cluster.nodes.values()):
        one.prefix = on_one_core(number)
    try:
        with node(bench.directory / "alone", bench.settings, make=functools.partial(crema.Node, prefix=on_one_core(0))) as alone:
            cluster.start()
            crema.wait_until(lambda: spread(cluster), 30, "each node leads a shard")
            ports = [one.port for one in cluster.nodes.values()]
            for door in (alone.port, ports[0]):
                all_at_once([door], ["post"], 1, 2)  # some rows to read
            with held([alone, *cluster.nodes.values()], share):
                return {name: [many / one for one, many in measure_in_turn(
                    bench, f"scale, {name} of {count}", lambda n, s, what=what: all_at_once([alone.port], what, 10 * n, s),
                    lambda n, s, what=what: all_at_once(ports, what, 10 * n, s))] for name, what in LOADS.items()}
    finally:
        cluster.end()
        shutil.rmtree(directory, ignore_errors=True)


def measure(bench):
    metrics = []
    for count, share in SHARES.items():
        for what, ratios in measure_with(bench, count, share).items():
            metrics.append(Metric(f"{what} of {count} nodes / one alone", "", ratios, at_least(GOALS[what][count])))
    return RowResult("scale", metrics, detail={what: list(goals.items()) for what, goals in GOALS.items()})
