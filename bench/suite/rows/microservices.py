"""The cafeteria as five microservices and a gateway, against one process."""

import contextlib
import pathlib
import re
import time

import crema
from suite.figures import Metric, RowResult, at_least, at_most
from suite.layouts import split
from suite.load import measure as run
from suite.pairs import measure_in_turn, ratios
from suite.servers import node, processor_s

BACKLOG = 100_000


def memory_mib(nodes, kind="Pss"):
    """Proportional set size: a page that several processes map, such as the program's code, counts once."""
    sizes = (re.search(rf"^{kind}:\s+(\d+)", pathlib.Path(f"/proc/{one.process.pid}/smaps_rollup").read_text(), re.M) for one in nodes)
    return sum(int(size[1]) for size in sizes) / 1024


def orders(door, **options):
    return lambda number, seconds: run(door.port, "post", seed=number, seconds=seconds, **options)


def backlog_of(system):
    return next(context["outbox"] for context in system.gateway.get("/actuator/contexts").json() if context["name"] == "drink")


def without_drink(bench):
    """Orders a second before, while `drink` is dead, and while it catches up. Then the sender's memory at each stage of its backlog."""
    with split(bench) as system:
        load, sender = orders(system.gateway), [system.nodes["payment"]]
        load(0, bench.warm_up_s)
        before, dead, memory = load(1, bench.seconds), [], []
        system.nodes["drink"].kill9()
        while backlog_of(system) < BACKLOG * bench.scale:
            dead.append(load(2 + len(dead), bench.seconds))
            memory.append(memory_mib(sender, "Pss_Anon"))
            bench.progress(f"microservices: {backlog_of(system)} drinks wait")
        waiting, began = backlog_of(system), time.monotonic()
        system.nodes["drink"].launch()
        catching_up = [load(100, 1)]
        while backlog_of(system) > waiting / 20:
            catching_up.append(load(100 + len(catching_up), 1))
        took = time.monotonic() - began
    rate = lambda loads: sum(one.requests for one in loads) / sum(one.seconds for one in loads)  # noqa: E731
    return [Metric("orders while drink is dead / before", "", [rate(dead) / before.per_second], at_least(0.9)),
            Metric("orders while it catches up / before", "", [rate(catching_up) / before.per_second], at_least(0.5)),
            Metric(f"catching up on {waiting:,} drinks", "s", [took]),
            Metric("the sender's heap, whole backlog / half of it", "", [memory[-1] / memory[(len(memory) - 1) // 2]], at_most(1.1))]


def measure(bench):
    with node(bench.directory / "whole", bench.settings) as whole:
        idle_whole = memory_mib([whole])  # before other processes share its pages
    with split(bench) as system:
        idle_split = memory_mib(system.running())
        with node(bench.directory / "whole", bench.settings) as whole:
            single = measure_in_turn(bench, "microservices, one client", *(orders(door, connections=1) for door in (whole, system.gateway)))
            busy = measure_in_turn(bench, "microservices", orders(whole), orders(system.gateway))
            crema.assert_invariants_hold(system.gateway)
    return RowResult("microservices", [
        Metric("orders / one process", "", ratios(busy), at_least(0.45)),
        Metric("orders", "/s", [own.per_second for _, own in busy]),
        Metric("one client's p50 / one process", "", [own.p50_ms / other.p50_ms for other, own in single], at_most(4)),
        Metric("one client's p50", "ms", [own.p50_ms for _, own in single]),
        Metric("idle memory / one process", "", [idle_split / idle_whole], at_most(4)),
        Metric("idle memory", "MiB", [idle_split]),
        *without_drink(bench)])


def processor_time(bench):
    """With default settings, of all six processes. An order includes its drink."""
    def used_s(system):
        return sum(processor_s(one.process) for one in system.running())

    def idle_percent(system):
        def side(_, seconds):
            before, began = used_s(system), time.monotonic()
            time.sleep(seconds)
            return 100 * (used_s(system) - before) / (time.monotonic() - began)
        return side

    def order_ms(system):
        def side(number, seconds):
            before = used_s(system)
            done = orders(system.gateway)(number, seconds)
            crema.wait_until(lambda: backlog_of(system) == 0, "the last drink", pause_s=0.1)  # an older program has no barrier
            return 1000 * (used_s(system) - before) / done.requests
        return side

    metrics = []
    with contextlib.ExitStack() as running:
        systems = [running.enter_context(split(bench, program, has_default_shards=True)) for program in bench.programs(crema.BINARY)]
        for name, unit, side_of, goal in (("when idle, of one core", "%", idle_percent, 0.7), ("processor time of an order", "ms", order_ms, 0.8)):
            rounds = measure_in_turn(bench, f"processor, {name}", *map(side_of, systems))
            metrics.append(Metric(name, unit, [one[-1] for one in rounds]))
            if bench.before:
                metrics += [Metric(f"{name}, before", unit, [other for other, _ in rounds]),
                            Metric(f"{name} / before", "", [own / other for other, own in rounds], at_most(goal))]
    return RowResult("processor", metrics)
