"""`crema board`, and its output in docs/explanation/spring-and-kafka.md."""

import re

import pytest

from crema import REPOSITORY, run_ok
from samples import SYSTEMS


def test_the_documented_board_is_current():
    assert f"```mermaid\n{run_ok('board').stdout}```" in (REPOSITORY / "docs/explanation/spring-and-kafka.md").read_text(), (
        "paste the output of: crema board"
    )


@pytest.mark.parametrize("system", [name for name in SYSTEMS if name != "cafe"])
def test_each_arrow_joins_two_notes_and_each_note_has_an_arrow(system):
    board = run_ok("board", system).stdout
    notes = dict(re.findall(r'^    (\w+)\["[^"]+"\]:::(\w+)$', board, re.MULTILINE))
    arrows = re.findall(r"^  (\w+) (?:-->|-\.->|== asks ==>) (\w+)$", board, re.MULTILINE)
    assert {end for arrow in arrows for end in arrow} == set(notes)
    assert {(notes[a], notes[b]) for a, b in arrows} >= {
        ("command", "aggregate"),
        ("aggregate", "event"),
        ("event", "policy"),
        ("policy", "command"),
    }
