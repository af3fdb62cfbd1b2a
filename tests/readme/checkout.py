"""The real run.sh and its tools, without the build."""

import contextlib
import os
import signal
import subprocess

import sandbox
from crema import BINARY, CAFE, DEADLINE_S, REPOSITORY, wait_until
from terminal import Terminal, agrees


class Checkout(Terminal):
    """A checkout that is already built, and whose scripts use free ports."""

    def __init__(self, directory):
        super().__init__(directory)
        self.environment["CREMA_CLUSTER__LISTEN"] = self.here("127.0.0.1:7000")
        for folder in ("tools", "build/release"):
            (directory / folder).mkdir(parents=True)
        for program in (BINARY, CAFE):
            (directory / "build/release" / program.name).symlink_to(program.resolve())
        for folder in ("config", "docs", "examples"):
            (directory / folder).symlink_to(REPOSITORY / folder)
        built = {"install-deps.sh": "", "build.sh": "", "build-sandbox.sh": f"echo '{sandbox.PROGRAM}'"}
        for script in (REPOSITORY / "run.sh", *REPOSITORY.glob("tools/*.sh")):
            copy = directory / script.relative_to(REPOSITORY)
            copy.write_text(f"#!/bin/sh\n{built[script.name]}\n" if script.name in built else self.here(script.read_text(encoding="utf-8")), encoding="utf-8")
            copy.chmod(0o755)

    def type(self, command, shown):
        if command.startswith("PATH="):
            self.environment["PATH"] = subprocess.check_output(["bash", "-c", f'{command}; printf %s "$PATH"'], cwd=self.directory, text=True)
        elif command.startswith("./run.sh"):
            self.serve(command, shown)
        else:
            differs = self.run(self.here(command), self.here(shown))
            assert differs is None, differs

    def serve(self, command, shown):
        """Stops what runs in the other terminals, and waits until run.sh invites the reader to go on. A single node joins what runs."""
        joins = " --only " in command
        if not joins:
            for node in self.nodes:
                node.terminate()
                node.wait(DEADLINE_S)
        with open(self.output, "ab" if joins else "wb") as out:
            self.nodes.append(subprocess.Popen(["bash", "-c", f"exec {command}"], cwd=self.directory, env=self.environment, stdout=out, stderr=out,
                                               start_new_session=True))
        if joins:
            return
        wait_until(lambda: "another terminal" in self.said() or self.nodes[-1].poll() is not None, "readiness")
        assert self.nodes[-1].poll() is None, self.said()
        if shown:
            wait_until(lambda: agrees(shown, self.said()), f"'{shown}'")

    def close(self):
        for node in self.nodes:  # with the nodes of a cluster, and the sandbox
            with contextlib.suppress(ProcessLookupError):
                os.killpg(node.pid, signal.SIGKILL)
        super().close()
