"""kill -9 at random moments under load: the breakfast. Every unit is either in stock or in an uncanceled order."""

import collections
import itertools

from crema import all_events, all_rows, barrier
from rounds import Story, kill_9_at_random_moments

SYSTEM = "breakfast"
OPEN_TRANSACTIONS = {"pay.slow.minMs": 1, "pay.slow.maxMs": 15}  # so that the crash interrupts many transactions
CUSTOMERS, CANCELERS, COURIERS = 5, 2, 2
SUPPLIED = {1: 10**9, 2: 10**9, 3: 200_000}  # the last one may run out
COMPLETED, CANCELLED = "Delivery Completed", "Cancelled-delivery"


class Breakfast(Story):
    def __init__(self):
        super().__init__()
        self.quantities = itertools.count(1)  # unique quantities reveal duplicate orders
        self.canceled = []

    def open(self, node):
        for name in ("Kim", "Lee", "Park"):
            assert node.post("/customers", json={"name": name}).status_code == 201
        for catalog, stock in SUPPLIED.items():
            answer = node.post("/foodCatalogs", json={"name": f"food {catalog}", "stock": stock, "price": catalog / 4})
            assert answer.headers["Location"].endswith(f"/foodCatalogs/{catalog}")

    def people(self):
        return [self.customer] * CUSTOMERS + [self.canceler] * CANCELERS + [self.courier] * COURIERS

    def customer(self, me):
        body = {"qty": next(self.quantities), "foodcaltalogid": me.rng.choice(list(SUPPLIED)), "customerid": me.rng.randrange(1, 4)}
        me.send("POST", "/orders", body, {201, 409})

    def canceler(self, me):
        order_id = me.someone()
        if order_id is not None and me.delete(f"/orders/{order_id}", {204, 409}) == 204:
            self.canceled.append(order_id)

    def courier(self, me):
        order_id = me.someone()
        if order_id is not None:
            me.send("PATCH", f"/deliveries/{order_id}", {"status": COMPLETED}, {200, 404, 409})  # not known yet; canceled

    def check(self, node):
        barrier(node)
        orders, pays, deliveries = (dict(all_rows(node, c)) for c in ("orders", "pays", "deliveries"))
        self.exist_once([o["qty"] for o in orders.values()], lambda body: body["qty"])
        for a in self.answered("POST"):
            assert {k: orders[a.made()][k] for k in a.body} == a.body

        # Each order has a matching payment and delivery.
        pay_of, delivery_of = {p["orderid"]: p for p in pays.values()}, {d["orderId"]: d for d in deliveries.values()}
        assert orders.keys() == pay_of.keys() == delivery_of.keys() and len(pays) == len(deliveries) == len(orders)
        standing = collections.Counter()
        for order_id, placed in orders.items():
            gone = placed["status"] == CANCELLED
            assert placed["status"] == delivery_of[order_id]["status"] in ("Delivery Start", COMPLETED, CANCELLED)
            assert pay_of[order_id]["status"] == ("Order Canceled-payment" if gone else "Paid"), (order_id, placed)
            assert pay_of[order_id]["amout"] == placed["qty"] and pay_of[order_id]["amount"] == placed["qty"] * placed["foodcaltalogid"] / 4
            standing[placed["foodcaltalogid"]] += 0 if gone else placed["qty"]

        # Stock plus uncanceled orders equals the supply, and the view agrees.
        stocks = {i: c["stock"] for i, c in all_rows(node, "foodCatalogs")}
        assert {i: stocks[i] + standing[i] for i in SUPPLIED} == SUPPLIED and min(stocks.values()) >= 0
        assert sorted((r["foodCatalogId"], r["stock"]) for _, r in all_rows(node, "foodCatalogViews")) == sorted(stocks.items())
        told = [e["stock"] for e in all_events(node, type="StockChanged")]
        assert min(told, default=0) >= 0

        # Acknowledged deliveries and cancellations persist.
        for a in self.answered("PATCH"):
            assert orders[int(a.path.rsplit("/", 1)[1])]["status"] == COMPLETED
        for order_id in self.canceled:
            assert orders[order_id]["status"] == CANCELLED

        rows = [r for _, r in all_rows(node, "myOrders")]
        assert sorted(r["orderid"] for r in rows) == sorted(orders)
        for r in rows:
            assert r["status"] == orders[r["orderid"]]["status"] and r["deliveryid"] and r["qty"] == orders[r["orderid"]]["qty"]
        assert node.get("/actuator/deadletters").json() == []


def test_kill_9_at_random_moments(make_node, rng, rounds):
    kill_9_at_random_moments(make_node(OPEN_TRANSACTIONS), Breakfast(), rng, rounds)
