"""Locates and runs the tools that install.sh installs under build/tools."""

import os
import pathlib
import subprocess

from crema import REPOSITORY

HERE = pathlib.Path(__file__).resolve().parent
TOOLS = REPOSITORY / "build" / "tools"


def resolved(document, part):
    while "$ref" in part:
        name = part["$ref"].split("/")[1:]
        part = document
        for step in name:
            part = part[step]
    return part


def run_tool(*command, deadline_s=500, **options):
    """Runs a command to completion. If it fails, the test fails with its output."""
    assert (TOOLS / "installed").exists(), "the tools are not installed: tests/tools/install.sh"
    done = subprocess.run([str(c) for c in command], capture_output=True, text=True, timeout=deadline_s, **options)
    assert done.returncode == 0, f"{command[0]} {command[1]}\n{done.stdout[-8000:]}{done.stderr[-4000:]}"
    return done.stdout


def run_node(script, *arguments, **options):
    """Runs a script in this folder, or a program in node_modules/.bin."""
    here = HERE / script
    program = here if here.exists() else TOOLS / "node_modules" / ".bin" / script
    env = {**os.environ, "NODE_PATH": str(TOOLS / "node_modules"), **options.pop("env", {})}
    return run_tool("node", program, *arguments, env=env, **options)
