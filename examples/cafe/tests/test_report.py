"""Sums of the daily sales."""

import csv
import datetime
import io
import re

from cafe import add_product, basket, open_cafe, open_shop, sell, won
from cluster import leader_of_three_shards
from crema import SETTABLE_CLOCK, barrier, drink_of, set_clock

SYSTEM = "cafe"
SUMS = "/dailySales/search"


def sums(node, query):
    return [row["sumAmt"]["amount"] for row in node.get(f"{SUMS}/{query}").json()]


def test_the_report_adds_up_the_orders_of_all_shards(tmp_path):
    with leader_of_three_shards(tmp_path, {}, SYSTEM) as node:
        sell(node, open_cafe(node))
        cakes = basket(add_product(node, "=cake", 1100, taxRate=10), 2, 1100)
        orders = [sell(node, cakes, phoneNumber=f"0103000000{n}") for n in range(6)]
        assert node.post(f"/orders/{drink_of(node, orders[0])}/void", json={"reason": "Wrong order"}).ok
        barrier(node)
        assert [row["cancels"] for row in node.get(f"{SUMS}/sum").json()] == [1]
        [best] = node.get(f"{SUMS}/sumByProduct?sort=qty,desc&size=1").json()
        assert best == {"id": 1, "day": None, "productName": "=cake", "orders": 5, "qty": 10, "sumAmt": won(11000), "cancels": 1,
                        "refunds": won(2200), "tax": won(1000), "net": won(10000), "taxRate": None, "paymentMethod": None}
        assert (sums(node, "sumByDay?sum(sumAmt)[gt]=11999"), sums(node, "sumByProduct?sum(qty)[lt]=10")) == ([12000], [1000])
        rows = csv.DictReader(io.StringIO(node.get(f"{SUMS}/sumByProduct", headers={"Accept": "text/csv"}).content.decode("utf-8-sig")))
        assert {row["productName"]: row["sumAmt.amount"] for row in rows} == {"'=cake": "11000", "coffee": "1000"}


def test_a_sum_has_any_number_of_rows_and_a_limited_number_of_groups(make_node):
    node = make_node({"runtime.sortRowsMax": 100})
    open_shop(node)
    for n in range(101):
        sell(node, basket(add_product(node, f"tea {n}")))
    barrier(node)
    assert sums(node, "sum?day[gte]=2021-01-01") == [101_000]
    assert sums(node, "sum?sum(orders)=101") == [101_000]
    for indexed in ("status=PaymentFailed", "refund=Failed", "day=2021-01-01"):
        assert node.get(f"/orders?{indexed}").json()["page"]["totalElements"] == 0
    assert sums(node, "sumByDay?day[lt]=2021-01-01") == []
    assert "Narrow the filters" in node.get(f"{SUMS}/sumByProduct").text


def test_openapi_offers_the_sort_keys_that_a_sum_accepts(make_node):
    node = make_node({})
    path = f"{SUMS}/sumByProduct"
    [sort] = [p for p in node.get("/openapi.json").json()["paths"][path]["get"]["parameters"] if p.get("name") == "sort"]
    keys = ["id", "productName", "qty", "net.amount", "day", "taxRate", "paymentMethod"]
    offered = [key for key in keys if re.match(sort["schema"]["items"]["pattern"], key)]
    assert offered == [key for key in keys if node.get(path, params={"sort": key}).ok] == keys[:4]


def test_sums_cover_a_range_over_the_end_of_a_month(make_node):
    node = make_node(SETTABLE_CLOCK)
    open_cafe(node)
    first = (datetime.datetime.now(datetime.UTC) + datetime.timedelta(days=40)).replace(day=1, hour=12)
    noons = [first + datetime.timedelta(days=n) for n in range(-2, 2)]
    for n, noon in enumerate(noons):
        set_clock(node, noon)
        sell(node, basket(qty=2**n))
    barrier(node)
    assert sums(node, "sum") == [7500]
    days = f"day[gt]={noons[0]:%F}&day[lte]={first:%F}"
    assert (sums(node, f"sumByDay?{days}"), sums(node, f"sumByProduct?{days}")) == ([1000, 2000], [3000])


def test_a_day_without_meaning_is_rejected(node):
    for url in ("/receipts?day=2026-02-30", f"{SUMS}/sumByDay?from=2026-01-01"):
        for accept in ("application/json", "text/csv"):
            answer = node.get(url, headers={"Accept": accept})
            assert answer.status_code == 400 and "day" in answer.json()["detail"], answer.text
