"""The instructions, cache misses and allocations of an order, counted with Callgrind. Unlike times, they hardly vary between runs."""

import contextlib
import json
import pathlib
import platform
import re
import shutil

import crema
from cafe import basket, open_cafe
from cluster import Cluster
from sandbox import Sandbox

from suite import callgrind, load
from suite.cafe import BATCH, QUEUE, paying
from suite.figures import MeasuredWrongly, Metric, RowResult, at_most
from suite.servers import processor_s

RECORDED = pathlib.Path(__file__).resolve().parents[2] / "counts.json"
RISE_MAX = 1.05
DEADLINE_S = 900
IDLE_S = 0.2
MINUTE_MS = 60_000
# A node under Callgrind is about 100 times slower. With these settings it does what it does at full speed: it samples the same share of
# the requests, finds no step slow, and rejects nothing. Background work is not part of an order.
SLOW_MOTION = {"runtime.threads": 2, "http.threads": 2, "trace.samplePercent": 5, "trace.slowMs": 0, "data.scrubBytesPerSecond": 0,
               "runtime.askTimeoutMs": MINUTE_MS, "runtime.requestTimeoutMs": MINUTE_MS, "runtime.idleMs": 60 * MINUTE_MS,
               "invariants.pendingSeconds": 3600, "data.mapBytesMax": 4 << 30}  # Valgrind has no room for the default map


def patient(*contexts):
    return {f"{context}.bulkhead.{limit}": MINUTE_MS for context in contexts for limit in ("callTimeoutMs", "slowCallMs")}


def send(node, count, order=None):
    """One order of each of `count` customers."""
    load.measure(node.port, "orders", "/orders", count, count, seconds=DEADLINE_S, timeout_s=DEADLINE_S, order=order)


def is_flushed(node):
    """An empty memtable has a few kilobytes."""
    metrics = node.get("/actuator/prometheus", headers=node.as_manager).text
    return float(re.search(r"^crema_store_memory_bytes\S* (\S+)", metrics, re.M)[1]) < 1 << 20


def wait_for(node, collection, rows):
    """Waits until the node is idle, and has that many rows. It is asked only when it is idle, since each request is counted."""
    used_s = [processor_s(node.process)]

    def is_done():
        used_s.append(processor_s(node.process))
        if len(used_s) <= 2 or used_s[-1] - used_s[-2] >= IDLE_S / 4:
            return False
        answer = node.get(f"/{collection}?size=1")
        return answer.status_code != 503 and answer.json()["page"]["totalElements"] == rows  # a follower may be too far behind to answer

    crema.wait_until(is_done, f"{rows} {collection}", deadline_s=DEADLINE_S, pause_s=IDLE_S)


@contextlib.contextmanager
def counting(node):
    """Restarts the node under Callgrind. Yields a function that begins the count, which ends with the flush of the node's shutdown."""
    node.stop()
    node.prefix = callgrind.prefix(node.directory)
    node.launch()
    crema.wait_until(node.is_ready_or_dead, "readiness", deadline_s=DEADLINE_S)
    yield lambda: callgrind.begin(node.process)
    node.session.close()
    node.terminate()
    if node.wait_for_exit(DEADLINE_S) != 0:
        raise MeasuredWrongly(f"the node has failed: {node.tail()}")


def count_orders(node, place, orders, has_caches=True):
    """Counts the third order of each customer. place(count, total) places that many orders, and returns when `total` are complete."""
    place(orders, orders)
    if not has_caches:
        place(orders - 1, 2 * orders - 1)
    with counting(node) as begin:
        if has_caches:
            place(orders, 2 * orders)
            crema.wait_until(lambda: is_flushed(node), "the flush of an idle node", pause_s=0.5)
        else:
            # Until a restarted follower has acknowledged a new entry, Raft probes it: the leader sends the next entries again after every
            # heartbeat. Under Callgrind that takes long, and the copies would be counted.
            place(1, 2 * orders)
        begin()
        place(orders, 3 * orders)
    return callgrind.read(node.directory, orders)


@contextlib.contextmanager
def started(directory, settings, **options):
    directory.mkdir(parents=True)
    node = crema.Node(directory, {**SLOW_MOTION, **settings}, **options).start()
    try:
        yield node
    finally:
        node.kill9()


def plain_order(bench, directory, binary=None):
    with started(directory, {**patient("payment", "sale"), **bench.settings}, binary=binary) as node:
        def place(count, total):
            send(node, count)
            wait_for(node, "salePages", total)

        return count_orders(node, place, bench.scaled(10_000))


def cash_basket(bench, directory):
    with started(directory, {**patient("drink", "checkout"), **bench.settings}, system="cafe") as node:
        order = {**open_cafe(node), "paymentMethod": "Cash"}

        def place(count, total):
            send(node, count, order)
            wait_for(node, "receipts", total)

        return count_orders(node, place, bench.scaled(2000))


def paid_order(bench, directory):
    with Sandbox(directory.with_name("sandbox")) as provider, \
            started(directory, {**patient("drink", "checkout", "stripe"), **paying(provider), **QUEUE, **bench.settings}, system="cafe") as node:
        open_cafe(node)
        provider.faults(autoPay=True)
        provider.post("/sandbox/webhooks", json={"stripe": [f"{node.base}/webhooks/stripe"], "events": ["checkout.session.completed"]})

        def place(count, total):
            send(node, count, basket())
            wait_for(node, "checkouts", total)
            crema.wait_until(lambda: provider.health()["payments"] == total, "the payment pages", deadline_s=DEADLINE_S)
            wait_for(node, "checkouts", total)
            provider.settle()
            wait_for(node, "testReceipts", total)

        return count_orders(node, place, min(BATCH, bench.scaled(BATCH)))


def follower(bench, directory):
    with Cluster(directory, settings={**SLOW_MOTION, "cluster.peerTimeoutMs": MINUTE_MS, **bench.settings}) as cluster:
        leader, (counted, _) = cluster.start().leader_and_followers()

        def place(count, total):
            send(leader, count)
            wait_for(counted, "salePages", total)

        return count_orders(counted, place, bench.scaled(10_000), has_caches=False)


ORDERS = {"plain order": plain_order, "basket": cash_basket, "paid order": paid_order, "follower": follower}


def this_platform():
    """Counts depend on the compiler and the libraries."""
    release = platform.freedesktop_os_release()
    return f"{release['ID']} {release.get('VERSION_ID', 'testing')} {platform.machine()}"


def to_record(counts):
    return {name: {"instructions": round(count.total.instructions), "misses": round(count.total.misses)} for name, count in counts.items()}


def compare(record, earlier, label, goal):
    """Both arguments are results of to_record()."""
    return [Metric(f"{name}: {what} / {label}", "", [record[name][what] / then], goal) for name in earlier for what, then in earlier[name].items()]


def stage_table(counts):
    """A Markdown table, as lines."""
    def line(title, costs):
        return [title, *(f"{cost.instructions:,.0f} / {cost.misses:,.0f}" if cost.instructions else "" for cost in costs)]

    lines = [["instructions / misses", *counts], *(line(stage, [c.stages[stage] for c in counts.values()]) for stage in callgrind.STAGES),
             line("all", [c.total for c in counts.values()]), ["allocations", *(f"{c.allocations:,.0f}" for c in counts.values())]]
    widths = [max(map(len, column)) for column in zip(*lines)]
    lines.insert(1, ["-" * width for width in widths])
    return ["| " + " | ".join([title.ljust(widths[0]), *map(str.rjust, cells, widths[1:])]) + " |" for title, *cells in lines]


def measure(bench):
    """One round, because the counts repeat."""
    directory = bench.directory / "count"  # it stays, for callgrind_annotate
    shutil.rmtree(directory, ignore_errors=True)

    def counted(name, count, *arguments):
        bench.progress(f"count: {name}, about two minutes")
        return count(bench, directory / name.replace(" ", "-"), *arguments)

    counts = {name: counted(name, count) for name, count in ORDERS.items()}
    record, recorded = to_record(counts), json.loads(RECORDED.read_text())
    result = RowResult("count", [Metric(f"{name}: {what}", "", [now]) for name in record for what, now in record[name].items()])
    if bench.before:
        before = counted("before", plain_order, bench.before)
        result.metrics += compare(record, to_record({"plain order": before}), "before", at_most(RISE_MAX))
        counts = {"plain order before": before, **counts}
    result.notes = stage_table(counts)
    if bench.scale != 1 or bench.settings:
        return result
    if this_platform() in recorded:
        result.metrics += compare(record, recorded[this_platform()], "recorded", at_most(RISE_MAX))
    else:
        bench.progress(f"Left out: the comparison of counts (none are recorded for {this_platform()})")
    (directory / RECORDED.name).write_text(json.dumps({**recorded, this_platform(): record}, indent=1) + "\n")
    result.notes.append(f"to record these counts: cp {directory / RECORDED.name} {RECORDED}")
    return result
