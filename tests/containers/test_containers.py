"""The shipped Dockerfile and docker-compose.yml, run by podman. Debian images are built locally, as a registry may be unreachable.

Debian has no Grafana and no Jaeger. Grafana is not run, and a server that accepts every request stands in for Jaeger.
"""

import json
import pathlib
import shutil
import sys

import pytest
import requests
import yaml

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))

from containers import Podman  # noqa: E402
from crema import DEADLINE_S, REPOSITORY, free_port, is_privileged, order_body, run, wait_until  # noqa: E402

HAPROXY = """FROM debian:bookworm-slim
RUN apt-get update && apt-get install -y --no-install-recommends haproxy
USER haproxy
ENTRYPOINT ["haproxy", "-W", "-db", "-f", "/usr/local/etc/haproxy/haproxy.cfg"]
"""
PROMETHEUS = """FROM debian:bookworm-slim
COPY prometheus /bin/prometheus
WORKDIR /prometheus
ENTRYPOINT ["/bin/prometheus", "--config.file=/etc/prometheus/prometheus.yml"]
"""
COLLECTOR = r"""FROM haproxy:2.6
USER root
RUN printf 'frontend otlp\n mode http\n bind :4318\n timeout client 1m\n option http-buffer-request\n http-request return status 200\n' > /otlp.cfg
ENTRYPOINT ["haproxy", "-db", "-f", "/otlp.cfg"]
"""

SERVICES = yaml.safe_load((REPOSITORY / "docker-compose.yml").read_text())["services"]


class Containers(Podman):
    def __init__(self, directory):
        self.port, self.prometheus_port = free_port(), free_port()
        super().__init__(directory, {"CREMA_PORT": str(self.port), "PROMETHEUS_PORT": str(self.prometheus_port), "JAEGER_PORT": str(free_port())})

    def up(self, *services):
        """Starts these services and their dependencies. Debian's podman-compose does not support profiles."""
        self.run("podman-compose", "-p", "crema-test", "up", "-d", "--no-build", *services)

    def make_images(self):
        self.make_debian()
        tried = self.attempt("podman", "run", "--rm", "debian:bookworm-slim", "true")
        if tried.returncode != 0:
            pytest.skip(f"podman runs no container here: {tried.stderr[-500:]}")
        self.make_crema("crema")
        self.build("haproxy:2.6", HAPROXY)
        self.build(SERVICES["jaeger"]["image"], COLLECTOR)
        shutil.copy(REPOSITORY / "build" / "tools" / "prometheus", self.directory)  # tests/tools/install.sh
        self.build(SERVICES["prometheus"]["image"], PROMETHEUS)

    def size_mb(self, image):
        return int(self.run("podman", "image", "inspect", "--format", "{{.Size}}", image)) / 1e6

    def await_health(self, *names):
        def is_well(name):
            return self.attempt("podman", "exec", f"crema-test_{name}_1", "crema", "health").returncode == 0

        wait_until(lambda: all(map(is_well, names)), f"the health of {names}", pause_s=0.5)

    def numbers(self, expression):
        """Prometheus's result, by instance."""
        try:
            answer = requests.get(f"http://127.0.0.1:{self.prometheus_port}/api/v1/query", params={"query": expression}, timeout=DEADLINE_S)
            return answer.ok and {one["metric"]["instance"]: one["value"][1] for one in answer.json()["data"]["result"]}
        except requests.ConnectionError:
            return None

    def remove(self):
        for command in (["rm", "-af", "-t", "0"], ["network", "prune", "-f"], ["rmi", "-af"]):
            self.attempt("podman", *command)


@pytest.fixture(scope="module")
def containers(tmp_path_factory):
    missing = [tool for tool in ("podman", "podman-compose", "runc", "mmdebstrap") if shutil.which(tool) is None]
    if missing or not is_privileged():
        pytest.skip(f"Containers are run by root, with podman; missing here: {', '.join(missing) or 'privileges'}.")
    all_of_them = Containers(tmp_path_factory.mktemp("containers"))
    all_of_them.make_images()
    shutil.copy(REPOSITORY / "docker-compose.yml", all_of_them.directory)
    shutil.copytree(REPOSITORY / "deploy", all_of_them.directory / "deploy")
    yield all_of_them
    all_of_them.remove()


def test_the_image_adds_little_to_debian(containers):
    # Debian's own slim image is 75 MB. libphonenumber and ICU account for about 40 MB of the addition.
    assert containers.size_mb("crema") - containers.size_mb("debian:bookworm-slim") < 85


def test_each_profile_stands_alone():
    for profile in {name for service in SERVICES.values() for name in service["profiles"]}:
        chosen = {name: service for name, service in SERVICES.items() if profile in service["profiles"]}
        ports = [port for service in chosen.values() for port in service.get("ports", [])]
        assert len(set(ports)) == len(ports), profile
        assert any("CREMA_PORT" in port for port in ports), profile
        assert all(other in chosen for service in chosen.values() for other in service.get("depends_on", [])), profile


def test_prometheus_finds_a_node_that_stands_alone(containers):
    containers.up("crema", "prometheus")
    try:
        containers.await_health("crema")
        assert requests.post(f"http://127.0.0.1:{containers.port}/orders", json=order_body("01012345678"), timeout=DEADLINE_S).status_code == 201
        placed = 'crema_http_requests_total{route="/orders", status="201"}'
        assert wait_until(lambda: containers.numbers(placed), "Prometheus has asked the node") == {"crema": "1"}
    finally:
        for name in ("crema", "prometheus"):
            print(containers.attempt("podman", "logs", "--tail", "20", f"crema-test_{name}_1").stderr)
            containers.attempt("podman", "rm", "-f", "-t", "0", f"crema-test_{name}_1")


def test_a_backup_can_be_taken_out_of_a_container(containers):
    containers.up("crema")
    try:
        containers.await_health("crema")
        containers.run("podman", "exec", "crema-test_crema_1", "crema", "backup", "/data/backup")
        containers.run("podman", "cp", "crema-test_crema_1:/data/backup", "backup")
        assert "clean: " in run("verify", "--data", containers.directory / "backup").stdout
    finally:
        containers.attempt("podman", "rm", "-f", "-t", "0", "crema-test_crema_1")


def test_orders_continue_while_the_container_of_a_microservice_is_dead(containers):
    base = f"http://127.0.0.1:{containers.port}"
    names = [name for name, service in SERVICES.items() if service["profiles"] == ["services"]]

    def place():
        return requests.post(f"{base}/orders", json=order_body("01012345678"), timeout=DEADLINE_S)

    def drinks():
        answer = requests.get(f"{base}/drinks", timeout=DEADLINE_S)
        return answer.json()["page"]["totalElements"] if answer.ok else answer.text

    def crema(*arguments):
        return containers.run("podman", "exec", "crema-test_gateway_1", "crema", *arguments)

    containers.up(*names, "jaeger", "prometheus")
    try:
        containers.await_health(*names)
        placed = {one["name"]: one["nodes"] for one in json.loads(crema("cluster", "status", "--json"))["microservices"]}
        assert placed == {name: [name] for name in ("order", "payment", "sale", "drink", "customercenter")}

        crema("fault", "add", "payment", "--kind", "crash", "--count", "1")
        assert place().status_code == 201
        wait_until(lambda: "an injected fault fired" in containers.attempt("podman", "logs", "crema-test_payment_1").stderr, "the crash", pause_s=0.5)
        wait_until(lambda: set(containers.numbers('crema_spans_exported_total{job="crema"} > 0') or ()) == set(names), "Prometheus knows that each process has exported spans", pause_s=0.5)

        containers.run("podman", "kill", "crema-test_drink_1")
        assert place().status_code == 201
        wait_until(lambda: "The microservice 'drink' is unavailable" in str(drinks()), "the rejection names the microservice")
        containers.run("podman", "start", "crema-test_drink_1")
        wait_until(lambda: drinks() == 2, "both drinks")
    finally:
        for name in (*names, "certificates", "jaeger", "prometheus"):
            print(containers.attempt("podman", "logs", "--tail", "20", f"crema-test_{name}_1").stderr)
        for name in (*names, "certificates", "jaeger", "prometheus"):
            containers.attempt("podman", "rm", "-f", "-t", "0", f"crema-test_{name}_1")


def test_three_nodes_behind_one_address_survive_the_loss_of_one(containers):
    base = f"http://127.0.0.1:{containers.port}"

    def place(key):
        """Returns the order's id after a 201 response, otherwise None."""
        try:
            answer = requests.post(f"{base}/orders", json=order_body("01012345678"), headers={"Idempotency-Key": key}, timeout=DEADLINE_S)
            return answer.headers["Location"].rsplit("/", 1)[1] if answer.status_code == 201 else None
        except requests.RequestException:
            return None

    def await_order(key):
        return wait_until(lambda: place(key), f"the {key} order")

    def leaders():
        status = containers.attempt("podman", "exec", "crema-test_n2_1", "crema", "cluster", "status", "--json").stdout
        return [shard.get("leader") for shard in json.loads(status)["shards"]]

    containers.up("haproxy")
    try:
        first = await_order("first")
        spread = wait_until(lambda: set(now := leaders()) == {"n1", "n2", "n3"} and now, "each node leads a shard", pause_s=0.5)
        leader = spread[int(first) % len(spread)]
        containers.run("podman", "kill", f"crema-test_{leader}_1")
        assert int(await_order("second")) == int(first) + len(spread)
        assert await_order("first") == first
        containers.run("podman", "start", f"crema-test_{leader}_1")
        containers.await_health(leader)
        containers.run("podman", "stop", "-t", "30", f"crema-test_{leader}_1")
        assert containers.run("podman", "inspect", "--format", "{{.State.ExitCode}}", f"crema-test_{leader}_1").strip() == "0"
    finally:
        for name in ("n1", "n2", "n3", "haproxy"):
            print(containers.attempt("podman", "logs", "--tail", "20", f"crema-test_{name}_1").stderr)
