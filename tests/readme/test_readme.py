"""Runs the commands in README.md (tests/support/terminal.py)."""

import contextlib

import pytest
import requests

import sandbox
from crema import BINARY, REPOSITORY
from terminal import Terminal, typed_in

README = REPOSITORY / "README.md"


@pytest.fixture
def terminal(tmp_path):
    sandbox.program()  # built before a node's start is timed
    made = Terminal(tmp_path)
    provider = made.environment["CREMA_SANDBOX_LISTEN"] = made.here("127.0.0.1:8090")
    run = tmp_path / "run.sh"  # the equivalent of `./run.sh --payments NAME` after the build
    run.write_text(f'#!/bin/sh\nexec {REPOSITORY}/tools/with-payments.sh "$2" data http://{made.address} -- {BINARY.resolve()} serve\n')
    run.chmod(0o755)
    yield made
    made.close()
    with contextlib.suppress(requests.ConnectionError):
        requests.post(f"http://{provider}/sandbox/stop", timeout=10)


def test_what_is_typed_prints_what_is_shown(terminal):
    typed = typed_in(README.read_text(encoding="utf-8"))
    assert len(typed) > 8
    for command, shown in typed:
        terminal.type(command, shown)
