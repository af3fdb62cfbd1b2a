"""Transactions that meet at one popular aggregate: the fee account of examples/bank."""

import contextlib
import functools
import tempfile

import crema
from microservices import Microservices
from suite.figures import Metric, RowResult, at_least
from suite.load import measure as run
from suite.pairs import measure_in_turn, ratios
from suite.servers import node

ACCOUNTS = 1000


def fee_account(bench, layout, door):
    for owner in ["bank", *map(str, range(ACCOUNTS))]:
        opened = door.post("/accounts", json={"owner": owner, "balance": 10**9})
        assert opened.status_code == 201, opened.text

    def transfers(express):
        return lambda number, seconds: run(door.port, "transfer", ACCOUNTS, express, seed=number, seconds=seconds)
    pairs = measure_in_turn(bench, f"transfers, {layout}", transfers("false"), transfers("true"))
    crema.assert_invariants_hold(door)
    return [Metric(f"transfers with one fee account / without, {layout}", "", ratios(pairs), at_least(0.7)),
            Metric(f"transfers without it, {layout}", "/s", [plain.per_second for plain, _ in pairs])]


@contextlib.contextmanager
def gateway(bench):
    with tempfile.TemporaryDirectory(dir=bench.directory) as directory:
        with Microservices(directory, "bank", bench.settings).start() as system:
            yield system.gateway


def measure(bench):
    with node(bench.directory / "bank", bench.settings, make=functools.partial(crema.Node, system="bank")) as whole:
        metrics = fee_account(bench, "one process", whole)
    with gateway(bench) as door:
        metrics += fee_account(bench, "microservices", door)
    return RowResult("transactions", metrics)
