"""Runs the transcripts of README.md with the real run.sh. No command is repeated, so the page must show every wait that it needs."""

import contextlib

from checkout import Checkout
from crema import REPOSITORY
from terminal import typed_in


def test_what_is_typed_prints_what_is_shown(tmp_path):
    typed = typed_in((REPOSITORY / "README.md").read_text(encoding="utf-8"))
    assert len(typed) > 20
    with contextlib.closing(Checkout(tmp_path)) as checkout:
        for command, shown in [("./run.sh", ""), *typed]:
            checkout.type(command, shown)
