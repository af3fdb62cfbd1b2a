"""Generates a client from a whole OpenAPI document, and calls its operations.

A small program in clients/ drives each generated client. It reads one call per line, as JSON: the `operation`'s id, its parameters in
`path`, `query` and `header`, further headers in `credentials`, and a JSON `body` or `bytes`. It converts these to the generated types.
It writes one line with the response's `status`, content `type` and `text`, and what the client has `parsed`, converted back to JSON.
"""

import datetime
import json
import os
import re
import shutil
import subprocess

import pytest

from tools import HERE, TOOLS, resolved, run_node, run_tool


def require(command, least):
    found = shutil.which(command[0]) and re.search(r"(\d+)\.(\d+)", run_tool(*command))
    if not found or tuple(map(int, found.groups())) < least:
        pytest.skip(f"this generator needs {command[0]} {least[0]}.{least[1]} or later")


def oapi_codegen(directory):
    require(["go", "version"], (1, 21))  # which downloads the version that go.mod names
    options = {"cwd": directory, "env": {**os.environ, "GOTOOLCHAIN": "auto", "GOFLAGS": "-buildvcs=false"}}
    run_tool("go", "tool", "oapi-codegen", "-generate", "types,client", "-package", "made", "-o", "made/client.go", "openapi.json", **options)
    run_tool("go", "build", "-gcflags=clients/made=-N -l", "-o", "main", ".", **options)
    return [directory / "main"]


def hey_api(directory):
    require(["node", "--version"], (20, 20))
    (directory / "node_modules").symlink_to(TOOLS / "node_modules")
    run_node("openapi-ts", "--no-log-file", cwd=directory)
    run_node("tsc", "--strict", "--skipLibCheck", "--target", "es2022", "--module", "node16", "made/sdk.gen.ts", cwd=directory)
    return ["node", directory / "main.cjs"]


def openapi_python_client(directory):
    programs = TOOLS / "python" / "bin"
    run_tool(programs / "openapi-python-client", "generate", "--path", "openapi.json", "--meta", "none", "--output-path", "made", "--fail-on-warning",
             cwd=directory, env={**os.environ, "PATH": f"{programs}:{os.environ['PATH']}"})
    return [programs / "python", directory / "main.py"]


def comparable(value):
    """Each language writes times in its own way, Go does not tell null from absent, and JavaScript rounds large integers."""
    if isinstance(value, dict):
        return {name: comparable(part) for name, part in value.items() if part is not None}
    if isinstance(value, list):
        return [comparable(item) for item in value]
    if type(value) is int:
        return float(value)
    is_time = isinstance(value, str) and re.fullmatch(r"\d{4}-\d\d-\d\dT[\d:.]+(Z|\+00:00)", value)
    return datetime.datetime.fromisoformat(value) if is_time else value


class GeneratedClient:
    """A context manager. `operations` has the document's operations by id, and `statuses` the last status of each that was called."""

    def __init__(self, generate, node, directory):
        self.node, self.document = node, node.get("/openapi.json").json()
        self.statuses, self.credentials = {}, {}
        self.operations = {
            operation["operationId"]: operation | {
                "method": method, "path": path,
                "parameters": [resolved(self.document, p) for p in item.get("parameters", []) + operation.get("parameters", [])]}
            for path, item in self.document["paths"].items() for method, operation in item.items() if method != "parameters"}
        shutil.copytree(HERE / "clients", directory)
        (directory / "openapi.json").write_text(json.dumps(self.document))
        self.command = generate(directory)

    def __enter__(self):
        self.process = subprocess.Popen([*self.command, self.node.base], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.communicate()

    def call(self, name, body=None, /, **parameters):
        """Returns the parsed response. Its status must be documented, and the client must have parsed all of it."""
        operation = self.operations[name]
        as_operator = {"Authorization": self.node.as_manager["Authorization"]}
        credentials = as_operator if operation["tags"][0] in ("operations", "management") else self.credentials
        call = {"operation": name, "credentials": credentials, "path": {}, "query": {}, "header": {}}
        places = {p["name"]: p["in"] for p in operation["parameters"]}
        for parameter, value in parameters.items():
            call[places[parameter]][parameter] = value
        if body is not None:
            call["bytes" if isinstance(body, str) else "body"] = body
        print(json.dumps(call), file=self.process.stdin, flush=True)
        line = self.process.stdout.readline()
        assert line, f"the client failed at {call}"
        result = json.loads(line)
        assert str(result["status"]) in operation["responses"], (call, result)
        if result["text"] and re.search(r"[/+]json", result["type"]):
            assert comparable(result.get("parsed")) == comparable(json.loads(result["text"])), call
        self.statuses[name] = result["status"]
        return result.get("parsed")

    def done(self, name, body=None, /, **parameters):
        """A call that must succeed."""
        parsed = self.call(name, body, **parameters)
        assert self.statuses[name] < 300, (name, parsed)
        return parsed
