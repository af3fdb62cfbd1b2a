"""A setting, command, HTTP operation or metric of a release disappears only with an upgrade step (docs/reference/compatibility.md)."""

import pathlib

import pytest

from changelog import upgrade_steps
from interface import interface

RELEASED = pathlib.Path(__file__).parent / "released"


def unexplained(missing, steps):
    """A step names what is gone in backticks. The step for a command also covers its subcommands and options."""

    def is_explained(entry):
        kind, name = entry.split(" ", 1)
        words = name.split()
        spellings = [" ".join(["crema", *words[: count + 1]]) for count in range(len(words))] if kind == "command" else [name]
        gone = [spelling for spelling in spellings if f"{kind} {spelling.removeprefix('crema ')}" in missing]
        return any(f"`{spelling}`" in steps for spelling in gone)

    return sorted(entry for entry in missing if not is_explained(entry))


@pytest.mark.parametrize("version", sorted(file.name.partition("-")[0] for file in RELEASED.glob("*-interface.txt")))
def test_every_name_of_a_release_is_kept_or_has_an_upgrade_step(version, tmp_path):
    released = set((RELEASED / f"{version}-interface.txt").read_text().splitlines())
    assert unexplained(released - interface(tmp_path), upgrade_steps(since=version)) == []


def test_only_an_upgrade_step_of_a_later_release_explains_a_removal():
    changelog = """
## [Unreleased]
### Changed
- `a.changed`
### Upgrade steps
- `a.removed`, `GET /gone`, `crema gone` and `crema kept`
## [0.1.0]
### Upgrade steps
- `a.earlier`
"""
    explained = {"setting a.removed", "path:hotel GET /gone", "command gone", "command gone --url"}
    others = ["command kept --url", "setting a.changed", "setting a.earlier"]
    assert unexplained(explained | set(others), upgrade_steps("0.1", changelog)) == others
