import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3] / "tests" / "support"))

from fixtures import database, make_node, rng  # noqa: E402, F401
