"""Random filters, sorts, pages and totals give the same results as SQLite. The budget of a scan is low, so that all plans are used."""

import collections
import datetime
import decimal
import sqlite3
import zoneinfo
from concurrent.futures import ThreadPoolExecutor
from urllib.parse import urlencode

import pytest

from crema import barrier, make_random
from trade import all_of, create, money, pages_of, rows_in

ZONE = "Europe/Berlin"
ORDERS = 130
ROUNDS = 250
GROUPS_MAX = 100
STAGES = ["Open", "Packed", "Delivered"]
TEXTS = ["", "Köln", "KÖLN", "Straße", "strasse 5", "a,b", 'say "hi"', "Lyon", "lyon", "x" * 100, "x" * 100 + "y"]
# Around the ends of a year and of a month, and a change of the clocks.
MOMENTS = ["1996-12-31T22:00Z", "1997-03-29T22:00Z", "1997-03-31T21:00Z"]
RANGES = {"gt": ">", "gte": ">=", "lt": "<", "lte": "<="}

# The kind of each value of an order. SQLite has a column of the same name.
FIELDS = {
    "id": "number",
    "customerId": "text",
    "priority": "number",
    "orderDate": "time",
    "shippedDate": "date",
    "stage": "choice",
    "weight": "number",
    "isGift": "choice",
    "freight.amount": "amount",
    "freight.currency": "text",
    "shipTo.country": "indexed text",
    "shipTo.city": "text",
}
LINE_FIELDS = {"lines.productId": "number", "lines.qty": "number", "lines.amount.amount": "amount"}
NULLABLE = {"customerId", "shippedDate", "weight", "freight.amount", "freight.currency", "shipTo.country", "shipTo.city"}
LINE_COLUMNS = [*LINE_FIELDS, "lines.amount.currency"]


def random_order(rng, customers, products):
    def maybe(value):
        return None if rng.random() < 0.25 else value

    def amount():
        return money(rng.choice([-5, 0, 100, 100, 250, rng.randrange(10_000)]), rng.choice(["EUR", "EUR", "USD"]))

    moment = datetime.datetime.fromisoformat(rng.choice(MOMENTS)) + datetime.timedelta(minutes=30 * rng.randrange(8))
    order = {
        "customerId": maybe(rng.choice(customers)),
        "priority": rng.randint(-2, 3),
        "orderDate": f"{moment:%FT%T}.000Z",
        "shippedDate": maybe(f"1997-0{rng.randint(1, 3)}-1{rng.randint(0, 2)}"),
        "stage": rng.choice(STAGES),
        "weight": maybe(rng.randint(-4, 9) / 4),  # quarters are exact in SQLite, too
        "isGift": rng.random() < 0.3,
        "freight": maybe(amount()),
        "shipTo": maybe({"country": rng.choice(TEXTS), "city": maybe(rng.choice(TEXTS))}),
        "lines": [{"productId": rng.choice(products), "qty": rng.randint(1, 4), "amount": amount()} for _ in range(rng.randint(0, 3))],
    }
    return {name: value for name, value in order.items() if value is not None}


def value_at(row, name):
    for part in name.split("."):
        row = None if row is None else row.get(part)
    return row


def local_date(time):
    return f"{datetime.datetime.fromisoformat(time).astimezone(zoneinfo.ZoneInfo(ZONE)):%F}"


def column(name):
    return f'"{name}"'


def ordered(name):
    """Statuses sort in the order of their declaration."""
    return f"instr('{''.join(STAGES)}', stage)" if name == "stage" else column(name)


def as_text(value):
    return str(value).lower() if isinstance(value, bool) else str(value)


def as_sql(value):
    return "'" + value.replace("'", "''") + "'" if isinstance(value, str) else as_text(value)


class Model:
    """The orders in SQLite, and random queries in both languages."""

    def __init__(self, rng, orders):
        self.rng, self.seen = rng, collections.Counter()
        self.database = sqlite3.connect(":memory:")
        self.database.create_function("folded", 1, lambda text: text and text.casefold())
        self.database.create_function("local_date", 1, local_date)
        lines = [{"order": order["id"], "lines": line} for order in orders for line in order.get("lines", [])]
        self.values = {}
        for table, rows, names in (("o", orders, list(FIELDS)), ("l", lines, ["order", *LINE_COLUMNS])):
            cells = [[value_at(row, name) for name in names] for row in rows]
            self.database.execute(f"CREATE TABLE {table} ({', '.join(map(column, names))})")
            self.database.executemany(f"INSERT INTO {table} VALUES ({', '.join('?' * len(names))})", cells)
            self.values |= {name: [row[at] for row in cells if row[at] is not None] for at, name in enumerate(names)}

    def select(self, query):
        return self.database.execute(query).fetchall()

    def comparison(self, name, kind):
        """One parameter, and its condition."""
        rng, sql = self.rng, column(name)
        value = rng.choice(self.values[name])
        operators = ["eq", "ne", "in"] + ["null"] * (name in NULLABLE)
        operators += ["startsWith", "contains"] * ("text" in kind) + list(RANGES) * (kind not in ("text", "choice"))
        operator = rng.choice(operators)
        self.seen[operator] += 1
        if operator == "null":
            is_null = rng.random() < 0.5
            return (f"{name}[null]", as_text(is_null)), f"({sql} IS NULL) = {is_null}"
        if operator == "in":
            values = rng.choices(self.values[name], k=rng.randint(1, 4))
            listed = ",".join('"' + v.replace('"', '""') + '"' if "text" in kind else as_text(v) for v in values)
            return (f"{name}[in]", listed), f"{sql} IN ({', '.join(map(as_sql, values))})"
        if operator in ("startsWith", "contains"):
            part = value[rng.randint(0, 1) :][: rng.randint(0, 5)].swapcase()
            where = "= 1" if operator == "startsWith" else "> 0"
            return (f"{name}[{operator}]", part), f"instr(folded({sql}), {as_sql(part.casefold())}) {where}"
        if kind == "time" and operator != "ne" and rng.random() < 0.5:
            sql, value = f"local_date({sql})", local_date(value)
        sign = {"eq": "=", "ne": "<>", **RANGES}[operator]
        return (name if operator == "eq" else f"{name}[{operator}]", as_text(value)), f"{sql} {sign} {as_sql(value)}"

    def filters(self, fields, most):
        parameters, conditions = {}, ["true"]
        for name in self.rng.choices(list(fields), k=self.rng.randint(0, most)):
            (parameter, text), condition = self.comparison(name, fields[name])
            currency = name.removesuffix("amount") + "currency"
            if parameter not in parameters:
                parameters[parameter] = text
                conditions.append(condition)
            if fields[name] == "amount" and currency not in parameters:
                parameters[currency] = self.rng.choice(["EUR", "USD"])
                conditions.append(f"{column(currency)} = '{parameters[currency]}'")
        return list(parameters.items()), " AND ".join(conditions)

    def order_filters(self):
        """The parameters, the condition on an order, and the condition on one of its lines."""
        of_order, where = self.filters(FIELDS, 2)
        of_line, where_line = self.filters(LINE_FIELDS, 2 if self.rng.random() < 0.3 else 0)
        if of_line:
            where += f' AND id IN (SELECT "order" FROM l WHERE {where_line})'
        return of_order + of_line, where, where_line

    def sort(self):
        names = [name for name in FIELDS if not name.startswith("freight")] + ["freight"] * 3
        parameters, terms = [], []
        for name in dict.fromkeys(self.rng.choices(names, k=self.rng.choice([1, 1, 2]))):
            direction = self.rng.choice(["asc", "desc"])
            parameters.append(("sort", f"{name},{direction}"))
            terms += [f"{ordered(part)} {direction}" for part in (["freight.currency", "freight.amount"] if name == "freight" else [name])]
        return parameters, ", ".join([*terms, f"id {direction}"])


def compare_a_list(node, model):
    filters, where, _ = model.order_filters()
    sort, order = model.sort()
    expected = [order_id for (order_id,) in model.select(f"SELECT id FROM o WHERE {where} ORDER BY {order}")]
    size = min(len(expected) // 3 + 2, GROUPS_MAX)  # that setting also limits the rows that a page number skips
    url = f"/orders?{urlencode(filters + sort)}&size={size}"
    pages = list(pages_of(node, url))
    assert [row["id"] for page in pages for row in rows_in(page)] == expected, url
    assert {page["page"].get("totalElements", len(expected)) for page in pages} == {len(expected)}, url
    if len(pages) > 1:
        earlier = reversed(list(pages_of(node, pages[-1]["_links"]["prev"]["href"], "prev")))
        assert [row["id"] for page in [*earlier, pages[-1]] for row in rows_in(page)] == expected, url
        assert [row["id"] for row in rows_in(node.get(f"{url}&page=1").json())] == expected[size : 2 * size], url
    model.seen["several pages"] += len(pages) > 2


KEYS = {name: column(name) for name in ("customerId", "priority", "stage", "isGift", "shipTo.city", "shippedDate", "lines.productId")} | {
    "day(orderDate)": "local_date(orderDate)",
    "month(orderDate)": "substr(local_date(orderDate), 1, 7)",
    "year(orderDate)": "CAST(substr(local_date(orderDate), 1, 4) AS INT)",
    "month(shippedDate)": "substr(shippedDate, 1, 7)",
}
FUNCTIONS = ("count", "sum", "min", "max", "avg")
ORDER_TOTALS = [(f, name) for f in FUNCTIONS for name in ("priority", "weight")]
ORDER_TOTALS += [("min", "orderDate"), ("max", "shippedDate"), ("min", "shippedDate"), ("max", "shipTo.city"), ("count", "customerId")]
LINE_TOTALS = [(f, "lines.qty") for f in FUNCTIONS] + [(f, "lines.amount") for f in FUNCTIONS[1:]] + [("max", "priority")]


def rounded(number, places):
    return float(decimal.Decimal(repr(number)).quantize(decimal.Decimal(10) ** -places, decimal.ROUND_HALF_EVEN))


def expected_total(function, name, value, currency):
    if value is not None and name == "lines.amount":
        return money(rounded(value, 0), currency)
    return rounded(value, 6) if value is not None and function == "avg" else value


def compare_totals(node, model):
    rng = model.rng
    is_of_lines = rng.random() < 0.5
    keys = rng.sample([key for key in KEYS if is_of_lines or not key.startswith("lines.")], rng.randint(0, 2))
    totals = [("sum", "lines.qty" if is_of_lines else "priority"), *rng.sample(LINE_TOTALS if is_of_lines else ORDER_TOTALS, 2)]
    totals = list(dict.fromkeys(totals))
    filters, where, where_line = model.order_filters()
    source = f'o JOIN l ON id = "order" WHERE {where} AND {where_line}' if is_of_lines else f"o WHERE {where}"
    currency = ['"lines.amount.currency"'] if any(name == "lines.amount" for _, name in totals) else []
    groups = [ordered(key) if key == "stage" else KEYS[key] for key in keys] + currency
    selected = [f"{f}({column(name + '.amount' if name == 'lines.amount' else name)})" for f, name in totals]
    query = f"SELECT {', '.join([*(KEYS[key] for key in keys), 'count(*)', *selected, *(currency or ['NULL'])])} FROM {source}"
    query += f" GROUP BY {', '.join(groups)}" if groups else ""
    parameters = [("groupBy", ",".join(keys)), ("totals", ",".join(["count()", *(f"{f}({name})" for f, name in totals)]))]
    if len(model.select(query)) > GROUPS_MAX:
        assert node.get(f"/orders/totals?{urlencode(parameters + filters)}").status_code == 422
        return
    if keys and rng.random() < 0.4:
        operator, least = rng.choice(list(RANGES)), rng.randint(1, 4)
        parameters.append((f"count()[{operator}]", least))
        query += f" HAVING count(*) {RANGES[operator]} {least}"
    if rng.random() < 0.5:
        parameters.append(("sort", "{}({}),desc".format(*totals[0])))
        groups.insert(0, f"{selected[0]} DESC")
    expected = [
        dict(zip([*keys, "count()"], row, strict=False))
        | {f"{f}({name})": expected_total(f, name, value, row[-1]) for (f, name), value in zip(totals, row[len(keys) + 1 :], strict=False)}
        for row in model.select(f"{query} ORDER BY {', '.join(groups or ['NULL'])}")
    ]
    if not keys and not expected:  # SQLite has grouped by the currency
        expected = [{"count()": 0} | {f"{f}({name})": 0 if f == "count" else None for f, name in totals}]
    url = f"/orders/totals?{urlencode(parameters + filters)}&size={len(expected) // 2 + 1}"
    assert all_of(node, url) == expected, url
    model.seen["several groups"] += len(expected) > 3


def compare_views(node, model):
    """A virtual view reads the rows of its source. The other view has a part of each row in each shard."""
    filters, where = model.filters({name: kind for name, kind in FIELDS.items() if name in ("id", "freight.amount", "shipTo.city")}, 2)
    found = all_of(node, f"/shipments/totals?groupBy=shipTo.city&{urlencode(filters)}")
    expected = model.select(f'SELECT "shipTo.city", count(*) FROM o WHERE {where} GROUP BY 1')
    assert [tuple(row.values()) for row in found] == expected, filters
    least = model.rng.randint(0, 100)
    [found] = all_of(node, f"/demands/totals?totals=count(),max(qty)&qty[gt]={least}")
    sums = 'SELECT sum("lines.qty") AS qty FROM l GROUP BY "lines.productId"'
    assert [tuple(found.values())] == model.select(f"SELECT count(*), max(qty) FROM ({sums}) WHERE qty > {least}")


@pytest.mark.parametrize("layout_name", ["process", "shards", "microservices"])
def test_random_queries_agree_with_sqlite(start, layout_name):
    rng = make_random()
    node = start(layout_name, {"runtime.sortRowsMax": GROUPS_MAX, "node.timeZone": ZONE})
    customers = [create(node, "customers", code=code)["code"] for code in ("ALFKI", "alfred", "BOTTM", "Ünal")]
    products = [create(node, "products", price=money(1))["id"] for _ in range(6)]
    bodies = [random_order(rng, customers, products) for _ in range(ORDERS * (3 if layout_name == "shards" else 1))]
    with ThreadPoolExecutor(8) as clerks:
        model = Model(rng, list(clerks.map(lambda body: {**body, "id": create(node, "orders", **body)["id"]}, bodies)))
    barrier(node)
    for turn in range(ROUNDS):
        compare_a_list(node, model)
        compare_totals(node, model)
        if turn % 10 == 0:
            compare_views(node, model)
    assert all(model.seen[case] for case in ("several pages", "several groups", "in", "null", "ne", "contains", "startsWith", *RANGES))
