"""CSV export of rows."""

import csv
import io
import json
from datetime import datetime
from zoneinfo import ZoneInfo

import pytest

from crema import barrier, order_body, place, run_ok

CSV = {"Accept": "text/csv"}


def rows_in(answer):
    assert answer.status_code == 200, answer.text
    assert answer.headers["Content-Type"].startswith("text/csv")
    assert answer.text.endswith("\r\n")
    return list(csv.DictReader(io.StringIO(answer.content.decode("utf-8-sig"), newline="")))


@pytest.mark.parametrize("page_size_max", [3, 1000], ids=["in pieces", "in one"])
def test_all_rows_of_a_collection_come_however_long_it_is(make_node, phone, page_size_max):
    fresh = make_node({"http.pageSizeMax": page_size_max, "http.pageSizeDefault": 2})
    orders = [place(fresh, phone if n % 2 else "01000000000", amt=100 + n) for n in range(10)]
    answer = fresh.get("/orders", headers=CSV)
    assert answer.headers["Content-Disposition"] == 'attachment; filename="orders.csv"'
    rows = rows_in(answer)
    assert [(int(row["id"]), int(row["amt"])) for row in rows] == [(order, 100 + n) for n, order in sorted(enumerate(orders), key=lambda o: o[1])]
    assert list(rows[0]) == ["id", "phoneNumber", "productName", "qty", "amt", "createTime", "status"]
    found = rows_in(fresh.get(f"/orders/search/findByPhoneNumber?phoneNumber={phone}", headers=CSV))
    assert [int(row["id"]) for row in found] == sorted(orders[1::2])
    barrier(fresh)
    assert len(rows_in(fresh.get("/mypages", headers=CSV))) == 10
    assert len(rows_in(fresh.get(f"/mypages/search/findByPhoneNumber?phoneNumber={phone}", headers=CSV))) == 5
    assert fresh.request("HEAD", "/orders", headers=CSV).status_code == 200
    assert fresh.get("/orders", headers={"Accept": "application/json"}).json()["page"]["totalElements"] == 10


@pytest.mark.parametrize("shards", [1, 3])
def test_a_file_that_is_sorted_without_an_index_has_each_row_in_order_across_its_chunks(make_node, rng, tmp_path, shards):
    node = make_node({"cluster.shards": shards, "log.level": "warn"})
    orders = [order_body(f"010{n:08}", product="차" * 100, qty=rng.randrange(1, 500)) for n in range(12_000)]
    (tmp_path / "orders.jsonl").write_text("".join(json.dumps({"command": "place_order", "fields": order}) + "\n" for order in orders))
    run_ok("import", tmp_path / "orders.jsonl", "--url", node.base)
    rows = [(int(row["qty"]), int(row["id"])) for row in rows_in(node.get("/orders?sort=qty,desc&qty[gt]=1", headers=CSV))]
    assert rows == sorted(set(rows), reverse=True) and len(rows) == sum(order["qty"] > 1 for order in orders)


def test_a_page_that_is_asked_for_is_what_comes(node, phone):
    orders = [place(node, phone, amt=amt) for amt in (30, 10, 20)]
    finder = f"/orders/search/findByPhoneNumber?phoneNumber={phone}"
    assert [int(row["amt"]) for row in rows_in(node.get(f"{finder}&sort=amt", headers=CSV))] == [10, 20, 30]
    assert [int(row["id"]) for row in rows_in(node.get(f"{finder}&size=1&page=1&sort=id", headers=CSV))] == [sorted(orders)[1]]


def test_a_page_has_the_rows_that_it_has_as_json(node, phone):
    orders = sorted(place(node, phone) for _ in range(3))
    finder = f"/mypages/search/findByPhoneNumber?phoneNumber={phone}"  # its pages start at the newest row
    barrier(node)
    assert len(node.get(finder).json()) == 3
    for paging, expected in (("size=2", orders[1:]), ("size=2&page=1", orders[:1])):
        assert [row["orderId"] for row in node.get(f"{finder}&{paging}").json()] == expected
        assert [int(row["orderId"]) for row in rows_in(node.get(f"{finder}&{paging}", headers=CSV))] == expected


def test_nothing_found_is_a_line_of_names(node):
    answer = node.get("/orders/search/findByPhoneNumber?phoneNumber=0", headers=CSV)
    assert answer.text == "\ufeffid,phoneNumber,productName,qty,amt,createTime,status\r\n"


def test_a_rejected_question_is_a_problem_and_no_file(node):
    assert node.get("/orders/search/findByPhoneNumber", headers=CSV).status_code == 400
    assert node.get("/orders?sort=nothing", headers=CSV).headers["Content-Type"] == "application/problem+json"


def test_what_a_customer_typed_is_no_formula(node, phone):
    place(node, phone, product='=HYPERLINK("http://evil.example","coffee")')
    [row] = rows_in(node.get(f"/orders/search/findByPhoneNumber?phoneNumber={phone}", headers=CSV))
    assert row["productName"] == '\'=HYPERLINK("http://evil.example","coffee")'


@pytest.mark.parametrize("prefer, zone", [("", "Asia/Kuwait"), ("timezone=Europe/Berlin", "Europe/Berlin")])
def test_times_are_local_and_phone_numbers_keep_their_zero(make_node, prefer, zone):
    node = make_node({"node.timeZone": "Asia/Kuwait"})
    created = datetime.fromisoformat(node.get(f"/orders/{place(node, '01012345678', amt=1250)}").json()["createTime"])
    [row] = rows_in(node.get("/orders", headers={**CSV, "Prefer": prefer}))
    assert (row["amt"], row["phoneNumber"]) == ("1250", '="01012345678"')
    assert row["createTime"] == f"{created.astimezone(ZoneInfo(zone)):%Y-%m-%dT%H:%M:%S}"


def test_an_unknown_time_zone_is_rejected(node):
    answer = node.get("/orders", headers={**CSV, "Prefer": "timezone=Asia/Soul"})
    assert (answer.status_code, answer.json()["field"]) == (400, "Prefer")
