"""The menu and the sales report behave the same on one node, in a cluster, and with several shards."""

import csv
import io

import pytest

from crema import embedded, id_of, order_body, place, set_status, total, wait_until
from people import People

SUMS = "/dailySales/search"


@pytest.fixture
def offer(node):
    """Puts a product on the menu, until the test ends. Returns its path."""
    paths = []

    def add(name, price):
        answer = node.post("/products", json={"productName": name, "price": price})
        assert answer.status_code == 201, answer.text
        paths.append(f"/products/{id_of(answer.headers['Location'])}")
        return paths[-1]

    yield add
    for path in paths:
        node.delete(path)


def test_the_menu_says_what_can_be_ordered_and_for_how_much(node, offer, phone):
    latte = offer("latte", 4500)
    before = total(node, "payments")
    wrong = node.post("/orders", json=order_body(phone, "latte", 2, 1))
    assert (wrong.status_code, wrong.json()["field"]) == (422, "amt") and "must be 9000" in wrong.json()["detail"]
    assert node.post("/orders", json=order_body(phone, "tea")).json()["field"] == "productName"
    assert node.post("/products", json={"productName": "latte", "price": 1}).status_code == 409
    assert node.patch(latte, json={"soldOut": True}).ok
    assert node.post("/orders", json=order_body(phone, "latte", 2, 9000)).status_code == 409
    assert total(node, "payments") == before
    assert node.delete(latte).status_code == 204
    place(node, phone, product="tea", amt=1)  # without a menu, as in the original


def test_a_new_price_counts_for_every_customer_once_it_is_answered(node, offer):
    mocha = offer("mocha", 1)
    phones = [f"0102000000{n}" for n in range(6)]  # covers all shards
    for price in (1, 2, 3):
        for phone in phones:
            place(node, phone, product="mocha", qty=1, amt=price)
        assert node.patch(mocha, json={"price": price + 1}).ok
        assert [node.post("/orders", json=order_body(phone, "mocha", 1, price)).status_code for phone in phones] == [422] * 6


def test_who_asks_again_after_the_price_has_changed_gets_her_order(node, offer, phone):
    juice, key = offer("juice", 500), {"Idempotency-Key": phone}
    first = place(node, phone, key, product="juice")
    assert node.patch(juice, json={"price": 600}).ok
    assert place(node, phone, key, product="juice") == first


def test_the_report_adds_up_the_whole_shop(node):
    orders = [place(node, f"0103000000{n}", product="=cake", qty=2, amt=10**6) for n in range(6)]
    assert set_status(node, f"/orders/{orders[0]}", "OrderCanceled").ok
    month = node.get(f"/orders/{orders[0]}").json()["createTime"][:7].replace("-", "")
    cake = {"id": 1, "yyyymm": month, "day": None, "productName": "=cake", "orders": 5, "qty": 10, "sumAmt": 5 * 10**6, "cancels": 1,
            "refunds": 10**6, "tax": 0}
    wait_until(lambda: node.get(f"{SUMS}/sumOfMonthByProduct?yyyymm={month}&sort=sumAmt,desc&size=1").json() == [cake], what="the best product")

    def sales():
        return sum(sale["sumAmt"] for sale in embedded(node.get("/sales?size=1000"), "sales"))

    wait_until(lambda: [row["sumAmt"] for row in node.get(f"{SUMS}/sumOfMonth?yyyymm={month}").json()] == [sales()], what="the month is its sales")
    rows = list(csv.DictReader(io.StringIO(node.get(f"{SUMS}/sumOfMonthByDayAndProduct?yyyymm={month}", headers={"Accept": "text/csv"}).text)))
    assert sum(int(row["sumAmt"]) for row in rows) == sales() and "'=cake" in {row["productName"] for row in rows}
    assert node.get(f"{SUMS}/sumOfMonth?yyyymm=199901").json() == []


def test_there_is_one_shop_and_what_nobody_knows_is_refused(make_node):
    node = make_node()
    for field, text in (("timeZone", "Asia/Soul"), ("currency", "WON")):
        refused = node.post("/shops", json={field: text})
        assert (refused.status_code, refused.json()["field"]) == (422, field)
    for currency in ("EUR", "KRW"):
        assert node.post("/shops", json={"currency": currency}).ok
    assert [shop["currency"] for shop in embedded(node.get("/shops"), "shops")] == ["KRW"]


def test_a_shop_that_has_sold_keeps_the_currency_of_its_setting(make_node):
    node = make_node({"shop.currency": "KRW"})
    place(node)
    assert [node.post("/shops", json=body).status_code for body in ({"currency": "EUR"}, {"currency": "KRW"}, {"timeZone": "UTC"})] == [409, 201, 422]


def test_a_sum_has_any_number_of_rows_and_a_limited_number_of_groups(make_node):
    node = make_node({"runtime.sortRowsMax": 100})
    for n in range(100):
        place(node, product=f"tea {n}")
    month = f"{SUMS}/sumOfMonth?yyyymm=" + node.get("/orders/1").json()["createTime"][:7].replace("-", "")
    wait_until(lambda: [row["orders"] for row in node.get(month).json()] == [100], what="a sum of 100 rows")
    place(node, product="one more")
    wait_until(lambda: [row["orders"] for row in node.get(month).json()] == [101], what="a sum of 101 rows")
    assert [row["orders"] for row in node.get(f"{SUMS}/sum?day[gte]=2021-01-01").json()] == [101]
    assert node.get(f"{SUMS}/sumByDay?day[lt]=2021-01-01").json() == []
    assert "runtime.sortRowsMax" in node.get(f"{SUMS}/sumByProduct").text


def test_a_customer_reads_the_menu_and_only_a_manager_keeps_it(make_node, tmp_path, phone):
    people = People(tmp_path)
    node = make_node(people.settings)
    customer, manager = ({"Authorization": "Bearer " + people.token(role, phoneNumber=phone)} for role in ("customer", "manager"))
    for path, body in (("/products", {"productName": "tea", "price": 1}), ("/shops", {"currency": "KRW"})):
        assert [node.post(path, json=body, headers=who).status_code for who in (customer, manager)] == [403, 201]
        assert node.get(path, headers=customer).ok
    assert node.patch("/products/1", json={"price": 0}, headers=customer).status_code == 403
    assert [node.get(f"{SUMS}/sumOfMonth?yyyymm=202102", headers=who).status_code for who in (customer, manager)] == [403, 200]
