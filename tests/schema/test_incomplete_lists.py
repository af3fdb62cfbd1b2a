"""A real program (bakery.cpp) whose declaration leaves out what a rule uses."""

import os

from crema import BINARY, run


def test_an_unlisted_ask_fails_the_start(tmp_path):
    done = run("serve", "--listen", "127.0.0.1:0", binary=BINARY.parent / "tests" / "bakery", cwd=tmp_path, env={**os.environ, "BAKERY_OMITS_ASK": "yes"})
    assert done.returncode == 1
    assert "pay', which no context lists; add it to asks<…>" in done.stderr
    assert not list(tmp_path.iterdir())
