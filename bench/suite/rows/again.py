"""POST /orders by returning customers, whose sales and pages already exist."""

from suite.figures import Metric, RowResult, at_least
from suite.load import measure as run
from suite.pairs import measure_in_turn, ratios
from suite.servers import bare_server, node

CUSTOMERS = 10_000


def measure(bench):
    with bare_server(bench) as bare, node(bench.directory / "again", bench.settings) as crema_node:
        pairs = measure_in_turn(bench, "again", lambda n, s: run(bare, "again", CUSTOMERS, seed=n, seconds=s),
                                lambda n, s: run(crema_node.port, "again", CUSTOMERS, seed=n, seconds=s))
    own = [load for _, load in pairs]
    return RowResult("again", [
        Metric("throughput / bare server", "", ratios(pairs), at_least(0.25)),
        Metric("p99 / p50", "", [load.p99_ms / load.p50_ms for load in own]),
        Metric("orders", "/s", [load.per_second for load in own]),
        Metric("bare server's throughput", "/s", [load.per_second for load, _ in pairs]),
    ])
