"""Expansion, permissions, the size of pages, files of totals and the OpenAPI document, on the program in trade.hpp."""

import json
from concurrent.futures import ThreadPoolExecutor

import jsonschema
import pytest

from people import People
from trade import all_of, create, money, pages_of, rows_in

PAGE_BYTES_MAX = 4 << 20
MANUAL = "x" * 60_000


def line(product, amount=100, currency="EUR"):
    return {"productId": product["id"], "amount": money(amount, currency)}


@pytest.mark.parametrize("layout_name", ["process", "microservices"])
def test_expand_embeds_each_referenced_row_once(start, layout_name):
    node = start(layout_name)
    customer = create(node, "customers", code="A/1")
    tea, cake = (create(node, "products", name=name, price=money(1)) for name in ("tea", "cake"))
    full = create(node, "orders", customerId="A/1", lines=[line(cake), line(tea), line(cake)])
    empty = create(node, "orders")
    expected = [{**full, "_embedded": {"customer": customer, "lines.product": [cake, tea]}}, {**empty, "_embedded": {"lines.product": []}}]
    expand = "expand=customer,lines.product"
    assert all_of(node, f"/orders?size=1&{expand}") == expected
    assert all_of(node, f"/orders/search/findByCustomerId?customerId=A/1&{expand}") == expected[:1]
    one = node.get(f"/orders/{full['id']}?{expand}")
    assert one.json() == expected[0]
    assert one.headers["ETag"] != node.get(f"/orders/{full['id']}").headers["ETag"]
    jsonschema.validate(one.json(), {**node.get("/openapi.json").json(), "$ref": "#/components/schemas/order"})
    assert "are: customer, lines.product." in node.get("/orders?expand=product").json()["detail"]
    assert node.get(f"/orders?{expand}", headers={"Accept": "text/csv"}).status_code == 400


def test_expand_and_totals_show_only_what_the_client_may_read(start, tmp_path):
    people = People(tmp_path)
    node = start(settings=people.settings)
    manager, buyer, without_code = (
        {"Authorization": f"Bearer {token}"}
        for token in (people.token("manager"), people.token("buyer", customerId="A", code="A"), people.token("buyer", customerId="A"))
    )
    tea = create(node, "products", manager, price=money(1))
    for code, amount in (("A", 100), ("B", 5000)):
        create(node, "customers", manager, code=code)
        create(node, "orders", manager, customerId=code, lines=[line(tea, amount)])
    own = "/orders/search/findByCustomerId?customerId=A&expand=customer,lines.product"
    [order] = all_of(node, own, headers=buyer)
    assert (order["_embedded"]["customer"]["code"], order["_embedded"]["lines.product"]) == ("A", [])
    assert all_of(node, own, headers=without_code)[0]["_embedded"] == {"lines.product": []}
    totals = "/orders/totals?totals=sum(lines.amount)"
    assert all_of(node, f"{totals}&customerId=A", headers=buyer) == [{"sum(lines.amount)": money(100)}]
    for others in (totals, f"{totals}&customerId=B", f"{totals}&customerId[in]=A,B", f"{totals}&customerId[ne]=A", "/products/totals"):
        assert node.get(others, headers=buyer).status_code == 403, others
    for hidden in ("groupBy=secret", "totals=max(secret)", "secret[startsWith]=a", "sort=max(secret)"):
        assert node.get(f"/customers/totals?{hidden}", headers=manager).status_code == 400, hidden


@pytest.mark.parametrize("layout_name", ["shards", "microservices"])
def test_pages_are_limited_in_bytes_and_lose_no_row(start, layout_name):
    node = start(layout_name)
    with ThreadPoolExecutor(8) as clerks:
        products = list(clerks.map(lambda n: create(node, "products", price=money(n), manual=f"{n:03}{MANUAL[3:]}"), range(160)))
    ids = [product["id"] for product in products]
    for query in ("sort=price", "sort=id", "sort=name&sort=price"):
        pages = list(pages_of(node, f"/products?size=1000&{query}"))
        assert [row["id"] for page in pages for row in rows_in(page)] == (sorted(ids) if query == "sort=id" else ids)
        assert max(len(json.dumps(page)) for page in pages) < 1.05 * PAGE_BYTES_MAX
        assert pages[0]["page"] == {"size": 1000, "totalElements": 160, "number": 0}
    for without_cursor in ("size=80&page=1", "size=1000&sort=manual"):  # the next page number would skip rows
        assert "smaller size" in node.get(f"/products?{without_cursor}").json()["detail"]
    assert len(node.get("/products", headers={"Accept": "text/csv"}).text.splitlines()) == 161
    assert len(all_of(node, "/products/totals?groupBy=manual&size=50")) == 160
    assert "smaller size" in node.get("/products/totals?groupBy=manual").json()["detail"]

    orders = [create(node, "orders", lines=[line(product) for product in products[at : at + 20]]) for at in range(0, 160, 20)]
    pages = list(pages_of(node, "/orders?expand=lines.product"))
    assert [len(rows_in(page)) for page in pages] == [4, 4]
    assert [row["id"] for page in pages for row in rows_in(page)] == [order["id"] for order in orders]
    assert [product["id"] for page in pages for row in rows_in(page) for product in row["_embedded"]["lines.product"]] == ids


def test_a_file_of_totals_has_a_line_for_each_group(start):
    node = start()
    for city, freight in (("=1+1", money(1250)), ("=1+1", money(5)), ("Seoul", money(700, "KRW")), ("Bern", None)):
        create(node, "orders", orderDate="1997-03-04T10:00:00Z", shipTo={"city": city}, freight=freight)
    file = node.get("/orders/totals?groupBy=month(orderDate),shipTo.city&totals=sum(freight),count()", headers={"Accept": "text/csv"})
    assert file.text.splitlines() == [
        "\ufeffmonth(orderDate),shipTo.city,sum(freight).amount,sum(freight).currency,count()",
        "1997-03,'=1+1,12.55,EUR,2",
        "1997-03,Bern,,,1",
        "1997-03,Seoul,700,KRW,1",
    ]


def test_openapi_names_money_and_records_once_and_lists_each_filter(start):
    node = start()
    document = node.get("/openapi.json").json()
    schemas = document["components"]["schemas"]
    assert [name for name, schema in schemas.items() if "x-money" in json.dumps(schema)] == ["money", "moneyInput"]
    assert json.dumps(document).count("x-money") == 2
    assert [name for name, schema in schemas.items() if '"country"' in json.dumps(schema.get("properties"))] == ["address", "addressInput"]
    assert "x-crema-record" not in json.dumps(document) + node.get("/profile/orders").text
    operation = document["paths"]["/orders"]["get"]
    further = document["components"]["parameters"]["ordersFiltersParameter"]["schema"]["properties"]
    names = {parameter.get("name") for parameter in operation["parameters"]} | further.keys()
    assert {"id[in]", "shipTo[null]", "shipTo.city[contains]", "freight.amount[gte]", "lines.productId", "stage[ne]", "expand"} <= names
    assert not {"freight", "stage[gt]", "priority[null]", "shipTo.city[gt]"} & names
    assert operation["x-crema-indexed"] == ["orderDate", "shippedDate", "freight", "shipTo.country"]
