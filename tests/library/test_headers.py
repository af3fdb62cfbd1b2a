"""Each installed header compiles alone, and includes nothing but other public headers and the standard library."""

import subprocess

import pytest

from crema import REPOSITORY

pytestmark = pytest.mark.builds
INCLUDES = [REPOSITORY / "include", *REPOSITORY.glob("modules/*/include")]
HEADERS = sorted(str(path.relative_to(include)) for include in INCLUDES for path in include.rglob("*.hpp"))


def included_by(header, include, *options):
    done = subprocess.run(["c++", "-std=c++20", "-Wall", "-Wextra", "-Wpedantic", "-Werror", f"-I{include}", *options, "-MF", "-", "-x", "c++", "-"],
                          input=f"#include <{header}>\n", capture_output=True, text=True, timeout=120)
    assert done.returncode == 0, done.stderr
    return {word for word in done.stdout.split() if word.startswith("/")}


@pytest.fixture(scope="module")
def foreign_files_of(installed):
    include = installed[0] / "include"
    standard = included_by("bits/stdc++.h", include, "-M")
    return lambda header: {file for file in included_by(header, include, "-M") - standard if not file.startswith(f"{include}/crema/")}


@pytest.mark.parametrize("header", [header for header in HEADERS if header != "crema/caf.hpp"])
def test_a_public_header_needs_only_the_standard_library(foreign_files_of, header):
    assert foreign_files_of(header) == set()


@pytest.mark.parametrize("header", HEADERS)
def test_a_public_header_compiles_alone(installed, header):
    include = installed[0] / "include"
    assert f"{include}/{header}" in included_by(header, include, "-fsyntax-only", "-MD")


def test_a_library_would_be_found(foreign_files_of):
    assert any(file.endswith("/lmdb.h") for file in foreign_files_of("lmdb.h"))


def test_clang_reads_them_too(installed):
    source = "".join(f"#include <{header}>\n" for header in HEADERS)
    done = subprocess.run(["clang++", "-std=c++20", "-Wall", "-Wextra", "-Werror", "-fsyntax-only", f"-I{installed[0] / 'include'}", "-x", "c++", "-"],
                          input=source, capture_output=True, text=True, timeout=300)
    assert done.returncode == 0, done.stderr
