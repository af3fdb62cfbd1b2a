"""Records, lists and money in a real program (baskets.hpp): over HTTP, on disk, in PostgreSQL and in the console."""

import csv
import io
from datetime import date
from decimal import Decimal

import jsonschema
import pytest
from playwright.sync_api import expect

from chromium import expect_transient
from crema import BINARY, barrier, run_ok
from erasure import files_with
from sql import exported

PROGRAM = BINARY.parent / "tests" / "baskets"
PHONE = "01012345678"


def line(name="tea", amount=1250, currency="EUR", qty=1):
    return {"name": name, "qty": qty, "price": {"amount": amount, "currency": currency}}


FULL = {"lines": [line(qty=2), line('"milk"\t\\', 5, qty=0)], "seats": [7, 8, 7], "contacts": [{"phone": PHONE, "card": "1111"}],
        "delivery": {"city": "Busan", "day": None, "at": "2021-02-25T04:28:24.716Z", "weight": 0.000001, "rings": False},
        "grid": [[1, None, 0], []]}


@pytest.fixture
def start(make_node):
    return lambda settings=None, **options: make_node(settings, system="baskets", binary=PROGRAM, **options)


def create(node, **fields):
    answer = node.post("/baskets", json={"lines": [line()], **fields})
    assert answer.status_code == 201, answer.text
    return answer.json()


def found(node, search, collection="baskets"):
    page = node.get(f"/{collection}/search/{search}").json()
    basket_ids = [int(row["_links"]["self"]["href"].rsplit("/", 1)[1]) for row in page["_embedded"][collection]]
    assert page["page"]["totalElements"] == len(basket_ids)
    return basket_ids


def test_an_amount_in_major_units_is_rejected_and_a_withdrawn_currency_is_kept(start):
    node = start()
    for amount in (18.0, "18.00"):
        answer = node.post("/baskets", json={"lines": [line(amount=amount)]})
        assert answer.status_code == 400 and "'lines[0].price.amount' must be a whole number of minor units" in answer.text
    assert create(node, lines=[line(currency="HRK")])["total"] == {"amount": 1250, "currency": "HRK"}
    for query in ("?total.currency=HRK&total.amount[gte]=12.00", "/totals?totals=sum(total)&sum(total)[gte]=12.00"):
        assert "minor units" in node.get("/baskets" + query).json()["detail"]
        assert node.get("/baskets" + query.replace("12.00", "1200")).json()["page"]["totalElements"] == 1


def command(*words):
    run_ok(*words, binary=PROGRAM)


def test_what_was_sent_is_answered_as_the_schemas_say_also_after_a_crash(start):
    node = start()
    create(node, **FULL)
    node.kill9()
    row = node.start().get("/baskets/1").json()
    assert {name: row[name] for name in FULL} == FULL
    assert row["total"] == {"amount": 2500, "currency": "EUR"}
    assert node.patch("/baskets/1", json={**row, "seats": [1]}).status_code == 200  # all other fields are unchanged
    assert node.patch("/baskets/1", json={"lines": [line()]}).json()["field"] == "lines"

    components = node.get("/openapi.json").json()["components"]
    schemas = components["schemas"]
    jsonschema.validate(row, {**schemas["basket"], "components": components})
    jsonschema.validate(FULL, {**schemas["open_basket"], "components": components})
    create(node, **schemas["open_basket"]["examples"][0])
    for wrong, field in (({"lines": [line(), line(qty=-1)]}, "lines[1].qty"), ({"lines": [line(currency="ABC")]}, "lines[0].price.currency"),
                         ({"lines": [line()] * 4}, "lines"), ({"lines": [{**line(), "position": 1}]}, "lines[0].position")):
        assert not jsonschema.Draft202012Validator({**schemas["open_basket"], "components": components}).is_valid(wrong)
        answer = node.post("/baskets", json=wrong)
        assert (answer.status_code, answer.json()["field"]) == (422, field)


def test_a_finder_follows_a_list_and_finds_a_row_once(start):
    node = start()
    create(node, **FULL)
    create(node, seats=[8], contacts=[{"phone": "+82 10-1234-5678"}])
    assert [found(node, f"findBySeat?seats={seat}") for seat in (7, 8, 9)] == [[1], [1, 2], []]
    assert found(node, "findByPhone?phone=010-1234-5678") == [1, 2]
    assert [found(node, f"findByCityAndCurrency?city=Busan&currency={code}") for code in ("EUR", "KRW")] == [[1], []]
    assert node.patch("/baskets/1", json={"seats": [9, 7]}).ok
    assert [found(node, f"findBySeat?seats={seat}") for seat in (7, 8, 9)] == [[1], [2], [1]]
    barrier(node)
    node.stop()
    command("verify", "--data", node.data)


def test_a_row_with_two_spellings_of_a_number_is_found_once(start):
    node = start()
    for _ in range(3):
        create(node, contacts=[{"phone": PHONE}, {"phone": "010-1234-5678"}])
    assert found(node, "findByPhone?phone=010-1234-5678") == [1, 2, 3]
    assert node.get(f"/baskets/search/findByPhone?phone={PHONE}&size=1").json()["page"]["totalElements"] == 3


def test_a_list_in_the_state_does_not_outgrow_its_bound(start):
    node = start()
    create(node, seats=[1, 2])
    answers = [node.patch("/baskets/1", json={"status": "Extended", "seat": seat}) for seat in (3, 4)]
    assert [answer.status_code for answer in answers] == [200, 409]
    assert "'seats' would have more than 3 items" in answers[1].json()["detail"]
    assert node.get("/baskets/1").json()["seats"] == [1, 2, 3]


def test_a_key_is_not_reused_for_another_card_with_the_same_last_digits(start):
    node = start()
    bodies = [{"lines": [line()], "contacts": [{"phone": PHONE, "card": card}]} for card in ("40001111", "40001111", "50001111")]
    assert [node.post("/baskets", json=body, headers={"Idempotency-Key": "k"}).status_code for body in bodies] == [201, 201, 422]


def test_csv_sorting_and_sums(start):
    node = start()
    create(node, **FULL)
    for currency in ("KRW", "EUR"):
        create(node, lines=[line(currency=currency)])
    assert node.post("/baskets", json={"lines": [line(), line(currency="KRW")]}).status_code == 422
    rows = list(csv.DictReader(io.StringIO(node.get("/baskets", headers={"Accept": "text/csv"}).content.decode("utf-8-sig"))))
    assert [row["lines.count"] for row in rows] == ["2", "1", "1"]
    assert [(row["delivery.city"], row["total.amount"], row["total.currency"]) for row in rows[:2]] == [("Busan", "25.00", "EUR"), ("", "1250", "KRW")]
    for field in ("lines", "delivery"):
        answer = node.get(f"/baskets?sort={field}")
        assert answer.status_code == 400 and "has no order" in answer.json()["detail"]
    assert node.get("/baskets?lines=1").status_code == 400
    barrier(node)
    assert len(found(node, "findByTill?till=1", "takings")) == 3
    assert [(row["count"], row["total"]) for row in node.get("/takings/search/sumByTill?till=1").json()] == [
        (2, {"amount": 3750, "currency": "EUR"}), (1, {"amount": 1250, "currency": "KRW"})]


def test_a_sum_shows_no_value_for_a_field_that_it_does_not_add_up(start):
    node = start()
    for _ in range(2):
        create(node, **FULL)
    [row] = node.get("/baskets/search/sum").json()
    assert {name: value for name, value in row.items() if value is not None} == {"id": 1, "total": {"amount": 5000, "currency": "EUR"}}
    assert (row["lines"], row["status"]) == (None, None)
    [row] = node.get("/baskets/search/sumByStatus").json()
    assert (row["lines"], row["status"]) == (None, node.get("/baskets/1").json()["status"])
    [row] = csv.DictReader(io.StringIO(node.get("/baskets/search/sum", headers={"Accept": "text/csv"}).content.decode("utf-8-sig")))
    assert set(row) == {"id", "total.amount", "total.currency"}


def test_a_file_of_items_continues_after_rows_without_any(start):
    node = start({"http.pageSizeMax": 1, "http.pageSizeDefault": 1})
    for seats in ([], [7, 8], [], [9], []):
        create(node, seats=seats)
    rows = csv.DictReader(io.StringIO(node.get("/baskets", headers={"Accept": "text/csv;items=seats"}).content.decode("utf-8-sig")))
    assert [(row["id"], row["seats.value"]) for row in rows] == [("2", "7"), ("2", "8"), ("4", "9")]


def test_duckdb_reads_every_value_exactly(start, tmp_path):
    node = start()
    create(node, **FULL)
    create(node, lines=[line("=라테,\nNULL", 2**63 - 1, "KRW")], delivery={"city": "", "day": "2021-05-05", "weight": "-9007199254740993.000001"})
    create(node, lines=[line(currency="KWD")], grid=[])
    database = exported(node, tmp_path / "tables")
    for query, rows in {
        "SELECT delivery_city, delivery_day, epoch_ms(delivery_at), delivery_weight, delivery_rings, grid_count FROM baskets": [
            ("Busan", None, 1614227304716, Decimal("0.000001"), False, 2),
            ("", date(2021, 5, 5), None, Decimal("-9007199254740993.000001"), True, None), (None, None, None, None, None, 0)],
        "FROM baskets_lines": [(1, 0, "tea", 2, Decimal("12.5"), "EUR"), (1, 1, '"milk"\t\\', 0, Decimal("0.05"), "EUR"),
                               (2, 0, "=라테,\nNULL", 1, 2**63 - 1, "KRW"), (3, 0, "tea", 1, Decimal("1.25"), "KWD")],
        "SELECT phone, card FROM baskets_contacts": [(PHONE, "1111")],
        "SELECT grid_index, value_count FROM baskets_grid": [(0, 3), (1, 0)],
        "SELECT grid_index, grid_value_index, value FROM baskets_grid_value": [(0, 0, 1), (0, 1, None), (0, 2, 0)],
    }.items():
        assert database.sql(query).fetchall() == rows, query


def test_a_person_in_a_list_is_forgotten(start):
    node = start()
    create(node, **FULL)
    create(node, delivery={"city": "Seoul"})
    barrier(node)
    command("forget", f"phone={PHONE}", "--url", node.base)
    hers, other = node.get("/baskets/1").json(), node.get("/baskets/2").json()
    assert hers["contacts"][0]["phone"] == "" and hers["contacts"][0]["card"] is None
    assert (hers["delivery"]["city"], hers["lines"], other["delivery"]["city"]) == ("", FULL["lines"], "Seoul")
    node.stop()
    command("verify", "--data", node.data)
    assert files_with(node.data, "Seoul") and not files_with(node.data, PHONE, "Busan")


def test_postgresql_has_jsonb_that_the_node_reads_back(start, database):
    def copied():
        barrier(node)
        return database.ask("SELECT * FROM baskets.packing_lists ORDER BY id")

    node = start({"postgresql.url": database.url})
    create(node, **FULL)
    [first] = copied()
    assert first["lines"] == [{**item, "position": at + 1} for at, item in enumerate(FULL["lines"])]
    node.restart()  # clears the cached rows
    assert node.patch("/baskets/1", json={"seats": [3]}).ok
    for name in (FULL["lines"][1]["name"], "cake", "cake"):
        create(node, lines=[line(name)])
    rows = copied()
    assert rows[0] == {**first, "seats": [3], "seats_count": 1}
    assert [row["before"] for row in rows] == [0, 1, 0, 3]
    assert [node.get(f"/packingLists/{basket_id}").json()["before"] for basket_id in (1, 2, 3, 4)] == [0, 1, 0, 3]


def test_the_console_makes_shows_and_changes_nested_fields(start, visit, check_accessibility):
    node = start()
    if not node.get("/ui/").ok:
        pytest.skip("The program was built without pages.")
    page = visit(node, "console/data/baskets")
    page.get_by_role("link", name="New ").click()
    page.get_by_role("button", name="Add to lines").click()
    for at, (name, amount, currency) in enumerate((("tea", "12.50", "EUR"), ("milk", "0.05", "ABC"))):
        for part, typed in (("name", name), ("price.amount", amount), ("price.currency", currency)):
            page.get_by_label(f"lines[{at}].{part}", exact=True).fill(typed)
    page.get_by_role("button", name="New ").click()
    expect(page.locator(".rejected")).to_contain_text("lines[1].price.currency")
    check_accessibility(page)
    page.get_by_label("lines[1].price.currency").fill("EUR")
    page.get_by_role("button", name="New ").click()
    expect(page.locator(".row-facts")).to_contain_text("12.55 EUR")
    assert node.get("/baskets/1").json()["lines"] == [line(), line("milk", 5)]

    page.locator("summary", has_text="Change").click()
    page.get_by_role("button", name="Add to seats").click()
    page.get_by_label("seats[0]", exact=True).fill("7")
    with expect_transient(page, ".notice", "Saved."):  # until then, the form keeps its own value of the field
        page.get_by_role("button", name="Change").click()
    assert node.get("/baskets/1").json()["seats"] == [7]
    assert node.patch("/baskets/1", json={"seats": [8, 9]}).ok
    expect(page.get_by_label("seats[1]", exact=True)).to_have_value("9")
    page.get_by_role("link", name="baskets", exact=True).last.click()
    expect(page.get_by_role("row").nth(1)).to_contain_text("8, 9")

    german = visit(node, "console/data/baskets", language="de-DE")
    german.get_by_text("Export the items of a list").click()
    expect(german.locator("details[open]").get_by_role("button")).to_have_text(["contacts", "grid", "grid.value", "lines", "seats"])
    with german.expect_download() as saved:
        german.get_by_role("button", name="lines", exact=True).click()
    rows = csv.DictReader(saved.value.path().read_text().splitlines(), delimiter=";")
    assert [row["lines.price.amount"] for row in rows] == ["12,50", "0,05"]
