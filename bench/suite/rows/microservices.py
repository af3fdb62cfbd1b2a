"""The cafeteria as five microservices and a gateway, against one process."""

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


def against_before(bench):
    def processor_time(system):
        def side(number, seconds):
            before = sum(processor_s(one.process) for one in system.running())
            done = orders(system.gateway, connections=1)(number, seconds)
            return (sum(processor_s(one.process) for one in system.running()) - before) / done.requests
        return side

    with split(bench, bench.before) as before, split(bench) as now:
        rounds = measure_in_turn(bench, "microservices, before", processor_time(before), processor_time(now))
    return [Metric("processor time of one client's order / before", "", [own / other for other, own in rounds], at_most(0.3))]


def measure(bench):
    with node(bench.directory / "whole", bench.settings) as whole:
        idle_whole = memory_mib([whole])  # before other processes share its pages
    with split(bench) as system:
        idle_split = memory_mib(system.running())
        with node(bench.directory / "whole", bench.settings) as whole:
            single = measure_in_turn(bench, "microservices, one client", *(orders(door, connections=1) for door in (whole, system.gateway)))
            busy = measure_in_turn(bench, "microservices", orders(whole), orders(system.gateway))
            crema.books_balance(system.gateway)
    return RowResult("microservices", [
        Metric("orders / one process", "", ratios(busy), at_least(0.45)),
        Metric("orders", "/s", [own.per_second for _, own in busy]),
        Metric("one client's p50 / one process", "", [own.p50_ms / other.p50_ms for other, own in single], at_most(4)),
        Metric("one client's p50", "ms", [own.p50_ms for _, own in single]),
        Metric("idle memory / one process", "", [idle_split / idle_whole], at_most(4)),
        Metric("idle memory", "MiB", [idle_split]),
        *without_drink(bench), *(against_before(bench) if bench.before else [])])
