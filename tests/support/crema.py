"""Starts, stops, kills, restarts and queries the real binary. Each node has a free port and its own data directory.

Environment: CREMA_BIN names the binary (default build/release/crema), CREMA_SEED repeats a run's random choices.
Nothing here sleeps for a result. `barrier` waits for the effects of requests, and `wait_until` for what no request has caused.
"""

import datetime
import json
import os
import pathlib
import random
import signal
import socket
import subprocess
import threading
import time

import requests

REPOSITORY = pathlib.Path(__file__).resolve().parents[2]
os.environ["CREMA_VARY_CONSTANTS"] = "yes"  # see config/README.md
BINARY = pathlib.Path(os.environ.get("CREMA_BIN", REPOSITORY / "build" / "release" / "crema"))
CAFE = BINARY.with_name("cafe")
# By system, if it is not in `crema`
PROGRAMS = {"bank": BINARY.with_name("bank"), "cafe": CAFE, "tpcc": BINARY.with_name("tpcc"), "wholesale": BINARY.with_name("wholesale"),
            **{name: BINARY.parent / "tests" / name for name in ("lists", "searching", "warehouse")}}

# The timeouts of all tests that are not about time. They are generous, so only a defect reaches them. A test with the marker `timed` runs
# alone, and its nodes have the timeouts of production (conftest.py).
os.environ.setdefault("CREMA_TIMEOUT_FACTOR", "10")  # see config/README.md
DEADLINE_S = 90  # for a start, a stop, a response or a condition. It exceeds runtime.requestTimeoutMs with that factor


def wait_until(condition, what="the condition", deadline_s=DEADLINE_S, pause_s=0.02):
    """Polls condition() and returns its first true value. Raises AssertionError after the deadline.

    Use it for the state of a process, a cluster or another program. For the effects of a request, use `barrier`."""
    end = time.monotonic() + deadline_s
    never = threading.Event()
    while True:
        found = condition()
        if found:
            return found
        assert time.monotonic() < end, f"{what} did not come true within {deadline_s} s"
        never.wait(pause_s)


def barrier(node, may_be_blocked=False, headers=None):
    """Returns when all changes that were acknowledged so far have had their effects, in all shards (docs/how-to/test-a-system.md#integration-tests).

    `may_be_blocked`: work for a stopped context or a paused service may remain; it is returned. `headers`: in place of the node's own."""
    def ask():
        answer = node.get("/actuator/barrier", params={"timeoutMs": 1000 * (DEADLINE_S - 10)}, headers=headers or node.as_manager)
        return answer.status_code != 503 and [answer]  # behind a load balancer, the node that was asked may be stopping

    answer, = wait_until(ask, "a node that answers")
    pending = answer.json().get("pending", [])
    assert answer.ok or (may_be_blocked and pending and all(effect["blocked"] for effect in pending)), answer.text
    return pending


def await_log(node, text, count=1):
    """Waits until the node has logged the text so often. Returns the lines that have it."""
    def lines():
        log = node.data / "logs" / "crema.log"
        found = [[line for line in file.read_text(errors="replace").splitlines() if text in line] for file in (log, node.output) if file.exists()]
        return next((lines for lines in found if len(lines) >= count), None)

    return wait_until(lines, f"'{text}' in the log")


def await_text(file, text, count=1):
    """Waits until a file, such as the audit log, has the text so often."""
    wait_until(lambda: file.exists() and file.read_text(errors="replace").count(text) >= count, f"{text!r} in {file.name}")


def await_path(path):
    """Polls often, so that the caller can interrupt the program that has begun to write there."""
    wait_until(path.exists, str(path), pause_s=0.001)


def await_spans(node, trace_id, kinds):
    """Waits until the trace has spans of these kinds, and returns all its spans. A span ends after the step's effects are visible."""
    def read():
        spans = node.get(f"/actuator/traces/{trace_id}").json().get("spans", [])
        return kinds <= {span["kind"] for span in spans} and spans

    return wait_until(read, f"spans of {kinds}")


def await_metric(node, text):
    wait_until(lambda: text in node.get("/actuator/prometheus").text, f"{text!r} in the metrics")


def make_random():
    """A seeded source of random choices; prints its seed, which pytest shows with a failure."""
    seed = int(os.environ.get("CREMA_SEED") or random.SystemRandom().randrange(2**32))
    print(f"CREMA_SEED={seed}")
    return random.Random(seed)


def own_ports():
    """Ports reserved for this process, in blocks of 100. A UDP socket on a block's first port keeps other tests out. The ports are below
    Linux's ephemeral range, so a restarted node finds its port free."""
    first_ephemeral = int(pathlib.Path("/proc/sys/net/ipv4/ip_local_port_range").read_text().split()[0])
    claims = []
    while True:
        first = random.SystemRandom().randrange(10_100, max(first_ephemeral, 20_000) - 100, 100)  # browsers reject 10080
        claim = socket.socket(type=socket.SOCK_DGRAM)
        try:
            claim.bind(("127.0.0.1", first))
        except OSError:
            claim.close()
            continue
        claims.append(claim)
        yield from range(first, first + 100)


OWN_PORTS = own_ports()


def free_port():
    for port in OWN_PORTS:
        with socket.socket() as s:
            s.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            try:
                s.bind(("127.0.0.1", port))
                return port
            except OSError:  # in use by an unrelated program
                continue


def consecutive_ports(count=16):
    """Returns the first. By default, there are enough for the café's microservices, their gateway and the sandbox."""
    while True:
        first, *_, last = (free_port() for _ in range(count))
        if last == first + count - 1:
            return first


def await_listener(port):
    """Waits until another program accepts connections on the port."""
    def accepts():
        with socket.socket() as s:
            return s.connect_ex(("127.0.0.1", port)) == 0

    wait_until(accepts, f"a listener on port {port}")


def is_privileged():
    """Whether this process may create networks and mounts. Root in an ordinary container may not."""
    return subprocess.run(["unshare", "--net", "--mount", "true"], capture_output=True).returncode == 0


def run(*arguments, binary=BINARY, timeout=2 * DEADLINE_S, **options):
    """Runs `crema ARGUMENTS` to completion."""
    return subprocess.run([binary, *map(str, arguments)], capture_output=True, text=True, timeout=timeout, **options)


def run_ok(*arguments, **options):
    """Like run, for a command that must succeed. A failure shows its output."""
    done = run(*arguments, **options)
    assert done.returncode == 0, done.stdout + done.stderr
    return done


class Context:
    def __init__(self, node, name):
        self.node, self.name = node, name

    def _switch(self, action):
        answer = self.node.post(f"/actuator/contexts/{self.name}/{action}", headers=self.node.as_manager)
        assert answer.status_code == 200, answer.text

    def stop(self):
        self._switch("stop")

    def start(self):
        self._switch("start")

    def state(self):
        return next(c["state"] for c in self.node.get("/actuator/contexts", headers=self.node.as_manager).json() if c["name"] == self.name)


class Node:
    """One `crema serve`. It keeps its data directory and port across restarts. `prefix`: a command prefix, such as for a namespace."""

    base_settings = {"http.drainDelayMs": 0}
    authority = None  # the file that verifies its certificate, if it has one
    peers, clock = {}, None  # see layouts.py

    def __init__(self, directory, settings=None, config=None, system="cafeteria", environment=None, host="127.0.0.1", prefix=(), binary=None):
        self.binary = binary or PROGRAMS.get(system, BINARY)
        assert self.binary.exists(), f"{self.binary} is not built: build it or set CREMA_BIN"
        self.directory = pathlib.Path(directory)
        self.data = self.directory / "data"
        self.output = self.directory / "crema.out"
        self.settings, self.config, self.system = dict(settings or {}), config, system
        self.environment = dict(environment or {})
        self.host, self.port, self.prefix = host, free_port(), list(prefix)
        self.base = f"http://{host}:{self.port}"
        self.process = None
        self._local = threading.local()

    def command(self):
        line = [*self.prefix, str(self.binary), "serve", self.system, "--data", str(self.data), "--listen", f"{self.host}:{self.port}"]
        if self.config:
            line += ["--config", str(self.config)]
        for name, value in {**self.base_settings, **self.settings}.items():
            line += ["--set", f"{name}={value}"]
        return line

    def launch(self):
        assert self.process is None
        with open(self.output, "ab") as out:
            self.process = subprocess.Popen(self.command(), stdout=out, stderr=out, env={**os.environ, **self.environment})
        return self

    def start(self):
        self.launch()
        try:
            self.await_ready()
        except AssertionError:
            self.kill9()
            raise
        return self

    def await_ready(self):
        wait_until(self.is_ready_or_dead, "readiness")

    def is_ready_or_dead(self):
        assert self.process.poll() is None, f"crema ended with {self.process.returncode}:\n{self.tail()}"
        return self.is_ready()

    def is_ready(self):
        try:
            return requests.get(self.base + "/actuator/health/readiness", timeout=DEADLINE_S, verify=self.authority).status_code == 200
        except requests.RequestException:
            return False

    def wait_for_exit(self, deadline_s=DEADLINE_S):
        code = self.process.wait(deadline_s)
        self.process = None
        return code

    def startup_error(self, code=1):
        """Launches the node, which must exit with this code. Returns its last lines."""
        assert self.launch().wait_for_exit() == code, self.tail()
        return self.tail()

    def terminate(self):
        self.process.send_signal(signal.SIGTERM)

    def begin_to_stop(self):
        """Returns when the node reports that it is not ready. It needs an http.drainDelayMs."""
        self.terminate()
        wait_until(lambda: self.get("/actuator/health/readiness").status_code == 503, "readiness DOWN")

    def stop(self):
        """Stops the node gracefully, and expects exit code 0. Closes this thread's connection first, because the node would wait for a last
        request on it."""
        self.session.close()
        self.terminate()
        code = self.wait_for_exit()
        assert code == 0, f"crema ended with {code}:\n{self.tail()}"

    def kill9(self):
        if self.process is not None:
            self.process.kill()
            self.wait_for_exit()

    def pause(self):
        """Returns when all threads have stopped. On a busy machine, some still run for milliseconds after SIGSTOP was sent."""
        self.process.send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, self.process.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)

    def resume(self):
        self.process.send_signal(signal.SIGCONT)

    def reload(self, has_effect):
        """Sends SIGHUP, which is not acknowledged, and waits until has_effect() is true."""
        self.process.send_signal(signal.SIGHUP)
        wait_until(has_effect, "the effect of SIGHUP")

    def restart(self):
        self.stop()
        return self.start()

    def tail(self, lines=40):
        return "\n".join(self.output.read_text(errors="replace").splitlines()[-lines:]) if self.output.exists() else ""

    def resident_bytes(self):
        for line in open(f"/proc/{self.process.pid}/status"):
            if line.startswith("VmRSS:"):
                return int(line.split()[1]) * 1024
        return 0

    @property
    def as_manager(self):
        """The headers that management endpoints require."""
        token = self.settings.get("http.managementToken")
        return {"Content-Type": "application/json", **({"Authorization": f"Bearer {token}"} if token else {})}

    @property
    def session(self):
        """One session per thread: sessions of the requests library must not be shared."""
        if not hasattr(self._local, "session"):
            self._local.session = requests.Session()
        return self._local.session

    def request(self, method, path, **options):
        options.setdefault("timeout", DEADLINE_S)
        url = path if path.startswith("http") else self.base + path
        return self.session.request(method, url, **options)

    def get(self, path, **options):
        return self.request("GET", path, **options)

    def post(self, path, **options):
        return self.request("POST", path, **options)

    def patch(self, path, **options):
        return self.request("PATCH", path, **options)

    def delete(self, path, **options):
        return self.request("DELETE", path, **options)

    def context(self, name):
        return Context(self, name)

    def connect(self):
        """A raw connection, for input that an HTTP client would not send."""
        return socket.create_connection((self.host, self.port), timeout=DEADLINE_S)

    def lines(self, path, **options):
        """Yields the lines of a stream until it ends. Fails if only heartbeats arrive before the deadline."""
        with self.request("GET", path, stream=True, **options) as answer:
            assert answer.status_code == 200, answer.text
            waiting_since = time.monotonic()
            for line in answer.iter_lines(chunk_size=1):
                assert line or time.monotonic() - waiting_since < DEADLINE_S, f"{path} sends nothing but heartbeats"
                yield line.decode()
                if line:
                    waiting_since = time.monotonic()


def inject(node, **fault):
    """Adds a fault, and returns its description."""
    answer = node.post("/actuator/faults", json=fault, headers=node.as_manager)
    assert answer.status_code == 201, answer.text
    return answer.json()


def await_fired(node, fault, shard=None):
    """Waits until a fault that `inject` has returned has fired."""
    wait_until(lambda: node.get(f"/actuator/faults/{fault['id']}", params={"shard": shard}, headers=node.as_manager).json()["fired"], "the fault")


def dead_letters(node):
    return node.get("/actuator/deadletters", headers=node.as_manager).json()


SETTABLE_CLOCK = {"faults.enabled": "true", "http.managementToken": "drill", "runtime.clockSettleMs": 0}


def set_clock(node, moment):
    """Sets the clock of a node that has the settings above."""
    if node.clock:
        return node.clock.set(moment)
    assert node.delete("/actuator/faults", headers=node.as_manager).ok
    by_ms = int((moment - datetime.datetime.now(datetime.UTC)).total_seconds() * 1000)
    assert node.post("/actuator/faults", json={"target": "node", "kind": "jump", "byMs": by_ms}, headers=node.as_manager).ok


def order_body(phone="01012345678", product="coffee", qty=2, amt=1000):
    return {"phoneNumber": phone, "productName": product, "qty": qty, "amt": amt}


def place(node, phone="01012345678", headers=None, **fields):
    """Places an order that must succeed. Returns its id."""
    answer = node.post("/orders", json=order_body(phone, **fields), headers=headers)
    assert answer.status_code == 201, answer.text
    return id_of(answer.headers["Location"])


def id_of(url):
    return int(url.rstrip("/").rsplit("/", 1)[1])


def embedded(answer, collection):
    assert answer.status_code == 200, answer.text
    return answer.json()["_embedded"][collection]


def by_order(node, collection, order_id):
    return embedded(node.get(f"/{collection}/search/findByOrderId?orderId={order_id}"), collection)


def drink_of(node, order_id):
    """Returns the id of the order's drink, after a barrier."""
    barrier(node, may_be_blocked=True)
    found = by_order(node, "drinks", order_id)
    assert len(found) == 1
    return id_of(found[0]["_links"]["self"]["href"])


def set_status(node, path, status, **options):
    return node.patch(path, json={"status": status}, **options)


def mypages(node, phone, **parameters):
    answer = node.get("/mypages/search/findByPhoneNumber", params={"phoneNumber": phone, **parameters})
    assert answer.status_code == 200, answer.text
    return answer.json()


def sum_of(node, phone, month):
    """Returns the month's sumAmt, or None if there is no such sale."""
    answer = node.get("/sales/search/findByPhoneNumberAndYyyymm", params={"phoneNumber": phone, "yyyymm": month})
    found = embedded(answer, "sales")
    assert len(found) <= 1
    return found[0]["sumAmt"] if found else None


def check_survives_kill9(node, paths):
    """Each path has the same response after a crash and a restart."""
    before = [node.get(path).json() for path in paths]
    node.kill9()
    node.start()
    barrier(node)
    assert [node.get(path).json() for path in paths] == before


def assert_invariants_hold(node):
    """Asserts that all invariants hold after a barrier, and returns them by name.

    In a cluster, a shard may change its leader after the barrier. The shard is then missing, and its invariants are pending until the new leader
    has recounted. The invariants of a standalone node must hold at once."""
    def result():
        got = node.get("/actuator/invariants", headers=node.as_manager)
        if not got.ok or "Crema-Missing-Shards" in got.headers:
            return None
        may_be_recounting = got.json()["status"] == "pending" and node.get("/actuator/cluster", headers=node.as_manager).status_code != 404
        return None if may_be_recounting else got

    barrier(node)
    answer = wait_until(result, "invariants of all shards that are not pending")
    assert answer.json()["status"] == "satisfied", answer.text
    return {invariant["name"]: invariant for invariant in answer.json()["invariants"]}


def total(node, collection):
    return node.get(f"/{collection}?size=1").json()["page"]["totalElements"]


def all_rows(node, collection):
    """Every row as (id, fields), by following the next links."""
    url, rows = f"/{collection}?size=1000", []
    while url:
        page = node.get(url).json()
        rows += [(id_of(r["_links"]["self"]["href"]), r) for r in page["_embedded"][collection]]
        url = page["_links"].get("next", {}).get("href")
    return rows


def all_events(node, **parameters):
    answer = node.get("/events", params=parameters, headers={"Accept": "application/x-ndjson"})
    assert answer.status_code == 200, answer.text
    return [json.loads(line) for line in answer.text.splitlines() if line]


def unused_collections(node):
    """The collections of contexts that the node's settings leave unused. They have no rows."""
    info = node.get("/actuator/info").json()
    return {collection for context, collection in info["collections"].items() if context in info["unused"]}


def backup_health(node):
    """The component `backup`, and the `errors` of the backup's background jobs."""
    components = node.get("/actuator/health", headers=node.as_manager).json()["components"]
    errors = [components["backgroundJobs"]["details"][name].get("lastError", "") for name in ("backup", "backup/maintenance")]
    return {**components["backup"], "errors": " ".join(errors).strip()}


def backed_up_shards(node, since):
    """The shards that the node leads, if its backup has all that they committed before `since` (time.monotonic). Otherwise None."""
    asked, health = time.monotonic(), backup_health(node)
    if health["status"] == "UP" and not health["errors"] and asked - (health["ageMs"] + 1) / 1000 > since:
        return set(health.get("shards", range(64)))  # the benchmarks also run older programs, which do not name their shards
    return None


def await_backup(node):
    """Waits until the continuous backup has everything that was committed before the call. For several nodes, use await_backups()."""
    since = time.monotonic()
    wait_until(lambda: backed_up_shards(node, since) is not None, "the backup")
