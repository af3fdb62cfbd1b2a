"""`crema drill`: each experiment passes for each system, a broken node fails it, and nothing is left behind."""

import contextlib
import json
import os
import pathlib
import re
import signal
import subprocess

import pytest
import requests

from crema import BINARY, DEADLINE_S, REPOSITORY, run, wait_until

SYSTEMS = sorted(path.parent.name for path in REPOSITORY.glob("behaviors/*/pages"))
DEFINITIONS = json.loads((REPOSITORY / "app/drill/definitions.json").read_text())
SECONDS = os.environ.get("CREMA_DRILL_SECONDS", "2")
ROW = re.compile(r"^Crema: .*? +(\d+) +(\d+) +(\d+) +(\d+) +([\d.]+) %", re.MULTILINE)
TIMED = {"breaker", "scale"}  # they check shares of a capacity


def processes_of(directory):
    """The drill, its cleanup process and its nodes."""
    found = []
    for environment in pathlib.Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            if f"TMPDIR={directory}\0".encode() in (environment / "environ").read_bytes():
                found.append(int(environment.name))
    return found


def leftovers(directory):
    return [*directory.iterdir(), *processes_of(directory)]


@contextlib.contextmanager
def under_load(directory, *arguments, until=r" [1-9]\d* accepted,"):
    """Yields the drill's process once it has printed a matching line: by default, one that reports an accepted request."""
    with subprocess.Popen(["env", "--default-signal", f"TMPDIR={directory}", BINARY, "drill", *arguments], text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, start_new_session=True) as drill:
        try:
            assert any(re.search(until, line) for line in drill.stdout)
            yield drill
        finally:
            drill.kill()
            for pid in processes_of(directory):
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, signal.SIGTERM)


@pytest.mark.parametrize("system", SYSTEMS)
@pytest.mark.parametrize("name, measurements", [
    pytest.param(name, count, id=name, marks=[pytest.mark.timed] if name in TIMED else [])
    for name, count in {"breaker": None, "scale": 4, "rolling": 2, "down": 3, "zombie": 1, "supervisor": 8}.items()])
def test_passes(tmp_path, name, measurements, system):
    ignored = {"CREMA_PAYMENT__PROVIDER": "invalid", "http_proxy": "http://127.0.0.1:1", "no_proxy": ""}
    done = run("drill", name, system, "--seconds", SECONDS, env={**os.environ, **ignored, "TMPDIR": str(tmp_path)})
    assert done.returncode == 0 and "FAILED" not in done.stdout, done.stdout + done.stderr
    assert leftovers(tmp_path) == []
    rows = [tuple(map(float, row)) for row in ROW.findall(done.stdout)]
    overload = DEFINITIONS[system]["breaker"]
    assert len(rows) == (measurements or len(overload["customers"]) + (0 if overload.get("timesOut") else 2))
    for accepted, rejected, failed, unknown, percent in rows:
        assert percent == pytest.approx(100 * accepted / (accepted + rejected + failed + unknown), abs=0.01)
    assert sum(row[0] for row in rows) == sum(map(int, re.findall(r"is stored \((\d+) of", done.stdout)))
    for result in DEFINITIONS[system]["original"].get(name, [{"label": "no result is known"}]):
        figure = f".* {result['percent']:.2f} %" if "percent" in result else ""
        assert re.search("original: " + re.escape(result["label"]) + figure, done.stdout)
    if name == "breaker":
        assert len(re.findall(r"^Accepted from .* % of the capacity of", done.stdout, re.MULTILINE)) == len(overload["customers"])
        assert f"pause for up to {overload['pauseMsMax']} ms" in done.stdout and overload.get("originalLoad", "") in done.stdout
    participant = DEFINITIONS[system].get("followUp", DEFINITIONS[system])["participant"]
    if name == "scale":
        assert re.findall(r"Adding the node \S+ to the microservice (\S+)", done.stdout) == [participant] * 4
    if name == "supervisor":
        restart, escalation = "restarts it after", "has exceeded"
        assert re.findall(f"(\\S+) ended: (\\S+) ({restart}|{escalation})", done.stdout.replace(f"{participant}/", "")) == [
            ("partition-0", "bulkhead", restart), ("bulkhead", "supervisor", restart), ("supervisor", "root", restart),
            *[("partition-0", "bulkhead", restart)] * 3, ("partition-0", "bulkhead", escalation), ("bulkhead", "supervisor", restart)]
        assert re.findall("did not return|crashed with SIGSEGV", done.stdout) == ["did not return", "crashed with SIGSEGV"]


def test_a_lost_disk_is_restored_and_the_missing_orders_are_counted(tmp_path):
    done = run("drill", "disk-loss", "--seconds", SECONDS, env={**os.environ, "TMPDIR": str(tmp_path)})
    assert done.returncode == 0 and leftovers(tmp_path) == [], done.stdout + done.stderr
    accepted = int(ROW.search(done.stdout)[1])
    stored, missing = (int(re.search(rf"{text}(\d+) of {accepted}\b", done.stdout)[1]) for text in (r"is stored \(", "Missing: "))
    assert stored > 0 and stored + missing == accepted
    assert (f"{missing} accepted requests are lost" if missing else "Every accepted request is stored") in done.stdout
    assert re.findall(r"crema recover --shard (\w+)", done.stdout) == ["drink", "payment", "order"]
    for check in ("Each order is whole, absent, or one of the", "No repeated request takes effect twice", "No item stays open"):
        assert done.stdout.count(f"ok  {check}") == 3


@pytest.mark.parametrize("send, number", [(os.killpg, signal.SIGINT), (os.kill, signal.SIGKILL), (os.killpg, signal.SIGKILL)],
                         ids=["Ctrl-C", "SIGKILL", "SIGKILL of the group"])
def test_a_signal_leaves_nothing(tmp_path, send, number):
    with under_load(tmp_path, "zombie", "--seconds", "600") as drill:
        assert len(processes_of(tmp_path)) == 3 and any(tmp_path.iterdir())
        send(drill.pid, number)
        assert drill.wait(DEADLINE_S) == -number
        wait_until(lambda: not leftovers(tmp_path), "the cleanup")


def test_a_node_that_dies_fails_the_drill(tmp_path):
    with under_load(tmp_path, "zombie", "--seconds", "600") as drill:
        os.kill(int(next(tmp_path.glob("*/n1/lock")).read_text()), signal.SIGKILL)
        assert drill.wait(DEADLINE_S) == 1
        assert "n1 exited unexpectedly. The end of its log:\n{" in drill.stdout.read()
        assert leftovers(tmp_path) == []


@pytest.mark.timed  # the directory must be moved before the drill restarts the node
def test_lost_orders_fail_the_drill(tmp_path):
    """The node restarts on an empty directory, and allocates the same ids again."""
    with under_load(tmp_path, "zombie", "--seconds", "10") as drill:
        data = next(tmp_path.glob("*/n1"))
        data.rename(data.with_name("lost"))
        assert "FAILED  Every accepted request is stored" in drill.stdout.read()
        assert drill.wait(DEADLINE_S) == 1


def arguments_of(pid):
    return pathlib.Path(f"/proc/{pid}/cmdline").read_text()


def management_api(directory):
    """The URL and the token of the drill's gateway, or of its only node."""
    workspace = next(directory.iterdir())
    lock = next(path for name in ("gateway", "n1") for path in sorted(workspace.glob(f"{name}/**/lock")))
    address = re.search("--listen=([^\0]+)", arguments_of(int(lock.read_text())))[1]
    return f"http://{address}", json.loads((workspace / "settings.json").read_text())["http"]["managementToken"]


def inject(directory, **fault):
    url, token = management_api(directory)
    requests.post(f"{url}/actuator/faults", json=fault, headers={"Authorization": f"Bearer {token}"}, timeout=DEADLINE_S).raise_for_status()


def test_a_killed_microservice_has_no_process_and_the_command_line_names_it(tmp_path):
    with under_load(tmp_path, "down", "--seconds", "600", until="ok  The gateway reports sale as down"):
        running = re.findall("--contexts=([^\0]+)", "".join(map(arguments_of, processes_of(tmp_path))))
        assert sorted(running) == ["customercenter", "drink", "none", "order", "payment"]
        url, token = management_api(tmp_path)
        status = run("cluster", "status", "--url", url, "--token", token).stdout
        assert re.findall(r"^(\w+) +(UP|DOWN) +\1 +(\d+) +\1$", status, re.MULTILINE) == [
            ("customercenter", "UP", "1"), ("drink", "UP", "2"), ("order", "UP", "3"), ("payment", "UP", "4"), ("sale", "DOWN", "5")], status
        assert re.search("^node +microservice +role", status, re.MULTILINE) and re.search("^drink +drink +leads", status, re.MULTILINE)
        health = run("health", "--url", url, "--token", token).stdout
        assert health.startswith("DEGRADED\n\nsale is down  (critical, since "), health


def first_failure(drill):
    return next((line for line in drill.stdout if "FAILED" in line), "")


@pytest.mark.timed
@pytest.mark.parametrize("name", sorted(TIMED))
def test_a_node_that_rejects_what_it_could_serve_fails_the_drill(tmp_path, name):
    with under_load(tmp_path, name, "--seconds", "16") as drill:
        inject(tmp_path, target="order", kind="full")
        assert "two thirds of its capacity" in first_failure(drill)


@pytest.mark.timed  # the fault must arrive before the drill's next step
def test_a_supervisor_that_escalates_too_early_fails_the_drill(tmp_path):
    """Crashes of the other partition use up the restarts that the bulkhead allows."""
    with under_load(tmp_path, "supervisor", "--seconds", "30") as drill:
        assert any("The entity is restarted" in line for line in drill.stdout)
        inject(tmp_path, target="payment/partition-1", kind="crash", count=3)
        assert "Only this partition is restarted" in first_failure(drill)


@pytest.mark.parametrize("arguments, hint", [([], "DRILL is required"), (["braker"], "breaker"), (["down", "motel"], "hotel"),
                                             *((["down", "--seconds", text], "from 1 to 600") for text in ("0", "601", "5s", "9" * 20))])
def test_usage_errors(arguments, hint):
    done = run("drill", *arguments)
    assert done.returncode == 2 and hint in done.stderr and done.stdout == ""


def test_an_unusable_temporary_directory_is_explained(tmp_path):
    done = run("drill", "down", env={**os.environ, "TMPDIR": str(tmp_path / "missing")})
    assert done.returncode == 1 and "set TMPDIR" in done.stderr
