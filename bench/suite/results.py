"""Reads results that --json wrote."""

import json
import pathlib

from suite.figures import number


def merged(files):
    """Merges --json files into {row: its JSON}. Later files override earlier ones. Failed rows are omitted."""
    rows = {}
    for file in files:
        rows.update(json.loads(pathlib.Path(file).read_text(encoding="utf-8"))["rows"])
    return {name: row for name, row in rows.items() if row["failed"] is None}


def to_markdown(rows):
    """One line per metric, with the result as docs/explanation/performance.md writes it."""
    lines = ["| row | what | result |", "| --- | --- | --- |"]
    for name, row in rows.items():
        for m in row["metrics"]:
            median = f"{number(m['median'])} {m['unit']}".rstrip()
            spread = f" ({number(m['min'])} – {number(m['max'])})" if len(m["values"]) > 1 else ""
            lines.append(f"| `{name}` | {m['name']} | {median}{spread} |")
    return "\n".join(lines) + "\n"
