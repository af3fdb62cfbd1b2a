"""The console's overview in a browser: load time, responsiveness under a high event rate, and memory retention."""

import time

from suite.figures import Metric, RowResult, at_most
from suite.load import Wrk
from suite.servers import node

PAGES = ["console", "console/events"]
HEAP_SPAN_S = 600  # the total duration at --scale 1; --scale 6 gives an hour
MIB = 2**20

# Collects measurements from the start of the page load, independently of the page's code.
WATCH = """
  window.longTasks = [0];
  new PerformanceObserver(list => list.getEntries().forEach(task => window.longTasks.push(task.duration)))
    .observe({ type: "longtask", buffered: true });
"""


def first_paint_ms(browser, url):
    """Measured with an empty browser cache."""
    context = browser.new_context()
    page = context.new_page()
    page.goto(url)
    page.wait_for_selector("h1")
    painted = page.evaluate("performance.getEntriesByName('first-contentful-paint')[0].startTime")
    received = page.evaluate("performance.getEntries().reduce((sum, e) => sum + (e.encodedBodySize ?? 0), 0)")
    context.close()
    return painted, received


def events_of(crema_node):
    return crema_node.get("/actuator/books").json()["upTo"]


def heap_mib(page):
    """The heap in use after garbage collection."""
    devtools = page.context.new_cdp_session(page)
    devtools.send("HeapProfiler.collectGarbage")
    used = devtools.send("Runtime.getHeapUsage")["usedSize"]
    devtools.detach()
    return used / MIB


def under_load(browser, crema_node, path, seconds):
    """Returns the longest task, the heap size at the start and at the end, and the events per second."""
    page = browser.new_page()
    page.add_init_script(WATCH)
    page.goto(f"{crema_node.base}/ui/{path}")
    page.wait_for_selector("h1")
    customers = Wrk(crema_node.port, "post", connections=8)  # a few thousand events per second
    try:
        page.wait_for_timeout(1000 * min(10, seconds / 4))  # until its lists are full
        begun, events, heap = time.monotonic(), events_of(crema_node), heap_mib(page)
        page.evaluate("window.longTasks = [0]")
        page.wait_for_timeout(1000 * seconds)
        longest = page.evaluate("Math.max(...window.longTasks)")
        rate = (events_of(crema_node) - events) / (time.monotonic() - begun)
        return longest, heap, heap_mib(page), rate
    finally:
        customers.kill()
        page.close()


def measure(bench):
    from chromium import chromium  # imported here, because the other rows do not need it

    with chromium() as browser, node(bench.directory / "pages", bench.settings) as crema_node:
        paints = [first_paint_ms(browser, f"{crema_node.base}/ui/") for _ in range(bench.rounds)]
        found = [under_load(browser, crema_node, path, bench.seconds) for path in PAGES for _ in range(bench.rounds)]
        bench.progress(f"pages: the heap, for {HEAP_SPAN_S * bench.scale:.0f} s")
        _, before, after, _ = under_load(browser, crema_node, PAGES[0], HEAP_SPAN_S * bench.scale)
    return RowResult("pages", [
        Metric("first contentful paint, first visit", "ms", [ms for ms, _ in paints], at_most(1000)),
        Metric("bytes received, first visit", "KiB", [size / 1024 for _, size in paints], at_most(150)),
        Metric("longest task under load", "ms", [f[0] for f in found], at_most(50)),
        Metric("events under load", "/s", [f[3] for f in found]),
        Metric("heap after / before", "", [after / before], at_most(1.1)),
        Metric("heap", "MiB", [after]),
    ])
