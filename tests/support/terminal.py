"""Runs a page's `console` blocks as a reader would: in order, in one directory.

  - "$ " starts a command. The lines up to the next command are its expected output. The exit code must be 0.
  - "…" matches any text within a line; a line with only "…" matches any lines, or none. If no output is shown, none may be printed.
  - Each command runs once, so a page must show every wait that it needs.
  - `PROGRAM serve` and `./run.sh` run in a separate terminal, and count as started when the node is ready. A command that ends with
    "&" is not waited for. `kill` completes when a node has exited: with code 0, except after -9.
  - `PROGRAM launch` runs there too, until the next start, and counts as started when it has printed what is shown.
  - The ports from 8080 on, 8090 and those from 7000 on are replaced with free ports.
"""

import json
import os
import re
import signal
import subprocess

import requests

import extract
from crema import DEADLINE_S, consecutive_ports, free_port, wait_until

SERVES = re.compile(r"(\S+ serve|\./run\.sh)( [^|]*)?")
LAUNCHES = re.compile(r"\S+ launch .*")
COMMAND_DEADLINE_S = 400  # a command may be a build


def typed_in(page):
    """(command, expected output) for a whole page, in order."""
    return [step for block in extract.blocks(page) if block.language == "console" for step in steps(block.text)]


def steps(console):
    """(command, expected output), in order."""
    found = []
    for line in console.splitlines():
        if line.startswith("$ "):
            found.append((line[2:], []))
        else:
            found[-1][1].append(line)
    return [(command, "\n".join(shown).strip()) for command, shown in found]


def agrees(shown, said):
    pattern = "".join(r"(?:.*\n)*" if line == "…" else ".*".join(map(re.escape, line.split("…"))) + "\n" for line in shown.splitlines())
    return re.fullmatch(pattern, said.strip() and said.strip() + "\n") is not None


class Terminal:
    """The reader's terminal, and the nodes that run in other terminals."""

    def __init__(self, directory, environment=os.environ):
        self.directory = directory
        firsts = {8080: consecutive_ports(), 7000: consecutive_ports()}
        self.ports = {f":{usual + i}": f":{own + i}" for usual, own in firsts.items() for i in range(3)} | {":8090": f":{free_port()}"}
        self.address = self.here("127.0.0.1:8080")
        self.environment = {**environment, "CREMA_HTTP__LISTEN": self.address, "CREMA_URL": f"http://{self.address}", "HTTPIE_CONFIG_DIR": str(directory)}
        self.nodes = []
        self.launcher = None
        self.output = directory / "nodes.out"
        # There is no TTY, so HTTPie would wait for a body on stdin. By default, its exit code also ignores HTTP errors.
        (directory / "config.json").write_text(json.dumps({"default_options": ["--ignore-stdin", "--check-status", "--pretty=none"]}))

    def here(self, text):
        """Substitutes this terminal's ports in the text."""
        return re.sub("|".join(self.ports), lambda port: self.ports[port[0]], text)

    def type(self, command, shown):
        command, shown = self.here(command), self.here(shown)
        if command.startswith("cd "):
            self.directory /= command.removeprefix("cd ")
        elif command.endswith(" &"):
            self.start(command.removesuffix(" &"))
        elif LAUNCHES.fullmatch(command):
            self.launch(command, shown)
        elif SERVES.fullmatch(command):
            self.serve(command, shown)
        else:
            differs = self.run(command, shown)
            assert differs is None, differs
        if command.startswith("kill ") and not self.launcher:
            ended = wait_until(lambda: next((node for node in self.nodes if node.poll() is not None), None), "the node's end")
            self.nodes.remove(ended)
            assert ended.returncode == (-signal.SIGKILL if "-9" in command else 0), self.said()

    def run(self, command, shown):
        """Returns None if the output matches `shown`, otherwise a description of the failure."""
        done = subprocess.run(["bash", "-c", command], cwd=self.directory, env=self.environment, capture_output=True, text=True, timeout=COMMAND_DEADLINE_S)
        if done.returncode == 0 and agrees(shown, done.stdout):
            return None
        return f"$ {command}\n{done.stdout}\n(exit code {done.returncode}) {done.stderr}\nThe page shows:\n{shown}\nThe node said:\n{self.said()}"

    def start(self, command):
        if not self.nodes:
            self.output.write_text("")
        with open(self.output, "ab") as out:
            self.nodes.append(subprocess.Popen(["bash", "-c", f"exec {command}"], cwd=self.directory, env=self.environment, stdout=out, stderr=out))

    def launch(self, command, shown):
        self.stop_launcher()
        assert not self.nodes, "one node runs already"
        self.start(f"env CREMA_CLUSTER__LISTEN={self.here('127.0.0.1:7000')} {command}")
        self.launcher = self.nodes[0]
        wait_until(lambda: agrees(shown, self.said()) or self.launcher.poll() is not None, f"'{shown}'")
        assert self.launcher.poll() is None, self.said()

    def stop_launcher(self):
        if self.launcher:
            self.launcher.terminate()
            assert self.launcher.wait(DEADLINE_S) == 0, self.said()
            self.nodes, self.launcher = [], None

    def serve(self, command, shown):
        self.stop_launcher()
        assert not self.nodes, "one node runs already"
        self.start(command)
        wait_until(self.is_ready, "readiness")
        if shown:
            wait_until(lambda: any(agrees(shown, line) for line in self.said().splitlines()), f"'{shown}' in the node's terminal")

    def is_ready(self):
        assert self.nodes[0].poll() is None, f"the node ended with {self.nodes[0].returncode}:\n{self.said()}"
        try:
            return requests.get(f"http://{self.address}/actuator/health/readiness", timeout=DEADLINE_S).status_code == 200
        except requests.RequestException:
            return False

    def await_output(self, pattern):
        """Returns the first match of the regular expression. A process may print a line after its effect is visible over HTTP."""
        return wait_until(lambda: re.search(pattern, self.said()), f"'{pattern}' in the node's terminal")

    def said(self):
        return self.output.read_text(errors="replace") if self.output.exists() else ""

    def close(self):
        for node in self.nodes:
            node.kill()
            node.wait(DEADLINE_S)
