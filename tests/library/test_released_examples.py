"""The examples of version 0.1 work with this release, after the upgrade steps of the changelog (docs/reference/compatibility.md)."""

import pathlib

import pytest

from changelog import upgrade_steps
from crema import REPOSITORY
from installation import run

RELEASE_COMMIT = "2bdc6b8448b3aa6a46b371b1df57d035a2644eca"
EXAMPLES = ["bank", "cafe", "scanner", "subscriptions", "tickets", "tpcc"]
PATCHES = sorted((pathlib.Path(__file__).parent / "upgrades").glob("*.patch"))


def test_each_patch_is_an_upgrade_step_of_the_changelog():
    steps = upgrade_steps(since="0.1")
    first_lines = {patch.name: patch.read_text().partition("\n")[0] for patch in PATCHES}
    assert [name for name, line in first_lines.items() if not line or line not in steps] == []


@pytest.fixture(scope="module")
def examples(tmp_path_factory):
    directory = tmp_path_factory.mktemp("released")
    run("git", "archive", "--output", directory / "examples.tar", RELEASE_COMMIT, "examples", cwd=REPOSITORY)
    run("tar", "-xf", "examples.tar", cwd=directory)
    for patch in PATCHES:
        run("git", "apply", patch, cwd=directory)
    return directory / "examples"


@pytest.mark.long
@pytest.mark.parametrize("name", EXAMPLES)
def test_an_example_builds_and_passes_its_tests(installed, examples, name):
    project = examples / name
    # The installation is named by Crema_DIR, because its bin/ hides Node.js, which the pages of the café need.
    options = [f"-DCrema_DIR={installed[0]}/lib/cmake/Crema", "-DCMAKE_CXX_FLAGS_RELEASE=-O0", "-DCMAKE_EXE_LINKER_FLAGS=-fuse-ld=mold"]
    run("cmake", "-B", "build", "-G", "Ninja", *options, cwd=project)
    run("cmake", "--build", "build", "--parallel", "2", cwd=project, timeout=1200)
    run("ctest", "--test-dir", "build", "--output-on-failure", "--no-tests=error", cwd=project, timeout=1200)
