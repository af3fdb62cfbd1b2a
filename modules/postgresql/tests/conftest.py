import pathlib
import sys

import pytest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3] / "tests" / "support"))

from fixtures import make_node, rng  # noqa: E402, F401
from postgresql import PROGRAMS, Database  # noqa: E402


@pytest.fixture
def database():
    if PROGRAMS is None:
        pytest.skip("Debian's package postgresql is not installed.")
    server = Database()
    yield server
    server.end()
