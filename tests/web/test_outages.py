"""Each process of the cafeteria's microservices is killed in turn. The probes, `crema health`, the shipped alerts in a real Prometheus, the
exported spans and the pages all tell the same, and nothing more."""

import contextlib
import json
import signal

import pytest
from chromium import expect
from collector import Collector
from crema import order_body, place, run, wait_until
from microservices import Microservices
from prometheus import OF_THE_MACHINE, Prometheus

NEEDED_BY_AN_ORDER = {"order", "payment", "sale"}


def conditions_at(node):
    said = run("health", "--json", "--url", node.base)
    shown = json.loads(said.stdout)
    assert said.returncode == (shown["status"] != "UP")
    return [condition for condition in shown["conditions"] if condition["type"] not in OF_THE_MACHINE]


def agreed_conditions(system, summaries):
    def are_the_same():
        first, *others = map(conditions_at, system.running())
        return [c["summary"] for c in first] == summaries and all(other == first for other in others) and [first]
    return wait_until(are_the_same, f"{summaries} at every node", pause_s=0.25)[0]


def services_of(collector, answer):
    """Those that have exported spans of this request, and whether one of the spans has failed."""
    trace = answer.headers["traceparent"].split("-")[1]
    spans = [span for span in collector.spans() if span["traceId"] == trace]
    return {span["service"] for span in spans}, any(span.get("status", {}).get("code") == 2 for span in spans)


@pytest.mark.timed
def test_each_process_is_killed_in_turn(tmp_path, visit):
    with contextlib.ExitStack() as ends:
        collector = ends.enter_context(contextlib.closing(Collector([200])))
        settings = {"trace.otlp.url": collector.url, "cluster.startCommand": "start {node}"}
        system = Microservices(tmp_path, has_default_shards=True, settings=settings).start()
        ends.callback(system.end)
        prometheus = ends.enter_context(Prometheus(tmp_path, {"crema": system.nodes}))
        first = place(system.gateway)

        for name, victim in system.nodes.items():
            door = system.nodes["customercenter" if name == "gateway" else "gateway"]
            summary = "gateway does not answer" if name == "gateway" else f"{name} is down"
            board = visit(door, "barista")
            console = visit(door, "console", beside=board)
            expect(board.get_by_text(f"#{first},")).to_be_visible()
            victim.kill9()

            down, = agreed_conditions(system, [summary])
            assert (down["severity"], down["command"]) == ("critical", f"start {name}")
            probes = [node.get("/actuator/health") for node in system.running()]
            assert [(probe.status_code, probe.json()["status"]) for probe in probes] == [(200, "DEGRADED")] * 5

            answer = door.post("/orders", json=order_body())
            is_rejected = name in NEEDED_BY_AN_ORDER
            assert answer.status_code == (503 if is_rejected else 201)
            if name == "drink":
                assert agreed_conditions(system, [summary])[0]["waiting"]["messages"] == 1
                assert run("outbox", "--url", door.base).stdout.startswith("drink is down")
                wait_until(lambda: door.get("/actuator/history?last=1").json()["series"]["queue"] == [1], "the message in the chart")
            prometheus.await_alerts("crema", [summary])
            expect(console.get_by_text(summary).first).to_be_visible()
            if name == "drink":
                expect(board.locator(".lost")).to_contain_text("Unavailable: drink.")
            else:
                expect(board.get_by_text(f"#{first if is_rejected else answer.headers['Location'].rsplit('/', 1)[1]},")).to_be_visible()
                assert board.locator(".lost").count() == 0
            if is_rejected:
                wait_until(lambda: (found := services_of(collector, answer))[1] and name not in found[0], "the failed spans")

            victim.start()
            agreed_conditions(system, [])
            prometheus.await_alerts("crema", [])
            expect(console.get_by_text(summary)).to_have_count(0)
            expect(board.locator(".lost")).to_have_count(0)
            if not is_rejected:  # the trace goes on in the process that is back
                wait_until(lambda: services_of(collector, answer)[0] == system.nodes.keys() - ({name} & {"gateway"}), "all spans")
            board.close()
            console.close()

        system.nodes["sale"].process.send_signal(signal.SIGSTOP)
        assert [condition["subject"] for condition in conditions_at(system.gateway)] == ["sale"], "a process that hangs is named at once"
