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
    """The table as Markdown, one line per metric."""
    lines = ["| row | what | median | range | goal | met |", "| --- | --- | --- | --- | --- | --- |"]
    for name, row in rows.items():
        for m in row["metrics"]:
            spread = f"{number(m['min'])} – {number(m['max'])}" if len(m["values"]) > 1 else ""
            goal = "" if m["goal"] is None else ("≤ " if m["goal"]["atMost"] else "≥ ") + number(m["goal"]["value"])
            verdict = "" if m["goal"] is None else "yes" if m["met"] else "**no**"
            lines.append(f"| `{name}` | {m['name']} | {number(m['median'])} {m['unit']}".rstrip() + f" | {spread} | {goal} | {verdict} |")
    return "\n".join(lines) + "\n"
