"""kill -9 at random moments under load: the cafeteria.

    pytest tests/crash --rounds 200

Customers place and cancel orders, and a barista updates drinks. At the end, every acknowledged order exists once, has one payment and one
drink, and is counted once in its month.
"""

import collections

from crema import all_rows, barrier, order_body
from rounds import Story, kill_9_at_random_moments

CUSTOMERS, CANCELERS, BARISTAS = 6, 1, 2
PHONES = ["01011111111", "01022222222", "01033333333"]
PROGRESS = ["PaymentApproved", "Receipted", "Made"]


def month_of(row):
    return row["createTime"][:7].replace("-", "")


def ledger_of(node):
    ledger = collections.Counter()
    for _, row in sorted(all_rows(node, "salePages")):
        of = row["phoneNumber"], row["yyyymm"]
        ledger[of] += row["amt"]
        assert ledger[of] == row["sumAmt"]
    return ledger


class Cafeteria(Story):
    def __init__(self):
        super().__init__()
        self.canceled, self.patched = [], []

    def people(self):
        return [self.customer] * CUSTOMERS + [self.canceler] * CANCELERS + [self.barista] * BARISTAS

    def customer(self, me):
        # The product name is unique, like the key, to reveal duplicate orders.
        name = f"r{me.load.round}-p{me.number}-{me.count}"
        me.send("POST", "/orders", order_body(me.rng.choice(PHONES), name, me.rng.randrange(1, 5), me.rng.randrange(10000)), {201})

    def canceler(self, me):
        order_id = me.someone()
        if order_id is not None and me.send("PATCH", f"/orders/{order_id}", {"status": "OrderCanceled"}, {200}).answer:
            self.canceled.append(order_id)

    def barista(self, me):
        drink_id, status = me.someone(), me.rng.choice(PROGRESS[1:])
        # Rejected if the drink does not exist yet, is made too early, or was canceled.
        if drink_id is not None and me.send("PATCH", f"/drinks/{drink_id}", {"status": status}, {200, 404, 409}).answer:
            self.patched.append((drink_id, status))

    def check(self, node):
        barrier(node)
        orders, payments, drinks = (dict(all_rows(node, c)) for c in ("orders", "payments", "drinks"))

        # Every acknowledged order exists. No order is duplicated, or exists without a request.
        self.exist_once([o["productName"] for o in orders.values()], lambda body: body["productName"])
        for a in self.answered("POST"):
            assert {k: orders[a.made()][k] for k in a.body} == a.body

        # Each order has one matching payment and drink.
        assert sorted(p["orderId"] for p in payments.values()) == sorted(orders) == sorted(d["orderId"] for d in drinks.values())
        drink_of = {d["orderId"]: d for d in drinks.values()}
        standing, pages, infos = collections.Counter(), {}, {}
        for payment in payments.values():
            order, drink = orders[payment["orderId"]], drink_of[payment["orderId"]]
            gone = order["status"] == "OrderCanceled"
            assert (payment["status"] == "PaymentCanceled") == gone == (drink["status"] == "DrinkCanceled"), payment
            assert payment["amt"] == order["amt"]
            standing[payment["phoneNumber"], month_of(payment)] += 0 if gone else payment["amt"]
            shown = "OrderCanceled" if gone else {"PaymentApproved": "Ordered"}.get(drink["status"], drink["status"])
            pages[payment["orderId"]], infos[payment["orderId"]] = shown, drink["status"]
        for view, statuses in [("mypages", pages), ("orderinfos", infos)]:
            assert sorted((r["orderId"], r["status"]) for _, r in all_rows(node, view)) == sorted(statuses.items()), view

        # Sales totals equal the totals of uncanceled payments, and the ledger accounts for them.
        sales = {(s["phoneNumber"], s["yyyymm"]): s["sumAmt"] for _, s in all_rows(node, "sales")}
        assert sales == dict(standing)
        assert ledger_of(node) == standing

        # Acknowledged drink updates and cancellations persist.
        for drink_id, status in self.patched:
            assert PROGRESS.index(status) <= PROGRESS.index(drinks[drink_id]["status"]), (drink_id, status)
        for order_id in self.canceled:
            assert orders[order_id]["status"] == "OrderCanceled" or drink_of[order_id]["status"] in PROGRESS[1:]
        assert node.get("/actuator/deadletters").json() == []


def test_kill_9_at_random_moments(make_node, rng, cafeteria_rounds):
    kill_9_at_random_moments(make_node(), Cafeteria(), rng, cafeteria_rounds)
