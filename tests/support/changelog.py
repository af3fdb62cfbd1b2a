"""Reads CHANGELOG.md."""

import re

from crema import REPOSITORY


def upgrade_steps(since, changelog=None):
    """The text of all sections "Upgrade steps" of the releases after a version, such as "0.1"."""
    later, heading, _ = (changelog or (REPOSITORY / "CHANGELOG.md").read_text()).partition(f"\n## [{since}.0]")
    assert heading, f"the changelog has no version {since}.0"
    return "\n".join(re.findall(r"^### Upgrade steps\n(.*?)(?=^##|\Z)", later, re.MULTILINE | re.DOTALL))
