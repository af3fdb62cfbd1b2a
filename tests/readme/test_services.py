"""./run.sh --services, beyond what the README shows."""

import contextlib
import os
import re
import signal

import pytest
import requests

from checkout import START_DEADLINE_S, Checkout
from crema import wait_until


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
    ("tools/run-cluster.sh build/release/crema --services", 5),
], ids=["groups", "rewards", "hotel", "breakfast", "preorder", "cafe", "own-program"])
def test_the_printed_microservices_run_and_the_hint_starts_one_again(checkout, command, count):
    checkout.serve(command, f"{count} microservices and a gateway")
    hint = wait_until(lambda: re.search(r"(\S.* --only (\w+)) +# restart", checkout.said()), 10, "the hint")
    printed = {name: (url, int(process), directory) for name, url, process, directory in
               re.findall(r"^  (\w+) +(http\S+) +process (\d+) +(\S+)$", checkout.said(), re.MULTILINE)}
    for name, (url, process, directory) in printed.items():
        assert directory.endswith(f"/{name}") and int((checkout.directory / directory / "lock").read_text()) == process
        assert requests.get(f"{url}/actuator/cluster", timeout=10).json()["node"] == name
    gateway = printed.pop("gateway")[0]
    assert gateway == checkout.environment["CREMA_URL"]
    assert requests.get(f"{gateway}/actuator/faults", timeout=10).ok

    def states():
        return {one["name"]: (one["status"], one["nodes"]) for one in requests.get(f"{gateway}/actuator/cluster", timeout=10).json()["microservices"]}

    all_up = {name: ("UP", [name]) for name in printed}
    wait_until(lambda: states() == all_up, START_DEADLINE_S, "all microservices are up")
    os.kill(printed[hint[2]][1], signal.SIGKILL)
    wait_until(lambda: states()[hint[2]][0] == "DOWN", 30, "the microservice is down")
    checkout.serve(hint[1], "")
    wait_until(lambda: states() == all_up, START_DEADLINE_S, "the microservice is back")


def test_an_unknown_microservice_is_refused(checkout):
    checkout.run("./run.sh --services --only barista 2>said", "")
    assert (checkout.directory / "said").read_text() == "--only needs one of the 6 nodes: gateway order payment drink sale customercenter\n"
