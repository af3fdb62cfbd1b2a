"""Everyday questions about the cafeteria's orders, each as a request and as SQL that returns the same rows."""

import dataclasses


@dataclasses.dataclass(frozen=True)
class Query:
    """`:n` stands for a random number from 1 to `highest`, or to the number of orders if that is 0. `count` is the number of requests in
    one measurement. `goal` is the highest ratio of processor times, for one process with the full number of orders."""

    name: str
    path: str
    sql: str
    count: int
    goal: float
    highest: int = 0
    is_csv: bool = False

    def path_with(self, n: int) -> str:
        return self.path.replace(":n", str(n))


TABLE = """CREATE TABLE orders (id bigint PRIMARY KEY, "phoneNumber" text, "productName" text, qty bigint, amt bigint,
    "createTime" timestamptz, status text)"""
# The indexes of behaviors/cafeteria. Each of Crema's indexes ends with the id.
INDEXES = ['"phoneNumber", id', '"createTime", id', "amt, id", '"productName", amt, id']

QUERIES = [
    Query("one row", "/orders/:n", "SELECT * FROM orders WHERE id = :n", 2000, 1),
    Query(
        "a page by an index",
        "/orders?amt[gte]=:n&sort=amt&size=20",
        "SELECT * FROM orders WHERE amt >= :n ORDER BY amt, id LIMIT 20",
        1000,
        1,
        highest=90_000,
    ),
    Query("a page of 1,000", "/orders?id[gte]=:n&sort=id&size=1000", "SELECT * FROM orders WHERE id >= :n ORDER BY id LIMIT 1000", 100, 1),
    Query(
        "the top 20 without an index", "/orders?sort=qty,desc&size=20", "SELECT * FROM orders ORDER BY qty DESC, id DESC LIMIT 20", 6, 0.5
    ),
    Query(
        "totals by group",
        "/orders/totals?groupBy=productName&totals=count(),sum(amt)&size=1000",
        'SELECT "productName", count(*) AS "count()", sum(amt) AS "sum(amt)" FROM orders GROUP BY 1 ORDER BY "productName" COLLATE "C"',
        6,
        0.5,
    ),
    Query(
        "a search for part of a name",
        "/orders?productName[contains]=LATTE%2017&sort=qty&size=20",
        """SELECT * FROM orders WHERE "productName" ILIKE '%LATTE 17%' ORDER BY qty, id LIMIT 20""",
        4,
        0.5,
    ),
    Query("all as CSV", "/orders", "SELECT * FROM orders ORDER BY id", 1, 1, is_csv=True),
    Query("all as CSV, sorted without an index", "/orders?sort=qty", "SELECT * FROM orders ORDER BY qty, id", 1, 1, is_csv=True),
]
