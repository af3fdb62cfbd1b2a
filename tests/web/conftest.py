import pathlib
import sys

REPOSITORY = pathlib.Path(__file__).resolve().parents[2]
sys.path[:0] = [str(REPOSITORY / "tests" / "support"), *map(str, REPOSITORY.glob("behaviors/*/tests"))]

from fixtures import make_node, node, paying_node, phone, rng, sandbox  # noqa: E402, F401
from page_fixtures import browser, check_accessibility, visit  # noqa: E402, F401
