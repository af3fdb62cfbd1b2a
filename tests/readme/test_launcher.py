"""`crema launch` as a supervisor, and the end of a terminal (docs/reference/launcher.md). tests/app/launch has its decisions."""

import contextlib
import fcntl
import json
import os
import pathlib
import re
import signal
import socket
import subprocess
import termios

import pytest
import requests

from crema import BINARY, DEADLINE_S, consecutive_ports, order_body, run, wait_until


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

    def command(self, *words):
        return run(*words, "--url", f"http://127.0.0.1:{self.port}")

    def ps(self):
        return {row["node"]: row for row in json.loads(self.command("ps", "--json").stdout)}

    def order(self):
        return requests.post(f"http://127.0.0.1:{self.port}/orders", json=order_body(), timeout=DEADLINE_S).status_code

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
    assert status.returncode == 0 and "n3" in status.stdout and f"this report comes from another node: http://127.0.0.1:{launch.port + 1}" in status.stderr
    wait_until(lambda: "--only n1" in run("health", "--url", url).stdout, "the start command in health")
    assert run("health", "--live", "--url", url).returncode == 1

    assert launch.ps()["n1"]["status"] == "stopped"
    launch.spawn([BINARY.resolve(), "launch", "--cluster", "3", "--only", "n1", *launch.options])
    launch.says(r"n1 is ready at")
    assert launch.ps()["n1"]["status"] == "elsewhere"
    launch.processes[-1].terminate()
    launch.processes[-1].wait()

    others = [launch.pid("n2"), launch.pid("n3")]
    os.kill(others[0], signal.SIGSTOP)
    launcher.kill()
    wait_until(lambda: not any(map(runs, others)), "the end of the nodes")
    assert "No crema node responds" in run("cluster", "status", "--url", url).stderr


def test_a_node_that_was_started_by_hand_is_left_alone(launch):
    launcher = launch.start("launch", "--cluster", "1")
    launcher.send_signal(signal.SIGSTOP)
    os.kill(pid := launch.pid("n1"), signal.SIGTERM)
    wait_until(lambda: not runs(pid), "its end")
    by_hand = launch.spawn([BINARY.resolve(), "launch", "--cluster", "1", "--only", "n1", *launch.options])
    launch.says(r"n1 is ready at")
    launcher.send_signal(signal.SIGCONT)
    launch.says(r"Another process listens on .* n1 starts when that process has exited")
    assert launch.ps()["n1"]["status"] == "elsewhere"
    assert "Another process listens" in launch.command("restart", "n1").stderr
    launch.deploy("echo taken over")
    by_hand.terminate()
    launch.says(r"^n1 +\| taken over$")


def test_a_restart_keeps_the_old_process_or_goes_back_if_the_new_one_cannot_start(launch):
    settings = launch.directory / "settings.json"
    settings.write_text("{}")
    launch.start("launch", "--cluster", "1", "--config", settings)
    first = launch.pid("n1")
    settings.write_text('{"log": {"levl": "debug"}}')
    rejected = launch.command("restart", "n1")
    assert rejected.returncode == 1 and "n1 keeps its process" in rejected.stderr and "log.level" in rejected.stderr and runs(first)

    os.kill(first, signal.SIGTERM)  # no check comes first
    wait_until(lambda: (n1 := launch.ps()["n1"])["status"] == "running" and n1["process"] != first, "the previous settings")
    assert launch.ps()["n1"]["note"] == "runs the previous program and settings" and launch.order() == 201

    settings.write_text("{}")
    launch.deploy("[ $1 = config ] && exit; printf 'no line end'; exit 7")
    failed = launch.command("restart")
    assert failed.returncode == 1 and re.search(r"exit code 7\. It was not ready, so it rolls back.*\nno line end", failed.stderr)
    assert launch.order() == 201

    launch.deploy(f'exec "{BINARY.resolve()}" "$@"')
    assert launch.command("restart", "n1").stdout == f"n1 is ready again, as process {launch.pid('n1')}.\n"
    assert "previous" not in launch.ps()["n1"]["note"]
    unknown = launch.command("restart", "n2")
    assert (unknown.returncode, unknown.stderr) == (2, "crema: NAME: there is no node 'n2'; choose from: n1\n")
    assert "only microservices can be scaled" in launch.command("scale", "n1", "3").stderr


@pytest.mark.parametrize("command", ["cd current; exec ./program", "cd -P current; exec $0/current/program"])
def test_a_restart_takes_program_and_settings_from_the_release_that_a_link_names(launch, command):
    for release, level in (("1", "info"), ("2", "debug")):
        (directory := launch.directory / "releases" / release).mkdir(parents=True)
        (directory / "settings.json").write_text(json.dumps({"log": {"level": level}}))
    (launch.directory / "releases/1/program").symlink_to(BINARY.resolve())
    launch.deploy(f'echo release 2 in $(pwd -P); exec "{BINARY.resolve()}" "$@"')
    (launch.directory / "program").replace(launch.directory / "releases/2/program")
    (launch.directory / "current").symlink_to("releases/1")
    launch.spawn(["bash", "-c", command + ' "$@"', launch.directory, "launch", "--cluster", "1", "--config", "settings.json", *launch.options])
    launch.says("serves one system")
    assert launch.order() == 201 and "have not changed" in launch.command("restart").stdout

    (launch.directory / "next").symlink_to("releases/2")
    (launch.directory / "next").replace(launch.directory / "current")
    assert re.fullmatch(r"n1 is ready again, as process \d+\.\n", launch.command("restart").stdout)
    launch.says(r"release 2 in .*/releases/2$")
    settings = requests.get(f"http://127.0.0.1:{launch.port}/actuator/settings", timeout=DEADLINE_S).text
    assert "releases/2/settings.json" in settings and "releases/1/settings.json" not in settings
    assert requests.get(f"http://127.0.0.1:{launch.port}/orders/1", timeout=DEADLINE_S).ok


def test_a_crash_loop_is_a_condition_at_the_other_nodes_while_nobody_reads_the_output(launch):
    terminal, side = os.openpty()
    termios.tcflow(side, termios.TCOOFF)  # as Ctrl-S does
    launcher = subprocess.Popen(["./program", "launch", "--cluster", "2", *launch.options], cwd=launch.directory, stdout=side, stderr=side, start_new_session=True)
    launch.processes.append(launcher)
    wait_until(lambda: launch.command("ps").stdout.count("running") == 2, "the start")
    for restarts in range(3):
        os.kill(wait_until(lambda: (n2 := launch.ps()["n2"])["restarts"] == restarts and n2.get("process"), "its restart"), signal.SIGKILL)
    wait_until(lambda: launch.ps()["n2"]["restarts"] == 3, "the count")
    health = requests.get(f"http://127.0.0.1:{launch.port}/actuator/health", timeout=DEADLINE_S).text
    assert "The process of n2 fails repeatedly" in health and "3 restarts in the last five minutes. Its last process was killed by SIGKILL." in health
    launcher.terminate()
    assert launcher.wait(DEADLINE_S) == 0
    os.close(terminal)
    os.close(side)


def test_a_microservice_is_scaled_out_keeps_its_nodes_in_the_next_launch_and_is_scaled_in(launch):
    arguments = ["launch", "--services", "--set", "cluster.microservices=order+sale+drink+customercenter", "--set", "cluster.shards=2",
                 "--set", "runtime.requestTimeoutMs=60000", "--set", "runtime.askTimeoutMs=60000", "--set", "payment.bulkhead.callTimeoutMs=60000"]
    launcher = launch.start(*arguments)
    assert launch.order() == 201
    assert "choose from: gateway order payment" in launch.command("scale", "tea", "3").stderr
    scaled = launch.command("scale", "payment", "3")
    assert scaled.returncode == 0 and "payment has 3 nodes.\npayment has 2 shards" in scaled.stdout, scaled.stderr
    launcher.terminate()
    assert launcher.wait(DEADLINE_S) == 0

    launch.output.write_text("")
    launch.start(*arguments)
    assert list(launch.ps()) == ["gateway", "order", "payment", "payment-2", "payment-3"]
    scaled = launch.command("scale", "payment", "1")
    assert scaled.stdout == "payment-3 is removed.\npayment-2 is removed.\npayment has 1 node.\n", scaled.stderr
    assert list(launch.ps()) == ["gateway", "order", "payment"] and not list(launch.directory.glob("data/*/*/payment-?"))
    assert launch.order() == 201
    assert requests.get(f"http://127.0.0.1:{launch.port}/payments", timeout=DEADLINE_S).json()["page"]["totalElements"] == 2


@pytest.mark.parametrize("requires_certificates", [False, True])
def test_a_node_with_tls_becomes_ready_although_its_certificate_names_another_host(launch, requires_certificates):
    assert run("certs", launch.directory, "elsewhere").returncode == 0
    clients = ["--set", "http.clientAuthorityFile=authority.pem"] if requires_certificates else []
    launch.start("launch", "--cluster", "1", "--set", "http.certificateFile=elsewhere.pem", "--set", "http.keyFile=elsewhere-key.pem", *clients)


def test_a_launch_that_cannot_succeed_ends_with_the_cause(launch):
    def rejection(*arguments):
        done = run("launch", *arguments, *launch.options, cwd=launch.directory, binary=BINARY.resolve())
        return done.returncode, done.stdout + done.stderr

    assert rejection() == (2, "crema: choose a layout: --services, or --cluster 3\n")
    code, said = rejection("--services", "--set", "http.keyFile=key.pem")
    assert code == 2 and re.search(r"^\w+ +\| crema: .*http.keyFile is set, but", said, re.MULTILINE)
    with socket.create_server(("127.0.0.1", launch.peer_port + 1)):
        code, said = rejection("--cluster", "3")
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
