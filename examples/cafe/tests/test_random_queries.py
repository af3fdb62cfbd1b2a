"""Random filters, sorts and sums give the same rows as DuckDB, which has only the orders, read one by one. The budget of a scan is low."""

import collections
import csv
import datetime
import io
from concurrent.futures import ThreadPoolExecutor
from urllib.parse import urlencode

import pytest

from cafe import GUEST, add_product, basket, create, open_shop, sell
from cluster import leader_of_three_shards
from crema import SETTABLE_CLOCK, barrier, id_of, make_random, set_clock
from sql import duckdb

SYSTEM = "cafe"
SETTINGS = {**SETTABLE_CLOCK, "runtime.sortRowsMax": 100, "http.pageSizeMax": 100}
OPERATORS = {"": "=", "[gt]": ">", "[gte]": ">=", "[lt]": "<", "[lte]": "<="}
COLUMNS = {"productName": "TEXT", "phoneNumber": "TEXT", "status": "ENUM('Ordered', 'AwaitingPayment')", "qty": "INT", "pickupNumber": "INT",
           "day": "DATE", "createTime": "TIMESTAMPTZ"}
WITHOUT_RANGES = {"productName", "phoneNumber", "status"}
LOCAL_DATE = "(createTime AT TIME ZONE 'Asia/Seoul')::DATE"
TOTALS = {"orders": "count(*)", "qty": "sum(o.qty)", "sumAmt": "sum(amt)"}
GROUPS = {"sum": [], "sumByDay": ["day"], "sumByProduct": ["productName"], "sumByDayAndProduct": ["day", "productName"]}


@pytest.fixture(params=["one shard", "three shards"])
def shop(request, make_node, tmp_path):
    if request.param == "one shard":
        yield make_node(SETTINGS)
    else:
        with leader_of_three_shards(tmp_path, SETTINGS, SYSTEM) as node:
            yield node


def sell_for_days(node, rng):
    """Returns the orders. Those of guests stay unpaid, so they have no day."""
    open_shop(node, timeZone="Asia/Seoul")
    menu = [(add_product(node, name, price), price) for name, price in (("tea", 300), ("Tea pot", 2500), ("유자차 & 50%", 256))]
    first = datetime.datetime.now(datetime.UTC).replace(hour=2) + datetime.timedelta(days=2)
    order_ids = []
    for shift in range(6):
        set_clock(node, first + datetime.timedelta(hours=14 * shift))
        bodies = [basket(product, rng.choice([1, 1, 2, rng.randint(3, 40)]), price, phoneNumber=f"010300000{rng.randrange(60):02}")
                  for product, price in rng.choices(menu, k=70)]
        with ThreadPoolExecutor(10) as tills:
            order_ids += tills.map(lambda body: sell(node, body), bodies)
    barrier(node)
    assert [row["orders"] for row in node.get("/dailySales/search/sum").json()] == [len(order_ids)]
    order_ids += [create(node, "/orders", basket(product, 1, price), GUEST) for product, price in menu[:2]]
    return [{**node.get(f"/orders/{order_id}").json(), "id": order_id} for order_id in order_ids]


def database_of(orders):
    database = duckdb.connect(config={"threads": 1, "default_null_order": "nulls_first_on_asc_last_on_desc"})
    database.execute(f"CREATE TABLE o (id INT, amt INT, {', '.join(' '.join(column) for column in COLUMNS.items())})")
    rows = ([order["id"], order["amt"]["amount"], *map(order.get, COLUMNS)] for order in orders)
    return database.execute("INSERT INTO o VALUES " + ", ".join(f"({', '.join(map(literal, row))})" for row in rows))


def literal(value):
    return "NULL" if value is None else f"'{value}'"


def random_filters(rng, fields, rows):
    """Up to two comparisons with values from `rows`: as parameters, and as a condition. `fields` has the SQL of each name."""
    parameters, conditions = [], ["true"]
    for name in rng.sample(list(fields), rng.randint(0, 2)) if rows else ():
        suffix = "" if name in WITHOUT_RANGES else rng.choice(["", *OPERATORS])
        column, value = fields[name], rng.choice(sorted({row[name] for row in rows if row.get(name)}))
        if name == "createTime" and rng.random() < 0.5:
            column, value = LOCAL_DATE, value[:10]
        parameters.append((name + suffix, value))
        conditions.append(f"{column} {OPERATORS[suffix]} {literal(value)}")
    return parameters, " AND ".join(conditions)


def random_sort(rng, fields, ties):
    """As parameters, and for ORDER BY. Equal rows are ordered by `ties`, in the direction of the last key."""
    keys = [(name, rng.choice(["asc", "desc"])) for name in dict.fromkeys(rng.choices(fields, k=rng.choice([1, 1, 2])))]
    return [("sort", ",".join(key)) for key in keys], ", ".join(" ".join(key) for key in [*keys, *((name, keys[-1][1]) for name in ties)])


def pages_of(node, url):
    while url:
        answer = node.get(url)
        assert answer.status_code == 200, (url, answer.text)
        body = answer.json()
        is_array = isinstance(body, list)
        yield body if is_array else body["_embedded"]["orders"]
        url = answer.links.get("next", {}).get("url") if is_array else body["_links"].get("next", {}).get("href")


def compare_a_list(node, database, orders, rng, seen):
    filters, where = random_filters(rng, {name: name for name in COLUMNS}, orders)
    sort, order = random_sort(rng, [*COLUMNS, *["id", "createTime"] * 3], ["id"])
    expected = [order_id for order_id, in database.execute(f"SELECT id FROM o WHERE {where} ORDER BY {order}").fetchall()]
    url, size = f"/orders?{urlencode(filters + sort)}", min(100, len(expected) // 3 + 2)
    if len(expected) > 150 or rng.random() < 0.2:
        file = node.get(url, headers={"Accept": "text/csv"})
        assert file.ok and [int(row["id"]) for row in csv.DictReader(io.StringIO(file.content.decode("utf-8-sig")))] == expected, url
        return
    pages = list(pages_of(node, f"{url}&size={size}"))
    assert [id_of(row["_links"]["self"]["href"]) for page in pages for row in page] == expected, url
    seen["short pages"] += sum(len(page) < size for page in pages[:-1])


def compare_a_sum(node, database, orders, rng, seen):
    finder, groups = rng.choice(list(GROUPS.items()))
    filters, where = random_filters(rng, {"day": "day", "productName": "productName"}, orders)
    sort, order = random_sort(rng, ["orders", "qty", *groups], groups)
    columns = {name: f"o.{name}::TEXT" for name in groups} | TOTALS

    def sums(having):
        selected = ", ".join(f'{sql} AS "{name}"' for name, sql in columns.items())
        query = f"SELECT {selected} FROM o WHERE status = 'Ordered' AND {where} GROUP BY ALL HAVING count(*) > 0 AND {having} ORDER BY {order}"
        return [dict(zip(columns, row)) for row in database.execute(query).fetchall()]

    unfiltered = sums("true")
    on_totals, having = random_filters(rng, TOTALS, unfiltered)
    on_totals = [(f"sum({name.partition('[')[0]}){''.join(name.partition('[')[1:])}", value) for name, value in on_totals]
    url = f"/dailySales/search/{finder}?size=5&{urlencode(filters + on_totals + sort)}"
    found = [{name: row[name] for name in columns} | {"sumAmt": row["sumAmt"]["amount"]} for page in pages_of(node, url) for row in page]
    assert found == sums(having), url
    seen["filtered sums"] += 0 < len(found) < len(unfiltered)


def test_random_queries_agree_with_duckdb(shop):
    rng, seen = make_random(), collections.Counter()
    orders = sell_for_days(shop, rng)
    database = database_of(orders)
    for rounds in range(1000):
        compare_a_list(shop, database, orders, rng, seen)
        compare_a_sum(shop, database, orders, rng, seen)
        if rounds >= 100 and seen["short pages"] and seen["filtered sums"]:
            return
    pytest.fail(f"the queries missed a case: {seen}")
