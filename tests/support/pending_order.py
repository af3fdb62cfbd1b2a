"""A breakfast order that has taken its stock and waits for its payment, so that a test can look at a transaction in progress."""

import concurrent.futures
import contextlib
import types

from crema import await_fired

SETTINGS = {"faults.enabled": "true", "http.managementToken": "drill", "pay.bulkhead.callTimeoutMs": 60_000, "runtime.askTimeoutMs": 60_000,
            "runtime.requestTimeoutMs": 60_000, "runtime.stepTimeoutMs": 600_000}
STOCK = 5
ORDER = {"qty": 2, "foodcaltalogid": 1, "customerid": 1}


def locks(node):
    return node.get("/actuator/locks", headers=node.as_manager).json()["locks"]


def stock(node):
    return node.get("/foodCatalogs/1").json()["stock"]


@contextlib.contextmanager
def pending_order(node, shard_of_pay=0, order_at=None):
    """Yields `answer`, the future of order/1, and `meanwhile`, which calls a function in another thread. At the end the payment goes on,
    and all of them finish. `order_at`: another node that takes the order."""
    assert node.post("/customers", json={"name": "Kim"}).status_code == 201
    assert node.post("/foodCatalogs", json={"name": "egg", "stock": STOCK, "price": 1000}).status_code == 201
    faults = f"/actuator/faults?shard={shard_of_pay}"
    hang = node.post(faults, json={"target": "pay", "kind": "hang", "count": 1}, headers=node.as_manager)
    assert hang.status_code == 201
    with concurrent.futures.ThreadPoolExecutor() as pool:
        try:
            answer = pool.submit((order_at or node).post, "/orders", json=ORDER)
            await_fired(node, hang.json(), shard=shard_of_pay)
            yield types.SimpleNamespace(answer=answer, meanwhile=pool.submit)
        finally:
            assert node.delete(faults, headers=node.as_manager).ok
