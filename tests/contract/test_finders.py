"""spec/http.md: finders are paginated like collections, also as plain arrays, and every row is reachable."""

import pytest

from crema import barrier, drink_of, id_of, mypages, place, set_status

AMOUNTS = [300, 100, 200, 100, 500, 400, 200]


@pytest.fixture(scope="module")
def customer(node):
    phone = "01077770001"
    orders = [place(node, phone, amt=amt) for amt in AMOUNTS]
    barrier(node)
    assert len(mypages(node, phone)) == len(orders)
    return phone, orders


def pages(node, url):
    while url:
        page = node.get(url).json()
        yield page
        url = page["_links"].get("next", {}).get("href")


def plain_pages(node, url):
    while url:
        answer = node.get(url)
        yield answer.json()
        url = answer.links.get("next", {}).get("url")


def finder(customer, **parameters):
    query = "&".join([f"phoneNumber={customer[0]}", *(f"{k}={v}" for k, v in parameters.items())])
    return f"/orders/search/findByPhoneNumber?{query}"


@pytest.mark.every_layout
def test_the_pages_of_a_finder_have_every_row_once(node, customer):
    all_pages = list(pages(node, finder(customer, size=3)))
    assert [len(p["_embedded"]["orders"]) for p in all_pages] == [3, 3, 1]
    assert [p["page"] for p in all_pages] == [{"size": 3, "totalElements": 7, "totalPages": 3, "number": n} for n in range(3)]
    assert [id_of(o["_links"]["self"]["href"]) for p in all_pages for o in p["_embedded"]["orders"]] == customer[1]
    links = all_pages[1]["_links"]
    assert set(links) == {"self", "first", "prev", "next", "last"}
    assert node.get(links["last"]["href"]).json()["_embedded"] == all_pages[2]["_embedded"]
    assert node.get(links["prev"]["href"]).json()["_embedded"] == all_pages[0]["_embedded"]


@pytest.mark.every_layout
@pytest.mark.parametrize("sort, expected", [
    ("amt", [100, 100, 200, 200, 300, 400, 500]),
    ("amt,DESC", [500, 400, 300, 200, 200, 100, 100]),
    ("id,desc", AMOUNTS[::-1]),
    ("", AMOUNTS),
])
def test_a_finder_sorts_over_all_its_pages(node, customer, sort, expected):
    found = [o["amt"] for p in pages(node, finder(customer, size=2, sort=sort)) for o in p["_embedded"]["orders"]]
    assert found == expected


def test_several_sort_parameters_count_in_order(node, customer):
    rows = node.get(finder(customer) + "&sort=amt&sort=id,desc").json()["_embedded"]["orders"]
    keys = [(o["amt"], -id_of(o["_links"]["self"]["href"])) for o in rows]
    assert keys == sorted(keys)
    assert node.get(finder(customer) + "&sort=nothing").status_code == 400


@pytest.mark.every_layout
def test_the_pages_of_a_plain_array_have_every_row_once(node, customer):
    url = f"/mypages/search/findByPhoneNumber?phoneNumber={customer[0]}&size=3"
    found = list(plain_pages(node, url))
    newest_first = customer[1][::-1]
    assert [[row["orderId"] for row in page] for page in found] == [newest_first[0:3][::-1], newest_first[3:6][::-1], newest_first[6:]]
    assert set(node.get(url).links) == {"first", "next", "last"}
    by_amount = [row["amt"] for page in plain_pages(node, url + "&sort=amt,desc") for row in page]
    assert by_amount == sorted(AMOUNTS, reverse=True)
    assert "Link" not in node.get(url.replace("size=3", "size=7")).headers


def test_without_a_size_a_finder_has_as_many_rows_a_page_as_are_allowed(make_node):
    fresh = make_node({"http.pageSizeMax": "5", "http.pageSizeDefault": "2"})
    for _ in range(12):
        place(fresh, "01077770002")
    found = list(pages(fresh, "/orders/search/findByPhoneNumber?phoneNumber=01077770002"))
    assert [p["page"]["totalElements"] for p in found] == [12, 12, 12]
    assert [len(p["_embedded"]["orders"]) for p in found] == [5, 5, 2]


def drinks_in(node, status):
    return [id_of(d["_links"]["self"]["href"]) for p in pages(node, f"/drinks/search/findByStatus?status={status}&size=2") for d in p["_embedded"]["drinks"]]


def test_what_is_open_is_found_by_its_status_the_oldest_first(make_node):
    node = make_node()
    drinks = [drink_of(node, place(node)) for _ in range(5)]
    assert drinks_in(node, "PaymentApproved") == drinks
    for status in ("Receipted", "Made"):
        assert set_status(node, f"/drinks/{drinks[1]}", status).ok
        assert drinks_in(node, "PaymentApproved") == drinks[:1] + drinks[2:]
        assert drinks_in(node, "Receipted") == (drinks[1:2] if status == "Receipted" else [])


@pytest.mark.parametrize("status", ["Made", "DrinkCanceled", "Nothing", ""])
def test_an_empty_page_never_hides_what_a_finder_does_not_find(node, status):
    answer = node.get(f"/drinks/search/findByStatus?status={status}")
    assert answer.status_code == 400
    assert "must be one of 'PaymentApproved', 'Receipted':" in answer.json()["detail"]
