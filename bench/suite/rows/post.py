"""POST /orders on 100 connections, compared with the bare server."""

from suite.cost import Costs
from suite.figures import Metric, RowResult, at_least, at_most
from suite.load import measure as run
from suite.pairs import measure_in_turn, ratios
from suite.servers import bare_server, node


def measure(bench):
    costs = Costs()

    def post(crema_node, n, seconds):
        with costs.of(crema_node.process.pid) as orders:
            load = run(crema_node.port, "post", seed=n, seconds=seconds)
            orders(load.requests)
        return load

    with bare_server(bench) as bare, node(bench.directory / "post", bench.settings) as crema_node:
        pairs = measure_in_turn(bench, "post", lambda n, s: run(bare, "post", seed=n, seconds=s), lambda n, s: post(crema_node, n, s))
    own = [load for _, load in pairs]
    return RowResult("post", [
        Metric("throughput / bare server", "", ratios(pairs), at_least(0.28), gate=at_least(0.12)),
        Metric("p99 / p50", "", [load.p99_ms / load.p50_ms for load in own], at_most(3)),
        Metric("p50", "ms", [load.p50_ms for load in own]),
        Metric("p99", "ms", [load.p99_ms for load in own], gate=at_most(40)),
        Metric("orders", "/s", [load.per_second for load in own]),
        Metric("bare server's throughput", "/s", [load.per_second for load, _ in pairs]),
        Metric("processor time of an order", "µs", costs.processor_us[1:], at_most(55)),  # skip the warm-up round
        Metric("bytes written to disk per order", "B", costs.device_bytes[1:], at_most(3000)),
    ])
