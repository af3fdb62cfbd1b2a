"""Sample data for every collection of each system, so that tools have real responses to check."""

from dataclasses import dataclass, field

from crema import unused_collections, wait_until


SETTINGS = {"http.managementToken": "a-token-for-tools"}


@dataclass
class System:
    requests: list  # (method, path, body), in order; each must succeed
    settings: dict = field(default_factory=dict)
    rules: list = field(default_factory=list)  # operations with a rule that no schema can express, so a valid body may get 422
    changes: list = field(default_factory=list)  # (method, path, change): the whole resource is read and sent back
    then: object = lambda node: None  # runs after `requests`, for steps that depend on responses


BASKET = {"lines": [{"productId": 1, "qty": 2}], "amt": 1000}
GUEST = {"Crema-Guest-Key": "0123456789abcdef" * 2}


def sell_to_a_guest(node, **more):
    """Names the café. A guest orders two coffees, and pays at the counter. Returns the path of the order."""
    assert node.post("/shops", json={"name": "Crema", "timeZone": "UTC", "currency": "KRW", "taxRate": 10}).ok
    assert node.get("/products/1").ok or node.post("/products", json={"productName": "coffee", "price": 500}).ok
    placed = node.post("/orders", json={**BASKET, **more}, headers=GUEST)
    assert placed.ok, placed.text
    path = placed.headers["Location"].removeprefix(node.base)
    assert node.post(f"{path}/pay", json={"paymentMethod": "Cash", "amt": 1000}).ok
    wait_until(lambda: node.get(path.replace("orders", "drinks")).ok, what="the drink")
    return path


def a_day_in_a_cafe(node):
    assert node.post("/pictures", json={"dataUrl": "data:image/png;base64,iVBORw0KGgo="}).ok
    day = node.get(sell_to_a_guest(node)).json()["day"]
    assert node.post("/orders", json=BASKET, headers=GUEST).ok  # stays unpaid
    assert node.post("/tills/1/close", json={"day": day, "cashCounted": 900}).ok


SYSTEMS = {
    "cafeteria": System([
        ("POST", "/shops", {"timeZone": "UTC", "currency": "KRW"}),
        ("POST", "/products", {"productName": "coffee", "price": 500}),
        ("POST", "/orders", {"phoneNumber": "01012345678", "productName": "coffee", "qty": 2, "amt": 1000}),
    ], then=a_day_in_a_cafe,
       # Rules about the menu, the order's amount and lines, and valid phone numbers, time zones and currencies.
       rules=["postOrders", "postShops", "postProducts", "patchProductsById", "postOrdersByIdPay", "postOrdersByIdAmend", "postOrdersByIdRefund"],
       changes=[("PATCH", "/drinks/1", {"status": "Receipted"}), ("PATCH", "/drinks/1", {"status": "Made"}),
                ("PATCH", "/drinks/2", {"status": "Receipted"}), ("PATCH", "/products/1", {"position": 3})]),
    "rewards": System([
        ("POST", "/missions", {"customerId": 11, "status": "Achieved"}),
        ("PATCH", "/wallets/1", {"status": "Exchanged"}),
        ("POST", "/missions", {"customerId": 12}),
    ], changes=[("PATCH", "/wallets/2", {"status": "Exchanged"})]),
    "hotel": System([
        ("POST", "/rooms", {"price": 1500, "hostId": 2, "name": "Seaside"}),
        ("POST", "/books", {"roomId": 1, "price": 1500, "startDate": "2121-06-05", "endDate": "2121-06-08", "guestId": 3, "hostId": 2}),
    ], rules=["postBooks"]),  # the departure is after the arrival
    "breakfast": System([
        ("POST", "/customers", {"name": "Kim"}),
        ("POST", "/foodCatalogs", {"name": "egg", "stock": 100, "price": 1000}),
        ("POST", "/orders", {"qty": 1, "foodcaltalogid": 1, "customerid": 1}),
    ], rules=["postOrders", "postFoodCatalogs", "putFoodCatalogsById", "patchFoodCatalogsById"],  # a price has at most six decimals
       changes=[("PUT", "/customers/1", {"name": "Lee"}), ("PATCH", "/customers/1", {"age": 30}), ("PUT", "/foodCatalogs/1", {"price": 2000}),
                ("PATCH", "/foodCatalogs/1", {"stock": 50}), ("PATCH", "/deliveries/1", {"status": "Delivery Completed"})]),
    "preorder": System([
        ("POST", "/preReservations", {"userId": 1, "productId": 1, "productName": "espresso", "price": 4500}),
    ]),
}


class Sample:
    def __init__(self, node, takes_examples=False):
        """takes_examples: sets up no menu or café, so any order is accepted and any product is new. Some collections stay empty."""
        self.node = node
        for method, path, body in SYSTEMS[node.system].requests:
            wait_until(lambda: self._done(method, path, body), what=f"{method} {path}")
        self.document = node.get("/openapi.json").json()
        self.unused = unused_collections(node)
        self.collections = sorted(node.get("/profile").json()["_links"].keys() - {"self"} - self.unused)
        if takes_examples:
            assert "products" not in self.collections or node.delete("/products/1").ok
            return
        SYSTEMS[node.system].then(node)
        for name in self.collections:
            wait_until(lambda: self.rows(name), what=f"a row in /{name}")

    def _done(self, method, path, body):
        """A 404 means that another context has not created the resource yet."""
        answer = self.node.request(method, path, json=body)
        assert answer.ok or answer.status_code == 404, answer.text
        return answer.ok

    def rows(self, collection):
        return self.node.get(f"/{collection}").json()["_embedded"][collection]
