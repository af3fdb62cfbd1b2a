"""The questions of docs/how-to/use-duckdb.md, and the files for an accountant, after a day whose figures are known."""

import csv
import datetime
import re
from decimal import Decimal

from cafe import GUEST, WAIT, create, euros, open_shop, sell
from crema import REPOSITORY, SETTABLE_CLOCK, barrier, drink_of, set_clock, set_status, total
from sql import exported

SYSTEM = "cafe"
DAY = datetime.datetime.now(datetime.UTC).replace(minute=0) + datetime.timedelta(days=2)
ANN = "01012345678"


def after_a_day(make_node):
    node = make_node(SETTABLE_CLOCK)
    set_clock(node, DAY.replace(hour=7))
    open_shop(node, currency="EUR", timeZone="Africa/Lagos")  # UTC+1 all year
    create(node, "/products", {"productName": "Latte", "price": euros(395), "taxRate": 19, "options": [{"name": "oat", "price": euros(50)}]})
    for name in ("Scone", "Tea"):
        create(node, "/products", {"productName": name, "price": euros(214), "taxRate": 7})
    latte, scone = ({"productId": product_id, "qty": 1} for product_id in (1, 2))
    sell(node, {"lines": [scone, latte | {"qty": 2, "options": ["oat"]}], "amt": euros(1104)}, phoneNumber=ANN, note="Nut Allergy")
    sell(node, {"lines": [latte], "amt": euros(395)}, paymentMethod="Terminal", note="to go")
    set_clock(node, DAY.replace(hour=13))
    refunded = drink_of(node, sell(node, {"lines": [scone], "amt": euros(214)}, phoneNumber=ANN))
    for status in ("Receipted", "Made"):
        assert set_status(node, f"/drinks/{refunded}", status).ok
    assert node.post(f"/orders/{refunded}/refund", json={"reason": "dry"}, headers=WAIT).ok
    create(node, "/orders", {"lines": [latte], "amt": euros(395)}, GUEST)
    barrier(node)
    assert total(node, "receipts") == 4
    return node


def test_the_ten_questions_get_the_right_answers(make_node, tmp_path):
    database = exported(after_a_day(make_node), tmp_path / "tables")
    questions = re.findall(r"### (.*?)\n\n```sql\n(.*?)```", (REPOSITORY / "docs" / "how-to" / "use-duckdb.md").read_text(), re.S)
    assert {title: database.execute(query).fetchall() for title, query in questions} == {
        "Sales by hour": [(8, 2, Decimal("14.99")), (14, 1, Decimal("2.14"))],
        "Net sales by payment method": [("Cash", Decimal("11.04")), ("Terminal", Decimal("3.95"))],
        "Orders that contain a product": [(1, Decimal("11.04")), (3, Decimal("2.14"))],
        "Orders that are unpaid or refunded": [(3, "Ordered", Decimal("2.14"), Decimal("2.14")), (4, "AwaitingPayment", Decimal("3.95"), None)],
        "Notes that mention an allergy": [(1, "Nut Allergy")],
        "Tax by month and rate": [(f"{DAY:%Y%m}", 7, Decimal("2.14"), Decimal("0.14")), (f"{DAY:%Y%m}", 19, Decimal("12.85"), Decimal("2.05"))],
        "The most popular options": [("Latte", "oat", 2)],
        "Products that are bought together": [("Latte", "Scone", 1)],
        "Returning customers": [(ANN, 2, Decimal("11.04"))],
        "Products that were never sold": [("Tea",)],
    }


def test_the_files_for_a_spreadsheet_show_refunds_and_tax_by_rate(make_node):
    node = after_a_day(make_node)

    def cells(path, accept, *columns):
        lines = node.get(path, headers={"Accept": accept}).content.decode("utf-8-sig").splitlines()
        return [tuple(row[name] for name in columns) for row in csv.DictReader(lines)]

    assert cells("/orders", "text/csv", "refunded.amount", "paymentMethod", "day")[2] == ("2.14", "Cash", f"{DAY:%F}")
    assert cells("/receipts", "text/csv;items=taxes", "receiptNumber", "taxes.taxRate", "taxes.tax.amount") == [
        ("1", "7.0", "0.14"), ("1", "19.0", "1.42"), ("2", "19.0", "0.63"), ("3", "7.0", "0.14"), ("4", "7.0", "-0.14")]
