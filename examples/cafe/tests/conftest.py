"""Fixtures for the café's HTTP and browser tests, which run the real program."""

import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3] / "tests" / "support"))

from fixtures import database, make_node, node, paying_node, phone, rng, sandbox  # noqa: E402, F401
from page_fixtures import browser, check_accessibility, visit  # noqa: E402, F401


def pytest_addoption(parser):
    parser.addoption("--orders", type=int, default=60, help="the orders of test_whole_day_pages.py, and of each provider in test_proof.py")
