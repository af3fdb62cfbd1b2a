"""Follows docs/how-to/deploy-on-kubernetes.md on a real Kubernetes cluster. Each exercise continues from the previous one. run.sh runs them.

The commands come from that page. Not tested: NetworkPolicy, which this network does not enforce, and the autoscalers' metric.
"""

import concurrent.futures
import json
import pathlib
import re
import shlex
import subprocess
import sys

import pytest
import requests

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))

import extract  # noqa: E402
from crema import DEADLINE_S, REPOSITORY, order_body, wait_until  # noqa: E402

PAGE = (REPOSITORY / "docs" / "how-to" / "deploy-on-kubernetes.md").read_text()
SECTIONS = dict(re.findall(r"^##+ (.+?)\n(.*?)(?=^##|\Z)", PAGE, re.MULTILINE | re.DOTALL))
ENDLESS = re.compile(r"kubectl (port-forward|get pods --watch)")
ROLLED_OUT = "kubectl rollout status statefulset/crema --timeout=180s"


def block(section, number=0):
    return extract.blocks(SECTIONS[section])[number].text


class Terminal:
    def __init__(self, directory):
        self.directory = directory
        (directory / "deploy").symlink_to(REPOSITORY / "deploy")

    def type(self, commands, **options):
        """Runs the commands and returns their output. Skips commands that never exit."""
        lines = [line for line in commands.splitlines() if not ENDLESS.match(line)]
        done = subprocess.run(["bash", "-euo", "pipefail", "-c", "\n".join(lines)], cwd=self.directory, capture_output=True, text=True, timeout=300,
                              **options)
        print(*lines, done.stdout, done.stderr, sep="\n")
        assert done.returncode == 0, f"{commands}\n{done.stdout}\n{done.stderr}"
        return done.stdout

    def upgrade(self, values):
        """Writes these values to drill.yaml, and runs the page's upgrade command."""
        (self.directory / "drill.yaml").write_text(values)
        self.type(next(line for line in block("Self-healing", 2).splitlines() if line.startswith("helm upgrade")))
        self.type(ROLLED_OUT)

    def await_pod(self, name, is_ready, restarts, **options):
        wait_until(lambda: self.pod(name) == (is_ready, restarts), f"{name} is ready: {is_ready}, after {restarts} restarts", pause_s=1, **options)

    def await_orders(self):
        invariants = "kubectl exec crema-gateway-0 -- crema invariants || true"
        wait_until(lambda: re.search(r"orders [1-9]", self.type(invariants)), "the first orders", pause_s=1)

    def pod(self, name):
        """Returns (ready, restart count) of the pod's container."""
        status = json.loads(self.type(f"kubectl get pod {name} -o json"))["status"]["containerStatuses"][0]
        return status["ready"], status["restartCount"]

    def siege(self, *options):
        """Runs siege in a terminal, in a pod that the NetworkPolicy allows. It is preinstalled, because no package mirror is reachable."""
        pod, _, siege = block("Circuit breaker", 1).splitlines()
        said = self.type(f"script -qec {shlex.quote(pod)} /dev/null", input=f"{siege} {' '.join(options)}\nexit\n")
        self.type("kubectl delete pod siege --grace-period=1 --ignore-not-found")
        return json.loads(re.search(r"\{[^{}]*\"transactions\"[^{}]*\}", said)[0])


@pytest.fixture(scope="module")
def terminal(tmp_path_factory):
    return Terminal(tmp_path_factory.mktemp("terminal"))


def test_one_node(terminal):
    terminal.type(block("One node"))
    door = subprocess.Popen(["kubectl", "port-forward", "service/crema", "8080"], stdout=subprocess.PIPE)
    try:
        door.stdout.readline()
        assert requests.post("http://127.0.0.1:8080/orders", json=order_body("01012345678"), timeout=DEADLINE_S).status_code == 201
    finally:
        door.terminate()
        door.wait()
    terminal.type("helm test crema")


def test_one_node_becomes_three_with_all_data(terminal):
    *secret, _ = block("Three nodes").splitlines()
    terminal.type("\n".join(secret))
    for step in block("Three nodes", 2).splitlines():
        terminal.type(step)
        terminal.type(ROLLED_OUT)
    for pod in ("crema-0", "crema-1", "crema-2"):
        assert "orders 1 " in terminal.type(f"kubectl exec {pod} -- crema invariants")


def test_three_nodes_begin_with_shards(terminal):
    terminal.type("helm uninstall crema --wait; kubectl delete pvc --all")
    terminal.type(block("Three nodes").splitlines()[-1])
    terminal.type(ROLLED_OUT)
    assert "with 24 shards" in terminal.type("kubectl exec crema-0 -- crema cluster status")


def test_a_drained_node_is_sent_nothing(terminal):
    drain, _, add = block("Readiness").splitlines()
    terminal.type(drain)
    terminal.await_pod("crema-1", is_ready=False, restarts=0)
    terminal.type(add)
    terminal.await_pod("crema-1", is_ready=True, restarts=0)


def test_a_killed_node_is_started_again(terminal):
    terminal.type(block("Self-healing"))
    terminal.type(ROLLED_OUT)
    assert terminal.pod("crema-1") == (True, 0)


def test_a_zombie_is_started_anew(terminal):
    terminal.type("\n".join(block("Public access").splitlines()[-2:]))
    terminal.upgrade(block("Self-healing", 1))
    terminal.type(block("Self-healing", 2))
    terminal.await_pod("crema-0", is_ready=True, restarts=1, deadline_s=2 * DEADLINE_S)


def test_a_circuit_opens(terminal):
    terminal.upgrade(block("Circuit breaker"))
    figures = terminal.siege()
    assert figures["failed_transactions"] > 5 * figures["transactions"] > 0
    _, *invariants = terminal.type("kubectl exec crema-0 -- crema invariants").splitlines()
    assert {line.split()[1] for line in invariants} == {"satisfied"}


def test_nobody_notices_an_update(terminal):
    terminal.upgrade("")
    restart = subprocess.Popen(["bash", "-ec", block("Rolling update")])
    figures = terminal.siege("-c10", "-d0.1", "-t60S")
    assert restart.poll() == 0, "the load was over before the update"
    assert figures["failed_transactions"] == 0 and figures["availability"] == 100.0


def test_logs_stay(terminal):
    assert "shutdown requested" in terminal.type(block("Persistent logs"))


def test_an_autoscaler_grows_and_shrinks_one_microservice_and_no_request_fails(terminal):
    terminal.type("helm uninstall crema --wait || true; kubectl delete pvc,secret --all; rm -rf peers")
    terminal.type(block("Microservices").replace("helm install", "helm install --set resources.requests.cpu=50m"))  # ten pods on two cores
    terminal.type("kubectl get statefulset -o name | xargs -n1 kubectl rollout status --timeout=180s")
    terminal.type(block("Scale one microservice"))
    grow, shrink = block("Scale one microservice", 1).splitlines()

    def sale():
        """Its nodes, and the leaders of its shards."""
        status = json.loads(terminal.type("kubectl exec crema-gateway-0 -- crema cluster status --json || true"))
        [own] = [m for m in status["microservices"] if m["name"] == "sale"]
        return len(own["nodes"]), len({status["shards"][shard]["leader"] for shard in own["shards"]})

    with concurrent.futures.ThreadPoolExecutor() as pool:
        siege = pool.submit(terminal.siege, "-c10", "-d0.1", "-t120S")
        terminal.await_orders()
        terminal.type(grow)
        wait_until(lambda: sale() == (3, 3), "each of three pods leads a shard", pause_s=1)
        terminal.type(shrink)
        wait_until(lambda: sale() == (1, 1), "the added pods have left", pause_s=1)
        assert not siege.done(), "the load was over before the scaling"
        assert siege.result()["failed_transactions"] == 0 and siege.result()["availability"] == 100.0


def test_a_node_that_was_scaled_away_is_forgotten(terminal):
    """Enables all chart features, except those that need more machines or the Prometheus operator."""
    terminal.type("helm uninstall crema --wait; kubectl delete pvc,secret --all; rm -rf peers access")
    terminal.type(block("Public access"))
    terminal.type("helm install crema deploy/helm/crema -f deploy/helm/crema/examples/everything.yaml"
                  " --set spread=preferred,serviceMonitor.enabled=false")
    terminal.type(ROLLED_OUT)
    terminal.type("helm test crema")
    out, back = block("Autoscaling", 1).splitlines()
    terminal.type(f"{out}\n{ROLLED_OUT}")
    wait_until(lambda: "crema-3 " in terminal.type(block("Public access", 1)), "crema-3 takes part", pause_s=1)
    terminal.type(back)
    wait_until(lambda: "crema-3 " not in terminal.type(block("Public access", 1)), "the cluster forgets crema-3",
               deadline_s=2 * DEADLINE_S, pause_s=1)
    terminal.type("helm uninstall crema --wait; kubectl delete pvc --all")


def test_a_microservice_with_one_pod_is_redeployed_and_no_request_fails(terminal):
    terminal.type("helm uninstall crema --wait || true; kubectl delete pvc,secret --all; rm -rf peers")
    terminal.type(block("Microservices"))
    terminal.type("kubectl get statefulset -o name | xargs -n1 kubectl rollout status --timeout=180s")

    with concurrent.futures.ThreadPoolExecutor() as pool:
        siege = pool.submit(terminal.siege, "-c10", "-d0.1", "-t90S")
        terminal.await_orders()
        for name in ("order", "sale"):  # the gateway forwards to the first, and payment asks the second
            terminal.type(block("Redeploy one microservice").replace("crema-order", f"crema-{name}"))
        assert not siege.done(), "the load was over before the update"
        assert siege.result()["failed_transactions"] == 0 and siege.result()["availability"] == 100.0
    terminal.type("helm uninstall crema --wait; kubectl delete pvc,secret --all; rm -rf peers")


@pytest.mark.parametrize("example", ["node", "cluster"])
def test_without_helm(terminal, example):
    terminal.type(f"kubectl apply -f deploy/kubernetes/{example}.yaml\n{ROLLED_OUT}")
    terminal.type(f"kubectl delete -f deploy/kubernetes/{example}.yaml; kubectl delete pvc --all")
