"""Dashboards and alerts (deploy/observe) on a real Prometheus that scrapes live nodes of every kind."""

import contextlib
import importlib.util
import itertools
import json
import re

import pytest
import yaml

from cluster import Cluster, answered
from crema import REPOSITORY, Node, free_port, id_of, order_body, run, wait_until
from prometheus import OBSERVE, Prometheus
from tools import HERE, TOOLS, run_tool

ALERTS = [rule for group in yaml.safe_load((OBSERVE / "alerts.yml").read_text())["groups"] for rule in group["rules"]]
DASHBOARDS = {path.stem: json.loads(path.read_text()) for path in sorted((OBSERVE / "dashboards").glob("*.json"))}
CHOSEN = {"$job": ".+", "$instance": ".+", "$__rate_interval": "20s", "$__range": "1h"}
FAULTS = {"faults.enabled": "true", "http.managementToken": "a-token-for-tools"}


def load(path):
    spec = importlib.util.spec_from_file_location(path.stem, path)
    module = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    return module


def queries(panel):
    """Each expression as Grafana would send it, with its legend."""
    return {re.sub("|".join(map(re.escape, CHOSEN)), lambda m: CHOSEN[m[0]], target["expr"]): target["legendFormat"] for target in panel["targets"]}


class Observed(Prometheus):
    """Scrapes a process with all systems, the café, a cluster with one shard, and a cluster with more nodes than replicas."""

    def __init__(self, directory):
        self.everything = Node(directory, {**FAULTS, "backup.url": directory / "absent", "backup.autoRestore": "false", "postgresql.url": f"postgresql://127.0.0.1:{free_port()}/nobody"}, system="--all")
        (directory / "cafe").mkdir()
        self.cafe = Node(directory / "cafe", system="cafe")  # has webhooks
        self.plain = Cluster(directory / "plain", names=["p1", "p2"])
        self.sharded = Cluster(directory / "sharded", names=["n1", "n2", "n3", "n4"], settings={
            **FAULTS, "cluster.shards": 4, "cluster.replicas": 3, "payment.bulkhead.consecutiveErrors": 2, "payment.bulkhead.openMs": 3600000})
        super().__init__(directory, {"crema": {"all": self.everything, "cafe": self.cafe}, "crema-plain": self.plain.nodes,
                                     "crema-sharded": self.sharded.nodes})

    def use(self):
        """Sends a request that succeeds, and one that is rejected because its context is stopped."""
        self.everything.post("/cafeteria/orders", json=order_body())
        self.everything.post("/hotel/rooms", json={"price": 1500, "hostId": 2, "name": "Seaside"})

    def break_something(self):
        """Causes a dead letter, and stops a context."""
        manage = {"headers": self.everything.as_manager}
        assert self.everything.post("/cafeteria/actuator/faults", json={"target": "drink", "kind": "throw"}, **manage).ok
        assert self.everything.post("/hotel/actuator/contexts/room/stop", **manage).ok


@contextlib.contextmanager
def observing(directory):
    made = Observed(directory)
    with contextlib.ExitStack() as ends:
        ends.callback(made.everything.start().kill9)
        ends.callback(made.cafe.start().kill9)
        for cluster in (made.plain, made.sharded):
            ends.callback(cluster.end)
            cluster.start()
        ends.enter_context(made).break_something()
        yield made


@pytest.fixture(scope="module")
def observed(tmp_path_factory):
    with observing(tmp_path_factory.mktemp("observed")) as made:
        yield made


def test_every_panel_shows_what_a_live_node_measures_and_no_legend_twice(observed):
    panels = [panel for dashboard in DASHBOARDS.values() for panel in dashboard["panels"]]
    empty = [expression for panel in panels for expression in queries(panel)]
    assert empty

    def is_shown():
        observed.use()
        empty[:] = [expression for expression in empty if not observed.ask(expression)]
        return not empty

    try:
        wait_until(is_shown, "something in each panel", pause_s=0.5)
    finally:
        print("Empty:", *empty, sep="\n")
    for panel in panels:
        legends = [re.sub(r"{{(\w+)}}", lambda m: labels.get(m[1], ""), legend)
                   for expression, legend in queries(panel).items() for labels in observed.ask(expression)]
        assert len(set(legends)) == len(legends), panel["title"]


def test_every_alert_asks_for_what_a_live_node_measures(observed):
    for name in sorted({name for rule in ALERTS for name in re.findall(r"\b(?:crema_\w+|up\b)", rule["expr"])}):
        observed.await_series(f"count({name})", observed.use)


def test_an_alert_comes_where_a_message_failed(observed):
    alert = observed.await_series('ALERTS{type="DeadLetters", alertstate="firing"}', observed.use)[0]
    assert (alert["alertname"], alert["system"], alert["subject"]) == ("CremaCondition", "cafeteria", "drink")
    assert all(rule["health"] == "ok" for group in observed.get("rules")["groups"] for rule in group["rules"])


@pytest.mark.timed
def test_alerts_follow_what_happens_to_clusters(tmp_path, request):
    """Shard 0 is on n1, n2 and n3, and led by n1; each further shard is shifted by one node."""
    ends = contextlib.ExitStack()
    request.addfinalizer(ends.close)
    observed = ends.enter_context(observing(tmp_path))
    job, nodes = "crema-sharded", observed.sharded.nodes
    n1, phones, customers = nodes["n1"], {}, itertools.count()

    def order(phone):
        return n1.post("/orders", json=order_body(phone))

    def strike(shard, *fault):
        wait_until(lambda: run("fault", "add", *fault, "--shard", shard, "--url", n1.base, "--token", "a-token-for-tools").returncode == 0, fault)

    while len(phones) < 4:
        phone = f"010{next(customers):08}"
        phones[id_of(answered(lambda: order(phone)).headers["Location"]) % 4] = phone
    observed.await_series('crema_cluster_leads{instance="n4", shard="3"} == 1')
    observed.await_alerts(job, [])
    observed.await_alerts("crema-plain", [])
    observed.plain.nodes["p2"].kill9()

    strike(3, "order->payment", "--kind", "drop")
    # Only n4 has the circuit. n1, which forwards to it, sees only that requests fail.
    has_symptom = lambda: not order(phones[3]).ok and "requests" in n1.get("/actuator/health").json()["components"]
    wait_until(lambda: has_symptom() and "RequestsFailing" not in n1.get("/actuator/prometheus").text, "a symptom without a series")
    observed.await_alerts(job, ["The circuit of payment is open"], lambda: order(phones[3]))

    # n4 keeps running, but receives nothing. The next leader's circuit is closed.
    for name in ("n2", "n3", "n1"):
        strike(0, f"n4->{name}", "--kind", "cut", "--for", "10m")
        strike(0, f"{name}->n4", "--kind", "cut", "--for", "10m")
    wait_until(lambda: [c["summary"] for c in n1.get("/actuator/conditions").json()["conditions"] if c["severity"] != "info"] == ["n4 does not answer"], "one cause")
    observed.await_series('absent(crema_cluster_leads{instance="n4"} == 1)')
    left = lambda: re.findall(r"^# TYPE (\w+) gauge", nodes["n4"].get("/actuator/prometheus").text, re.MULTILINE)
    wait_until(lambda: [name for name in left() if not re.match("crema_(backup|certificate|cluster|condition|disk|background_job|http|feed)_", name)] == ["crema_damaged_values"],
               "the end of a leader's gauges")

    for name in ("n3", "n4"):
        nodes[name].kill9()
    observed.await_alerts(job, ["n3 does not answer", "n4 does not answer", "A leader is missing in the cluster"])
    observed.await_alerts("crema-plain", ["p2 does not answer", "A leader is missing in the cluster"])
    observed.plain.nodes["p1"].kill9()
    observed.await_alerts("crema-plain", ["p1 is down", "p2 is down"])


def test_alerts_fire_where_they_must_and_only_there():
    run_tool(TOOLS / "promtool", "test", "rules", HERE / "alerts.yml")


@pytest.mark.parametrize("rule", ALERTS, ids=lambda rule: rule["alert"])
def test_an_alert_is_tested_and_says_what_to_do(rule):
    assert f'alertname="{rule["alert"]}"' in (HERE / "alerts.yml").read_text()
    assert set(rule["annotations"]) == {"summary", "description", "runbook_url"}
    links = load(REPOSITORY / "tests" / "links_test.py")
    assert not list(links.broken_links(REPOSITORY, REPOSITORY / "README.md", f"[run book]({rule['annotations']['runbook_url']})"))


def test_the_runbook_has_every_type_of_condition(observed):
    types = observed.cafe.get("/openapi.json").json()["components"]["schemas"]["condition"]["properties"]["type"]["x-extensible-enum"]
    assert sorted(re.findall(r"`([A-Z][a-z]\w+)`", "".join(re.findall(r"^\|[^|]+", (REPOSITORY / "docs/reference/conditions.md").read_text(), re.MULTILINE)))) == sorted(types)


def test_the_dashboards_are_those_of_the_list():
    made = load(OBSERVE / "dashboards.py").make_files()
    assert {path.stem for path in made} == DASHBOARDS.keys()
    assert all(path.read_text() == text for path, text in made.items()), "They are old: run deploy/observe/dashboards.py"
