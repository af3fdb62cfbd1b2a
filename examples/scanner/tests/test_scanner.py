"""The real program: alone and as a cluster, with kills and a failing disk."""

import os
import pathlib
import re
import signal
import subprocess

import pytest

from cluster import Cluster, answered
from crema import BINARY, DEADLINE_S, Node, free_port, make_random, run, wait_until
from layouts import in_layout


class Scanner(Node):
    has_http = True

    def command(self):
        settings = {"data.directory": self.data, **({"http.listen": f"{self.host}:{self.port}"} if self.has_http else {}), **self.base_settings, **self.settings}
        return [BINARY.with_name("scanner"), *(f"{name}={value}" for name, value in settings.items())]

    def launch(self):
        with open(self.output, "ab") as out:
            self.process = subprocess.Popen(self.command(), stdin=subprocess.PIPE, stdout=out, stderr=out, text=True, bufsize=1)
        return self

    def terminate(self):
        self.process.stdin.close()

    def scan(self, numbers):
        """Scan n has n units of one of seven products."""
        self.process.stdin.write("".join(f"s{n} P/{n % 7} {n}\n" for n in numbers))

    def found(self, pattern):
        return [int(n) for n in re.findall(pattern, self.output.read_text())]

    def labels(self):
        return self.found(r"label: (\d+) of")

    def book(self, numbers):
        """Repeats the scans that fail, as while a leader is elected."""
        def is_booked():
            missing = set(numbers) - set(self.found(r"s(\d+): \d+ on hand"))
            self.scan(sorted(missing))
            return not missing
        wait_until(is_booked, "the scans", pause_s=0.5)


@pytest.fixture
def scanner(tmp_path, layout):
    made = in_layout(layout, Scanner, peer_kind=Scanner, contexts=["stock", "order"])(tmp_path)
    yield made
    made.kill9()


def await_labels(nodes, numbers):
    """The barrier does not cover a subscription. Waits until the nodes together have printed exactly these labels."""
    wait_until(lambda: {n for node in nodes for n in node.labels()} == set(numbers), "the labels")


def on_hand(node):
    return sum(answered(lambda: node.get(f"/stocks/key/P%2F{n}")).json()["onHand"] for n in range(7))


@pytest.mark.every_layout
def test_kills_lose_no_label_and_book_no_scan_twice(scanner):
    scans, random = range(1, 2001), make_random()
    for _ in range(8):
        printed = len(scanner.labels()) if scanner.output.exists() else 0
        enough = printed + random.randrange(1, 200)
        scanner.launch().scan(scans)
        wait_until(lambda: len(labels := scanner.labels()) >= enough or set(labels) == set(scans), "more labels", pause_s=0.001)
        scanner.kill9()
    scanner.start().book(scans)
    await_labels([scanner], scans)
    assert on_hand(scanner) == sum(scans)
    wait_until(lambda: scanner.get("/actuator/groups").json()[0]["lag"] == 0, "the last commit")
    assert scanner.get("/actuator/health").json()["components"]["backgroundJobs"]["details"]["subscriptions/labels"]["status"] == "UP"
    printed = len(scanner.labels())
    scanner.restart().book([2001])
    await_labels([scanner], [*scans, 2001])
    assert len(scanner.labels()) == printed + 1


def test_the_node_opens_no_port_and_leaves_the_signals_alone(scanner):
    scanner.has_http = False
    scanner.launch().book([1])
    process = pathlib.Path(f"/proc/{scanner.process.pid}")
    sockets = {link[8:-1] for link in map(os.readlink, (process / "fd").iterdir()) if link.startswith("socket:")}
    assert not [line for table in ("tcp", "tcp6") for line in (process / "net" / table).read_text().splitlines() if line.split()[9] in sockets]
    status = dict(line.split(":", 1) for line in (process / "status").read_text().splitlines())
    standard_signals = (1 << 31) - 1
    assert [int(status[mask], 16) & standard_signals for mask in ("SigCgt", "SigBlk")] == [0, 0]
    assert not int(status["SigIgn"], 16) & 1 << signal.SIGPIPE - 1
    scanner.process.send_signal(signal.SIGTERM)
    assert scanner.wait_for_exit() == -signal.SIGTERM


def test_a_wrong_setting_and_a_failed_write_are_left_to_the_program(scanner):
    scanner.settings = {"log.levl": "debug"}
    assert scanner.launch().wait_for_exit() == 1 and "log.level" in scanner.tail()
    scanner.settings = {"faults.enabled": "true"}
    scanner.start().book(range(1, 8))
    assert scanner.post("/actuator/faults", json={"target": "journal", "kind": "fail", "count": 1}).ok
    scanner.scan([8])
    assert scanner.wait_for_exit() == 3 and "scanner: the node of 'warehouse' stops" in scanner.tail()
    scanner.start().book([8])
    assert on_hand(scanner) == sum(range(9))


@pytest.fixture
def cluster(tmp_path):
    made = Cluster(tmp_path, settings={"cluster.shards": 3, "faults.enabled": "true"})
    made.nodes = {name: Scanner(node.directory, node.settings) for name, node in made.nodes.items()}
    yield made
    made.end()


def test_nodes_share_a_subscription_and_continue_without_its_coordinator(cluster):
    for node in cluster.nodes.values():
        node.settings["feed.ackTimeoutMs"] = 2000
    coordinator, (first, second) = cluster.start().leader_and_followers()
    first.book(range(1, 301))
    await_labels(cluster.nodes.values(), range(1, 301))
    second.scan(range(301, 601))
    coordinator.kill9()
    second.book(range(301, 601))
    await_labels(cluster.nodes.values(), range(1, 601))
    assert first.labels() and second.labels()
    assert on_hand(first) == on_hand(second) == sum(range(601))
    first.stop()


def test_a_key_finds_a_stock_on_another_node(cluster):
    for node in cluster.nodes.values():
        node.settings["cluster.replicas"] = 1
    nodes = list(cluster.start().nodes.values())
    nodes[0].book(range(1, 8))
    for count, node in enumerate(nodes):
        for product in range(7):
            assert answered(lambda: node.post(f"/stocks/key/P%2F{product}/count", json={"onHand": count})).json()["onHand"] == count
        assert node.get("/stocks/key/Q").status_code == 404
    assert on_hand(nodes[0]) == 14


def test_the_program_has_cremas_commands_and_runs_its_own_code_under_the_launcher(tmp_path):
    program, output = BINARY.with_name("scanner"), tmp_path / "output"
    addresses = ["--listen", f"127.0.0.1:{free_port()}", "--cluster-listen", f"127.0.0.1:{free_port()}"]

    def await_output(pattern):
        wait_until(lambda: re.search(pattern, output.read_text(), re.MULTILINE), pattern)

    with open(output, "wb") as out:
        launcher = subprocess.Popen([program, "launch", "--cluster", "1", "--no-restart", *addresses], cwd=tmp_path, stdin=subprocess.PIPE, stdout=out, stderr=out)
    try:
        await_output("serves one system")
        launcher.stdin.write(b"s1 A-17 5\n")
        launcher.stdin.flush()
        await_output(r"^n1 +\| label: 5 of A-17$")
        assert run("backup", tmp_path / "backup", "--url", f"http://{addresses[1]}", binary=program).returncode == 0
        launcher.stdin.close()
        assert launcher.wait(DEADLINE_S) == 0
    finally:
        launcher.kill()
    assert run("restore", tmp_path / "backup", "--data", tmp_path / "restored", binary=program).returncode == 0
    assert run("verify", "--data", tmp_path / "restored", binary=program).returncode == 0
    wrong = run("serve", "--set", "log.levl=debug", binary=program)
    assert wrong.returncode == 2 and wrong.stderr.startswith("scanner: ")
