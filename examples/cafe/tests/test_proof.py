"""Three nodes with three shards take payments while nodes are killed and the provider misbehaves. A point-in-time restore follows.

After each phase, all money charged at the provider belongs to exactly one valid order, or has been refunded.

    pytest examples/cafe/tests/test_proof.py --orders 10000 -s
"""

import collections
import concurrent.futures
import datetime
import random
import threading
import time

import pytest
import requests

from cafe import Vouchers, won
from cluster import Cluster, back_up
from crema import CAFE, DEADLINE_S, all_rows, assert_invariants_hold, id_of, run_ok, wait_until
from paying_shop import quick
from sandbox import PROVIDERS, Sandbox

SYSTEM = "cafe"
CUSTOMERS = 24
EXPIRY_MS = 6000
CALL_TIMEOUT_MS = 2000
REPEATABLE_MS = 2000
FAULTS = {
    "loseAnswers": 0.08, "store500": 0.05, "fail": 0.02, "conflict": 0.02, "rateLimit": 0.02, "failRefunds": 0.05,
    "dropWebhooks": 0.05, "duplicateWebhooks": 0.2, "shuffleWebhooksMs": 1000,
    "lateMs": EXPIRY_MS, "confirmTimeMs": EXPIRY_MS,
    "keyLifetimeMs": REPEATABLE_MS + CALL_TIMEOUT_MS,  # the shortest lifetime that covers a request sent at the last moment
}
# Customer behaviors, used in rotation. All but the last one pay.
PLANS = ["pay"] * 9 + ["close the tab"] * 3 + ["void"] * 3 + ["cancel while paying", "refund a part", "decline first", "pay late", "walk away"]
PART = 300


class Shop:
    """The cluster behind a load balancer, and the responses that its customers received."""

    def __init__(self, directory, sandbox, provider, vouchers=None):
        settings = {**sandbox.settings(provider), **quick(provider), "cluster.shards": 3, "log.access": "false", "payment.pollMs": 1000,
                    "payment.expiryMs": EXPIRY_MS, f"{provider}.bulkhead.callTimeoutMs": CALL_TIMEOUT_MS, f"{provider}.bulkhead.openMs": 500,
                    f"{provider}.repeatableForMaxMs": REPEATABLE_MS}
        self.sandbox, self.cluster = sandbox, Cluster(directory, SYSTEM, settings=settings)
        self.nodes = list(self.cluster.nodes.values())
        sandbox.send_webhooks_to(provider, *self.nodes)
        self.vouchers = vouchers
        self.amounts = {}  # of each acknowledged order
        self.resolutions = {"RefundDue": "Refund"}  # an item of another kind is a failure

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.cluster.end()

    def restore(self, backup, moment):
        run_ok("restore", backup, "--data", self.nodes[0].data, "--to", moment, binary=CAFE, timeout=300)
        del self.nodes[0].settings["cluster.join"]
        self.resolutions |= {"UnmatchedPayment": "Refund", "ProviderRefund": "Accept", "RefundHeld": "Offset"}

    def start(self):
        for node in self.nodes:
            node.launch()
        self.cluster.wait_for_members(self.cluster.nodes)
        self.vouchers = self.vouchers or Vouchers(self.nodes[0])

    def ask(self, method, path, **options):
        """Sends the request to any node, until a response does not mean "try again"."""
        def answered():
            try:
                answer = random.choice(self.nodes).request(method, path, **options)
            except requests.RequestException:
                return None
            is_passing = answer.status_code in (503, 504) or answer.status_code == 409 and "Retry-After" in answer.headers
            return None if is_passing or "Crema-Missing-Shards" in answer.headers else [answer]

        return wait_until(answered, f"an answer to {method} {path}", pause_s=0.05)[0]

    def order_when(self, order_id, condition):
        def found():
            order = self.ask("GET", f"/orders/{order_id}", headers={"Prefer": "wait=5"}).json()
            return (order["status"] != "AwaitingPayment" or condition(order)) and order

        return wait_until(found, f"order {order_id} goes on", pause_s=0.2)

    def cancel(self, order_id):
        answer = self.ask("PATCH", f"/orders/{order_id}", json={"status": "OrderCanceled"})
        assert answer.status_code in (200, 409), answer.text

    def void(self, order_id):
        wait_until(lambda: self.ask("GET", f"/drinks/{order_id}").ok, f"drink {order_id}")
        answer = self.ask("POST", f"/orders/{order_id}/void", json={"reason": "Wrong order"})
        assert answer.status_code in (200, 409), answer.text

    def choose(self, page, outcome, returns=True):
        """Returns whether the payment page was still open."""
        answer = self.sandbox.session.post(page, data={"outcome": outcome}, allow_redirects=False, timeout=DEADLINE_S)
        if answer.is_redirect and returns:
            try:
                self.sandbox.session.get(answer.headers["Location"], allow_redirects=False, timeout=DEADLINE_S)
            except requests.RequestException:
                pass  # that node is down
        return answer.status_code != 409

    def visit(self, customer, key):
        """One order. Returns whether the customer's plan was carried out: the order may have ended before it could be paid."""
        plan, amount = PLANS[customer % len(PLANS)], 1000 + customer
        body = self.vouchers.basket(amount, phoneNumber=f"010{customer % 997:08}")
        placed = self.ask("POST", "/orders", json=body, headers={"Idempotency-Key": key, "Prefer": "wait=5"})
        assert placed.status_code == 201, placed.text
        order_id = id_of(placed.headers["Location"])
        assert self.amounts.setdefault(order_id, amount) == amount, f"order {order_id} was given out twice"
        page = placed.json().get("paymentUrl") or self.order_when(order_id, lambda order: "paymentUrl" in order).get("paymentUrl")
        if plan == "decline first" and page and self.choose(page, "decline") and "/pay/cs_" not in page:  # Toss needs a new page
            page = self.order_when(order_id, lambda order: order.get("paymentUrl") not in (page, None)).get("paymentUrl")
        if plan == "walk away":
            return True
        if not page or not self.choose(page, "late" if plan == "pay late" else "pay", returns=plan != "close the tab"):
            return False
        if plan in ("cancel while paying", "pay late"):
            if plan == "cancel while paying":
                self.cancel(order_id)
            return True
        if plan == "close the tab":
            return True
        if self.order_when(order_id, lambda order: False)["status"] != "Ordered":
            return False
        if plan == "void":
            self.void(order_id)
        elif plan == "refund a part":
            refunded = self.ask("POST", f"/checkouts/{order_id}/refund", json={"amount": PART}, headers={"Idempotency-Key": f"{key}-part"})
            assert refunded.ok, refunded.text
        return True

    def serve(self, customer):
        assert any(self.visit(customer, f"{customer}-{attempt}") for attempt in range(20)), f"customer {customer} could not pay"

    def rows(self, collection):
        def read():
            try:
                return [dict(all_rows(self.nodes[0], collection))]
            except KeyError:  # a 503 while a shard's leader changes
                return None

        return wait_until(read, f"the list of {collection}")[0]

    def come_to_rest(self):
        """Waits until nothing is in flight. As a manager, refunds what is due or has no order, and accepts lost refunds."""
        def is_at_rest():
            if self.sandbox.health()["pending"]:
                return False
            items = self.rows("openItems").values()
            for item in items:
                resolution = {"kind": item["kind"], "amount": item["amount"], "resolution": self.resolutions[item["kind"]]}
                self.ask("POST", f"/checkouts/{item['aggregateId']}/resolve", json=resolution)
            if items or any(service["waiting"] for service in self.ask("GET", "/actuator/calls").json()["services"]):
                return False
            return not any(c["status"] in ("Opening", "Open", "Expiring") or c["refundStatus"] in ("Pending", "Failed") or c["openItems"]
                           for c in self.rows("checkouts").values())

        wait_until(is_at_rest, "rest", pause_s=0.25)

    def reconcile(self):
        self.ask("POST", "/reconciliations", json={})
        self.wait_for_reconciliation()

    def wait_for_reconciliation(self):
        def ended():
            return [r["status"] for r in self.rows("reconciliations").values() if r["status"] != "Running"]

        assert wait_until(ended, "the end of the reconciliation", deadline_s=5 * DEADLINE_S, pause_s=0.1) == ["Completed"]


def differences(shop):
    """The differences between the sandbox's ledger and Crema, order by order."""
    ledger = shop.sandbox.ledger()
    unexplained = dict(ledger["references"])
    orders, checkouts = shop.rows("orders"), shop.rows("checkouts")
    drinks = {drink["orderId"] for drink in shop.rows("drinks").values() if drink["status"] != "DrinkCanceled"}
    found, kept = [], 0
    for order_id, checkout in sorted(checkouts.items(), reverse=True):  # an unmatched payment may have the reference of an unpaid checkout
        theirs = unexplained.pop(checkout["reference"], {"charges": 0, "charged": 0, "refunded": 0, "net": 0})
        order = orders.get(order_id, {})
        stands = order.get("status") == "Ordered"
        part = PART if stands and PLANS[(order["amt"]["amount"] - 1000) % len(PLANS)] == "refund a part" else 0
        ours = {"charges": int(bool(checkout["paymentId"])), "charged": checkout["price"]["amount"] if checkout["paymentId"] else 0,
                "refunded": checkout["refunded"], "net": order["amt"]["amount"] - part if stands else 0}
        if theirs != ours or stands != (order_id in drinks):
            found.append(f"order {order_id}: the provider has {theirs}, not {ours}; {order}; {checkout}")
        kept += ours["net"]
    found += [f"order {order_id} has no checkout" for order_id in orders.keys() - checkouts.keys()]
    found += [f"order {order_id} is lost or changed" for order_id, amount in shop.amounts.items() if orders.get(order_id, {}).get("amt") != won(amount)]
    found += [f"{reference} belongs to no order: {theirs}" for reference, theirs in unexplained.items() if theirs["net"]]
    if (sales := sum(receipt["amt"]["amount"] for receipt in shop.rows("testReceipts").values())) != kept:
        found.append(f"sales are {sales}, and the orders that stand are worth {kept}")
    return found


def assert_agreement(shop, when):
    shop.come_to_rest()
    shop.reconcile()  # it finds the refunds that failed later, and whose webhooks were dropped
    shop.come_to_rest()
    assert_invariants_hold(shop.nodes[0])
    found = differences(shop)
    assert not found, f"{len(found)} differences {when}:\n" + "\n".join(found[:5])
    assert shop.ask("GET", "/actuator/deadletters").json() == []
    statuses = collections.Counter(order["status"] for order in shop.rows("orders").values())
    print(f"{when}: {dict(statuses)}; the provider: {shop.sandbox.get('/sandbox/ledger?totals').json()}")
    return statuses


def serve_while_nodes_are_killed(shop, orders, rng):
    """Serves customers until the provider has `orders` charges. Returns a time near the end of the load."""
    kills, is_over, customers = 2 + orders // 500, threading.Event(), iter(range(10 * orders))

    def serve():
        while not is_over.is_set():
            shop.serve(next(customers))

    with concurrent.futures.ThreadPoolExecutor(min(CUSTOMERS, orders // 8)) as pool:
        crowd = [pool.submit(serve) for _ in range(min(CUSTOMERS, orders // 8))]

        def wait_for_charges(share):
            def reached():
                for one in crowd:
                    assert not one.done(), one.result()
                return shop.sandbox.get("/sandbox/ledger?totals").json()["charges"] >= share * orders

            wait_until(reached, f"{share:.0%} of the charges", deadline_s=2 * DEADLINE_S, pause_s=0.05)

        try:
            for kill in range(kills):
                wait_for_charges((kill + 0.5) / (kills + 1))
                node = rng.choice(shop.nodes)
                node.kill9()
                is_over.wait(rng.uniform(0, 1 if kill % 4 < 3 else FAULTS["keyLifetimeMs"] / 1000))  # the downtime; not a wait for a result
                moment = datetime.datetime.now(datetime.UTC)
                node.start()
                shop.cluster.wait_for_members(shop.cluster.nodes)
            charges = shop.sandbox.get("/sandbox/ledger?totals").json()["charges"]
            wait_for_charges(max(1, (charges + len(PLANS)) / orders))
        finally:
            is_over.set()
    for one in crowd:
        one.result()
    print(f"{kills} nodes killed")
    return moment.isoformat(timespec="milliseconds").replace("+00:00", "Z")


@pytest.mark.parametrize("provider", PROVIDERS)
def test_the_ledger_and_the_invariants_agree_to_the_won(tmp_path, rng, request, provider):
    orders, began = request.config.getoption("--orders"), time.monotonic()
    with Sandbox(tmp_path / "sandbox", "--seed", rng.randrange(2**31)) as sandbox:
        with Shop(tmp_path / "first", sandbox, provider) as shop:
            shop.start()
            sandbox.faults(**FAULTS)
            moment = serve_while_nodes_are_killed(shop, orders, rng)
            sandbox.faults(keyLifetimeMs=FAULTS["keyLifetimeMs"], lateMs=1000)
            statuses = assert_agreement(shop, "after the faults")
            assert statuses["Ordered"] > orders / 2 and statuses["OrderCanceled"] and statuses["Expired"]
            back_up(shop.nodes[0], tmp_path / "backup")

        with Shop(tmp_path / "restored", sandbox, provider, shop.vouchers) as shop:
            shop.restore(tmp_path / "backup", moment)
            shop.start()
            shop.wait_for_reconciliation()
            wait_until(lambda: all(s["state"] == "running" for s in shop.ask("GET", "/actuator/calls").json()["services"]), "calls resume")
            shop.serve(0)  # reuses the id of a lost order
            shop.come_to_rest()
            lost = [checkout for checkout in shop.rows("checkouts").values() if checkout["status"] == "Unmatched"]
            assert lost, "the restore has lost no paid order"
            assert_agreement(shop, f"after the restore, which lost {len(lost)} payments")

        health = sandbox.health()
        print(f"{time.monotonic() - began:.0f} s; the sandbox: {health}")
        assert health["injected"].keys() >= {"loseAnswers", "store500", "duplicateWebhooks"}
        assert health["forgottenKeys"] == 0, "a request was sent again after the provider had forgotten its key"
