import types

import pytest

from suite.bench import Bench
from suite.rows import tpcc
from suite.tpcc.conditions import District, broken_conditions

SIZE = types.SimpleNamespace(warehouses=1, customers=3000)
# After one New-Order of five lines, and one Payment of 7.
BUSY = District(w_id=1, ytd=3_000_007, next_o_id=3002, last_order=3001, orders=3001, first_new=2101, last_new=3001, new_orders=901,
                ol_cnt=30_005, lines=30_005)
IDLE = District(1, 3_000_000, 3001, 3000, 3000, 2101, 3000, 900, 30_000, 30_000)
TOTALS = {"warehouses": {1: 30_000_007}, "districts": [BUSY, *[IDLE] * 9], "history": {1: 30_000_007}, "paid": 30_000_007, "taken": 5,
          "new_lines": 5, "acknowledged": 1}


def busy_with(**changed):
    return {"districts": [BUSY._replace(**changed), *[IDLE] * 9]}


@pytest.mark.parametrize("changed, broken", [
    ({}, []),
    (busy_with(ytd=3_000_000), ["condition 1"]),
    (busy_with(orders=3000), ["condition 2"]),
    (busy_with(new_orders=900), ["condition 3"]),
    (busy_with(lines=30_004), ["condition 4"]),
    ({"history": {1: 30_000_000}, "paid": 30_000_000}, ["history"]),
    ({"paid": 30_000_000}, ["customers"]),
    ({"taken": 4}, ["stock"]),
    ({"acknowledged": 2}, ["acknowledged orders"]),
])
def test_a_half_done_transaction_breaks_a_condition(changed, broken):
    assert broken_conditions({**TOTALS, **changed}, SIZE) == broken


def test_both_sides_load_and_run_a_small_population_and_stay_consistent(tmp_path):
    result = tpcc.measure(Bench(rounds=1, seconds=1, scale=0.01, directory=tmp_path))
    assert {f"{name} / PostgreSQL" for name in tpcc.GOALS["process"] if name != tpcc.RATE} <= {metric.name for metric in result.metrics}
