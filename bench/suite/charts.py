"""Draws the charts of docs/explanation/performance.md from --json output, and prints the figures.

    bench/run.sh draw DIRECTORY FILE…     a row in a later file replaces the same row in an earlier file
"""

import pathlib
import sys

import matplotlib

from suite.figures import number
from suite.results import merged, to_markdown

matplotlib.use("svg")
matplotlib.rcParams.update({"svg.hashsalt": "crema", "svg.fonttype": "none", "font.size": 9, "axes.grid": True, "grid.alpha": 0.3})

import matplotlib.pyplot  # noqa: E402  after selecting the backend

SIZE = (8, 3.2)


def save(figure, file):
    figure.tight_layout()
    figure.savefig(file, metadata={"Date": None})
    matplotlib.pyplot.close(figure)


def draw_rival(row, file):
    ratios = [m for m in row["metrics"] if ", orders / " in m["name"]]
    medians = [m["median"] for m in ratios]
    figure, axes = matplotlib.pyplot.subplots(figsize=(SIZE[0], 1 + 0.5 * len(ratios)))
    bars = axes.barh([m["name"].replace(", orders / ", ", against\n") for m in ratios], medians, capsize=3,
                     xerr=[[m["median"] - m["min"] for m in ratios], [m["max"] - m["median"] for m in ratios]])
    axes.bar_label(bars, map(number, medians), label_type="center", color="white")
    axes.axvline(1, color="black", linestyle="--", linewidth=1)
    axes.invert_yaxis()
    axes.set(xlabel="Crema's orders a second / PostgreSQL's (above 1, Crema is faster)", axisbelow=True)
    save(figure, file)


def draw_scale(row, file):
    figure, axes = matplotlib.pyplot.subplots(figsize=SIZE)
    shards, times_us = zip(*row["detail"]["processor time"])
    axes.plot(shards, times_us, marker="o", markersize=3, label="three nodes together")
    axes.set(title="Processor time of an order", xlabel="shards", ylabel="µs", xticks=shards, ylim=(0, 1.2 * max(times_us)))
    axes.legend()
    save(figure, file)


CHARTS = {"rival": draw_rival, "scale": draw_scale}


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
