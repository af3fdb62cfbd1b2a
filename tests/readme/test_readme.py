"""Runs the transcripts of README.md and other pages with the real run.sh. No command is repeated, so a page must show every wait that it needs."""

import contextlib
import re

import pytest
import requests

import extract
from checkout import Checkout
from crema import DEADLINE_S, REPOSITORY
from terminal import typed_in

README = (REPOSITORY / "README.md").read_text(encoding="utf-8")
BREAKER_SECTION = re.search(r"^## Open the circuit breaker$.*?(?=^## )", README, re.MULTILINE | re.DOTALL)[0]  # it shows timeouts
UNTIMED, BREAKER = typed_in(README.replace(BREAKER_SECTION, "")), typed_in(BREAKER_SECTION)
SAGAS = (REPOSITORY / "docs/how-to/write-a-saga.md").read_text(encoding="utf-8")
CAFE = typed_in((REPOSITORY / "examples/cafe/README.md").read_text(encoding="utf-8"))
TESTING = typed_in((REPOSITORY / "docs/how-to/test-a-system.md").read_text(encoding="utf-8"))
# With a slow drink, a missing wait fails in every run. The page does not show the marks of that fault.
SLOW_SAGAS = [("build/release/crema fault add drink --kind slow --delay 300", "Fault 1 is active…"),
              *((f"{command} | grep -v 'injected fault'" if command.startswith("crema trace") else command, shown) for command, shown in typed_in(SAGAS))]


@pytest.mark.parametrize("typed", [UNTIMED, pytest.param(BREAKER, marks=pytest.mark.timed), CAFE, SLOW_SAGAS, TESTING],
                         ids=["readme", "breaker", "cafe", "sagas", "testing"])
def test_what_is_typed_prints_what_is_shown(tmp_path, typed):
    assert len(typed) > 3
    with contextlib.closing(Checkout(tmp_path)) as checkout:
        for command, shown in [UNTIMED[0], *([] if typed in (BREAKER, CAFE) else [("./run.sh", "")]), *typed]:
            checkout.type(command, shown)


@pytest.mark.parametrize("page", [README, SAGAS], ids=["readme", "sagas"])
def test_the_code_that_is_shown_is_that_of_the_cafeteria(page):
    source = " ".join(word for file in (REPOSITORY / "behaviors/cafeteria").glob("*.cpp") for word in file.read_text(encoding="utf-8").split())
    excerpts = [block.text for block in extract.blocks(page) if block.language == "cpp"]
    assert excerpts and [excerpt for excerpt in excerpts if " ".join(excerpt.split()) not in source] == []


def test_the_first_experiment_prints_its_marks_in_a_cluster(tmp_path):
    path, (fault, _), order, _, (trace, tree) = UNTIMED[:5]
    marks = [line.replace("fault 1", "fault …") for line in tree.splitlines() if "! " in line]
    assert len(marks) == 3
    with contextlib.closing(Checkout(tmp_path)) as checkout:
        for command, shown in [("./run.sh --cluster 3", ""), path, (fault, "Fault … is active…"), order]:
            checkout.type(command, shown)
        order_id = requests.get(checkout.environment["CREMA_URL"] + "/orders", timeout=DEADLINE_S).json()["_embedded"]["orders"][0]["_links"]["self"]["href"].rpartition("/")[2]
        trace = trace.replace("order/1", f"order/{order_id}")  # each shard has ids of its own
        # A step also names its node and shard. The last line is no warning that failures may be missing.
        for port in (8080, 8081, 8082):
            checkout.type(f"{trace} --url http://127.0.0.1:{port}", "\n".join(["…", "|- payment/…", *marks, "…", "`- customercenter/…"]))
