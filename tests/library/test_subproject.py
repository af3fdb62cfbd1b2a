"""Crema as a subproject, following docs/how-to/use-the-library.md. The parent project is created by `crema new`."""

import json
import os
import re

import pytest
import requests

import extract
import installation
from crema import BINARY, DEADLINE_S, REPOSITORY
from installation import run
from terminal import Terminal

WAYS = ("FetchContent", "add_subdirectory")
LINES = [block.text for block in extract.blocks((REPOSITORY / "docs/how-to/use-the-library.md").read_text(encoding="utf-8")) if block.language == "cmake"]
# Target names that Crema's own build also uses.
OWN_TARGETS = "".join(f"add_custom_target({name})\n" for name in ("core", "storage", "http", "config", "pages", "check", "bench", "crema"))
# The parent's own versions of libraries that Crema also uses. Crema must not be compiled with them.
OWN_TARGETS += "add_library(own INTERFACE)\ntarget_compile_definitions(own INTERFACE OWN_LIBRARY)\n"
OWN_TARGETS += "".join(f"add_library({name}::{name} ALIAS own)\n" for name in ("spdlog", "fmt", "CLI11"))


def depend_by(way, repository):
    """Returns the environment to build in."""
    lists = repository / "CMakeLists.txt"
    lists.write_text(re.sub(r"find_package\(Crema.*\n", OWN_TARGETS + next(lines for lines in LINES if way in lines), lists.read_text()))
    archive = repository / "crema-source.tar.gz"
    run(REPOSITORY / "tools/pack-source.sh", BINARY.parent, archive)
    if way == "FetchContent":
        return installation.without(("node", "npm"), repository.parent / "bin")
    run("tar", "--extract", "--file", archive, "--exclude=crema/web/generic", cwd=repository)  # like a Git checkout
    return dict(os.environ)


def sources_of(directory):
    return {path: path.stat().st_mtime_ns for path in directory.rglob("*")}


@pytest.mark.builds
@pytest.mark.parametrize("way", WAYS)
def test_a_subproject_leaves_the_users_build_alone(repository, way):
    environment = depend_by(way, repository)
    before = sources_of(repository / "crema")
    build = repository / "build"
    run("cmake", "-B", build, "-G", "Ninja", "-DCMAKE_EXPORT_COMPILE_COMMANDS=ON", cwd=repository, env=environment)
    assert sources_of(repository / "crema") == before

    steps = run("ninja", "-C", build, "-t", "commands", "all")
    assert not re.search(r"-Werror |behaviors/|ccache|OWN_LIBRARY", steps)
    assert ("build.mjs" in steps) == (way == "add_subdirectory")
    assert re.search(r"--target-dir (\S+)", steps)[1].startswith(f"{build}/")
    assert "Total Tests: 1\n" in run("ctest", "--test-dir", build, "--show-only")
    run("cmake", "--install", build, "--prefix", repository / "installed")
    assert not (repository / "installed").exists()

    main = next(unit["command"] for unit in json.loads((build / "compile_commands.json").read_text()) if unit["file"] == str(repository / "main.cpp"))
    flags = {word for word in main.split() if word.startswith("-") and not re.fullmatch(r"-I.*/(src|include)", word)}
    assert flags == {"-O3", "-DNDEBUG", "-std=gnu++20", "-o", "-c"}
    run("sh", "-c", f"{main} -fsyntax-only", cwd=build)


@pytest.mark.long
def test_a_checkout_builds_its_pages_outside_its_sources(repository):
    """A checkout must build the pages, which the source archive already contains. The C++ code is the same, so only the next test compiles it."""
    environment = depend_by("add_subdirectory", repository)
    before = sources_of(repository / "crema")
    run("cmake", "-B", "build", "-G", "Ninja", cwd=repository, env=environment)
    run("cmake", "--build", "build", "--target", "crema_pages", cwd=repository, env=environment, timeout=1700)
    assert sources_of(repository / "crema") == before


@pytest.mark.long
def test_a_subproject_builds_passes_its_tests_and_serves(repository):
    environment = depend_by("FetchContent", repository)
    run("cmake", "-B", "build", "-G", "Unix Makefiles", "-DCMAKE_CXX_FLAGS_RELEASE=-O0", cwd=repository, env=environment)
    fetched = repository / "build/_deps/crema-src"
    before = sources_of(fetched)
    run("cmake", "--build", "build", "--parallel", str(os.cpu_count()), cwd=repository, env=environment, timeout=1700)
    run("ctest", "--test-dir", "build", "--output-on-failure", cwd=repository)
    assert before and sources_of(fetched) == before
    terminal = Terminal(repository)
    try:
        terminal.type("build/tickets serve", "")
        assert requests.post(f"http://{terminal.address}/orders", json={"customer": "Ann"}, timeout=DEADLINE_S).status_code == 201
        assert 'data-system="tickets"' in requests.get(f"http://{terminal.address}/ui/", timeout=DEADLINE_S).text
    finally:
        terminal.close()
