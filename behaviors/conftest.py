"""Fixtures for each system's contract tests and browser tests, which run the real binary."""

import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "tests" / "support"))

from fixtures import make_node, node, phone, rng  # noqa: E402, F401
from page_fixtures import browser, check_accessibility, visit  # noqa: E402, F401
