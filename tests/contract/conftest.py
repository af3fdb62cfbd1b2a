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
