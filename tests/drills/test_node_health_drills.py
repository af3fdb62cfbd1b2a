"""Nodes that run, but are degraded: what `crema fault` injects, the status names, and the metrics count."""

import re
import ssl
import subprocess

import pytest
import requests

from cluster import Cluster, answered, await_report, await_status, insist, place_with_key
from crema import order_body, run, wait_until


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    made = Cluster(tmp_path_factory.mktemp("node_health"), settings={"faults.enabled": "true"})
    yield made.start()
    made.end()


def test_a_standalone_node_with_a_blocked_commit_says_so_and_serves_reads(make_node):
    node = make_node({"faults.enabled": "true"})
    insist(node, "fault", "add", "journal", "--kind", "slow", "--delay", "60000")
    with pytest.raises(requests.Timeout):
        requests.post(node.base + "/orders", json=order_body(), timeout=1)
    wait_until(lambda: node.get("/actuator/health").status_code == 503, "DOWN", pause_s=0.2)
    assert "A commit has been blocked" in run("health", "--url", node.base).stdout
    assert node.is_ready() and node.get("/actuator/health/liveness").ok and node.get("/orders").ok
    node.kill9()


def test_a_degraded_leader_transfers_leadership_until_it_is_healthy_again(cluster):
    """tests/sim/liveness_test.cpp has the other defects: a disk that hangs, and one that is slow."""
    degraded, (other, _) = cluster.leader_and_followers()
    name = cluster.name_of(degraded)
    insist(other, "fault", "add", f"node/{name}", "--for", "5m", "--kind", "wrong-clock", "--by", "720h")
    await_report(other, f"{name} is degraded")
    shown = {'crema_cluster_degraded{reason="wrong_clock"} 1', "crema_cluster_leads 0"}
    wait_until(lambda: shown <= set(degraded.get("/actuator/prometheus").text.splitlines()) and not degraded.is_ready(), "it transfers leadership")
    assert answered(lambda: other.post("/orders", json=order_body())).status_code == 201
    assert run("cluster", "lead", name, "--url", other.base).returncode == 1
    insist(other, "fault", "clear")
    degraded.await_ready()


def test_a_damaged_leader_is_rebuilt(cluster):
    damaged = cluster.leader()
    insist(damaged, "fault", "add", "node", "--kind", "damage")
    wait_until(lambda: (damaged.data / "shard-0" / "differing").exists() and damaged.is_ready(), "a new replica")
    cluster.wait_for_members(cluster.nodes)


def test_each_of_several_damaged_replicas_is_named_and_intact_data_stay_readable(tmp_path):
    with Cluster(tmp_path, settings={"faults.enabled": "true"}) as cluster:
        n1, n2, n3 = cluster.start().nodes.values()
        order_id = place_with_key(n1)
        for node in (n1, n2, n3):
            assert answered(lambda: node.get(f"/orders/{order_id}")).ok
        n3.kill9()
        for node in (n1, n2):
            insist(node, "fault", "add", "node", "--kind", "damage")
        for node in (n1, n2):
            for name in ("n1", "n2"):
                await_report(node, f"{name} is degraded: a replica is damaged (shard 0)")
            assert answered(lambda: node.get(f"/orders/{order_id}")).status_code == 200
        n3.start()
        await_status(n3, lambda status: "damaged" not in str(status) and all(node.is_ready() for node in (n1, n2, n3)), "both repairs")


def test_certificates_and_duplicates_are_reported_and_leave_the_node_ready(tmp_path):
    """A duplicate is reported only after the peer timeout. Nothing here needs a connection to stay up."""
    with Cluster(tmp_path, settings={"faults.enabled": "true", "cluster.peerTimeoutMs": 1500}, names=["n1", "n2"]) as cluster:
        n1, n2 = cluster.start().nodes.values()
        end = subprocess.check_output(["openssl", "x509", "-noout", "-enddate", "-in", n1.settings["cluster.certificateFile"]], text=True)
        shown = re.search(r'{source="cluster.certificateFile"} (.+)', n1.get("/actuator/prometheus").text)[1]
        assert float(shown) == ssl.cert_time_to_seconds(end.strip().removeprefix("notAfter="))
        assert "certificates" not in n1.get("/actuator/health").json()["components"]
        for kind in ("expired-certificate", "duplicate"):
            insist(n1, "fault", "add", "node", "--kind", kind)
        await_report(n2, "n1: A certificate of an injected fault has expired")
        await_report(n2, "A second node with the name n1 was rejected")
        assert n1.get("/actuator/health").json()["components"]["certificates"]["status"] == "DEGRADED"
        n1.await_ready()
