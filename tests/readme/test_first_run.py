"""The first ./run.sh serves the cafeteria before the rest of the program is built."""

import contextlib
import os
import signal
import subprocess

import pytest

from checkout import Checkout
from crema import BINARY, DEADLINE_S, wait_until

# Builds crema-cafeteria at once, and crema when the test has opened the gate.
BUILD = """#!/bin/sh
cd "$(dirname "$0")/../build/release"
[ "$2" = crema-cafeteria ] || {{ touch ../../building; until [ -e ../../gate ]; do sleep 0.05; done; }}
[ ! -e ../../error ] || exit 1
ln -sf "{programs}/$2" "$2"
"""


@pytest.fixture
def fresh(tmp_path):
    with contextlib.closing(Checkout(tmp_path)) as checkout:
        (tmp_path / "build/release/crema").unlink()
        (tmp_path / "tools/build.sh").write_text(BUILD.format(programs=BINARY.resolve().parent))
        checkout.type("PATH=$PWD/build/release:$PATH", "")
        yield checkout


def served_by(checkout):
    return os.path.basename(os.readlink(f"/proc/{checkout.nodes[-1].pid}/exe"))


def test_the_node_and_its_commands_work_while_the_rest_is_built(fresh):
    fresh.type("./run.sh", "")
    assert served_by(fresh) == "crema-cafeteria"
    fresh.type("crema fault add payment --kind crash --count 1", "Fault 1 is active…")
    fresh.type("curl http://127.0.0.1:8080/orders --json @docs/order.json", '{…"status":"Ordered",…}')
    fresh.type("crema trace order/1 | grep -o restarted", "restarted")

    with subprocess.Popen(["crema", "drill", "--help"], env=fresh.environment, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as drill:
        first_line = drill.stdout.readline()
        (fresh.directory / "gate").touch()
        assert "needs the complete program" in first_line and "breaker" in drill.stdout.read()
    fresh.await_output("The background build is complete.")

    fresh.type("./run.sh", "")
    assert served_by(fresh) == "crema"
    fresh.type("curl http://127.0.0.1:8080/orders/1", '{…"status":"Ordered",…}')


def group_has_ended(process):
    try:
        os.killpg(process.pid, 0)
    except ProcessLookupError:
        return True
    return False


def test_an_interrupted_build_has_not_failed(fresh):
    fresh.type("./run.sh", "")
    wait_until((fresh.directory / "building").exists, "the background build")
    os.killpg(fresh.nodes[-1].pid, signal.SIGINT)
    assert fresh.nodes[-1].wait(DEADLINE_S) == 0
    wait_until(lambda: group_has_ended(fresh.nodes[-1]), "the end of the build")
    assert "background build" not in fresh.said()


def test_a_failed_build_is_reported(fresh):
    fresh.type("./run.sh", "")
    (fresh.directory / "error").touch()
    (fresh.directory / "gate").touch()
    fresh.await_output("The background build has failed.")


@pytest.mark.parametrize("arguments", ["hotel", "--set kafka.compression=gzip"])
def test_what_the_cafeteria_lacks_waits_for_the_complete_program(fresh, arguments):
    (fresh.directory / "gate").touch()
    fresh.type(f"./run.sh {arguments}", "")
    assert served_by(fresh) == "crema"
