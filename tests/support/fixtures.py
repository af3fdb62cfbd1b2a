"""Fixtures shared by all Python suites: nodes that are cleaned up after the test.

A test file sets `SYSTEM = "hotel"` to serve a system other than the cafeteria.
"""

import subprocess

import pytest

from crema import Node, make_random
from layouts import in_layout
from postgresql import PROGRAMS, Database
from sandbox import Sandbox

# A new node fills two log segments with zeros. At the default size, that is a large part of a short test.
Node.base_settings["data.logSegmentBytes"] = 2 << 20


@pytest.fixture
def rng():
    return make_random()


@pytest.fixture
def phone(rng):
    """A phone number that no other test uses."""
    return f"010{rng.randrange(10**8):08d}"


def system_of(request):
    return getattr(request.module, "SYSTEM", "cafeteria")


@pytest.fixture
def make_node(tmp_path, request, layout):
    """A factory for running nodes. Each has its own directory unless one is given."""
    nodes = []

    def make(settings=None, name=None, started=True, **options):
        options.setdefault("system", system_of(request))
        directory = tmp_path / (name or f"node{len(nodes)}")
        directory.mkdir(exist_ok=True)
        node = in_layout(layout)(directory, settings, **options)
        nodes.append(node)
        return node.start() if started else node

    yield make
    for node in nodes:
        node.kill9()


@pytest.fixture
def sandbox(tmp_path):
    """The stand-in for payment providers and KakaoTalk. It records its requests."""
    with Sandbox(tmp_path / "sandbox", "--record") as started:
        yield started


@pytest.fixture
def paying_node(make_node, sandbox):
    """A factory for running cafés whose orders are paid at the sandbox, through "stripe" or "toss"."""
    def make(provider, settings=None, **options):
        node = make_node({**sandbox.settings(provider), **(settings or {})}, started=False, system="cafe", **options)
        sandbox.send_webhooks_to(provider, node)
        return node.start()

    return make


@pytest.fixture
def database():
    if PROGRAMS is None:
        pytest.skip("Debian's package postgresql is not installed.")
    server = Database()
    yield server
    server.end()


@pytest.fixture
def small_disk(tmp_path):
    """The mount point of a 48 MiB file system."""
    path = tmp_path / "disk"
    path.mkdir()
    if subprocess.run(["mount", "-t", "tmpfs", "-o", "size=48m", "none", path], capture_output=True).returncode != 0:
        pytest.skip("only root can mount the disk that this test fills")
    yield path
    subprocess.run(["umount", "--lazy", path], check=True)


@pytest.fixture(scope="module")
def node(tmp_path_factory, request, layout):
    """One node with default settings for all tests of a file."""
    shared = in_layout(layout)(tmp_path_factory.mktemp("node"), system=system_of(request)).start()
    yield shared
    if shared.process is not None:
        shared.kill9() if shared.peers else shared.stop()
