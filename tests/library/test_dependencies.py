"""A program may have its own version of a library that Crema uses, unless docs/how-to/use-the-library.md lists it as shared."""

import contextlib
import re

import pytest
import requests

from crema import BINARY, DEADLINE_S, REPOSITORY
from installation import run
from terminal import Terminal

pytestmark = pytest.mark.builds

OWN_SPDLOG = """
#include <spdlog/spdlog.h>
static const bool logged = (spdlog::info("own spdlog {}.{}", SPDLOG_VER_MAJOR, SPDLOG_VER_MINOR), true);
"""
OWN_RUST = """
#[no_mangle]
pub extern "C" fn catch_a_panic() {
    println!("caught: {}", std::panic::catch_unwind(|| panic!()).is_err());
}
"""
CALLS_RUST = """
extern "C" void catch_a_panic();
static const bool called = (catch_a_panic(), true);
"""


@pytest.fixture(scope="module")
def serving(installed, tmp_path_factory):
    """Builds the program of `crema new` with one more source file and more lines of CMake. Yields the terminal in which it took an order."""
    repository = tmp_path_factory.mktemp("dependencies") / "tickets"
    run(BINARY, "new", repository)
    lists = (repository / "CMakeLists.txt").read_text()

    @contextlib.contextmanager
    def serve(source, cmake):
        (repository / "own.cpp").write_text(source)
        (repository / "CMakeLists.txt").write_text(f"{lists}add_library(own OBJECT own.cpp)\ntarget_link_libraries(tickets PRIVATE own)\n{cmake}\n")
        run("cmake", "-B", "build", "-G", "Ninja", "-DCMAKE_CXX_FLAGS_RELEASE=-O0", cwd=repository, env=installed[1])
        run("ninja", "-C", "build", "-j1", "tickets", cwd=repository, env=installed[1])
        with contextlib.closing(Terminal(repository)) as terminal:
            terminal.type("build/tickets serve", '…"level":"info"…')
            assert requests.post(f"http://{terminal.address}/orders", json={"customer": "Ann"}, timeout=DEADLINE_S).status_code == 201
            yield terminal

    return serve


def test_a_program_has_its_own_spdlog_and_fmt(serving):
    headers = next(REPOSITORY.glob("build/tools/python/lib/python3*/site-packages/tokenspeed_spdlog/include"), None)
    assert headers, "run tests/tools/install.sh"
    with serving(OWN_SPDLOG, f'target_include_directories(own PRIVATE "{headers}")') as terminal:
        assert "own spdlog 1.17" in terminal.said()


@pytest.mark.parametrize("linker", ("bfd", "mold"))
@pytest.mark.parametrize("lto", ("fat", "off"))
def test_a_program_has_its_own_rust_library(serving, tmp_path, lto, linker):
    rustc = run(REPOSITORY / "tools/find-rust.sh").strip() + "/rustc"  # the same compiler gives the same symbol names
    library = tmp_path / "libown.a"
    run(rustc, "--crate-type=staticlib", f"-Clto={lto}", "-o", library, "-", input=OWN_RUST)
    # Last on the command line, so that the linker would prefer Crema's definitions.
    with serving(CALLS_RUST, f'set(CMAKE_CXX_STANDARD_LIBRARIES "{library} -fuse-ld={linker}")') as terminal:
        assert "caught: true" in terminal.said()


@pytest.fixture(scope="module")
def symbols(installed):
    """(binding, name) of everything that the installed libraries define."""
    table = run("readelf", "--syms", "--wide", *(installed[0] / "lib/crema").glob("*.a"))
    return set(re.findall(r" (LOCAL|GLOBAL|WEAK|UNIQUE) +\w+ +\d+ (\S+)", table))


def test_the_documentation_lists_each_foreign_namespace(symbols):
    section = (REPOSITORY / "docs/how-to/use-the-library.md").read_text().split("## Dependencies\n")[1].split("\n## ")[0]
    nested_names = (re.match(r"_ZNK?(\d+)(.*)", name) for binding, name in symbols if binding != "LOCAL")
    namespaces = {found[2][:int(found[1])] for found in nested_names if found}
    assert "crema" in namespaces
    assert {name for name in namespaces if not name.startswith(("crema", "__")) and f"`{name}`" not in section} == set()


def test_rust_functions_are_local_but_keep_their_names_for_stack_traces(symbols):
    for part in ("RawNode", "rust_alloc", "rust_panic", "rust_eh_personality"):
        assert {binding for binding, name in symbols if part in name} == {"LOCAL"}, part
