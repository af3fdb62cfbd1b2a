"""Customer and manager operations on a café whose orders are paid at the sandbox."""

import functools

from cafe import WAIT, Vouchers
from crema import CAFE, all_rows, drink_of, id_of, run, set_status, wait_until


def quick(provider):
    """Settings that shorten the delays meant for a real provider."""
    return {"payment.pollMs": 500, f"{provider}.ratePerSecond": 0, f"{provider}.retryMinMs": 50, f"{provider}.retryMaxMs": 500}


class PayingShop:
    def __init__(self, node, sandbox):
        self.node, self.sandbox = node, sandbox

    @functools.cached_property
    def vouchers(self):
        """Its first use sets up the shop."""
        return Vouchers(self.node)

    def order(self, amount=1000):
        """Places an order. Returns its id and its payment page."""
        answer = self.node.post("/orders", json=self.vouchers.basket(amount), headers=WAIT)
        assert answer.status_code == 201 and answer.json()["status"] == "AwaitingPayment", answer.text
        return id_of(answer.headers["Location"]), answer.json()["paymentUrl"]

    def paid_order(self, amount=1000):
        order_id, page = self.order(amount)
        self.sandbox.pay(page)
        self.expect(f"/orders/{order_id}", status="Ordered")
        return order_id

    def barrier(self):
        self.sandbox.barrier(self.node, may_be_blocked=True)

    def expect(self, path, **fields):
        """Asserts that the resource has these values after a barrier, and returns it."""
        self.barrier()
        seen = self.node.get(path).json()
        assert fields.items() <= seen.items(), f"{path} lacks {fields}: {seen}\n{self.node.tail(15)}"
        return seen

    def wait_for(self, path, **fields):
        """Like expect, for the effect of a timer: a poll or an expiry."""
        def has_them():
            nonlocal seen
            seen = self.node.get(path).json()
            return fields.items() <= seen.items()

        seen = None
        try:
            wait_until(has_them, f"{path} has {fields}")
        except AssertionError as late:
            raise AssertionError(f"{late}: {seen}\n{self.node.tail(15)}") from None
        return seen

    def void(self, order_id):
        """Voids a paid order, which refunds it."""
        answer = self.node.post(f"/orders/{drink_of(self.node, order_id)}/void", json={"reason": "Wrong order"})
        assert answer.status_code == 200, answer.text

    def cancel(self, order_id):
        answer = set_status(self.node, f"/orders/{order_id}", "OrderCanceled")
        assert answer.status_code == 200, answer.text

    def refund(self, order_id, **body):
        return self.node.post(f"/checkouts/{order_id}/refund", json=body)

    def at_provider(self, order_id):
        """The newest of the sandbox's payments for this order."""
        return self.sandbox.payments(self.node.get(f"/checkouts/{order_id}").json()["reference"])[-1]

    def money(self, order_id):
        """The amounts that the provider has charged and refunded."""
        payment = self.at_provider(order_id)
        return payment["charged"], payment["refunded"]

    def refund_in_dashboard(self, order_id, amount):
        self.sandbox.post(f"/sandbox/payments/{self.at_provider(order_id)['id']}/refund", json={"amount": amount})

    def dispute(self, order_id, status="needs_response"):
        """The customer's bank opens or advances a dispute. Returns Stripe's object."""
        return self.sandbox.post(f"/sandbox/payments/{self.at_provider(order_id)['id']}/dispute", json={"status": status}).json()

    def open_items(self):
        """After a barrier."""
        self.barrier()
        return [item for _, item in all_rows(self.node, "openItems")]

    def resolve(self, kind, resolution):
        """Resolves an open item of this kind, and returns it."""
        item, *_ = [item for item in self.open_items() if item["kind"] == kind]
        answer = self.node.post(f"/{item['collection']}/{item['aggregateId']}/resolve", json={"kind": kind, "amount": item["amount"], "resolution": resolution})
        assert answer.status_code == 200, answer.text
        return item

    def reconcile(self):
        answer = self.node.post("/reconciliations", json={}, headers=WAIT)
        assert answer.ok and answer.json()["status"] == "Completed", answer.text

    def go_live(self, directory):
        """Restarts the node with a live key of Stripe, and with sign-in. Returns a manager's token, which later requests carry."""
        node = self.node
        node.stop()
        for payment in self.sandbox.payments():  # the live account does not have them
            self.sandbox.delete(f"/sandbox/payments/{payment['id']}")
        token = run("token", directory, "--role", "manager", "--role", "operator", binary=CAFE).stdout.strip()
        node.settings["stripe.apiKeyFile"].write_text("sk_live_sandbox\n")
        node.settings.update({"payment.mode": "live", "payment.publicUrl": "https://cafe.example", "security.keysFile": directory / "tokens.json"})
        node.start().session.headers["Authorization"] = f"Bearer {token}"
        return token
