"""One day with test money, two tax rates, refunds, disputes and a foreign payment. Every way out gives the same figures."""

import csv
import re
from decimal import Decimal

from playwright.sync_api import expect

from cafe import WAIT, add_product, create, open_shop, sell, won
from crema import REPOSITORY, all_rows, barrier, assert_invariants_hold, set_status
from paying_shop import PayingShop
from people import sign_in
from sql import exported

SYSTEM = "cafe"
LATTE, BOOK = 4400, 2100  # with 10 % and 5 % of tax
BASKET = {"lines": [{"productId": 1, "qty": 1}, {"productId": 2, "qty": 1}], "amt": won(LATTE + BOOK)}
# Five baskets. Two are taken back whole, and the latte of a third one.
SALES, REFUNDS, TAX = 2 * LATTE + 3 * BOOK, 3 * LATTE + 2 * BOOK, 2 * 400 + 3 * 100


def pay_online(shop):
    order_id = create(shop.node, "/orders", {**BASKET, "paymentMethod": "Provider"}, WAIT)
    shop.sandbox.pay(shop.node.get(f"/orders/{order_id}").json()["paymentUrl"], returns=False)
    shop.barrier()
    assert shop.node.get(f"/drinks/{order_id}").ok
    assert all(set_status(shop.node, f"/drinks/{order_id}", status).ok for status in ("Receipted", "Made"))
    return order_id


def live_the_day(shop, directory):
    node = shop.node
    open_shop(node, taxRate=10)
    add_product(node, "latte", LATTE)
    add_product(node, "book", BOOK, taxRate=5)
    pay_online(shop)
    token = shop.go_live(directory)
    sell(node, BASKET)
    _, partly_refunded, disputed, refunded_and_disputed = (pay_online(shop) for _ in range(4))
    assert node.post(f"/orders/{partly_refunded}/refund", json={"reason": "cold", "lines": [{"line": 0, "qty": 1}]}).ok
    assert node.post(f"/orders/{refunded_and_disputed}/refund", json={"reason": "cold"}).ok
    for order_id in (partly_refunded, refunded_and_disputed):
        shop.expect(f"/checkouts/{order_id}", refundStatus="Succeeded")
    for order_id in (disputed, refunded_and_disputed):
        shop.dispute(order_id)
        shop.resolve("Dispute", "Accept")
        assert not shop.open_items()
    shop.sandbox.post("/sandbox/payments", json={"provider": "stripe", "reference": "invoice", "amount": 2500, "currency": "usd"})
    shop.reconcile()
    shop.resolve("UnmatchedPayment", "Accept")
    shop.barrier()
    assert len(all_rows(node, "nonSales")) == 2
    assert_invariants_hold(node)
    return token


def test_every_way_out_gives_the_same_figures(paying_node, sandbox, database, visit, tmp_path):
    node = paying_node("stripe", {"postgresql.url": database.url})
    token = live_the_day(PayingShop(node, sandbox), tmp_path)

    till, [report] = node.get("/tills/1").json(), node.get("/dailySales/search/sum").json()
    assert (till["sales"]["amount"] - till["refunds"]["amount"], till["refunds"], till["tax"]) == (SALES, won(REFUNDS), won(TAX))
    assert (report["sumAmt"], report["refunds"], report["tax"]) == (won(SALES), won(REFUNDS), won(TAX))
    assert [(row["kind"], row["amt"]["amount"]) for _, row in all_rows(node, "nonSales")] == [("Loss", -LATTE - BOOK), ("OtherCurrency", 2500)]
    closing = {"day": till["day"], "cashCounted": won(LATTE + BOOK)}
    assert node.post("/tills/1/close", json=closing, headers=WAIT).ok
    barrier(node)
    assert [day["cashDifference"] for _, day in all_rows(node, "closedDays")] == [won(0)]

    page = sign_in(visit(node, f"report/{till['yyyymm']}"), token)
    expect(page.get_by_role("definition").nth(2)).to_have_text(f"₩{TAX:,}")
    assert page.get_by_role("definition").all_inner_texts()[:2] == [f"₩{SALES:,}", f"₩{REFUNDS:,}"]
    files = {}
    for button in page.locator("h2:text('Export this period') + p button").all():
        with page.expect_download() as saved:
            button.click()
        files[saved.value.suggested_filename.split("-")[0]] = list(csv.DictReader(saved.value.path().read_text("utf-8-sig").splitlines()))

    def total(name, column):
        return sum(Decimal(row[f"{column}.amount"]) for row in files[name])

    assert {name: (total(name, sales), total(name, tax)) for name, sales, tax in [
        ("tax", "sumAmt", "tax"), ("report", "sumAmt", "tax"), ("receipts", "amt", "tax"), ("lines", "lines.amt", "lines.tax"),
        ("taxes", "taxes.amt", "taxes.tax")]} == dict.fromkeys(files.keys() - {"days", "other"}, (SALES, TAX))
    assert (total("days", "sales") - total("days", "refunds"), total("days", "tax"), len(files["other"])) == (SALES, TAX, 2)

    tables = exported(node, tmp_path / "tables", "--token", token)
    questions = re.findall(r"### (.*?)\n\n```sql\n(.*?)```", (REPOSITORY / "docs" / "how-to" / "use-duckdb.md").read_text(), re.S)
    answers = {title: tables.execute(query).fetchall() for title, query in questions}
    assert all(hour is not None for hour, _, _ in answers["Sales by hour"])
    assert sum(sales for _, _, sales in answers["Sales by hour"]) == SALES + REFUNDS
    assert sum(net for _, net in answers["Net sales by payment method"]) == SALES
    assert [(rate, gross, tax) for _, rate, gross, tax in answers["Tax by month and rate"]] == [(5, 3 * BOOK, 300), (10, 2 * LATTE, 800)]
    assert answers["Products that are bought together"] == [("book", "latte", 5)]

    copied = "SELECT sum(amt)::int AS sales, sum(tax)::int AS tax FROM cafe.receipts"
    assert database.ask(copied) == [{"sales": SALES, "tax": TAX}]
