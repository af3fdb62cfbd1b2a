"""The payment sandbox on its own."""

import os
import subprocess

from crema import REPOSITORY
from sandbox import Sandbox

SOURCES = REPOSITORY / "tools" / "sandbox"


def test_the_sandbox_passes_its_own_tests():
    for command in (["gofmt", "-d", "."], ["go", "vet", "."], ["go", "test", "-vet=off", "."]):
        done = subprocess.run(command, cwd=SOURCES, env={**os.environ, "CGO_ENABLED": "0"}, capture_output=True, text=True, timeout=200)
        assert done.returncode == 0 and "@@" not in done.stdout, done.stdout + done.stderr


def test_a_sandbox_does_not_outlive_its_owner_for_ever(tmp_path):
    with subprocess.Popen(["cat"], stdin=subprocess.PIPE) as owner, Sandbox(tmp_path, "--owner", owner.pid, "--linger", "200ms") as sandbox:
        assert not sandbox.health()["orphaned"]
        owner.communicate()
        assert sandbox.process.wait(10) == 0
