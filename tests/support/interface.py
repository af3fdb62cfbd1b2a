"""Lists the names that users of the programs rely on: settings, commands with their options, HTTP operations and metrics."""

import json
import re

from cluster import Cluster
from crema import BINARY, CAFE, Node, barrier, free_port, place, run_ok
from samples import SYSTEMS


def settings():
    explained = [run_ok("config", "explain", "--json", system) for system in SYSTEMS] + [run_ok("config", "explain", "--json", binary=CAFE)]
    return {f"setting {setting['name']}" for done in explained for setting in json.loads(done.stdout)}


def commands(binary, *words):
    text = run_ok(*words, "--help", binary=binary).stdout.partition("\nExamples:")[0]
    options = re.findall(r"^ +(?:-\w,)?(--[a-z-]+)", text, re.MULTILINE)
    names = {" ".join(["command", *words, option]) for option in options if option != "--help"}
    for word in re.findall(r"^  ([a-z][a-z-]*)(?: {2,}\S|$)", text, re.MULTILINE) if "SUBCOMMAND" in text else []:
        names |= {" ".join(["command", *words, word]), *commands(binary, *words, word)}
    return names


def served_names(node):
    paths = node.get("/openapi.json").json()["paths"]
    operations = {f"{method.upper()} {path}" for path in paths for method in paths[path] if method != "parameters"}
    metrics = re.findall(r"^# TYPE (\w+) ", node.get("/actuator/prometheus").text, re.MULTILINE)
    return {f"path:{node.system} {operation}" for operation in operations} | {f"metric {metric}" for metric in metrics}


def operations_and_metrics(directory):
    """A node has the metrics of a feature only if the feature is on, so the cafeteria runs as a cluster with the optional features."""
    names = set()
    for system in [*SYSTEMS, "cafe"]:
        (directory / system).mkdir()
        node = Node(directory / system, {"faults.enabled": "true"}, system=system).start()
        try:
            names |= served_names(node)
        finally:
            node.kill9()
    (directory / "backup").mkdir()
    features = {"backup.url": directory / "backup", "kafka.listen": "127.0.0.1:0", "trace.otlp.url": f"http://127.0.0.1:{free_port()}"}
    with Cluster(directory, settings={**features, "cluster.shards": 2}, names=["n1"]) as cluster:
        node = cluster.start().nodes["n1"]
        node.await_ready()
        place(node)
        barrier(node)
        return names | served_names(node)


def interface(directory):
    """Each name has the form "KIND NAME". `directory` is for the data of temporary nodes."""
    return settings() | commands(BINARY) | commands(CAFE) | operations_and_metrics(directory)
