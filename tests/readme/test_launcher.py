"""`crema launch` as a supervisor, and the end of a terminal (docs/launcher.md). tests/app/launch has its decisions."""

import contextlib
import fcntl
import os
import pathlib
import re
import signal
import socket
import subprocess
import termios

import pytest

from crema import BINARY, DEADLINE_S, consecutive_ports, run, wait_until


def runs(pid):
    with contextlib.suppress(OSError):
        return pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(") ")[2][0] != "Z"
    return False


class Launch:
    """Runs `./program`, which is a link to crema, in sessions of its own."""

    def __init__(self, directory):
        self.directory, self.output, self.processes = directory, directory / "output", []
        self.port, self.peer_port = consecutive_ports(), consecutive_ports()
        self.options = ["--listen", f"127.0.0.1:{self.port}", "--cluster-listen", f"127.0.0.1:{self.peer_port}", "--set", "http.drainDelayMs=0"]
        (directory / "program").symlink_to(BINARY.resolve())

    def spawn(self, command, **options):
        with open(self.output, "ab") as out:
            self.processes.append(subprocess.Popen(command, cwd=self.directory, stdout=out, stderr=out, start_new_session=True, **options))
        return self.processes[-1]

    def start(self, *arguments, prefix=("prlimit", "--core=0"), **options):
        process = self.spawn([*prefix, "./program", *arguments, *self.options], **options)
        self.says(r"serves? one system" if arguments[0] == "launch" else r"serves cafeteria")
        return process

    def says(self, pattern):
        return wait_until(lambda: re.search(pattern, self.output.read_text(), re.MULTILINE), pattern)

    def logs(self, text, node="*"):
        wait_until(lambda: any(text in log.read_text() for log in self.directory.glob(f"**/{node}/logs/crema.log")), text)

    def pid(self, node):
        return int(next(self.directory.glob(f"data/*/*/{node}/lock")).read_text())

    def deploy(self, script):
        new = self.directory / "new"
        new.write_text(f"#!/bin/sh\n{script}\n")
        new.chmod(0o755)
        new.replace(self.directory / "program")


@pytest.fixture
def launch(tmp_path):
    made = Launch(tmp_path)
    yield made
    for process in made.processes:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)
        process.wait()


def test_a_crash_is_reported_and_restarted_and_a_stop_deploys_the_new_build(launch):
    launcher = launch.start("launch", "--cluster", "3")
    untouched, crashed = launch.pid("n1"), launch.pid("n2")
    os.kill(crashed, signal.SIGSEGV)
    launch.says(r"^n2 +\| .*crashed with SIGSEGV")
    launch.says(rf"^launcher \| n2 \(process {crashed}\) was killed by SIGSEGV\. It restarts in 1 s\.$")
    again = int(launch.says(r"n2 runs again, as process (\d+)")[1])
    wait_until(lambda: len(re.findall(r"^n2 .* serves cafeteria", launch.output.read_text(), re.MULTILINE)) == 2, "its start")

    launch.deploy(f'echo version 2; exec "{BINARY.resolve()}" "$@"')
    os.kill(launch.pid("n3"), signal.SIGTERM)
    launch.says(r"n3 \(process \d+\) has stopped\. It restarts now\.$")
    launch.says(r"^n3 +\| version 2$")

    launcher.send_signal(signal.SIGHUP)
    launch.logs("reloaded the credentials", "n1")
    assert " info " not in launch.output.read_text()
    assert runs(untouched) and runs(again)
    launcher.terminate()
    assert launcher.wait(DEADLINE_S) == 0 and not runs(untouched) and not runs(again)


def test_without_restarts_the_commands_find_another_node_and_all_end_with_the_launcher(launch):
    launcher = launch.start("launch", "--cluster", "3", "--no-restart")
    os.kill(launch.pid("n1"), signal.SIGKILL)
    launch.says(r"n1 .* was killed by SIGKILL\. Start it with: \./program launch --cluster 3 --no-restart .* --only n1$")
    url = f"http://127.0.0.1:{launch.port}"
    status = run("cluster", "status", "--url", url)
    assert status.returncode == 0 and "n3" in status.stdout and f"the report of http://127.0.0.1:{launch.port + 1}" in status.stderr
    wait_until(lambda: "--only n1" in run("health", "--url", url).stdout, "the start command in health")
    assert run("health", "--live", "--url", url).returncode == 1

    others = [launch.pid("n2"), launch.pid("n3")]
    os.kill(others[0], signal.SIGSTOP)
    launcher.kill()
    wait_until(lambda: not any(map(runs, others)), "the end of the nodes")
    assert "No crema answers" in run("cluster", "status", "--url", url).stderr


def test_a_broken_build_backs_off_and_a_node_that_was_started_by_hand_is_left_alone(launch):
    launch.start("launch", "--cluster", "1")
    launch.deploy("printf 'no line end'; exit 7")
    os.kill(launch.pid("n1"), signal.SIGKILL)
    launch.says(r"^n1 +\| no line end\nlauncher \| n1 .* has failed with exit code 7\. It restarts in 2 s\.$")
    by_hand = launch.spawn([BINARY.resolve(), "launch", "--cluster", "1", "--only", "n1", *launch.options])
    launch.says(r"n1 is ready at")
    launch.says(r"Another process listens on .* n1 starts here when that has ended")
    launch.deploy("echo taken over")
    by_hand.terminate()
    launch.says(r"^n1 +\| taken over$")


def test_a_launch_that_cannot_succeed_ends_with_the_cause(launch):
    def refusal(*arguments):
        done = run("launch", *arguments, *launch.options, cwd=launch.directory, binary=BINARY.resolve())
        return done.returncode, done.stdout + done.stderr

    assert refusal() == (2, "crema: choose a layout: --services, or --cluster 3\n")
    code, said = refusal("--services", "--set", "http.keyFile=key.pem")
    assert code == 2 and re.search(r"^\w+ +\| crema: .*http.keyFile is set, but", said, re.MULTILINE)
    with socket.create_server(("127.0.0.1", launch.peer_port + 1)):
        code, said = refusal("--cluster", "3")
    assert code == 1 and f"127.0.0.1:{launch.peer_port + 1}, the address of n2" in said and "--cluster-listen" in said


@pytest.mark.parametrize("command", [["serve"], ["launch", "--cluster", "1"]], ids=lambda words: words[0])
@pytest.mark.parametrize("prefix", [[], ["nohup"]], ids=["plain", "nohup"])
def test_a_closed_terminal_ends_it_unless_under_nohup_and_sighup_still_reloads(launch, command, prefix):
    master, terminal = os.openpty()
    process = launch.start(*command, prefix=prefix, stdin=terminal, preexec_fn=lambda: fcntl.ioctl(0, termios.TIOCSCTTY, 0))
    os.close(terminal)
    if not prefix:
        process.send_signal(signal.SIGHUP)
        launch.logs("reloaded the credentials")
    os.close(master)
    if prefix:
        launch.logs("reloaded the credentials")  # the hangup was a reload
        assert process.poll() is None
        process.terminate()
    assert process.wait(DEADLINE_S) == 0
    launch.logs("everything is on disk")
