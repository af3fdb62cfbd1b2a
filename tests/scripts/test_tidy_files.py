"""When tools/lint.sh runs clang-tidy again on a unit that has passed."""

import importlib.util
import subprocess

import pytest

from crema import REPOSITORY

CLEAN = "struct price {\n  explicit price(int);\n};\n"
IMPLICIT = CLEAN.replace("explicit ", "")


def settings(check):
    return f"Checks: '-*,{check}'\nWarningsAsErrors: '*'\n"


@pytest.fixture
def passes(tmp_path, monkeypatch):
    spec = importlib.util.spec_from_file_location("tidy_files", REPOSITORY / "tools/lint/tidy_files.py")
    tidy = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(tidy)
    monkeypatch.setattr(tidy, "SOURCE", tmp_path)
    monkeypatch.setattr(tidy, "PASSED", tmp_path / "passed")
    (tmp_path / ".clang-tidy").write_text(settings("google-explicit-constructor"))
    file = tmp_path / "price.cpp"

    def check(text, *flags):
        file.write_text(text)
        return tidy.check(tidy.Unit(file, flags), [file], tmp_path / "UnifiedSource.cpp")

    return check


def test_a_unit_that_has_passed_is_not_checked_again(passes, monkeypatch):
    assert passes(CLEAN)
    commands, run = [], subprocess.run
    monkeypatch.setattr(subprocess, "run", lambda command, **options: commands.append(command[:2]) or run(command, **options))
    assert passes(CLEAN)
    assert ["clang-tidy", "--quiet"] not in commands
    assert passes(CLEAN + "\n")
    assert ["clang-tidy", "--quiet"] in commands


def test_a_new_finding_fails_every_run(passes):
    assert passes(CLEAN)
    assert not passes(IMPLICIT)
    assert not passes(IMPLICIT)


def test_a_changed_header_is_an_input(passes, tmp_path):
    text = '#include "keyword.hpp"\n' + CLEAN.replace("explicit", "KEYWORD")
    (tmp_path / "keyword.hpp").write_text("#define KEYWORD explicit\n")
    assert passes(text)
    (tmp_path / "keyword.hpp").write_text("#define KEYWORD\n")
    assert not passes(text)


def test_the_flags_are_inputs(passes):
    text = CLEAN.replace("explicit", "KEYWORD")
    assert passes(text, "-DKEYWORD=explicit")
    assert not passes(text, "-DKEYWORD=")


def test_the_list_of_checks_is_an_input(passes, tmp_path):
    (tmp_path / ".clang-tidy").write_text(settings("modernize-use-override"))
    assert passes(IMPLICIT)
    (tmp_path / ".clang-tidy").write_text(settings("google-explicit-constructor"))
    assert not passes(IMPLICIT)
