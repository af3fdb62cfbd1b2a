"""Days and months follow the shop's time zone."""

import datetime
import itertools

import pytest

from crema import SETTABLE_CLOCK, place, run, set_clock, sum_of, wait_until


@pytest.mark.every_layout
def test_a_coffee_at_half_past_eight_on_the_first_belongs_to_the_new_month(make_node):
    node = make_node({"node.timeZone": "Asia/Seoul", **SETTABLE_CLOCK})
    now = datetime.datetime.now(datetime.UTC)
    late = datetime.datetime(now.year + (now.month > 1), 1, 31, 23, 30, tzinfo=datetime.UTC)
    set_clock(node, late)

    def counts_for_february(phone):  # each process follows the clock a moment later
        order = node.get(f"/orders/{place(node, phone)}").json()
        return order["createTime"][5:13] == "01-31T23" and sum_of(node, phone, f"{late.year}02") == order["amt"]

    phones = (f"010{n:08}" for n in itertools.count())
    wait_until(lambda: counts_for_february(next(phones)), "an order of that morning")
    assert 'data-time-zone="Asia/Seoul"' in node.get("/ui/").text


def test_a_time_zone_that_nobody_knows_is_rejected_at_the_start(tmp_path):
    rejected = run("serve", "--data", tmp_path / "data", "--listen", "127.0.0.1:0", "--set", "node.timeZone=Asia/Soul")
    assert rejected.returncode == 2 and "node.timeZone" in rejected.stderr and "Asia/Seoul" in rejected.stderr
