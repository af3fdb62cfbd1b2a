"""The Helm chart: its own tests, which are in Go, and its pods run as processes. No Kubernetes is needed."""

import os
import pathlib
import re
import shutil
import subprocess
import sys

import pytest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))

from cluster import answered, shards_led  # noqa: E402
from crema import REPOSITORY, free_port, order_body, run, run_ok, total, wait_until  # noqa: E402
from pods import Pod, Release  # noqa: E402
from siege import await_orders, under_siege  # noqa: E402

MODULE = REPOSITORY / "tests" / "kubernetes"
COMPILE_S = 900  # for compiling Helm and the Kubernetes API, once per machine
NODES = ["crema-0", "crema-1", "crema-2"]
VALUES = """
nodes: 3
cluster: {secret: crema-peers}
settings: {security.insecure: true, cluster.removeAfterMs: 1000, http.drainDelayMs: 1000}  # the balancer below notices sooner than a Service
autoscaling: {enabled: true, nodesMax: 4}
"""
# Emulates a Service: forwards connections to ready nodes, without inspection or retries.
SERVICE = """
defaults
  mode tcp
  retries 0
  timeout connect 1s
  timeout client 60s
  timeout server 60s
listen door
  bind 127.0.0.1:{port}
  option httpchk GET /actuator/health/readiness
  default-server check inter 200ms fall 1 rise 1
{servers}
"""


def go(command, *arguments):
    return subprocess.run(["go", command, *arguments], cwd=MODULE, env={**os.environ, "GOFLAGS": "-buildvcs=false"}, capture_output=True, text=True,
                          timeout=COMPILE_S)


@pytest.fixture(scope="module", autouse=True)
def modules():
    fetched = go("mod", "download")
    if fetched.returncode != 0:
        pytest.skip(f"Go's modules cannot be fetched here: {fetched.stderr[-500:]}")


EXAMPLES = REPOSITORY / "deploy" / "helm" / "crema" / "examples"


def rendered(values_file):
    done = go("run", ".", values_file)
    assert done.returncode == 0, done.stderr
    return done.stdout


def certificates(directory, *names):
    """{file: text}, as `kubectl create secret generic --from-file` takes them."""
    run_ok("certs", directory, *names)
    return {file.name: file.read_text() for file in directory.iterdir() if file.name != "authority-key.pem"}


def test_the_chart():
    done = go("test", ".")
    assert done.returncode == 0, done.stdout + done.stderr


def test_a_node_takes_all_settings(tmp_path):
    door = certificates(tmp_path / "door", "crema")
    run("token", tmp_path / "access", "--role", "operator")
    secrets = {
        "crema-peers": certificates(tmp_path / "peers", *NODES),
        "crema-http": {"tls.crt": door["crema.pem"], "tls.key": door["crema-key.pem"]},
        "crema-access": {"tokens.json": (tmp_path / "access" / "tokens.json").read_text(), "management-token": "of-operators"},
    }
    release = Release(tmp_path, rendered(EXAMPLES / "everything.yaml"), secrets)
    settings = release.pod(1).settings_taken()
    assert settings["cluster.node"]["value"] == "crema-1"
    assert (settings["kafka.listen"]["value"], settings["kafka.advertise"]["value"]) == ("0.0.0.0:9092", "crema-1.crema-nodes.shop.svc:9092")
    assert settings["payment.bulkhead.callTimeoutMs"]["value"] == 610
    assert settings["http.trustedProxies"]["value"] == ["10.0.0.0/8"]
    assert settings["http.managementToken"]["origin"] != "default"
    for name in ("security.keysFile", "http.certificateFile", "http.keyFile", "cluster.authorityFile", "cluster.certificateFile", "cluster.keyFile"):
        assert pathlib.Path(settings[name]["value"]).exists(), name


def test_one_node_becomes_three(tmp_path):
    """The node first becomes a single-node cluster with all its data. Then the others join."""
    secrets = {"crema-peers": certificates(tmp_path / "peers", *NODES)}
    running, links = [], {}

    def upgrade(step, values):
        (tmp_path / step).mkdir()
        (tmp_path / step / "values.yaml").write_text(f"{{settings: {{security.insecure: true, http.drainDelayMs: 0}}, {values}}}")
        release = Release(tmp_path / step, rendered(tmp_path / step / "values.yaml"), secrets)
        release.links = links
        return release

    def replace(pod):
        """Replaces the pod with a new one on the same volume."""
        old = running.pop(0)
        old.stop()
        shutil.move(old.data, pod.data)
        running.insert(0, pod)
        pod.start()

    try:
        running.append(upgrade("alone", "nodes: 1").pod(0).start())
        assert running[0].post("/orders", json=order_body()).status_code == 201
        replace(upgrade("one", "nodes: 1, shards: 1, cluster: {secret: crema-peers}").pod(0))
        three = upgrade("three", "nodes: 3, shards: 1, cluster: {secret: crema-peers}")
        running += [three.pod(number).launch() for number in (1, 2)]
        for pod in running:
            pod.await_ready()
        replace(three.pod(0))
        assert [total(pod, "orders") for pod in running] == [1, 1, 1]
    finally:
        for pod in running:
            pod.kill9()


@pytest.mark.parametrize("grouped", [False, True], ids=["each", "grouped"])
def test_microservices_serve_one_system(tmp_path, grouped):
    text = (EXAMPLES / "microservices.yaml").read_text()
    expected = {name: [f"crema-{name}-0"] for name in ("order", "sale", "drink", "customercenter")}
    expected["payment"] = [f"crema-payment-{number}" for number in range(3)]
    if grouped:
        text = text.replace("  sale: {}\n", "").replace("order: {}", "order: {with: [sale]}")
        del expected["sale"]
    (tmp_path / "values.yaml").write_text(text)
    release = Release(tmp_path, rendered(tmp_path / "values.yaml"), {})
    release.secrets["crema-peers"] = certificates(tmp_path / "peers", *release.pod_names())
    running = {}
    try:
        for name in release.pod_names():
            running[name] = Pod(release, name).launch()
        for pod in running.values():
            pod.await_ready()
        gateway = running["crema-gateway-0"]
        assert {one["name"]: sorted(one["nodes"]) for one in gateway.get("/actuator/cluster").json()["microservices"]} == expected
        assert answered(lambda: gateway.post("/orders", json=order_body())).status_code == 201
        wait_until(lambda: total(gateway, "drinks") == 1, "the drink")
    finally:
        for pod in running.values():
            pod.kill9()


@pytest.fixture(scope="module")
def pods(tmp_path_factory):
    """Three pods that form a cluster, and one that is not started yet."""
    directory = tmp_path_factory.mktemp("pods")
    (directory / "values.yaml").write_text(VALUES)
    secrets = {"crema-peers": certificates(directory / "peers", *NODES, "crema-3")}
    release = Release(directory, rendered(directory / "values.yaml"), secrets)
    all_of_them = [release.pod(number) for number in range(4)]
    try:
        for pod in all_of_them[:3]:
            pod.launch()
        for pod in all_of_them[:3]:
            pod.await_ready()
        yield all_of_them
    finally:
        for pod in all_of_them:
            pod.kill9()


def test_a_rolling_update_fails_no_request(pods, tmp_path):
    """Uses a StatefulSet's order: the last pod first, and the next one when that pod is ready."""
    port = free_port()
    servers = "\n".join(f"  server {pod.name} 127.0.0.1:{pod.port}" for pod in pods[:3])
    (tmp_path / "service.cfg").write_text(SERVICE.format(port=port, servers=servers))
    service = subprocess.Popen(["haproxy", "-f", tmp_path / "service.cfg"], stderr=subprocess.DEVNULL)
    try:
        wait_until(lambda: run("health", "--url", f"http://127.0.0.1:{port}").returncode == 0, "the service")
        with under_siege(tmp_path, f"http://127.0.0.1:{port}/orders", order_body(), concurrent=10, repetitions=200, connection="close") as load:
            await_orders(pods[0])
            for pod in reversed(pods[:3]):
                pod.restart()
    finally:
        service.terminate()
        service.wait()
    assert total(pods[0], "orders") >= sum(load.results) > 0


def test_an_added_node_leads_a_shard_and_is_removed_after_it_was_scaled_away(pods):
    first, last = pods[0], pods[3]

    def members():
        return {node["node"] for shard in first.get("/actuator/cluster").json()["shards"] for node in shard["nodes"]}

    def add_last():
        last.start()
        wait_until(lambda: members() == {*NODES, "crema-3"} and all(map(shards_led, pods)), "each of four nodes leads a shard", pause_s=0.2)

    add_last()

    def carries_load():
        """Whether the node commits orders sent to another node, and the autoscaler's metric shows load."""
        for customer in range(20):
            assert answered(lambda: first.post("/orders", json=order_body(f"010{customer:08}"))).status_code == 201
        metrics = last.get("/actuator/prometheus").text
        series = ('crema_bulkhead_calls_total{context="payment",result="answered"', "crema_cluster_load")
        return all(any(float(line.split()[-1]) > 0 for line in metrics.splitlines() if line.startswith(name)) for name in series)

    wait_until(carries_load, "the added node carries load")
    last.stop()
    wait_until(lambda: members() == set(NODES), "the cluster forgets it")
    add_last()  # on the previous volume


def test_no_command_of_ours_changes_a_field_that_helm_owns():
    """Helm 4 would reject the next upgrade."""
    page = REPOSITORY / "docs" / "how-to" / "deploy-on-kubernetes.md"
    assert not re.search(r"\b(scale|set,? image),? statefulset", page.read_text())
