"""Installs the build of CREMA_BIN as a user would, in an environment without a working Node.js or Rust."""

import os
import shutil
import subprocess

from crema import BINARY

NOT_NEEDED = ("node", "npm", "npx", "cargo", "rustc", "protoc")


def run(*command, **options):
    done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, **{"timeout": 300, **options})
    assert done.returncode == 0, done.stdout[-6000:]
    return done.stdout


def without(programs, directory):
    """An environment in which these programs fail."""
    directory.mkdir(parents=True, exist_ok=True)
    for name in programs:
        (directory / name).write_text(f"#!/bin/sh\necho {name} must not be needed >&2\nexit 1\n")
        (directory / name).chmod(0o755)
    return {**os.environ, "PATH": f"{directory}:{os.environ['PATH']}"}


def install(prefix):
    """Returns the environment for using the installation. Moves it once, to check that it is relocatable."""
    first = prefix.with_name("first prefix")
    subprocess.run(["cmake", "--install", BINARY.parent, "--prefix", first], stdout=subprocess.DEVNULL, check=True, timeout=120)
    first.rename(prefix)
    environment = without(NOT_NEEDED, prefix / "bin")
    if shutil.which("ccache"):  # paths below the run's temporary directory are the same in every run
        environment.update(CMAKE_CXX_COMPILER_LAUNCHER="ccache", CCACHE_BASEDIR=str(prefix.parents[1]), CCACHE_NOHASHDIR="1")
    return environment
