import functools
import pathlib
import sys

import pytest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))

from fixtures import make_node, node, phone, rng, sandbox, small_disk  # noqa: E402, F401
from people import make_token  # noqa: E402


@pytest.fixture(scope="module")
def secrets(tmp_path_factory):
    return tmp_path_factory.mktemp("secrets")


@pytest.fixture
def token(secrets):
    return functools.partial(make_token, secrets)


@pytest.fixture
def serve(make_node, secrets, token):
    """A factory for nodes that require tokens."""
    token("nobody")  # creates the keys
    return lambda system="cafeteria", **settings: make_node({"security.keysFile": secrets / "tokens.json", **settings}, system=system)


def pytest_addoption(parser):
    parser.addoption("--cluster", choices=["steady", "restarting"],
                     help="run the tests against three nodes behind one address, either steady or during rolling restarts")
    parser.addoption("--microservices", action="store_true", help="run the tests against the gateway of a process for each context")
    parser.addoption("--shards", type=int, default=1, help="number of shards, in the cluster or on the standalone node")
    parser.addoption("--replicas", type=int, default=0, help="replicas per shard; with fewer than 3, nodes forward some requests")


def pytest_collection_modifyitems(config, items):
    """With --cluster, --shards or --microservices, runs the same contract, except for tests that depend on a single process or shard."""
    has_shards = config.getoption("--shards") > 1 or config.getoption("--microservices")
    if config.getoption("--cluster") or has_shards:
        not_for = ["one_process"] + ["one_shard"] * has_shards + ["one_microservice"] * config.getoption("--microservices")
        kept = [i for i in items if "node" in i.fixturenames and "make_node" not in i.fixturenames and not any(map(i.get_closest_marker, not_for))]
        config.hook.pytest_deselected(items=[i for i in items if i not in kept])
        items[:] = kept


def pytest_configure(config):
    config.addinivalue_line("markers", "one_shard: needs a single shard: it expects id 1, or behavior that sharding changes (docs/cluster.md)")
    config.addinivalue_line("markers", "one_microservice: expects behavior that a split changes (docs/microservices.md)")
    config.addinivalue_line("markers", "one_process: checks state that is local to one node, such as metrics")
