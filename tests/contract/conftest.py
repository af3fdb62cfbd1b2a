import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))

from fixtures import make_node, node, paying_node, phone, rng, sandbox, small_disk  # noqa: E402, F401


def pytest_addoption(parser):
    parser.addoption("--cluster", choices=["steady", "restarting"],
                     help="the contract of three nodes behind one address, while they run or while one after the other is restarted")


    parser.addoption("--shards", type=int, default=1, help="of the cluster's data")
    parser.addoption("--replicas", type=int, default=0, help="of each shard; with fewer than 3, each node has to ask others for some")


def pytest_collection_modifyitems(config, items):
    """With --cluster, runs the same contract against a cluster, except for tests that depend on a single process."""
    if config.getoption("--cluster"):
        not_for = ["one_process"] + ["one_shard"] * (config.getoption("--shards") > 1)
        kept = [i for i in items if "node" in i.fixturenames and "make_node" not in i.fixturenames and not any(map(i.get_closest_marker, not_for))]
        config.hook.pytest_deselected(items=[i for i in items if i not in kept])
        items[:] = kept


def pytest_configure(config):
    config.addinivalue_line("markers", "one_shard: with several, docs/cluster.md says what differs, or there is no number 1")
    config.addinivalue_line("markers", "one_process: what it looks at is one node's own, as its metrics are")
