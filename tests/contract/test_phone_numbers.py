"""All spellings of a phone number identify one customer."""

from crema import all_rows, barrier, mypages, order_body, place, run, run_ok
from people import People

SPELLINGS = ["010-1234-5678", "01012345678", "010 1234 5678", "+82 10-1234-5678"]
HERS, OTHERS = "01012345678", "01099998888"


def sums(node):
    return sorted((sale["phoneNumber"], sale["sumAmt"]) for _, sale in all_rows(node, "sales"))


def restore(source, target, *options):
    said = run_ok("restore", source, "--data", target, *options)
    run_ok("verify", "--data", target)
    return said.stdout


def test_all_spellings_are_stored_and_found_as_one(node):
    assert {node.post("/orders", json=order_body(spelling)).json()["phoneNumber"] for spelling in SPELLINGS} == {HERS}
    assert sums(node) == [(HERS, 4000)]
    barrier(node)
    for spelling in SPELLINGS:
        assert len(mypages(node, spelling)) == 4
    rejected = node.post("/orders", json=order_body("abc"))
    assert (rejected.status_code, rejected.json()["field"]) == (422, "phoneNumber") and "such as" in rejected.json()["detail"]


def test_a_token_in_any_spelling_shows_only_her_orders(make_node, tmp_path):
    people = People(tmp_path)
    node = make_node(people.settings)
    her, other = ({"Authorization": "Bearer " + people.token("customer", phoneNumber=number)} for number in ("+821012345678", OTHERS))
    place(node, "010.1234.5678", her)
    place(node, OTHERS, other)
    barrier(node, headers={"Authorization": "Bearer " + people.token("operator")})

    def found(spelling):
        answer = node.get("/mypages/search/findByPhoneNumber", params={"phoneNumber": spelling}, headers=her)
        return [row["id"] for row in answer.json()] if answer.ok else answer.status_code

    for spelling in SPELLINGS:
        assert found(spelling) == [1]
    assert found(OTHERS) == found("abc") == 403
    assert [node.get(f"/orders/{n}", headers=her).status_code for n in (1, 2)] == [200, 404]


def test_without_a_country_each_text_is_stored_as_it_was_sent(make_node):
    node = make_node({"phone.country": ""})
    for text in ("abc", SPELLINGS[0]):
        assert node.post("/orders", json=order_body(text)).json()["phoneNumber"] == text


def test_the_country_is_fixed_by_the_first_order_also_after_a_restore(make_node):
    node, copied, replayed = make_node(), make_node(started=False), make_node(started=False)
    node.settings["phone.country"] = "DE"
    place(node.restart(), "0151 23456789")
    node.stop()
    restore(node.data, copied.data)
    restore(node.data, replayed.data, "--replay")
    for one, country in ((node, ""), (copied, "KR"), (replayed, "KR")):
        said = run("serve", "--data", one.data, "--listen", "127.0.0.1:0", "--set", f"phone.country={country}")
        assert said.returncode == 1 and "phone.country='DE', which cannot change" in said.stderr
    replayed.settings["phone.country"] = "DE"
    replayed.start()


def test_an_erasure_reads_numbers_by_the_country_of_the_data(make_node):
    node = make_node({"phone.country": "US"})
    place(node, "(201) 555-0123")
    barrier(node)
    assert run("forget", "phoneNumber=+1 201 555 0123", "--url", node.base).returncode == 0
