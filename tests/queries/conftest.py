import pathlib
import sys

import pytest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))

from crema import BINARY
from layouts import in_layout


@pytest.fixture
def start(tmp_path):
    """A factory for running systems of the program in trade.hpp."""
    nodes = []

    def make(layout="process", settings=None):
        program = BINARY.parent / "tests" / "trade"
        nodes.append(in_layout(layout)(tmp_path, settings, system="trade", binary=program))
        return nodes[-1].start()

    yield make
    for node in nodes:
        node.kill9()
