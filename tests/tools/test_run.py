"""run.sh: the choice of data directory, fault injection, and error messages."""

import json
import os
import shutil
import socket
import subprocess

import pytest

from crema import BINARY, DEADLINE_S, REPOSITORY

# These stubs install, build and serve nothing. The program prints the settings that it would use.
STANDS_IN = {"tools/require-free.sh": "", "tools/install-deps.sh": "", "tools/build.sh": "",
             "tools/may-enable-faults.sh": f'shift; exec "{REPOSITORY}/tools/may-enable-faults.sh" "{BINARY}" "$@"',
             "build/release/crema": f'shift; exec "{BINARY}" config explain --json "$@"'}


def write_scripts(directory, scripts):
    for name, does in scripts.items():
        file = directory / name
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(f"#!/bin/sh\n{does}\n")
        file.chmod(0o755)


@pytest.fixture
def setting_of(tmp_path):
    write_scripts(tmp_path, STANDS_IN)
    (tmp_path / "run.sh").write_bytes((REPOSITORY / "run.sh").read_bytes())
    (tmp_path / "config").symlink_to(REPOSITORY / "config")
    environment = {name: value for name, value in os.environ.items() if not name.startswith("CREMA_")}

    def of(name, *arguments, **variables):
        said = tmp_path / "said"  # not a pipe: the process that waits for readiness would hold it open
        with open(said, "wb") as out:
            subprocess.run(["bash", tmp_path / "run.sh", *arguments], cwd=tmp_path, env={**environment, "CREMA_HTTP__LISTEN": "127.0.0.1:1", **variables},
                           stdout=out, check=True, timeout=DEADLINE_S)
        return next(s["value"] for s in json.loads(said.read_text(encoding="utf-8")) if s["name"] == name)

    return of


def test_all_systems_have_a_directory_beside_the_cafeterias(setting_of):
    assert setting_of("data.directory") == "./data"
    assert setting_of("data.directory", "--all") == "./data/all"
    assert setting_of("data.directory", "--all", "--data", "elsewhere") == "elsewhere"


@pytest.mark.parametrize("arguments", [[], ["hotel"], ["--all"], ["--listen", "localhost:1"], ["--set", "kafka.listen=127.0.0.1:2"]], ids=str)
def test_faults_are_enabled_on_a_local_node(setting_of, arguments):
    assert setting_of("faults.enabled", *arguments) is True


def test_faults_stay_off_if_other_machines_can_reach_the_node(setting_of):
    exposed = ["--listen", "0.0.0.0:1", "--set", "security.insecure=true", "--set", "http.managementToken=t"]
    assert setting_of("faults.enabled", *exposed) is False
    assert setting_of("faults.enabled", *exposed, "--set", "faults.enabled=true") is True
    for setting in ("cluster.listen=0.0.0.0:2", "http.trustedProxies=127.0.0.1/32", "security.keysFile=keys.json"):
        assert setting_of("faults.enabled", "--set", setting) is False, setting


def test_faults_stay_off_if_the_user_says_so(setting_of, tmp_path):
    (tmp_path / "own.json").write_text('{"faults": {"enabled": false}}')
    assert setting_of("faults.enabled", "--config", "own.json") is False
    assert setting_of("faults.enabled", CREMA_CONFIG="own.json") is False
    assert setting_of("faults.enabled", CREMA_FAULTS__ENABLED="false") is False
    assert setting_of("faults.enabled", "--set", "faults.enabled=false") is False


def test_the_start_command_launches_a_node_as_it_was_launched(tmp_path):
    # The stub launcher records its arguments.
    crema = f"""case "$*" in *--dry-run*) exec "{BINARY}" "$@" ;; esac\nprintf '%s\\n' "$@" >launched"""
    write_scripts(tmp_path, {**STANDS_IN, "build/release/crema": crema, "tools/may-enable-faults.sh": ""})
    shutil.copy(REPOSITORY / "run.sh", tmp_path)

    def launched_by(command):
        subprocess.run(["bash", "-c", command], cwd=tmp_path, env={"PATH": "/usr/bin:/bin"}, stdout=subprocess.DEVNULL, check=True,
                       timeout=DEADLINE_S)
        return (tmp_path / "launched").read_text().splitlines()

    first = launched_by("./run.sh hotel --cluster 3 --data 'my data' --cluster-listen 127.0.0.1:2 --set 'cluster.name=a-b' --set 'alarm.prefix=a $b'")
    assert first[:3] == ["launch", "--cluster", "3"] and {"my data", "alarm.prefix=a $b", "cluster.listen=127.0.0.1:2", "faults.enabled=true"} <= set(first)
    [start_command] = [word.partition("=")[2] for word in first if word.startswith("cluster.startCommand=")]
    assert launched_by(start_command.replace("{node}", "n2")) == [*first[:3], "--only", "n2", *first[3:]]
    for secret in ("http.managementToken=t", "notify.webhookUrl=https://host/hooks/word"):
        assert [word for word in launched_by(f"./run.sh --services --set {secret}") if "startCommand" in word] == ["cluster.startCommand="]


@pytest.mark.parametrize("arguments", [[], ["--cluster", "3"]])
def test_it_says_at_once_who_listens_in_its_place(arguments):
    port = 8080
    with socket.socket() as other:
        other.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            other.bind(("127.0.0.1", port))
        except OSError:
            pytest.skip(f"port {port} is taken, by whom this test cannot know")
        other.listen()
        told = subprocess.run([REPOSITORY / "run.sh", *arguments], capture_output=True, text=True, timeout=DEADLINE_S)
    assert told.returncode != 0 and told.stdout == ""
    assert f"127.0.0.1:{port}" in told.stderr and str(os.getpid()) in told.stderr and "Stop it" in told.stderr
