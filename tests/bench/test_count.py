import json

import pytest

from suite import callgrind
from suite.callgrind import Cost, Count, by_stage, parse
from suite.figures import MeasuredWrongly, RowResult, at_most
from suite.rows.count import ORDERS, RECORDED, RISE_MAX, compare, stage_table

JOURNAL_THREAD = """\
events: Ir Dr Dw I1mr D1mr D1mw ILmr DLmr DLmw

fn=start_thread
0 10 2 1
cfn=crema::actors::journal::step()
calls=2 0
0 590 9 9 1 8 8 1 5 3
cfn=crema::storage::flush_to_store(crema::storage::store&)
calls=1 0
0 400 9 9 1 8 8 1 2

fn=crema::actors::journal::step()
cfn=operator new(unsigned long)
calls=6 0
0 60

fn=operator new(unsigned long)
cfn=malloc
calls=6 0
0 30

totals: 1000 20 19 2 16 16 2 7 3
""".splitlines()
TIMER_THREAD = ["events: Ir", "fn=start_thread", "cfn=crema::actors::actor_clock::deliver_due()", "calls=1 0", "0 70", "totals: 80"]


def test_calls_have_their_inclusive_costs_and_an_allocation_counts_once():
    thread = parse(JOURNAL_THREAD)
    assert thread.total == Cost(1000, 10)
    assert thread.inclusive["crema::actors::journal::step()"] == Cost(590, 8)
    assert thread.allocations == 6


def test_stages_add_up_to_all_but_the_timers():
    count = by_stage([parse(JOURNAL_THREAD), parse(TIMER_THREAD), parse(["events: Ir", "totals: 50"])], orders=2)
    assert {stage: cost for stage, cost in count.stages.items() if cost.instructions} == {
        callgrind.JOURNAL: Cost(300, 4), callgrind.FLUSH: Cost(200, 1), callgrind.REST: Cost(25, 0)}
    assert (count.total, count.allocations) == (Cost(525, 5), 3)


def test_the_periodic_comparison_of_replicas_is_not_counted():
    thread = parse(["events: Ir", "fn=start_thread", "cfn=crema::cluster::state_comparison::hash(crema::storage::snapshot const&)",
                    "calls=1 0", "0 70", "totals: 80"])
    assert by_stage([thread], orders=1).total == Cost(10, 0)


def test_a_node_that_has_counted_nothing_fails_the_row(tmp_path):
    with pytest.raises(MeasuredWrongly, match="no counts"):
        callgrind.read(tmp_path, 1)


def test_orders_without_a_known_journal_thread_fail_the_row(tmp_path):
    (tmp_path / "callgrind.out-01").write_text("""\
events: Ir
fn=start_thread
cfn=crema::actors::base_actor::resume()
calls=1 0
0 70
fn=crema::actors::base_actor::resume()
cfn=std::_Function_handler<bool (caf::mailbox_element&), crema::actors::entity::make_behavior()>::_M_invoke()
calls=1 0
0 50
totals: 80
""")
    with pytest.raises(MeasuredWrongly, match="update THREADS"):
        callgrind.read(tmp_path, 1)
    (tmp_path / "callgrind.out-02").write_text("\n".join(JOURNAL_THREAD))
    assert callgrind.read(tmp_path, 1).total.instructions == 1080


@pytest.mark.parametrize("instructions, misses, is_met", [(1050, 105, True), (500, 50, True), (1051, 100, False), (1000, 106, False)])
def test_a_count_may_rise_by_five_percent(instructions, misses, is_met):
    metrics = compare({"basket": {"instructions": instructions, "misses": misses}}, {"basket": {"instructions": 1000, "misses": 100}},
                      "recorded", at_most(RISE_MAX))
    assert RowResult("count", metrics).meets_goals() == is_met


def test_each_platform_has_all_counts_recorded():
    assert {tuple(record) for record in json.loads(RECORDED.read_text()).values()} == {tuple(ORDERS)}


def test_the_table_has_a_column_for_each_kind_of_order():
    stages = {**dict.fromkeys(callgrind.STAGES, Cost()), callgrind.HTTP: Cost(1500, 2), callgrind.FLUSH: Cost(500, 1)}
    cells = {title.strip(): cell.strip() for _, title, cell, _ in (line.split("|") for line in stage_table({"basket": Count(stages, 7)}))}
    assert (cells["HTTP"], cells["views"], cells["all"], cells["allocations"]) == ("1,500 / 2", "", "2,000 / 3", "7")
