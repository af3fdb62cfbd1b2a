"""Draws the charts of docs/benchmarks.md from --json output, and prints its tables.

    bench/run.sh draw DIRECTORY FILE…     a row in a later file replaces the same row in an earlier file
"""

import pathlib
import sys

import matplotlib

from suite import flame
from suite.results import merged, to_markdown

matplotlib.use("svg")
matplotlib.rcParams.update({"svg.hashsalt": "crema", "svg.fonttype": "none", "font.size": 9, "axes.grid": True, "grid.alpha": 0.3})

import matplotlib.pyplot  # noqa: E402  after selecting the backend

SIZE = (8, 3.2)


def save(figure, file):
    figure.tight_layout()
    figure.savefig(file, metadata={"Date": None})
    matplotlib.pyplot.close(figure)


def panel(axes, title, x_label, y_label, lines):
    """lines: {legend: [(x, y)]}."""
    for legend, points in lines.items():
        axes.plot(*zip(*points), marker="o", markersize=3, label=legend)
    axes.set(title=title, xlabel=x_label, ylabel=y_label)
    axes.set_ylim(bottom=0)
    axes.legend()


def draw_overload(row, file):
    figure, panels = matplotlib.pyplot.subplots(1, 2, figsize=SIZE, sharey=True)
    for axes, (kind, title) in zip(panels, (("ask", "An ask to a slow context"), ("call", "A call to a slow external service"))):
        panel(axes, title, "offered load / capacity", "accepted / capacity", row["detail"][kind])
    panels[0].set_ylim(0, 1.15)
    save(figure, file)


def draw_scale(row, file):
    figure, axes = matplotlib.pyplot.subplots(figsize=SIZE)
    points = row["detail"]["processor time"]
    panel(axes, "Processor time of an order", "shards", "µs", {"three nodes together": points})
    axes.set(xticks=[shards for shards, _ in points], ylim=(0, 1.2 * max(time for _, time in points)))
    save(figure, file)


def draw_profile(row, file):
    title = "POST /orders, 100 connections: samples of the node's processor time"
    file.write_text(flame.to_svg(row["detail"]["folded"], title), encoding="utf-8")


CHARTS = {"overload": draw_overload, "profile": draw_profile, "scale": draw_scale}


def main(arguments):
    if len(arguments) < 2:
        print("usage: bench/run.sh draw DIRECTORY FILE…", file=sys.stderr)
        return 2
    directory, rows = pathlib.Path(arguments[0]), merged(arguments[1:])
    directory.mkdir(parents=True, exist_ok=True)
    for name in CHARTS.keys() & rows.keys():
        CHARTS[name](rows[name], directory / f"{name}.svg")
    print(to_markdown(rows), end="")
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
