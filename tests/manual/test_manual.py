"""The user's manual is short, has an index, and its generated references are current. tests/links_test.py checks its links."""

import pathlib
import re

import pytest
import reference

from cluster import Cluster
from crema import BINARY, REPOSITORY, barrier, free_port, place

DOCS = REPOSITORY / "docs"
KINDS = ("tutorial", "how-to", "reference", "explanation")
PAGES = sorted(page for kind in KINDS for page in (DOCS / kind).rglob("*.md"))
WORDS_MAX = 45_000
# The errors and alerts of version 0.1 name these pages.
MOVED = {
    "access.md",
    "conditions.md",
    "errors/README.md",
    "errors/node/README.md",
    "errors/node/not-current.md",
    "errors/node/view-incomplete.md",
    "external-services.md",
    "operate/recover.md",
    "quotas.md",
    "views.md",
}


def test_the_manual_has_at_most_45000_words() -> None:
    """Counts as `wc -w` does, including code, tables and generated pages."""
    assert 0 < sum(len(page.read_text(encoding="utf-8").split()) for page in PAGES) <= WORDS_MAX


def test_the_index_links_to_every_page() -> None:
    linked = {DOCS / target for target in re.findall(r"\]\(([^)#]+)", (DOCS / "README.md").read_text(encoding="utf-8"))}
    assert set(PAGES) - linked == set()


def test_outside_the_manual_and_the_internals_are_only_the_paths_of_a_release() -> None:
    names = {page.relative_to(DOCS) for page in DOCS.rglob("*.md")}
    assert {str(name) for name in names if name.parts[0] not in (*KINDS, "internals", "README.md")} == MOVED
    for name in MOVED:
        assert re.fullmatch(r"# This page has moved\n\nSee \[.*\)\.\n", (DOCS / name).read_text(encoding="utf-8")), name


def test_the_generated_references_are_current() -> None:
    for page, text in reference.pages(BINARY).items():
        assert page.read_text(encoding="utf-8") == text, "run tools/reference.py"


def test_the_metrics_of_a_running_node_are_those_found_in_the_sources(tmp_path: pathlib.Path) -> None:
    features = {"faults.enabled": "true", "kafka.listen": "127.0.0.1:0", "trace.otlp.url": f"http://127.0.0.1:{free_port()}"}
    with Cluster(tmp_path, settings={**features, "cluster.shards": 2}, names=["n1"]) as cluster:
        node = cluster.start().nodes["n1"]
        node.await_ready()
        place(node)
        barrier(node)
        text = node.get("/actuator/prometheus").text

    served = {}
    for name, meaning, kind in re.findall(r"^# HELP (\w+) (.*)\n# TYPE \1 (\w+)$", text, re.MULTILINE):
        series = "".join(re.findall(rf"^{name}(?:_count)?\{{(.*)\}}", text, re.MULTILINE))
        served[name] = (kind, set(re.findall(r'(\w+)="[^"]*"', series)) - {"shard"}, meaning)
    declared = {name: (metric.kind, set(metric.labels), metric.meaning) for name, metric in reference.declared_metrics().items()}
    assert "crema_cluster_term" in served
    assert served == {name: declared.get(name) for name in served}


@pytest.mark.parametrize("name", ["crema_view_copy_behind", "crema_certificate_expiry_timestamp_seconds", "crema_webhooks_total"])
def test_a_metric_of_an_unused_feature_is_found_too(name: str) -> None:
    assert name in reference.declared_metrics()
