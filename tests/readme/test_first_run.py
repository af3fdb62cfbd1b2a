"""The first ./run.sh serves the cafeteria before the rest of the program is built."""

import contextlib
import os
import subprocess

import pytest

from checkout import Checkout
from crema import BINARY, wait_until

# Builds crema-cafeteria at once, and crema when the test has opened the gate.
BUILD = """#!/bin/sh
cd "$(dirname "$0")/../build/release"
[ "$2" = crema-cafeteria ] || until [ -e ../../gate ]; do sleep 0.05; done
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
    wait_until(lambda: "The background build is complete." in fresh.said(), what="the end of the build")

    fresh.type("./run.sh", "")
    assert served_by(fresh) == "crema"
    fresh.type("curl http://127.0.0.1:8080/orders/1", '{…"status":"Ordered",…}')


@pytest.mark.parametrize("arguments", ["hotel", "--set kafka.compression=gzip"])
def test_what_the_cafeteria_lacks_waits_for_the_complete_program(fresh, arguments):
    (fresh.directory / "gate").touch()
    fresh.type(f"./run.sh {arguments}", "")
    assert served_by(fresh) == "crema"
