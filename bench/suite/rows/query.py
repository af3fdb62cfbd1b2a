"""Pages of 20 from a year of orders, compared with PostgreSQL (indexes and keyset paging), and with ten times as many orders."""

import datetime
import math

import crema
import requests

from suite.bulk import year_of_orders
from suite.figures import MeasuredWrongly, Metric, RowResult, at_most
from suite.load import measure as run
from suite.pairs import measure_in_turn
from suite.rows.rival import rival
from suite.servers import node

ORDERS, SIZE = 1_000_000, 20
DAY_MS = 86_400_000
YEAR_BEGINS_MS, YEAR_MS = 1_735_689_600_000, 365 * DAY_MS  # as in bulk_load.cpp
DAY_BEGINS_MS = YEAR_BEGINS_MS + 180 * DAY_MS
# The sort field (descending), and its range.
QUESTIONS = {"by time": ("createTime", None), "by amount": ("amt", None), "of one day": ("createTime", (DAY_BEGINS_MS, DAY_BEGINS_MS + DAY_MS))}
DEPTHS = {"first": 0, "middle": 0.5, "last": 1}


def page_number(orders, bounds, depth):
    """The number of the page at this depth, counting only full pages."""
    matches = orders * DAY_MS // YEAR_MS if bounds else orders
    if matches < 3 * SIZE:
        raise MeasuredWrongly(f"{matches} orders are less than three pages: raise --scale")
    return int((matches // SIZE - 1) * depth)


def crema_page(own, orders, field, bounds, depth):
    """The path that a client has after following `next` to that depth, and the page's amounts or days."""
    path = f"/orders?sort={field},desc&size={SIZE}" + (f"&{field}%5Bgte%5D={bounds[0]}&{field}%5Blt%5D={bounds[1]}" if bounds else "")
    if number := page_number(orders, bounds, depth):
        before = own.get(f"{path}&page={number - 1}", timeout=300)
        path = before.json().get("_links", {}).get("next", {}).get("href", "").removeprefix(own.base)
        if "cursor=" not in path:
            raise MeasuredWrongly(f"{before.url} has no cursor: {before.text[:300]}")
    values = [row[field] for row in crema.embedded(own.get(path), "orders")]
    if len(values) != SIZE:
        raise MeasuredWrongly(f"{path} has {len(values)} orders")
    return path, values if field == "amt" else [datetime.datetime.fromisoformat(at).timestamp() * 1000 // DAY_MS for at in values]


def rival_page(port, database, orders, field, bounds, depth):
    """Like crema_page(), for the rival."""
    query = {"sort": field, **dict(zip(("from", "before"), bounds or ()))}
    if number := page_number(orders, bounds, depth):
        column, value = ("amt", "amt") if field == "amt" else ("created", "(extract(epoch FROM created) * 1000)::bigint")
        where = f"WHERE {value} < {bounds[1]}" if bounds else ""
        query |= database.ask(f"SELECT {value} AS before, id FROM orders {where} ORDER BY {column} DESC, id DESC OFFSET {number * SIZE - 1} LIMIT 1")[0]
    answer = requests.get(f"http://127.0.0.1:{port}/orders", params=query, timeout=60)
    return answer.request.path_url, [row[field] if field == "amt" else row[field] // DAY_MS for row in answer.json()]


def fill(database, orders):
    """Loads the same orders as `bulk_load --year`, except for their times of day."""
    database.do(f"""
        INSERT INTO orders SELECT n + 1, '010' || lpad((n / 10 * 61803399 % 100000000)::text, 8, '0'), (ARRAY['coffee', 'latte', 'tea'])[n % 3 + 1], 2,
            1000 + n * 307 % 499 * 100, 'Ordered', to_timestamp(({YEAR_BEGINS_MS} + n * {YEAR_MS} / {orders}) / 1000.0)
        FROM generate_series(0::bigint, {orders - 1}) AS n;
        CREATE INDEX ON orders (created, id);
        CREATE INDEX ON orders (amt, id)""")
    database.do("VACUUM ANALYZE orders")
    database.do("CHECKPOINT")


def compare(bench, row, names, goal, targets_of):
    """targets_of(field, bounds, depth) returns (port, path) of the reference, then of the target that must meet the goal.
    A round's duration is divided among the depths of a query."""
    def mean_ms(port, path):
        return lambda _, seconds: 1000 / run(port, "path", path, connections=1, seconds=math.ceil(seconds / len(DEPTHS))).per_second

    ratios, times = [], []
    for question, (field, bounds) in QUESTIONS.items():
        for where, depth in DEPTHS.items():
            page = f"{question}, {where} page"
            pairs = measure_in_turn(bench, f"{row}, {page}", *(mean_ms(*target) for target in targets_of(field, bounds, depth)))
            ratios.append(Metric(f"{page}, time of {names[1]} / {names[0]}", "", [own / other for other, own in pairs], goal))
            if where == "middle":
                times += [Metric(f"{page}, {name}", "ms", list(values)) for name, values in zip(names, zip(*pairs))]
    return RowResult(row, ratios + times, notes=["one client repeats one request, so the page's rows are in memory on both sides"])


def measure(bench):
    orders = bench.scaled(ORDERS)
    with node(year_of_orders(bench, orders), bench.settings, keep=True) as own, rival() as (port, database):
        fill(database, orders)

        def targets_of(*page):
            (path, values), (their_path, their_values) = crema_page(own, orders, *page), rival_page(port, database, orders, *page)
            if values != their_values:
                raise MeasuredWrongly(f"{path} has {values}, and the rival has {their_values}")
            return (port, their_path), (own.port, path)

        return compare(bench, "query", ("PostgreSQL", "Crema"), at_most(1), targets_of)


def measure_tenfold(bench):
    counts = bench.scaled(ORDERS), 10 * bench.scaled(ORDERS)
    small, large = (year_of_orders(bench, orders) for orders in counts)
    with node(small, bench.settings, keep=True) as few, node(large, bench.settings, keep=True) as many:
        return compare(bench, "tenfold", [f"{orders:,} orders" for orders in counts], at_most(1.5),
                       lambda *page: [(own.port, crema_page(own, orders, *page)[0]) for own, orders in zip((few, many), counts)])
