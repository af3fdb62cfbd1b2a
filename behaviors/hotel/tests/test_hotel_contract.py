"""spec/hotel.md over HTTP: rooms, bookings and payments, notifications and views for guests and hosts, the two settings, events."""

import collections
import concurrent.futures
import json
import re

import pytest

from crema import all_events, all_rows, await_log, barrier, total
from resources import TIME, are_events, create, find, has_finders, is_linked_and_described, rejected, resource, takes_only

SYSTEM = "hotel"
STAY = {"startDate": 20210505, "endDate": 20210508}
ROOM = 10**13  # a room that was never registered or removed


@pytest.fixture
def number(rng):
    """A number that no other test uses, for a room, a guest or a host."""
    return rng.randrange(10**6, 10**12)


def book(node, room=ROOM, **fields):
    return create(node, "/books", {"roomId": room, "price": 1000, **STAY, **fields})[0]


def page(node, booking):
    answer = node.get(f"/mypages/{booking}")
    return {k: v for k, v in answer.json().items() if k != "_links"} if answer.status_code == 200 else {}


def book_and_await(node, *room, **fields):
    booking = book(node, *room, **fields)
    barrier(node)
    assert page(node, booking)["bookStatus"]
    return booking


def notifications(node, book_id):
    return list(find(node, "notifications", "findByBookId", bookId=book_id).values())


def told(node, book_id, count):
    """The recipients and texts of the notifications about a booking, after a barrier. There must be at least `count`."""
    barrier(node)
    said = sorted((n["to"], n["text"]) for n in notifications(node, book_id))
    assert len(said) >= count
    return said


def is_canceled(node, booking):
    barrier(node)
    assert page(node, booking).get("payStatus") == "PayCanceled"
    return page(node, booking)["bookStatus"] == "BookCanceled"


def test_a_room_needs_its_price_only(node):
    answer = node.post("/rooms", json={"price": 1500})
    assert resource(answer, "room", 201) == {"price": 1500, "hostId": None, "name": None, "status": "Registered"}


def test_a_room_with_all_its_fields(node, number):
    room, body = create(node, "/rooms", {"price": "1500", "hostId": str(number), "name": "Sea view é"})
    assert resource(node.get(f"/rooms/{room}"), "room") == {"price": 1500, "hostId": number, "name": "Sea view é", "status": "Registered"}
    assert node.get(f"/rooms/{room}").json() == body


@pytest.mark.parametrize("body,status,named", [
    ({}, 422, "price"),
    ({"name": "x"}, 422, "price"),
    ({"price": None}, 422, "price"),
    ({"price": -1}, 422, "price"),
    ({"price": "much"}, 400, "price"),
    ({"price": 1.5}, 400, "price"),
    ({"price": 1, "hostId": 0}, 422, "hostId"),
    ({"price": 1, "name": ["x"]}, 400, "name"),
    ({"price": 1, "name": "x" * 101}, 422, "name"),
    ({"prize": 1}, 422, "price"),
])
def test_a_bad_room_is_rejected(node, body, status, named):
    before = total(node, "rooms")
    rejected(node.post("/rooms", json=body), status, named)
    assert total(node, "rooms") == before


def test_a_deleted_room_is_removed_and_stays_readable(node):
    room, _ = create(node, "/rooms", {"price": 1})
    for _ in range(2):
        answer = node.delete(f"/rooms/{room}")
        assert answer.status_code == 204 and answer.content == b""
    assert node.get(f"/rooms/{room}").json()["status"] == "Removed"
    assert [e["eventType"] for e in all_events(node, context="room", id=room)] == ["RoomRegistered", "RoomRemoved"]
    rejected(node.delete("/rooms/99999999"), 404)


def test_rooms_up_to_a_price(make_node):
    fresh = make_node()
    for price in (900, 100, 0, 500, 501):
        create(fresh, "/rooms", {"price": price})

    def up_to(price):
        return sorted(r["price"] for r in find(fresh, "rooms", "findByPriceLessThanEqual", price=price).values())

    assert up_to(500) == [0, 100, 500]
    assert up_to(499) == [0, 100]
    assert up_to(0) == [0]
    assert up_to(10**9) == [0, 100, 500, 501, 900]
    rejected(fresh.get("/rooms/search/findByPriceLessThanEqual?price=cheap"), 400, "price")
    removed, _ = create(fresh, "/rooms", {"price": 50})
    assert up_to(100) == [0, 50, 100]
    assert fresh.delete(f"/rooms/{removed}").ok
    assert up_to(100) == [0, 100]
    assert [r["price"] for r in fresh.get("/rooms?price[lte]=100").json()["_embedded"]["rooms"]] == [0, 50, 100]


def test_a_guest_who_leaves_early_frees_the_room(make_node):
    fresh = make_node()
    stay = {"roomId": 1, "price": 1000, "startDate": "2121-06-05", "endDate": "2121-06-09"}
    booking, _ = create(fresh, "/books", stay)
    following = stay | {"startDate": "2121-06-07"}
    rejected(fresh.post("/books", json=following), 409)
    assert fresh.patch(f"/books/{booking}", json={"endDate": "2121-06-07"}).json()["endDate"] == "2121-06-07"
    barrier(fresh)
    assert fresh.post("/books", json=following).ok
    assert fresh.get(f"/mypages/{booking}").json().get("endDate") == "2121-06-07"


@pytest.mark.every_layout
def test_a_booking_comes_with_its_payment(node, number):
    answer = node.post("/books", json={"roomId": number, "price": 1000, "hostId": 10, "guestId": number, **STAY})
    body = resource(answer, "book", 201)
    booking = body["bookId"]
    assert answer.headers["Location"] == f"{node.base}/books/{booking}"
    assert body == {"bookId": booking, "roomId": number, "price": 1000, "hostId": 10, "guestId": number, "startDate": "2021-05-05",
                    "endDate": "2021-05-08", "status": "Booked"}
    paid = find(node, "payments", "findByBookId", bookId=booking)
    assert list(paid.values()) == [{"bookId": booking, "roomId": number, "guestId": number, "hostId": 10, "price": 1000, "startDate": "2021-05-05",
                                    "endDate": "2021-05-08", "status": "PayApproved"}]
    assert resource(node.get(f"/payments/{next(iter(paid))}"), "payment") == next(iter(paid.values()))
    barrier(node)
    assert page(node, booking) == {"bookId": booking, "roomId": number, "guestId": number, "hostId": 10, "price": 1000, "startDate": "2021-05-05",
                                   "endDate": "2021-05-08", "bookStatus": "Booked", "payStatus": "PayApproved"}


def test_a_booking_keeps_the_book_id_that_its_caller_sent(node, number):
    booking, body = create(node, "/books", {"bookId": number, "roomId": ROOM, "price": 1, **STAY})
    assert body["bookId"] == number != booking
    assert [p["bookId"] for p in find(node, "payments", "findByBookId", bookId=number).values()] == [number]
    barrier(node)
    assert page(node, booking)["bookId"] == number


def test_the_room_need_not_exist_and_may_be_booked_again_and_again(node, number):
    bookings = [book(node, number) for _ in range(3)]
    assert list(find(node, "books", "findByRoomId", roomId=number)) == bookings


def test_bookings_by_date(make_node):
    fresh = make_node()
    for day in (20210901, 20201231, "2021-03-04"):
        book(fresh, startDate=day, endDate=20220101)
    rows = fresh.get("/books?sort=startDate,desc").json()["_embedded"]["books"]
    assert [r["startDate"] for r in rows] == ["2021-09-01", "2021-03-04", "2020-12-31"]
    assert fresh.get("/profile/books", headers={"Accept": "application/schema+json"}).json()["properties"]["startDate"]["format"] == "date"


def test_a_leap_day_and_a_turn_of_the_year_are_dates(node):
    _, body = create(node, "/books", {"roomId": ROOM, "price": 1, "startDate": 20240229, "endDate": "20240301"})
    assert (body["startDate"], body["endDate"]) == ("2024-02-29", "2024-03-01")
    assert create(node, "/books", {"roomId": ROOM, "price": 1, "startDate": 20201231, "endDate": 20210101})[1]["endDate"] == "2021-01-01"


@pytest.mark.parametrize("field", ["startDate", "endDate"])
@pytest.mark.parametrize("value,status", [
    (20210230, 422), ("20210229", 422), ("2021-13-01", 422), ("2021-00-10", 422), (20210532, 422),
    ("tomorrow", 400), ("05.05.2021", 400), (True, 400), ([], 400), ({}, 400), (2021.5, 400), ("", 400), (None, 422),
])
def test_what_is_no_date_is_rejected_and_named(node, field, value, status):
    before = total(node, "books"), total(node, "payments")
    rejected(node.post("/books", json={"roomId": ROOM, "price": 1, **STAY, field: value}), status, field)
    assert (total(node, "books"), total(node, "payments")) == before


@pytest.mark.parametrize("change,status,named", [
    ({"roomId": None}, 422, "roomId"),
    ({"roomId": 0}, 422, "roomId"),
    ({"roomId": "first"}, 400, "roomId"),
    ({"price": None}, 422, "price"),
    ({"price": -1}, 422, "price"),
    ({"price": 10**13}, 422, "price"),
    ({"price": 0.5}, 400, "price"),
    ({"bookId": 0}, 422, "bookId"),
    ({"guestId": -3}, 422, "guestId"),
    ({"hostId": "me"}, 400, "hostId"),
    ({"endDate": 20210505}, 422, "endDate"),
    ({"endDate": 20210504}, 422, "endDate"),
    ({"gestId": 3}, 422, "guestId"),
])
def test_a_bad_booking_is_rejected_and_nothing_is_kept(node, change, status, named):
    before = total(node, "books"), total(node, "payments")
    rejected(node.post("/books", json={"roomId": ROOM, "price": 1, **STAY, **change}), status, named)
    assert (total(node, "books"), total(node, "payments")) == before


@pytest.mark.parametrize("missing", ["roomId", "price", "startDate", "endDate"])
def test_a_booking_without_a_required_field_is_422(node, missing):
    body = {"roomId": ROOM, "price": 1, **STAY}
    del body[missing]
    rejected(node.post("/books", json=body), 422, missing)


def test_guest_and_host_are_each_told_of_booking_and_payment(node, number):
    booking = book(node, guestId=number, hostId=number + 1)
    said = told(node, booking, 4)
    assert [to for to, _ in said] == [f"guest {number}"] * 2 + [f"host {number + 1}"] * 2
    assert len(set(said)) == 4 and all(text.startswith("Hello") for _, text in said)
    for row in notifications(node, booking):
        assert set(row) == {"bookId", "to", "text", "createTime"} and row["bookId"] == booking and TIME.fullmatch(row["createTime"])
    [identity] = [i for i, r in find(node, "notifications", "findByBookId", bookId=booking).items() if (r["to"], r["text"]) == said[0]]
    assert (lambda r: (r["to"], r["text"]))(resource(node.get(f"/notifications/{identity}"), "notification")) == said[0]
    for to, text in said:
        await_log(node, f"To. {to} {text}")
    # After a leadership transfer, a notification may be resent under the same id.
    names = {re.search(r'notificationId\W+([\w-]+)', line)[1] for line in await_log(node, f"To. guest {number} ", 2)}
    assert len(names) == 2


def test_guest_3_is_told(make_node):
    """The line that the log adapter writes."""
    fresh = make_node({"alarm.prefix": "Dear customer,"})
    booking = book(fresh, guestId=3, hostId=4)
    said = told(fresh, booking, 4)
    assert all(text.startswith("Dear customer,") for _, text in said)
    for to in ("guest 3", "host 4"):
        assert len(await_log(fresh, f"To. {to} Dear customer,", 2)) == 2


def test_finders_of_the_page(node, number):
    mine = [book_and_await(node, guestId=number, hostId=number + 1) for _ in range(2)]
    other = book_and_await(node, guestId=number + 2, hostId=number + 1)
    assert list(find(node, "mypages", "findByGuestId", guestId=number)) == mine
    assert list(find(node, "mypages", "findByHostId", hostId=number + 1)) == [*mine, other]


@pytest.mark.every_layout
def test_a_cancel_takes_the_payment_back_and_tells_the_guest(node, number):
    booking = book_and_await(node, guestId=number, hostId=number + 1)
    before = told(node, booking, 4)
    answer = node.delete(f"/books/{booking}")
    assert answer.status_code == 204 and answer.content == b""
    assert node.get(f"/books/{booking}").json()["status"] == "BookCanceled"
    barrier(node)
    assert node.get(f"/payments/{booking}").status_code == 404 and booking not in dict(all_rows(node, "payments"))
    assert is_canceled(node, booking)
    after = told(node, booking, 6)
    further = [line for line in after if line not in before]
    assert further and all(to == f"guest {number}" and text.startswith("Hello") for to, text in further)
    assert len(after) == len(before) + len(further)
    assert [b["bookStatus"] for b in find(node, "mypages", "findByHostId", hostId=number + 1).values()] == ["BookCanceled"]
    transaction = {e["eventType"]: e["traceId"] for e in all_events(node, id=booking) if e["context"] in ("book", "pay")}
    assert transaction["BookCanceled"] == transaction["PaymentCanceled"]


def test_a_cancel_by_its_booking_finds_the_payment_of_that_booking(node, number):
    """Two bookings under one bookId: only the canceled one's payment is canceled."""
    first, second = book(node, bookId=number), book(node, bookId=number)
    assert node.delete(f"/books/{second}").status_code == 204
    assert is_canceled(node, second)
    assert [p["status"] for p in find(node, "payments", "findByBookId", bookId=number).values()] == ["PayApproved"]
    assert page(node, first)["payStatus"] == "PayApproved" and node.get(f"/books/{first}").json()["status"] == "Booked"


def test_canceling_twice_is_204_and_one_cancellation(node, number):
    booking = book_and_await(node, guestId=number)
    assert [node.delete(f"/books/{booking}").status_code for _ in range(2)] == [204, 204]
    assert is_canceled(node, booking)
    said = told(node, booking, 6)
    assert node.delete(f"/books/{booking}").status_code == 204
    assert told(node, booking, 6) == said
    counts = collections.Counter(e["eventType"] for e in all_events(node, id=booking) if e["context"] in ("book", "pay"))
    assert counts == {"Booked": 1, "BookCanceled": 1, "PaymentApproved": 1, "PaymentCanceled": 1}


def test_many_cancels_at_once_are_one(node):
    booking = book(node)
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        codes = list(pool.map(lambda _: node.delete(f"/books/{booking}").status_code, range(16)))
    assert codes == [204] * 16
    assert is_canceled(node, booking)
    assert sum(e["eventType"] == "BookCanceled" for e in all_events(node, id=booking, context="book")) == 1


def test_with_require_room_only_a_registered_room_can_be_booked(make_node):
    fresh = make_node({"hotel.requireRoom": "true"})
    room, _ = create(fresh, "/rooms", {"price": 1})
    rejected(fresh.post("/books", json={"roomId": room + 1, "price": 1, **STAY}), 422, "room")
    assert total(fresh, "books") == total(fresh, "payments") == 0
    book(fresh, room)
    assert fresh.delete(f"/rooms/{room}").status_code == 204
    rejected(fresh.post("/books", json={"roomId": room, "price": 1, **STAY}), 422, "room")
    assert total(fresh, "books") == total(fresh, "payments") == 1


def test_no_stay_that_is_to_come_overlaps_another(make_node):
    fresh = make_node()

    def ask(start, end, room=1):
        return fresh.post("/books", json={"roomId": room, "price": 1, "startDate": start, "endDate": end})

    assert ask(21210510, 21210515).status_code == 201
    for start, end in [(21210510, 21210515), (21210509, 21210511), (21210514, 21210520), (21210511, 21210512), (21210501, 21210531)]:
        rejected(ask(start, end), 409)
    assert total(fresh, "books") == total(fresh, "payments") == 1
    assert ask(21210515, 21210516).status_code == 201  # arrives on the day when the other leaves
    assert ask(21210509, 21210510).status_code == 201
    assert ask(21210510, 21210515, room=2).status_code == 201
    assert fresh.delete("/books/1").status_code == 204
    barrier(fresh)
    assert ask(21210510, 21210515).status_code == 201
    rejected(ask(21210510, 21210515), 409)
    barrier(fresh)
    assert (total(fresh, "books"), total(fresh, "payments")) == (5, 4)  # the cancelled stay keeps no payment


def test_one_of_many_bookings_of_one_night_wins(make_node):
    fresh = make_node()
    with concurrent.futures.ThreadPoolExecutor(16) as pool:
        codes = list(pool.map(lambda _: fresh.post("/books", json={"roomId": 7, "price": 1, "startDate": 21210505, "endDate": 21210508}).status_code, range(64)))
    assert collections.Counter(codes) == {201: 1, 409: 63}
    assert total(fresh, "books") == total(fresh, "payments") == 1


def test_a_booking_without_a_host_is_told_to_the_rooms_host(node, number):
    room, _ = create(node, "/rooms", {"price": 1, "hostId": number})
    booking = book_and_await(node, room)
    assert node.get(f"/books/{booking}").json()["hostId"] == number
    assert list(find(node, "mypages", "findByHostId", hostId=number)) == [booking]
    assert (f"host {number}", "Hello Your room is booked") in told(node, booking, 4)


def test_a_removed_room_cannot_be_booked(node):
    room, _ = create(node, "/rooms", {"price": 1})
    assert node.delete(f"/rooms/{room}").status_code == 204
    rejected(node.post("/books", json={"roomId": room, "price": 1, **STAY}), 422, f"room {room}")


def test_a_booking_under_a_key_is_made_once(node, number):
    headers = {"Idempotency-Key": f"book-{number}"}
    body = {"roomId": number, "price": 1, **STAY}
    first, second = (node.post("/books", json=body, headers=headers) for _ in range(2))
    assert (first.status_code, second.status_code) == (201, 201)
    assert first.json() == second.json() and first.headers["Location"] == second.headers["Location"]
    assert len(find(node, "books", "findByRoomId", roomId=number)) == 1
    rejected(node.post("/books", json={**body, "price": 2}, headers=headers), 422)


@pytest.mark.parametrize("collection,finders", [
    ("rooms", {"findByPriceLessThanEqual": {"price": -1}, "findByHostId": {"hostId": 999999}}),
    ("books", {"findByRoomId": {"roomId": 999999}}),
    ("payments", {"findByBookId": {"bookId": 999999}}),
    ("notifications", {"findByBookId": {"bookId": 999999}, "findByTo": {"to": "guest 999999"}}),
    ("mypages", {"findByGuestId": {"guestId": 999999}, "findByHostId": {"hostId": 999999}}),
])
def test_search(node, collection, finders):
    has_finders(node, collection, finders)


def test_verbs(node):
    room, _ = create(node, "/rooms", {"price": 1})
    booking = book_and_await(node)
    said = min(i for i, _ in all_rows(node, "notifications"))
    for path in ("/rooms", "/books"):
        takes_only(node, path, "POST")
    takes_only(node, f"/rooms/{room}", "DELETE")
    takes_only(node, f"/books/{booking}", "PATCH", "DELETE")
    for path in ("/payments", f"/payments/{booking}", "/notifications", f"/notifications/{said}", "/mypages", f"/mypages/{booking}"):
        takes_only(node, path)


def test_documents(node):
    is_linked_and_described(node, ["rooms", "books", "payments", "notifications", "mypages"])


def test_contexts(node):
    names = [c["name"] for c in node.get("/actuator/contexts").json()]
    assert names[:5] == ["room", "book", "pay", "mypage", "alarm"]


def test_events_of_the_whole_flow(make_node):
    fresh = make_node()
    room, _ = create(fresh, "/rooms", {"price": 1500, "hostId": 10})
    booking = book_and_await(fresh, room, guestId=3, hostId=10)
    fresh.delete(f"/books/{booking}")
    assert is_canceled(fresh, booking)
    fresh.delete(f"/rooms/{room}")
    barrier(fresh)
    events = all_events(fresh)
    are_events(events)
    counts = collections.Counter(e["eventType"] for e in events)
    assert counts.pop("Notified") == 6
    told(fresh, booking, 6)
    assert counts == {"RoomRegistered": 1, "Booked": 1, "PaymentApproved": 1, "BookCanceled": 1, "PaymentCanceled": 1, "RoomRemoved": 1}
    booked = next(e for e in events if e["eventType"] == "Booked")
    assert {k: booked[k] for k in ("id", "bookId", "roomId", "price", "hostId", "guestId", "startDate", "endDate", "status", "context")} == {
        "id": booking, "bookId": booking, "roomId": room, "price": 1000, "hostId": 10, "guestId": 3, "startDate": "2021-05-05",
        "endDate": "2021-05-08", "status": "Booked", "context": "book"}
    assert not any("inCalendar" in e for e in events)
    history = fresh.get(f"/books/{booking}/events", headers={"Accept": "application/x-ndjson"}).text.splitlines()
    assert [json.loads(line)["eventType"] for line in history] == ["Booked", "BookCanceled"]
