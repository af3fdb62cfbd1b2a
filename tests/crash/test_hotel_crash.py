"""kill -9 at random moments under load: the hotel. Each payment matches its booking's state, and each notification exists once."""

import collections
import datetime
import itertools

from crema import all_rows, barrier
from rounds import Story, kill_9_at_random_moments

SYSTEM = "hotel"
OPEN_TRANSACTIONS = {"pay.slow.minMs": 1, "pay.slow.maxMs": 15}  # so that the crash interrupts many transactions
GUESTS, CANCELERS = 7, 2
ROOMS, DAYS = 40, 500
ASKED_AGAIN_MAX = 40
STATES = {"Booked": "PayApproved", "BookCanceled": "PayCanceled"}


class Hotel(Story):
    """Overlapping stays are rejected, so a failed booking must release its room."""

    def __init__(self):
        super().__init__()
        self.numbers = itertools.count(1)  # each guest books once, to reveal duplicate bookings
        self.canceled = []

    def people(self):
        return [self.guest] * GUESTS + [self.canceler] * CANCELERS

    def guest(self, me):
        start = datetime.date(2121, 1, 1) + datetime.timedelta(days=me.rng.randrange(DAYS))
        body = {"roomId": me.rng.randrange(1, ROOMS + 1), "price": me.rng.randrange(1000), "hostId": me.rng.randrange(1, 5), "guestId": next(self.numbers),
                "startDate": start.isoformat(), "endDate": (start + datetime.timedelta(days=me.rng.randrange(1, 4))).isoformat()}
        me.send("POST", "/books", body, {201, 409})

    def canceler(self, me):
        booking = me.someone()
        if booking is not None and me.delete(f"/books/{booking}", {204}) == 204:
            self.canceled.append(booking)

    def finish(self, node, rng):
        """Retries unanswered requests. They may be rejected only if another guest has the room."""
        for a in [a for a in self.asked if a.status is None][:ASKED_AGAIN_MAX]:
            books = dict(all_rows(node, "books"))
            taken = any(overlap(b, a.body) and b["guestId"] != a.body["guestId"] for b in books.values() if b["status"] == "Booked")
            reply = a.ask(node.session, node.base)
            assert a.status == (409 if taken else 201), reply.text

    def check(self, node):
        barrier(node)
        books, payments = dict(all_rows(node, "books")), dict(all_rows(node, "payments"))
        self.exist_once([b["guestId"] for b in books.values()], lambda body: body["guestId"])
        for a in self.answered("POST"):
            assert {k: books[a.made()][k] for k in a.body} == a.body
        for booking in self.canceled:
            assert books[booking]["status"] == "BookCanceled"

        # A payment is in effect if and only if its booking is.
        valid = {i: b for i, b in books.items() if b["status"] == "Booked"}
        assert valid.keys() == payments.keys() and {b["bookId"]: i for i, b in valid.items()} == {p["bookId"]: i for i, p in payments.items()}
        for i, b in valid.items():
            assert payments[i]["status"] == "PayApproved", (i, b, payments[i])
            assert all(payments[i][k] == b[k] for k in ("roomId", "guestId", "hostId", "price", "startDate", "endDate"))

        # No stay overlaps another.
        by_room = collections.defaultdict(list)
        for b in books.values():
            if b["status"] == "Booked":
                by_room[b["roomId"]].append((b["startDate"], b["endDate"]))
        for stays in by_room.values():
            assert all(one[1] <= next_one[0] for one, next_one in itertools.pairwise(sorted(stays))), stays

        # Every notification exists exactly once.
        said = [(n["bookId"], n["to"], n["text"]) for _, n in all_rows(node, "notifications")]
        assert len(said) == len(set(said))
        count = collections.Counter(book_id for book_id, _, _ in said)
        assert count == {b["bookId"]: 4 if b["status"] == "Booked" else 6 for b in books.values()}
        guests = {b["bookId"]: (f"guest {b['guestId']}", f"host {b['hostId']}") for b in books.values()}
        assert all(to in guests[book_id] for book_id, to, _ in said)

        rows = dict(all_rows(node, "mypages"))
        assert rows.keys() == books.keys()
        for i, r in rows.items():
            assert (r["bookStatus"], r["payStatus"], r["guestId"]) == (books[i]["status"], STATES[books[i]["status"]], books[i]["guestId"])
        assert node.get("/actuator/deadletters").json() == []


def overlap(one, other):
    return one["roomId"] == other["roomId"] and one["startDate"] < other["endDate"] and other["startDate"] < one["endDate"]


def test_kill_9_at_random_moments(make_node, rng, rounds):
    kill_9_at_random_moments(make_node({**OPEN_TRANSACTIONS}), Hotel(), rng, rounds)
