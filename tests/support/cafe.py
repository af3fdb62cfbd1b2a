"""Setting up the program of examples/cafe, and selling in it."""

import uuid

from cluster import answered
from crema import barrier, id_of

SHOP = {"name": "Crema", "currency": "KRW"}
GUEST = {"Crema-Guest-Key": "0123456789abcdef" * 2}
WAIT = {"Prefer": "wait=30"}  # the longest wait that a node grants


def won(amount):
    return {"amount": amount, "currency": "KRW"}


def euros(cents):
    return {"amount": cents, "currency": "EUR"}


def create(node, path, body, headers=None):
    """A POST that must succeed, also while a cluster elects a leader. Returns the id."""
    headers = {"Idempotency-Key": str(uuid.uuid4()), **(headers or {})}
    answer = answered(lambda: node.post(path, json=body, headers=headers))
    assert answer.status_code == 201, answer.text
    return id_of(answer.headers["Location"])


def open_shop(node, **changes):
    create(node, "/shops", SHOP | changes)


def add_product(node, name="coffee", price=500, **more):
    return create(node, "/products", {"productName": name, "price": won(price), **more})


def basket(product=1, qty=2, price=500, **more):
    return {"lines": [{"productId": product, "qty": qty}], "amt": won(qty * price), **more}


def open_cafe(node, **changes):
    """Sets up the shop, with coffee on its menu. Returns a basket of ₩1,000. Without shards, that is basket()."""
    open_shop(node, **changes)
    return basket(add_product(node))


def sell(node, body, **more):
    """Sells for cash, and waits for the receipt. Returns the order's id."""
    return create(node, "/orders", {**body, "paymentMethod": "Cash", **more}, WAIT)


def sell_to_a_guest(node, body, guest=GUEST, **more):
    """A guest orders, and pays at the counter. Waits for the drink, and returns the order's id."""
    order_id = create(node, "/orders", body | more, guest)
    assert node.post(f"/orders/{order_id}/pay", json={"paymentMethod": "Cash", "amt": body["amt"]}).ok
    barrier(node, may_be_blocked=True)
    assert node.get(f"/drinks/{order_id}").ok
    return order_id


class Vouchers:
    """A shop whose three products make up any total below a billion won."""

    def __init__(self, node):
        open_shop(node)
        self.products = {price: add_product(node, f"Voucher {price}", price) for price in (1_000_000, 1000, 1)}

    def basket(self, amount, **more):
        lines = [{"productId": product_id, "qty": qty} for price, product_id in self.products.items() if (qty := amount // price % 1000)]
        return {"lines": lines, "amt": won(amount), **more}
