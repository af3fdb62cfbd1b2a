"""README.md as its reader types it (tests/support/terminal.py)."""

import pytest

from crema import BINARY, REPOSITORY
from terminal import Terminal, typed_in

README = REPOSITORY / "README.md"


@pytest.fixture
def terminal(tmp_path):
    run = tmp_path / "run.sh"  # what it comes to, once everything is built
    run.write_text(f"#!/bin/sh\nexec {BINARY.resolve()} serve\n")
    run.chmod(0o755)
    made = Terminal(tmp_path)
    yield made
    made.close()


def test_what_is_typed_prints_what_is_shown(terminal):
    typed = typed_in(README.read_text(encoding="utf-8"))
    assert len(typed) > 8
    terminal.type("./run.sh", "")
    for command, shown in typed:
        terminal.type(command, shown)
