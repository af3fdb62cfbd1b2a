"""All spellings of a phone number identify one customer, including those stored before shop.country was set."""

import pytest

from crema import all_rows, books_balance, mypages, nothing_under_way, order_body, place, run, set_status, wait_until
from people import People

SPELLINGS = ["010-1234-5678", "01012345678", "010 1234 5678", "+82 10-1234-5678"]
HERS, OTHERS = "01012345678", "01099998888"


def sums(node):
    return sorted((sale["phoneNumber"], sale["sumAmt"]) for _, sale in all_rows(node, "sales"))


def restore(source, target, *options):
    said = run("restore", source, "--data", target, *options)
    assert said.returncode == 0, said.stderr
    checked = run("verify", "--data", target)
    assert checked.returncode == 0, checked.stdout + checked.stderr
    return said.stdout


def test_all_spellings_are_stored_and_found_as_one(node):
    assert {node.post("/orders", json=order_body(spelling)).json()["phoneNumber"] for spelling in SPELLINGS} == {HERS}
    assert sums(node) == [(HERS, 4000)]
    for spelling in SPELLINGS:
        wait_until(lambda: len(mypages(node, spelling)) == 4, what=f"four orders of {spelling}")
    refused = node.post("/orders", json=order_body("abc"))
    assert (refused.status_code, refused.json()["field"]) == (422, "phoneNumber") and "such as" in refused.json()["detail"]


@pytest.fixture
def before(make_node):
    """A stopped node that stored phone numbers without normalizing them. Order 3 is canceled; order 4's cancellation is in flight."""
    node = make_node({"shop.country": ""})
    for n, spelling in enumerate([*SPELLINGS, SPELLINGS[0], OTHERS, "abc"]):
        place(node, spelling, {"Idempotency-Key": f"order {n + 1}"})
    assert set_status(node, "/orders/3", "OrderCanceled").ok
    wait_until(lambda: (SPELLINGS[2], 0) in sums(node), what="the cancel")
    node.context("sale").stop()
    assert set_status(node, "/orders/4", "OrderCanceled").ok
    wait_until(lambda: node.get("/payments/4").json()["status"] == "PaymentCanceled", what="the second cancel")
    node.stop()
    del node.settings["shop.country"]
    return node


def test_data_from_before_are_found_by_any_spelling_and_only_by_their_customer(before, tmp_path):
    people = People(tmp_path)
    before.settings.update(people.settings)
    node, her = before.start(), {"Authorization": "Bearer " + people.token("customer", phoneNumber="+821012345678")}
    operator = {"Authorization": "Bearer " + people.token("operator")}
    assert node.post("/actuator/contexts/sale/start", json={}, headers=operator).ok
    place(node, "010.1234.5678", her)

    def found(spelling, **paging):
        answer = node.get("/mypages/search/findByPhoneNumber", params={"phoneNumber": spelling, **paging}, headers=her)
        return [row["id"] for row in answer.json()] if answer.ok else answer.status_code

    for spelling in SPELLINGS:
        wait_until(lambda: found(spelling) == [1, 2, 3, 4, 5, 8], what=f"her orders by {spelling}")
    assert [found(HERS, size=4, page=page) for page in (0, 1)] == [[3, 4, 5, 8], [1, 2]]
    assert found(OTHERS) == found("abc") == 403
    assert [node.get(f"/orders/{n}", headers=her).status_code for n in (1, 6, 7)] == [200, 404, 404]


def test_a_restore_keeps_the_spellings_and_searches_find_them(before, make_node):
    node = make_node(started=False)
    restore(before.data, node.data, "--set", "shop.country=KR")
    node.start().context("sale").start()
    wait_until(lambda: {row["phoneNumber"] for row in mypages(node, HERS)} == set(SPELLINGS), what="her orders")
    books_balance(node)


def test_she_is_forgotten_in_every_spelling(before, make_node):
    before.start().context("sale").start()
    assert before.post("/orders", json={**order_body(HERS), "email": "her@example.com"}).ok
    nothing_under_way(before)
    before.stop()
    for attempt in range(2):  # the pseudonym is random, and determines the lane of the customer's cancellations
        restore(before.data, before.directory / f"shards{attempt}", "--shards", 3, "--forget", f"phoneNumber={HERS}")
    node = make_node(started=False)
    restore(before.data, node.data, "--forget", "phoneNumber=010.1234.5678", "--forget", f"phoneNumber={HERS}")
    assert sorted((phone[:9], amount) for phone, amount in sums(node.start())) == [
        (OTHERS[:9], 1000), ("abc", 1000), *(("forgotten", amount) for amount in (0, 0, 2000, 2000))]  # one sale for each spelling
    node.stop()
    stored = (node.data / "data.mdb").read_bytes()
    assert [text for text in [*SPELLINGS, "her@example.com", OTHERS] if text.encode() in stored] == [OTHERS]


def test_a_restore_reads_numbers_by_the_country_of_the_data(make_node, tmp_path):
    node = make_node({"shop.country": "US"})
    place(node, "(201) 555-0123")
    nothing_under_way(node)
    node.stop()
    assert "forgotten: personal data" in restore(node.data, tmp_path / "new", "--forget", "phoneNumber=+1 201 555 0123")


def test_a_request_from_before_is_known_again(before):
    assert place(before.start(), SPELLINGS[0], {"Idempotency-Key": "order 1"}) == 1


def test_she_is_forgotten_if_no_row_has_the_canonical_spelling(make_node, tmp_path):
    node = make_node({"shop.country": ""})
    place(node, SPELLINGS[0])
    nothing_under_way(node)
    node.stop()
    restore(node.data, tmp_path / "new", "--set", "shop.country=KR", "--forget", f"phoneNumber={HERS}")
    assert SPELLINGS[0].encode() not in (tmp_path / "new" / "data.mdb").read_bytes()
