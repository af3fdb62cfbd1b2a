import pathlib
import sys

import pytest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))

import crema  # noqa: E402
import installation  # noqa: E402


def pytest_configure(config):
    config.addinivalue_line("markers", "builds: compiles a user's code; ./test.sh --all")
    config.addinivalue_line("markers", "long: compiles all of Crema, or all examples; ./test.sh --soak")


@pytest.fixture(scope="session")
def installed(tmp_path_factory):
    """The installation prefix, and the environment for using it."""
    prefix = tmp_path_factory.mktemp("installed") / "prefix"
    return prefix, installation.install(prefix)


@pytest.fixture
def repository(tmp_path):
    """The repository that `crema new tickets` creates."""
    assert crema.run("new", tmp_path / "tickets").returncode == 0
    return tmp_path / "tickets"
