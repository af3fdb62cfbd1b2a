"""./run.sh --services, beyond what the README shows."""

import contextlib
import os
import re
import shlex
import signal

import pytest
import requests

from checkout import Checkout
from crema import DEADLINE_S, REPOSITORY, wait_until
from terminal import typed_in


@pytest.fixture
def checkout(tmp_path):
    with contextlib.closing(Checkout(tmp_path)) as one:
        yield one


@pytest.mark.parametrize("command, count", [
    ("./run.sh --services --set cluster.microservices=payment+sale,order+customercenter --set cluster.shards=2", 3),
    ("./run.sh --services rewards", 5),
    ("./run.sh --services hotel", 6),
    ("./run.sh --services breakfast", 5),
    ("./run.sh --services preorder", 4),
    ("./run.sh --services cafe --payments stripe", 14),
], ids=["groups", "rewards", "hotel", "breakfast", "preorder", "cafe"])
def test_the_printed_microservices_run_and_the_hint_starts_one_again(checkout, command, count):
    checkout.serve(f"{command} --no-restart", f"…\n{count} microservices and a gateway…\n…")
    printed = {name: (url, int(process), directory) for name, url, process, directory in
               re.findall(r"^  ([\w-]+) +(http\S+) +process (\d+) +(\S+)$", checkout.said(), re.MULTILINE)}
    for name, (url, process, directory) in printed.items():
        assert directory.endswith("/services/" + name.replace("-", "_")) and int((checkout.directory / directory / "lock").read_text()) == process
        assert requests.get(f"{url}/actuator/cluster", timeout=DEADLINE_S).json()["node"] == name
    gateway = printed.pop("gateway")[0]
    assert gateway == checkout.environment["CREMA_URL"]
    assert requests.get(f"{gateway}/actuator/faults", timeout=DEADLINE_S).ok

    def states():
        return {one["name"]: (one["status"], one["nodes"]) for one in requests.get(f"{gateway}/actuator/cluster", timeout=DEADLINE_S).json()["microservices"]}

    all_up = {name: ("UP", [name]) for name in printed}
    wait_until(lambda: states() == all_up, "all microservices are up")
    victim = list(printed)[-1]
    os.kill(printed[victim][1], signal.SIGKILL)
    wait_until(lambda: states()[victim][0] == "DOWN", "the microservice is down")
    hint = f"{command} --no-restart --only {victim}"
    assert shlex.split(checkout.await_output(r"was killed by SIGKILL\. Start it with: (.*)\n")[1]) == shlex.split(hint)
    checkout.serve(hint, "")
    wait_until(lambda: states() == all_up, "the microservice is back")


def test_the_self_healing_of_the_originals_prints_what_is_shown(checkout):
    page = (REPOSITORY / "docs/explanation/spring-and-kafka.md").read_text(encoding="utf-8")
    typed = typed_in(re.search(r"^## Self-healing$.*?(?=^## )", page, re.MULTILINE | re.DOTALL)[0])
    assert len(typed) > 3
    for command, shown in typed:
        checkout.type(command, shown)
    for sentence in (r"order \(process \d+\) fails its liveness probe, and is stopped", r"sale \(process \d+\) does not answer its liveness probe, and is killed",
                     "Waiting for order to pass its liveness probe"):
        checkout.await_output(sentence)


def test_an_unknown_microservice_is_rejected(checkout):
    checkout.run("./run.sh --services --only barista 2>said", "")
    assert (checkout.directory / "said").read_text() == "crema: --only needs one of the 6 nodes: gateway order payment drink sale customercenter\n"


def test_another_system_has_its_own_data_and_settings_file(checkout):
    checkout.serve("./run.sh breakfast --cluster 1", "The data is in data/breakfast/cluster-1, which is new.…\n…")
    assert "gmfd" in requests.get(checkout.environment["CREMA_URL"] + "/actuator/settings", timeout=DEADLINE_S).text
