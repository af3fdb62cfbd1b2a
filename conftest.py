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
    parser.addoption("--layout", choices=["process", "shards", "cluster", "microservices"], default="process",
                     help="what a test's node is (tests/support/layouts.py); choose the tests with -m every_layout")


def pytest_configure(config):
    config.addinivalue_line("markers", "every_layout: a seed's scenario, or a behavior that depends on the layout; it is repeated with each --layout")
    config.addinivalue_line("markers", "timed: it is about a deadline or a share of capacity, so it runs alone, with the timeouts of production")


@pytest.fixture(autouse=True)
def production_timeouts(request, monkeypatch):
    """Applies to the nodes that a timed test starts. tests/support/crema.py has the timeouts of all other tests."""
    if request.node.get_closest_marker("timed"):
        monkeypatch.setenv("CREMA_TIMEOUT_FACTOR", "1")


@pytest.fixture(scope="session")
def layout(request):
    return request.config.getoption("--layout")


def pytest_collection_modifyitems(config, items):
    """Under ctest, the timed tests have suites of their own, and test.sh may leave out the nightly tests. A manual run includes both."""
    suite = os.environ.get("CREMA_SUITE")
    if suite is None:
        return
    lines = (config.rootpath / "tests" / "nightly.txt").read_text().splitlines() if os.environ.get("CREMA_SKIP_NIGHTLY") else []
    nightly = [re.compile(line) for line in lines if line and not line.startswith("#")]

    def runs(item):
        is_nightly = any(pattern.search(f"{suite} {item.nodeid}") for pattern in nightly)
        return not is_nightly and bool(item.get_closest_marker("timed")) == suite.startswith("timed:")

    config.hook.pytest_deselected(items=[item for item in items if not runs(item)])
    items[:] = filter(runs, items)


def pytest_sessionfinish(session, exitstatus):
    """All timed tests of a folder may be nightly."""
    if exitstatus == pytest.ExitCode.NO_TESTS_COLLECTED and os.environ.get("CREMA_SUITE", "").startswith("timed:"):
        session.exitstatus = pytest.ExitCode.OK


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
