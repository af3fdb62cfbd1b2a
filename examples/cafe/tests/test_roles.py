"""What each role may read and change."""

import pytest

from cafe import GUEST, SHOP, basket, create, open_cafe, sell, won
from crema import drink_of
from people import People

SYSTEM = "cafe"
PHONE = "01011111111"
PICTURE = {"dataUrl": "data:image/png;base64,iVBORw0KGgo="}
MENU = {"shops", "products", "pictures"}


@pytest.fixture
def roles(make_node, tmp_path):
    """A node that has sold to the customer, and the headers of each role."""
    people = People(tmp_path)
    node = make_node({**people.settings, "http.managementToken": "operator"})
    headers = {role: {"Authorization": "Bearer " + people.token(role, phoneNumber=PHONE)} for role in ("customer", "display", "barista", "manager")}
    node.session.headers.update(headers["manager"])
    drink_of(node, sell(node, open_cafe(node), phoneNumber=PHONE))
    create(node, "/pictures", PICTURE)
    return node, {"guest": {**GUEST, "Authorization": None}, **headers}


def test_each_role_lists_only_what_it_needs(roles):
    node, headers = roles
    everything = node.get("/profile").json()["_links"].keys() - {"self"} | {"dailySales/search/sum"}
    listed = {role: {name for name in everything if node.get(f"/{name}", headers=own).ok} for role, own in headers.items()}
    assert listed == {"guest": MENU, "customer": MENU, "display": {"shops", "pickups"},
                      "barista": MENU | {"orders", "drinks", "pickups", "receipts", "testReceipts"}, "manager": everything}


def test_staff_take_money_and_only_managers_give_it_back_or_set_prices(roles):
    node, headers = roles
    of_staff = [("POST", "/orders/1/pay", {"paymentMethod": "Cash", "amt": won(1000)}), ("POST", "/orders/1/amend", basket()), ("POST", "/drinks/1/reopen", {}),
                ("PATCH", "/drinks/1", {"status": "Receipted"}), ("POST", "/orders/1/void", {"reason": "Wrong order"}), ("POST", "/products/1/availability", {"soldOut": True})]
    of_managers = [("POST", "/orders/1/refund", {"reason": "cold"}), ("POST", "/tills/1/count", {"cashCounted": won(0)}),
                   ("POST", "/tills/1/correct-day", {"day": "2021-02-25", "reason": "clock"}),
                   ("POST", "/tills/1/close", {"day": node.get("/tills/1").json()["day"], "cashCounted": won(0)}),
                   ("POST", "/shops", SHOP), ("POST", "/products", {"productName": "tea", "price": won(1)}), ("PATCH", "/products/1", {"price": won(0)}),
                   ("DELETE", "/products/1", None), ("POST", "/pictures", PICTURE), ("DELETE", "/pictures/1", None)]
    allowed = {"barista": of_staff, "manager": of_staff + of_managers}
    for role, own in headers.items():
        for method, path, body in of_staff + of_managers:
            expected = (200, 201, 204, 409) if (method, path, body) in allowed.get(role, []) else (403, 404)
            assert node.request(method, path, json=body, headers=own).status_code in expected, (role, method, path)
