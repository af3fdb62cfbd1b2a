"""examples/wholesale imports its CSV files, answers each question of docs/how-to/move-from-sql.md with one request, and goes on trading."""

import concurrent.futures
import json

import pytest

from crema import PROGRAMS, REPOSITORY, all_events, embedded, id_of, run_ok, total

SYSTEM = "wholesale"
DATA = REPOSITORY / "examples" / "wholesale" / "csv"
IN_2025 = "orderDate[gte]=2025-01-01&orderDate[lte]=2025-12-31"
REVENUE = "sum(lines.amount)"

pytestmark = pytest.mark.every_layout


def load(node, file, *options):
    return json.loads(run_ok("import", file, "--url", node.base, "--json", *options, binary=PROGRAMS[SYSTEM]).stdout)["imported"]


def with_old_data(node):
    assert load(node, DATA / "customers.csv", "--command", "import_customer", "--currency", "USD") == 5
    assert load(node, DATA / "products.csv", "--command", "import_product", "--id", "ProductID", "--currency", "USD") == 4
    with_lines = ["--items", f"lines={DATA / 'order_details.csv'}", "--currency", "USD"]
    assert load(node, DATA / "orders.csv", "--command", "import_order", "--id", "OrderID", *with_lines) == 7
    return node


@pytest.fixture(scope="module")
def imported(node):
    """For tests that change nothing."""
    return with_old_data(node)


def totals(node, query, *columns):
    """The groups as tuples, with money in cents."""
    groups = embedded(node.get(f"/orders/totals?{query}"), "totals")
    return [tuple(group[column]["amount"] if column == REVENUE else group[column] for column in columns) for group in groups]


def found(node, collection, query, field="id"):
    return sorted(row[field] for row in embedded(node.get(f"/{collection}?{query}"), collection))


def test_totals(imported):
    assert [total(imported, collection) for collection in ("customers", "products", "orders")] == [5, 4, 7]
    assert totals(imported, "totals=count(lines.productId)", "count(lines.productId)") == [(11,)]
    assert totals(imported, f"totals={REVENUE}", REVENUE) == [(2735_75,)]
    assert totals(imported, f"totals={REVENUE}&lines.productId=1", REVENUE) == [(847_50,)]
    assert totals(imported, f"totals={REVENUE}&lines.productId=1&{IN_2025}", REVENUE) == [(737_50,)]
    best = totals(imported, f"groupBy=lines.productId&sort={REVENUE},desc&size=3&{IN_2025}", "lines.productId", REVENUE)
    assert best == [(2, 1152_90), (1, 737_50), (7, 279_00)]
    assert totals(imported, f"groupBy=month(orderDate),shipCountry&totals={REVENUE}", "month(orderDate)", "shipCountry", REVENUE) == [
        ("2024-11", "Germany", 116_35),
        ("2024-12", "France", 332_50),
        ("2025-01", "Germany", 1218_90),
        ("2025-01", "Norway", 417_50),
        ("2025-03", "France", 313_00),
        ("2025-03", "South Korea", 337_50),
    ]
    assert totals(imported, f"groupBy=id&sort={REVENUE},desc&size=1", "id", REVENUE) == [(503, 1118_90)]
    assert totals(imported, f"groupBy=id&{REVENUE}[gt]=40000", "id") == [(503,), (504,)]


def test_lists(imported):
    assert found(imported, "orders", "shippedDate[null]=true") == [506, 507]
    assert found(imported, "orders", "customerId=KRANZ") == [501, 503, 505]
    assert found(imported, "customers", "country[in]=Germany,France", "companyName") == ["Kranz, Söhne & Co.", "Épicerie de la Brume"]
    assert found(imported, "customers", "companyName[contains]=market", "customerId") == ["FJORD", "MESAS"]
    joined = imported.get("/orders/503?expand=customer,lines.product").json()["_embedded"]
    assert joined["customer"]["creditLimit"] == {"amount": 2500_00, "currency": "USD"}
    assert sorted(product["productName"] for product in joined["lines.product"]) == ["Espresso beans", "Vanilla pods"]


def test_a_correction_of_exported_orders_leaves_correct_orders_alone(imported, tmp_path):
    file = tmp_path / "affected.csv"
    file.write_bytes(imported.get("/orders?lines.discount[gt]=0&invoiceNumber[null]=true", headers={"Accept": "text/csv"}).content)
    before = all_events(imported)
    assert load(imported, file, "--command", "correct_amounts") == 4
    assert all_events(imported) == before


def test_trade_goes_on_after_the_import(make_node):
    node = with_old_data(make_node())

    def place(customer, product, quantity):
        lines = [{"productId": product, "quantity": quantity}]
        return node.post("/orders", json={"customerId": customer, "shipCountry": "France", "lines": lines})

    def missing(order):
        return [waiting["quantity"] for waiting in node.get(f"/orders/{order}").json()["backOrders"]]

    # The imported order 507 has used 313.00 of BRUME's 500.00.
    over_the_limit = place("BRUME", 2, 10)
    assert (over_the_limit.status_code, over_the_limit.json()["detail"]) == (409, "The order exceeds the credit limit by 2.00 USD.")
    assert node.get("/products/2").json()["unitsInStock"] == 25
    duplicate = node.patch("/customers/key/MESAS", json={"email": "Orders@Fjordside.example"})
    assert (duplicate.status_code, duplicate.json()["field"]) == (409, "email")

    older, newer = (id_of(place(customer, 7, 3).headers["Location"]) for customer in ("FJORD", "MESAS"))
    assert node.post("/products/7/receive", json={"quantity": 4}).json()["unitsInStock"] == 0
    assert (missing(older), missing(newer)) == ([], [2])

    with concurrent.futures.ThreadPoolExecutor(4) as clients:
        *shipped, waiting = clients.map(lambda order: node.post(f"/orders/{order}/ship", json={}), [506, 507, older, newer])
    assert waiting.status_code == 409
    assert sorted(answer.json()["invoiceNumber"] for answer in shipped) == [1, 2, 3]
