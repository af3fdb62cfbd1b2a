"""kill -9 at random moments under load: the pre-reservation. A reservation has a payment and a receipt; a cancelled one has neither."""

import datetime
import itertools

from crema import all_rows, barrier
from resources import instant
from rounds import Story, kill_9_at_random_moments

SYSTEM = "preorder"
OPEN_TRANSACTIONS = {"payment.slow.minMs": 1, "payment.slow.maxMs": 15}  # so that the crash interrupts many transactions
USERS, CANCELERS = 7, 2
CARD, MASKED = "9876-5432-1098-7654", "9876-****-****-7654"


class Preorder(Story):
    may_be_gone = True

    def __init__(self):
        super().__init__()
        self.numbers = itertools.count(1)  # each user reserves once, to reveal duplicate reservations
        self.canceled = []

    def people(self):
        return [self.user] * USERS + [self.canceler] * CANCELERS

    def user(self, me):
        me.send("POST", "/preReservations", {"userId": next(self.numbers), "price": me.rng.randrange(2000), "cardNo": CARD}, {201})

    def canceler(self, me):
        reservation = me.someone()
        if reservation is not None and me.delete(f"/preReservations/{reservation}", {204, 404}) == 204:
            self.canceled.append(reservation)

    def check(self, node):
        barrier(node)
        standing, payments, receipts = (dict(all_rows(node, c)) for c in ("preReservations", "payments", "receipts"))

        # Exactly the uncancelled reservations have one payment and one receipt, due 21 days after the payment to the millisecond.
        payment_of = {p["preReservationId"]: i for i, p in payments.items()}
        receipt_of = {r["preReservationId"]: r for r in receipts.values()}
        assert standing.keys() == payment_of.keys() == receipt_of.keys() and len(standing) == len(payments) == len(receipts)
        for i, reserved in standing.items():
            paid, receipt = payments[payment_of[i]], receipt_of[i]
            assert receipt["paidId"] == payment_of[i]
            assert reserved["status"] == "order" and paid["status"] == "paid" and receipt["status"] == "issued"
            assert all(reserved[k] == paid[k] == receipt[k] for k in ("userId", "price")) and reserved["cardNo"] == paid["cardNo"] == MASKED
            assert instant(receipt["expectedDeliveryAt"]) - instant(paid["createdAt"]) == datetime.timedelta(days=21)

        # The view has each acknowledged reservation once. In a cancelled one, all parts are cancelled.
        rows = dict(all_rows(node, "myReservations"))
        assert rows.keys() >= standing.keys()
        for i, r in rows.items():
            if i in standing:
                assert (r["reservationStatus"], r["paymentStatus"], r["receiptStatus"]) == ("order", "paid", "issued")
            else:
                assert r["reservationStatus"] == "reservation_cancelled"
                assert r["paymentStatus"] in (None, "payment_cancelled") and r["receiptStatus"] in (None, "receipt_cancelled")
        assert all(r["preReservationId"] == i for i, r in rows.items())
        self.exist_once([r["userId"] for r in rows.values() if r["paymentStatus"]], lambda body: body["userId"])
        for a in self.answered("POST"):
            assert rows[a.made()]["userId"] == a.body["userId"] and rows[a.made()]["price"] == a.body["price"]
        for reservation in self.canceled:
            assert reservation not in standing and rows[reservation]["paymentStatus"] == "payment_cancelled"
        assert node.get("/actuator/deadletters").json() == []


def test_kill_9_at_random_moments(make_node, rng, rounds):
    node = make_node(OPEN_TRANSACTIONS)
    kill_9_at_random_moments(node, Preorder(), rng, rounds)
    for file in (p for p in node.directory.rglob("*") if p.is_file()):
        content = file.read_bytes()
        assert CARD.encode() not in content and CARD.replace("-", "").encode() not in content, file
