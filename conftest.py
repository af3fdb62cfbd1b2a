"""Hooks and fixtures for all Python suites."""

import os
import re
import shutil

import _pytest.runner
import pytest

# pytest sets and removes PYTEST_CURRENT_TEST around each test, and has no option to disable that. A fixture's thread that copies the
# environment at that moment (to start a process or send a request) would fail with a KeyError.
_pytest.runner._update_current_test_var = lambda item, when: None


def pytest_addoption(parser):
    parser.addoption("--layout", choices=["process", "cluster", "microservices"], default="process",
                     help="what a test's node is (tests/support/layouts.py); choose the tests with -m every_layout")


def pytest_configure(config):
    config.addinivalue_line("markers", "every_layout: the nightly run repeats it with a cluster with shards, and with microservices")


@pytest.fixture(scope="session")
def layout(request):
    return request.config.getoption("--layout")


def pytest_collection_modifyitems(config, items):
    """Leaves out the nightly tests when test.sh asks for it. A manual run includes them."""
    if not os.environ.get("CREMA_SKIP_NIGHTLY"):
        return
    patterns = [line for line in (config.rootpath / "tests" / "nightly.txt").read_text().splitlines() if line and not line.startswith("#")]
    nightly = [item for item in items if any(re.search(p, f"{os.environ['CREMA_SUITE']} {item.nodeid}") for p in patterns)]
    config.hook.pytest_deselected(items=nightly)
    items[:] = [item for item in items if item not in nightly]


@pytest.fixture
def tmp_path(tmp_path, request):
    """Keeps the files of failed tests only. A killed node uses 100 MB of disk space, and a run has hundreds of them."""
    failed_before = request.session.testsfailed
    yield tmp_path
    if request.session.testsfailed == failed_before:
        shutil.rmtree(tmp_path, ignore_errors=True)


@pytest.fixture(scope="session")
def tmp_path_factory(tmp_path_factory, request):
    yield tmp_path_factory
    if not request.session.testsfailed:
        shutil.rmtree(tmp_path_factory.getbasetemp(), ignore_errors=True)


def pytest_terminal_summary(terminalreporter):
    """test.sh repeats these lines, because ctest hides the output of a suite that passed."""
    for report in terminalreporter.stats.get("skipped", []):
        terminalreporter.write_line(f"Left out: {report.nodeid} ({report.longrepr[2].removeprefix('Skipped: ')})")
