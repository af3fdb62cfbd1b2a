"""A program with real bugs (bugs/main.cpp), built against an installation: each bug costs only its own message, on one node and on three."""

import concurrent.futures
import contextlib
import http.server
import json
import pathlib
import signal
import threading

import pytest
import requests

import fixtures  # noqa: F401 (its settings make a node start faster)
import installation
from cluster import Cluster, transfer_leadership
from crema import DEADLINE_S, Node, id_of, wait_until
from people import People

pytestmark = pytest.mark.builds

THREADS_LOST_MAX = 32
SHORT_STEPS = {"runtime.stepTimeoutMs": 1000}
LONG_STEPS = {"runtime.stepTimeoutMs": 600_000}
on_one_node = pytest.mark.parametrize("shop", [1], indirect=True, ids=["one node"])
on_three_nodes = pytest.mark.parametrize("shop", [3], indirect=True, ids=["three nodes"])


@pytest.fixture(scope="module")
def program(installed, tmp_path_factory):
    """Not optimized, so that each function has its own frame."""
    build = tmp_path_factory.mktemp("bugs")
    installation.run("cmake", "-S", pathlib.Path(__file__).with_name("bugs"), "-B", build, "-G", "Ninja", f"-DCMAKE_PREFIX_PATH={installed[0]}",
                     "-DCMAKE_CXX_FLAGS_RELEASE=-O0", "-DCMAKE_EXE_LINKER_FLAGS=-fuse-ld=mold", env=installed[1])
    installation.run("cmake", "--build", build, env=installed[1])
    return build / "bugs"


class Shop:
    """One node or a cluster. Like a service manager, wait() starts the nodes that have died, and notes their exit codes in `deaths`."""

    def __init__(self, program, directory, size):
        self.cluster = Cluster(directory, "bugs") if size > 1 else None
        self.nodes = list(self.cluster.nodes.values()) if self.cluster else [Node(directory, system="bugs")]
        self.deaths = []
        self.gate = directory / "gate"
        for node in self.nodes:
            node.binary, node.prefix = program, ["env", f"BUGS_GATE={self.gate}", "prlimit", "--core=0"]

    def start(self, settings):
        for node in self.nodes:
            node.settings.update({"runtime.threads": 2, **settings})
            node.session.headers["Authorization"] = node.as_manager.get("Authorization")
        (self.cluster or self.nodes[0]).start()
        self.wait_until_it_serves()

    def leader(self):
        return self.cluster.leader() if self.cluster else self.nodes[0]

    def running(self):
        return [node for node in self.nodes if node.process is not None]

    def wait(self, condition, what):
        def holds():
            for node in self.running():
                if node.process.poll() is not None:
                    self.deaths.append(node.wait_for_exit())
                    node.launch()
            with contextlib.suppress(requests.ConnectionError):
                return condition()
        return wait_until(holds, what)

    def read(self, path):
        """None unless the response is 200."""
        answer = self.running()[0].get(path)
        return answer.json() if answer.status_code == 200 else None

    def send(self, place="", bug="", **options):
        return self.leader().post("/orders", json={"place": place, "bug": bug}, **options)

    def order(self, place="", bug="", **options):
        """Places an order that must be accepted at once. Returns its id."""
        answer = self.send(place, bug, **options)
        assert answer.status_code == 201, answer.text
        return id_of(answer.headers["Location"])

    def order_before_bug(self, place, bug, **options):
        """Delays the bug until the order is accepted. An earlier crash could lose the order, which is not yet durable."""
        self.gate.touch()
        self.order(place, bug, **options)
        self.gate.unlink()

    def wait_for_receipt(self, order_id):
        self.wait(lambda: self.read(f"/receipts/{order_id}"), f"receipt {order_id}")

    def wait_until_it_serves(self):
        for node in self.running():
            self.wait(node.is_ready, "readiness")
            accepted = self.wait(lambda: (answer := node.post("/orders", json={"place": "", "bug": ""})).ok and answer, "an accepted order")
            self.wait_for_receipt(id_of(accepted.headers["Location"]))

    def dead_letters(self, count):
        letters = self.wait(lambda: len(found := self.read("/actuator/deadletters") or []) >= count and found, f"{count} dead letters")
        assert len(letters) == count, letters
        return letters

    def wait_for_step(self, aggregate):
        def steps():
            return [actor for actor in self.leader().get("/actuator/actors").json()["actors"] if actor["aggregate"] == aggregate and actor.get("step")]
        self.wait(steps, f"a running step of {aggregate}")


@pytest.fixture(params=[1, 3], ids=["one node", "three nodes"])
def shop(program, tmp_path, request):
    made = Shop(program, tmp_path, request.param)
    yield made
    for node in made.nodes:
        print(node.tail())
        node.kill9()


@pytest.fixture
def hold(tmp_path):
    """As the bug of an order, this file keeps the rule running until it is deleted."""
    path = tmp_path / "hold"
    path.touch()
    return path


def threads_of(node):
    return node.get("/actuator/health").json()["components"].get("threads", {"lost": 0, "stuck": []})


def logged(node, message):
    lines = (node.data / "logs/crema.log").read_text().split("\n")[:-1]
    return [line for line in map(json.loads, lines) if line["message"].startswith(message)]


def circuit_of(shop, context):
    return shop.wait(lambda: shop.read("/actuator/circuitbreakers"), "the circuits")["circuitBreakers"][context]


def test_rules_that_never_return_are_named_while_other_orders_are_served(shop):
    """There are as many of them as workers."""
    shop.start(LONG_STEPS)
    leader = shop.leader()
    bugs = {f"receipt/{shop.order('receipt', bug)}": bug for bug in ("spin_forever", "sleep_forever")}
    stuck = shop.wait(lambda: len(found := threads_of(leader)["stuck"]) == len(bugs) and found, "two stuck steps")
    for step in stuck:
        assert step["message"] == "issue_receipt" and not step["abandoned"]
        assert bugs[step["aggregate"]] in "".join(step["stack"])
        line, = shop.wait(lambda: [line for line in logged(leader, "a step is stuck") if line["step"] == step["step"]], "a line in the log")
        assert line["level"] == "error" and bugs[step["aggregate"]] in str(line["stack"])
    worst = leader.get("/actuator/actors").json()["actors"][:len(bugs)]
    assert {actor["aggregate"]: actor["state"] for actor in worst} == dict.fromkeys(bugs, "stuck")
    for _ in range(10):
        shop.wait_for_receipt(shop.order())
    assert all(node.get(f"/actuator/health/{probe}").ok for node in shop.nodes for probe in ("liveness", "readiness"))
    assert shop.deaths == []


def test_a_message_that_loops_in_decide_evolve_or_a_policy_becomes_a_dead_letter(shop):
    shop.start(SHORT_STEPS)
    bugs = {shop.order(place, bug): bug for place, bug in [("receipt", "spin_forever"), ("evolve", "sleep_forever"), ("policy", "sleep_forever")]}
    for letter in shop.dead_letters(len(bugs)):
        assert (letter["context"], letter["message"], letter["state"]) == ("receipt", "issue_receipt", "replayable")
        assert "did not return" in letter["error"] and bugs[letter["aggregate"]] in letter["error"]
        assert shop.leader().get(f"/receipts/{letter['aggregate']}").status_code == 404
    assert threads_of(shop.leader())["lost"] == len(bugs)
    shop.wait_for_receipt(shop.order())
    assert shop.deaths == []


def test_a_synchronous_rule_that_loops_fails_only_its_request(shop):
    shop.start(SHORT_STEPS)
    for place in ("order", "payment"):
        assert shop.send(place, "sleep_forever").status_code >= 500
        shop.wait_for_receipt(shop.order())
    assert {letter["context"] for letter in shop.dead_letters(2) if "sleep_forever" in letter["error"]} == {"order", "payment"}
    assert "opened" not in circuit_of(shop, "payment")
    assert shop.deaths == []


@pytest.mark.timed
def test_rules_that_block_fail_no_other_order(shop):
    """They would keep both workers busy for longer than an order may take."""
    shop.start({})
    with concurrent.futures.ThreadPoolExecutor(30) as customers:
        order_ids = list(customers.map(lambda _: shop.order("receipt", "sleep"), range(30)))
    order_ids += [shop.order() for _ in range(30)]
    for order_id in order_ids:
        shop.wait_for_receipt(order_id)
    assert shop.read("/actuator/deadletters") == [] and threads_of(shop.leader())["lost"] == 0


@on_one_node
def test_messages_that_throw_delay_the_next_only_by_their_own_retries(shop):
    """A backoff that grew across these messages would add up to minutes."""
    shop.start({})
    for _ in range(10):
        shop.order("depot", "throw")
        shop.order("depot")
    shop.dead_letters(10)
    shop.wait(lambda: shop.leader().get("/depots/1").headers.get("ETag", "").startswith('"10-'), "ten parcels")


@on_one_node
def test_a_call_keeps_its_slot_until_its_rule_returns(shop, hold):
    shop.start({**LONG_STEPS, "payment.bulkhead.maxConcurrent": 2, "payment.bulkhead.maxQueued": 0, "payment.bulkhead.callTimeoutMs": 500})
    assert [shop.send("payment", str(hold)).status_code for _ in range(4)] == [504, 504, 503, 503]
    assert circuit_of(shop, "payment")["inFlight"] == 2
    hold.unlink()
    shop.wait_until_it_serves()


@pytest.mark.parametrize("place, bug, fatal", [("receipt", "write_to_null", signal.SIGSEGV), ("receipt", "give_up", signal.SIGABRT),
                                               ("receipt", "recurse", signal.SIGSEGV), ("evolve", "write_to_null", signal.SIGSEGV),
                                               ("policy", "give_up", signal.SIGABRT)])
def test_a_message_that_kills_the_process_becomes_a_dead_letter(shop, place, bug, fatal):
    shop.start({})
    shop.order_before_bug(place, bug)
    letter, = shop.dead_letters(1)
    assert (letter["context"], letter["message"], letter["fields"]["bug"]) == ("receipt", "issue_receipt", bug)
    assert f"crashed with {fatal.name}" in letter["error"] and bug in letter["error"]
    shop.wait_until_it_serves()
    assert len(shop.deaths) <= min(2, len(shop.nodes)) and 0 not in shop.deaths


def test_a_slow_message_beside_a_crash_is_handled_without_an_operator(shop, hold):
    shop.start(LONG_STEPS)
    innocent = shop.order("receipt", str(hold))
    shop.wait_for_step(f"receipt/{innocent}")
    shop.order_before_bug("receipt", "write_to_null")
    shop.wait(lambda: shop.deaths, "a death")
    hold.unlink()
    shop.wait_for_receipt(innocent)
    assert shop.dead_letters(1)[0]["fields"]["bug"] == "write_to_null"
    shop.wait_until_it_serves()
    assert len(shop.deaths) <= min(2, len(shop.nodes))


def test_a_request_that_kills_the_process_does_so_once(shop):
    shop.start({})
    with contextlib.suppress(requests.ConnectionError):
        shop.send("payment", "write_to_null")
    shop.wait(lambda: shop.deaths, "a death")
    shop.wait_until_it_serves()
    assert len(shop.deaths) == 1


@on_three_nodes
@pytest.mark.parametrize("place", ["payment", "receipt"])
def test_a_fatal_request_that_a_follower_sends_again_kills_at_most_two_nodes(shop, place):
    shop.start({"runtime.requestTimeoutMs": 20_000})
    _, (follower, _) = shop.cluster.leader_and_followers()
    with concurrent.futures.ThreadPoolExecutor(1) as customer:
        sent = customer.submit(requests.post, follower.base + "/orders", json={"place": place, "bug": "write_to_null"}, timeout=DEADLINE_S)
        shop.wait(lambda: shop.deaths and sent.done(), "a death, and the end of the request")
    shop.wait_until_it_serves()
    assert len(shop.deaths) <= 2


@pytest.mark.parametrize("bug", ["sleep_forever", "write_to_null"])
def test_a_projection_that_loops_or_crashes_fails_only_its_view(shop, bug):
    def has_failed():
        contexts = shop.read("/actuator/contexts") or []
        return any(build["state"] == "failed" for context in contexts for build in context.get("builds", []))

    shop.start(SHORT_STEPS)
    shop.order_before_bug("projection", bug)
    shop.wait(has_failed, "a failed view")
    shop.wait_until_it_serves()
    shop.wait(has_failed, "a view that stays failed")
    assert shop.read("/summaries") is None
    assert len(shop.deaths) in ((0,) if bug == "sleep_forever" else (1, min(2, len(shop.nodes))))


@pytest.fixture
def carrier():
    """Its first response, an error page, makes the reader loop. `paths` has an entry for each request."""
    class Handler(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            body = b"booked" if server.paths else b"sleep_forever"
            self.send_response(200 if server.paths else 502)
            server.paths.append(self.path)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        server.paths = []
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield server
        server.shutdown()


def test_a_call_whose_reader_loops_is_retried(shop, carrier):
    def has_ended():
        return any(c["name"] == "carrier" and c["outbox"] == 0 for c in shop.read("/actuator/contexts") or [])

    shop.start({**SHORT_STEPS, "carrier.url": f"http://127.0.0.1:{carrier.server_port}"})
    shop.order("carrier")
    shop.wait(lambda: len(carrier.paths) > 1 and has_ended(), "a second attempt that succeeds")
    assert threads_of(shop.leader())["lost"] == 1 and shop.read("/actuator/deadletters") == []
    assert shop.deaths == []


def test_a_webhook_whose_reader_loops_fails_alone(shop):
    shop.start(SHORT_STEPS)
    node = shop.nodes[-1]
    for _ in range(2):
        assert node.post("/webhooks/carrier", data="sleep_forever").status_code == 500
        assert node.post("/webhooks/carrier", data="news").status_code == 200
    assert threads_of(node)["lost"] == 1  # the same request is not read again
    shop.wait_until_it_serves()
    assert shop.deaths == []


def test_a_node_that_has_lost_too_many_threads_hands_over_and_exits(shop):
    shop.start(SHORT_STEPS)
    leader = shop.leader()
    for _ in range(THREADS_LOST_MAX - 1):
        shop.order("receipt", "sleep_forever")
    shop.dead_letters(THREADS_LOST_MAX - 1)
    assert (threads_of(leader)["lost"], threads_of(leader)["lostMax"]) == (THREADS_LOST_MAX - 1, THREADS_LOST_MAX)
    shop.wait_for_receipt(shop.order())
    assert shop.leader() is leader and shop.deaths == []

    shop.order("receipt", "sleep_forever")
    leader.session.close()
    assert leader.wait_for_exit() == 1
    if not shop.cluster:
        leader.start()
    shop.dead_letters(THREADS_LOST_MAX)
    shop.wait_until_it_serves()
    assert shop.deaths == []


def test_a_step_that_returns_after_its_timeout_gives_its_thread_back(shop, hold):
    shop.start(SHORT_STEPS)
    shop.order("receipt", str(hold))
    shop.dead_letters(1)
    assert threads_of(shop.leader())["lost"] == 1
    hold.unlink()
    shop.wait(lambda: "threads" not in shop.leader().get("/actuator/health").json()["components"], "health without threads")
    assert shop.leader().post("/actuator/deadletters/replay", json={}).json()["done"] == 1
    shop.wait_until_it_serves()


@pytest.mark.parametrize("place, bug", [("payment", "throw"), ("receipt", "sleep_forever"), ("receipt", "write_to_null")])
def test_the_customer_who_causes_a_failure_is_rejected_at_every_node_and_named(shop, tmp_path, place, bug):
    def order(node, token, place="", bug=""):
        return node.post("/orders", json={"place": place, "bug": bug}, headers={"Authorization": "Bearer " + token})

    people = People(tmp_path)
    eve, kim = (people.token("customer", sub=name) for name in ("eve", "kim"))
    shop.start(SHORT_STEPS | people.settings | {"http.managementToken": people.token("manager", sub="boss")})
    if bug != "throw":
        shop.order_before_bug(place, bug, headers={"Authorization": "Bearer " + eve})
        shop.dead_letters(1)
        shop.wait_until_it_serves()
    flaw = (place, bug) if bug == "throw" else ()
    for node in shop.nodes:
        rejected = shop.wait(lambda: [answer for answer in [order(node, eve, *flaw)] if answer.status_code == 429], "a rejection")[0]
        assert int(rejected.headers["Retry-After"]) > 0
        assert order(node, kim).status_code == 201
        shop.wait(lambda: any("eve" in line["client"] for line in logged(node, "a quota is used up")), "her name in the log")
    assert "opened" not in circuit_of(shop, "payment")


@on_one_node
@pytest.mark.parametrize("place", ["order", "receipt"])
def test_a_burst_of_one_customer_loses_only_her_share_of_the_threads(shop, tmp_path, place):
    people = People(tmp_path)
    shop.start(SHORT_STEPS | people.settings | {"http.managementToken": people.token("manager", sub="boss")})
    as_eve = {"Authorization": "Bearer " + people.token("customer", sub="eve")}
    with concurrent.futures.ThreadPoolExecutor(THREADS_LOST_MAX) as her:
        answers = list(her.map(lambda _: shop.leader().post("/orders", json={"place": place, "bug": "sleep_forever"}, headers=as_eve), range(THREADS_LOST_MAX)))
    shop.dead_letters(sum(answer.status_code in (201, 500) for answer in answers))
    assert threads_of(shop.leader())["lost"] in (3, 4)  # one may start between the first two losses
    shop.wait_until_it_serves()


def test_a_stuck_step_does_not_prevent_a_graceful_stop_and_its_message_is_kept(shop, hold):
    shop.start({"runtime.stepTimeoutMs": 4000})
    leader = shop.leader()
    order_id = shop.order("receipt", str(hold))
    shop.wait_for_step(f"receipt/{order_id}")
    leader.session.close()
    leader.terminate()
    assert leader.wait_for_exit() == 0
    hold.unlink()
    leader.start()
    shop.wait_for_receipt(order_id)
    assert shop.read("/actuator/deadletters") == []


@on_three_nodes
def test_leadership_moves_away_and_back_while_a_thread_is_lost(shop):
    shop.start(SHORT_STEPS)
    first, (other, _) = shop.cluster.leader_and_followers()
    shop.order("receipt", "sleep_forever")
    shop.dead_letters(1)
    for leader in (other, first):
        transfer_leadership(shop.cluster, shop.cluster.name_of(leader), first)
        shop.wait_until_it_serves()
    assert (threads_of(first)["lost"], threads_of(other)["lost"]) == (1, 0)
    assert len(shop.dead_letters(1)) == 1 and shop.deaths == []
