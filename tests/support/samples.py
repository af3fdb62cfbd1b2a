"""Sample data for every collection of each system, so that tools have real responses to check."""

from dataclasses import dataclass, field

from cafe import GUEST, create, open_cafe, sell, won
from crema import barrier, drink_of, unused_collections


SETTINGS = {"http.managementToken": "a-token-for-tools"}


@dataclass
class System:
    requests: list  # (method, path, body), in order; each must succeed
    settings: dict = field(default_factory=dict)
    rules: list = field(default_factory=list)  # operations with a rule that no schema can express, so a valid body may get 422
    changes: list = field(default_factory=list)  # (method, path, change): the whole resource is read and sent back
    unused_views: set = field(default_factory=set)  # that the settings leave without rows
    then: object = lambda node: None  # runs after `requests`, for steps that depend on responses


SYSTEMS = {
    "cafeteria": System([
        ("POST", "/orders", {"phoneNumber": "01012345678", "productName": "coffee", "qty": 2, "amt": 1000}),
    ], rules=["postOrders"],  # the phone number is valid
       changes=[("PATCH", "/drinks/1", {"status": "Receipted"}), ("PATCH", "/drinks/1", {"status": "Made"})]),
    "rewards": System([
        ("POST", "/missions", {"customerId": 11, "status": "Achieved"}),
        ("PATCH", "/wallets/1", {"status": "Exchanged"}),
        ("POST", "/missions", {"customerId": 12}),
    ], changes=[("PATCH", "/wallets/2", {"status": "Exchanged"})]),
    "hotel": System([
        ("POST", "/rooms", {"price": 1500, "hostId": 2, "name": "Seaside"}),
        ("POST", "/books", {"roomId": 1, "price": 1500, "startDate": "2121-06-05", "endDate": "2121-06-08", "guestId": 3, "hostId": 2}),
    ], rules=["postBooks", "patchBooksById"]),  # the departure is after the arrival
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


def a_day_in_the_cafe(node):
    coffees = open_cafe(node, taxRate=10)
    create(node, "/pictures", {"dataUrl": "data:image/png;base64,iVBORw0KGgo="})
    day = node.get(f"/orders/{sell(node, coffees, phoneNumber='01012345678')}").json()["day"]
    create(node, "/orders", coffees, GUEST)  # stays unpaid
    assert node.post(f"/orders/{drink_of(node, sell(node, coffees))}/void", json={"reason": "Wrong order"}).ok
    assert node.post("/tills/1/count", json={"cashCounted": won(900)}).ok
    assert node.post("/tills/1/close", json={"day": day, "cashCounted": won(900)}).ok


SYSTEMS_AND_CAFE = SYSTEMS | {"cafe": System(
    [], then=a_day_in_the_cafe, unused_views={"nonSales", "openItems", "testReceipts"},
    # Rules about the menu, the order's lines, the shop's currency, its past providers, and valid phone numbers and time zones.
    rules=["postOrders", "postShops", "postProducts", "patchProductsById", "postOrdersByIdPay", "postOrdersByIdAmend", "postOrdersByIdRefund",
           "postTillsByIdClose", "postTillsByIdCount", "postReconciliations"],
    changes=[("PATCH", "/drinks/1", {"status": "Receipted"}), ("PATCH", "/products/1", {"position": 3})])}


class Sample:
    def __init__(self, node):
        self.node = node
        system = SYSTEMS_AND_CAFE[node.system]
        for method, path, body in system.requests:
            answer = node.request(method, path, json=body)
            assert answer.ok, answer.text
            barrier(node)
        system.then(node)
        barrier(node)
        self.unused = unused_collections(node) | system.unused_views
        self.document = node.get("/openapi.json").json()
        self.collections = sorted(node.get("/profile").json()["_links"].keys() - {"self"} - self.unused)
        for name in self.collections:
            assert self.rows(name), f"/{name} has no row"

    def rows(self, collection):
        return self.node.get(f"/{collection}").json()["_embedded"][collection]
