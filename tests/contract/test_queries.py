"""Filters, ranges, sorting and cursors. Each result is compared with the same query evaluated in Python."""

import csv
import datetime
import functools
import io
import operator
from concurrent.futures import ThreadPoolExecutor
from urllib.parse import parse_qs, quote, urlsplit

import pytest

from crema import all_rows, barrier, embedded, id_of, make_random, place, set_status
from people import People

COMPARISONS = {"": operator.eq, "[gt]": operator.gt, "[gte]": operator.ge, "[lt]": operator.lt, "[lte]": operator.le}
AMOUNTS = [1, 255, 256, 1000, 65536]  # few values, so that pages end within ties; near byte boundaries
PRODUCTS = ["tea", "tea ", "teapot", "유자차 & 50%+[x]=?"]
MINE, OTHERS = "01011111111", "01022222222"
FINDER = "/orders/search/findByPhoneNumber?phoneNumber="


def in_every_layout(value):
    return pytest.param(value, marks=pytest.mark.every_layout)


def ms_of(time):
    return round(datetime.datetime.fromisoformat(time).timestamp() * 1000)


def ids_in(*pages):
    return [id_of(row["_links"]["self"]["href"]) for page in pages for row in embedded(page, "orders")]


def link_of(page, link="next"):
    """A plain array has its links in the header."""
    return page.links.get(link, {}).get("url") if isinstance(page.json(), list) else page.json()["_links"].get(link, {}).get("href")


def follow(node, url, link="next", **options):
    """Lazily yields each page, starting at `url`."""
    for _ in range(300):
        page = node.get(url, **options)
        assert page.status_code == 200, (url, page.text)
        url = link_of(page, link)
        yield page
        if url is None:
            return
    pytest.fail(f"the links do not end: {url}")


def cursor_of(page):
    return parse_qs(urlsplit(link_of(page)).query)["cursor"][0]


@pytest.fixture(scope="module")
def placed(node):
    rng = make_random()
    return [place(node, MINE if n % 3 == 0 else f"0103333{n:04}", product=PRODUCTS[n % 4], qty=rng.randint(1, 3), amt=AMOUNTS[n % 5])
            for n in rng.sample(range(60), 60)]


@pytest.fixture
def orders(node, placed):
    """All orders by id, with times in ms."""
    return {order_id: {**row, "createTime": ms_of(row["createTime"])} for order_id, row in all_rows(node, "orders")}


@pytest.mark.every_layout
@pytest.mark.parametrize("field", ["amt", "createTime", "qty"])
def test_each_comparison_includes_or_excludes_its_bound(node, orders, field):
    values = sorted(row[field] for row in orders.values())
    for bound in (values[0], values[len(values) // 2], values[-1], values[-1] + 1):
        for suffix, holds in COMPARISONS.items():
            page = node.get(f"/orders?size=1000&{field}{suffix}={bound}")
            assert sorted(ids_in(page)) == sorted(n for n, row in orders.items() if holds(row[field], bound)), page.url


QUESTIONS = {
    "/orders?": lambda row: True,
    "/orders?amt=256&": lambda row: row["amt"] == 256,
    "/orders?amt[gte]=1&amt[gt]=1&amt[lte]=1000&amt[lt]=70000&": lambda row: 1 < row["amt"] <= 1000,
    "/orders?productName=tea&amt[gt]=255&": lambda row: row["productName"] == "tea" and row["amt"] > 255,
    f"/orders?productName={quote(PRODUCTS[3])}&": lambda row: row["productName"] == PRODUCTS[3],
    "/orders?phoneNumber=010-1111-1111&qty[lt]=3&": lambda row: row["phoneNumber"] == MINE and row["qty"] < 3,
    f"{FINDER}{MINE}&amt[gte]=256&": lambda row: row["phoneNumber"] == MINE and row["amt"] >= 256,
}


@pytest.mark.parametrize("question", QUESTIONS)
@pytest.mark.parametrize("sort", ["amt", "amt,desc", "createTime", in_every_layout("createTime,desc"), in_every_layout("qty,desc"), "id,desc"])
def test_next_prev_and_page_numbers_give_the_same_pages(node, orders, question, sort):
    field = sort.split(",")[0]
    expected = sorted((n for n, row in orders.items() if QUESTIONS[question](row)), key=lambda n: (orders[n].get(field, n), n), reverse="desc" in sort)
    size = max(1, len(expected) // 3)
    url = f"{question}sort={sort}&size={size}"
    pages = list(follow(node, url))
    assert [ids_in(page) for page in pages] == [expected[at:at + size] for at in range(0, len(expected), size)]
    assert {page.json()["page"].get("totalElements") for page in pages} <= {len(expected), None}
    assert ids_in(*reversed(list(follow(node, pages[-1].url, "prev")))) == expected
    assert ids_in(*follow(node, f"{url}&page=1")) == expected[size:]


@pytest.mark.parametrize("query", ["amt[gt]=256&amt[lt]=256", "amt=1&amt[gte]=255", "amt[lt]=-5", f"amt[gt]={2**63 - 1}", "productName=te",
                                   "createTime[lt]=1970-01-01T00:00:00Z"])
def test_an_empty_range_is_an_empty_list(node, placed, query):
    assert [ids_in(page) for page in follow(node, f"/orders?{query}")] == [[]]


def test_a_time_is_the_same_in_any_zone(node, orders, placed):
    ms = orders[placed[30]]["createTime"]
    expected = sorted(n for n, row in orders.items() if row["createTime"] == ms)
    zones = [datetime.timezone(datetime.timedelta(hours=hours)) for hours in (0, 9, -3.5)]
    texts = [datetime.datetime.fromtimestamp(ms / 1000, zone).isoformat(timespec="milliseconds").replace("+00:00", "Z") for zone in zones]
    for text in [*texts, node.get(f"/orders/{placed[30]}").json()["createTime"]]:
        assert sorted(ids_in(node.get("/orders", params={"createTime": text}))) == expected, text


@pytest.mark.parametrize("url, named", [
    ("/orders?product=tea", "productName"), ("/orders?amt[neq]=1", "amt"), ("/orders?amt[gte=1", "amt"), ("/orders?amt[]=1", "amt"),
    ("/orders?amt=much", "amt"), ("/orders?amt=", "amt"), ("/orders?amt[gt]=1.5", "amt"), (f"/orders?amt[lt]={2**64}", "amt"),
    ("/orders?amt=1&amt=255", "amt"), ("/orders?status=Lost", "status"), ("/orders?createTime=2026-02-30", "createTime"),
    ("/orders?createTime[gte]=yesterday", "createTime"), ("/orders?createTime[gte]=2026-02-30T00:00:00Z", "createTime"),
    ("/mypages?limit=1", "size"), (f"{FINDER}{MINE}&limit=1", "size"), ("/orders?cursor=nonsense", "cursor")])
def test_a_parameter_without_meaning_is_rejected(node, url, named):
    for accept in ("application/json", "text/csv"):
        answer = node.get(url, headers={"Accept": accept})
        assert answer.status_code == 400 and named in answer.json()["detail"], answer.text


def test_a_cursor_belongs_to_its_question(node, placed):
    first = node.get("/orders?sort=amt&size=3")
    cursor = cursor_of(first)
    for other in ("/orders?sort=amt,desc", "/orders?sort=createTime", "/orders?sort=amt&qty=1", "/orders?sort=amt&page=1", "/payments?sort=amt"):
        assert node.get(other, params={"cursor": cursor}).status_code == 400, other
    assert ids_in(first, node.get(f"/orders?size=7&cursor={cursor}&sort=amt")) == ids_in(node.get("/orders?sort=amt&size=10"))


def forgeries(cursor):
    """The cursor with each byte changed, truncated, and extended. Checksums are valid, because FNV-1a can be reversed to find its seed."""
    prime, whole = 0x100000001b3, bytes.fromhex(cursor)
    body, seed = whole[:-8], int.from_bytes(whole[-8:], "little")
    for byte in reversed(body):
        seed = seed * pow(prime, -1, 2**64) % 2**64 ^ byte
    others = [b"", b"\0", b"\1", b"\2", b"\3", b"\x7f", b"\xfe\xff\x7f", b"\xff" * 9 + b"\1"]
    for at in range(len(body)):
        for forged in (body[:at], *(body[:at] + other + body[at + 1:] for other in others)):
            checksum = functools.reduce(lambda digest, byte: (digest ^ byte) * prime % 2**64, forged, seed)
            yield (forged + checksum.to_bytes(8, "little")).hex()


@pytest.mark.parametrize("sort", ["amt", in_every_layout("amt,desc"), "created,desc", "status"])
def test_a_forged_cursor_is_rejected_or_stays_within_the_filters(node, placed, sort):
    url = f"/orders?productName=tea&amt[gte]=255&amt[lte]=1000&sort={sort}&size=4"
    matching = set(ids_in(*follow(node, url)))
    answers = [node.get(url, params={"cursor": cursor}) for cursor in forgeries(cursor_of(node.get(url)))]
    pages = {frozenset(ids_in(answer)) for answer in answers if answer.status_code != 400}
    assert len(pages) > 1, "no forgery was accepted: has the format of cursors changed?"
    assert frozenset.union(*pages) <= matching


@pytest.mark.parametrize("link", ["next", "prev"])
@pytest.mark.parametrize("sort", [in_every_layout("amt"), "amt,desc", "createTime,desc", in_every_layout("created,desc"), "id", "qty"])
def test_no_row_is_missed_or_repeated_while_others_are_written(node, phone, sort, link):
    def write(n):
        return place(node, f"{phone[:-2]}{n:02}", product=phone, qty=1 + n % 2, amt=AMOUNTS[n % 5])

    with ThreadPoolExecutor(3) as writers:
        before = set(writers.map(write, range(12)))
        pages = list(follow(node, f"/orders?productName={phone}&status=Ordered&sort={sort}&size=4"))
        seen = []
        for page in follow(node, pages[0 if link == "next" else -1].url, link):
            rows = ids_in(page)[::1 if link == "next" else -1]
            seen += rows
            assert set_status(node, f"/orders/{rows[-1]}", "OrderCanceled").ok  # the cursor's own row leaves the list
            write(len(seen))
            writers.submit(write, len(seen) + 1)
    assert len(seen) == len(set(seen)) and before <= set(seen)
    assert [n for n in seen if n in before] == ids_in(*pages)[::1 if link == "next" else -1]


@pytest.mark.every_layout
def test_a_plain_array_has_its_cursors_in_the_link_header(node, phone):
    before = [place(node, phone) for _ in range(5)]
    url = f"/mypages/search/findByPhoneNumber?phoneNumber={phone}"
    barrier(node)
    assert len(node.get(url).json()) == 5
    first = node.get(f"{url}&size=2")  # the newest two
    place(node, phone)
    barrier(node)
    assert len(node.get(url).json()) == 6
    assert sorted(row["orderId"] for page in (first, *follow(node, link_of(first))) for row in page.json()) == sorted(before)


def test_the_document_and_a_rejection_name_the_filters(node):
    paths = node.get("/openapi.json").json()["paths"]
    listing = paths["/orders"]["get"]
    assert {"amt", "createTime"} <= set(listing["x-crema-indexed"]) and "qty" not in listing["x-crema-indexed"]
    names = [parameter["name"] for parameter in listing["parameters"] if parameter.get("in") == "query"]
    assert {"productName", *(field + suffix for field in ("amt", "createTime") for suffix in COMPARISONS)} <= set(names)
    unknown = node.get("/orders?nothing=1").json()["detail"]
    assert [name for name in names if name.split("[")[0] not in unknown] == []


def test_queries_are_answered_beyond_the_budget_of_a_scan_also_as_csv_and_after_a_crash(make_node):
    node = make_node({"runtime.sortRowsMax": 100, "http.pageSizeMax": 20})
    by_time = [place(node, MINE, product="tea", qty=1 + (n < 30 or n == 149), amt=1000 - n) for n in range(150)]
    rare = by_time[:30] + by_time[149:]
    assert node.get("/orders?sort=qty&page=6").json()["field"] == "page"
    assert [len(ids_in(page)) for page in follow(node, "/orders?qty=2")] == [20, 10, 1]
    assert [ids_in(page) for page in follow(node, "/orders?qty=3")] == [[], []]
    for always_full in ("/orders?page=0", f"{FINDER}{MINE}"):
        assert ids_in(node.get(f"{always_full}&qty=2&sort=amt")) == rare[::-1][:20]
    for query, expected in {"sort=amt": by_time[::-1], "sort=createTime,desc": by_time[::-1], f"phoneNumber={MINE}&sort=createTime": by_time,
                            "productName=tea&amt[lt]=1000&sort=amt,desc": by_time[1:], "amt=1000&sort=created,desc": by_time[:1],
                            "qty=2": rare, "qty=2&sort=createTime,desc": rare[::-1], "qty=3": [], "sort=qty": by_time[30:149] + rare}.items():
        assert ids_in(*follow(node, f"/orders?{query}")) == expected, query
        file = node.get(f"/orders?{query}", headers={"Accept": "text/csv"})
        assert [int(row["id"]) for row in csv.DictReader(io.StringIO(file.content.decode("utf-8-sig")))] == expected, query
    first = node.get("/orders?sort=amt,desc")
    node.kill9()
    node.start()
    assert ids_in(first, *follow(node, link_of(first))) == by_time


def test_neither_a_filter_nor_a_cursor_widens_the_scope_of_a_token(make_node, tmp_path):
    people = People(tmp_path)
    node = make_node(people.settings)
    me, other = ({"Authorization": f"Bearer {people.token('customer', phoneNumber=phone)}"} for phone in (MINE, OTHERS))
    mine, _ = ([place(node, phone, headers=headers) for _ in range(4)] for phone, headers in ((MINE, me), (OTHERS, other)))
    url = f"{FINDER}{MINE}&sort=createTime&size=2"
    assert ids_in(*follow(node, url, headers=me)) == mine
    theirs = node.get(url.replace(MINE, OTHERS), headers=other)
    for rejected in (link_of(theirs), f"{url}&cursor={cursor_of(theirs)}", f"{url}&phoneNumber={OTHERS}", f"{theirs.url}&phoneNumber={MINE}",
                    f"/orders?phoneNumber={OTHERS}", "/orders?amt=1000"):
        assert node.get(rejected, headers=me).status_code in (400, 403), rejected
    for more in (f"phoneNumber[gt]={MINE}", "amt=1000", *(f"cursor={cursor}" for cursor in forgeries(cursor_of(node.get(url, headers=me))))):
        answer = node.get(f"{url}&{more}", headers=me)
        if answer.status_code != 400:
            assert set(ids_in(answer)) <= set(mine) and answer.json()["page"].get("totalElements", 0) <= len(mine), more
