"""oapi-codegen, Hey API with Zod, and openapi-python-client: a client generated from a whole document calls each of its operations.

Commands depend on business rules, so each program has a scenario in which all of them succeed. All other calls come from the document.
"""

import datetime
import http.server
import runpy
import secrets
import threading

import pytest

from cafe import GUEST, SHOP, WAIT, basket, create, won
from crema import BINARY, REPOSITORY, SETTABLE_CLOCK, barrier, drink_of, set_clock
from devices import DEVICES, owner_link
from generated_client import GeneratedClient, hey_api, oapi_codegen, openapi_python_client
from paying_shop import PayingShop, quick
from tools import resolved

with_each_generator = pytest.mark.parametrize("generate", [oapi_codegen, hey_api, openapi_python_client])
KEYS = {"shops": "shop", "guestQuotas": "guests", "reconciliations": "reconciliation", "paymentAccounts": "account"}


def example(document, schema):
    schema = resolved(document, schema)
    if listed := schema.get("examples") or schema.get("enum"):
        return listed[0]
    if schema.get("type", "object") == "object":
        return {name: example(document, schema["properties"][name]) for name in schema.get("required", [])}
    if schema["type"] == "array":
        return [example(document, schema["items"])]
    text = {"date": "2021-02-25", "date-time": "2021-02-25T04:28:24Z"}.get(schema.get("format"), "1")
    return {"string": text, "integer": 1, "number": 1, "boolean": False}[schema["type"]]


def example_request(client, operation, row):
    """The body and the required parameters. A parameter that is a field of `row` has its value, so that finders find something."""
    body = next((example(client.document, media["schema"]) for media in operation.get("requestBody", {}).get("content", {}).values()), None)
    parameters = {}
    for p in filter(lambda p: p["required"], operation["parameters"]):
        value = row.get(p["name"])
        is_usable = isinstance(value, (str, int)) and value in p["schema"].get("enum", [value])
        parameters[p["name"]] = value if is_usable else example(client.document, p["schema"])
    return body, parameters


def first_row(client, collection, has=lambda row: True):
    barrier(client.node)
    first, *_ = filter(has, client.done(client.document["paths"][f"/{collection}"]["get"]["operationId"])["_embedded"][collection])
    return first


def call_the_rest(client, directory, empty=frozenset()):
    rows = {name: first_row(client, name) for name in client.done("getProfile")["_links"].keys() - {"self"} - empty}
    client.done("getActuatorTracesById", id=client.done("getActuatorTraces")["spans"][-1]["traceId"])
    client.done("postActuatorBackup", {"directory": str(directory / "backup")})
    context = client.done("getActuatorContexts")[0]["name"]
    fault = client.done("postActuatorFaults", {"target": context, "kind": "throw", "count": 1})
    for name in ("getActuatorFaultsById", "deleteActuatorFaultsById"):
        client.done(name, id=fault["id"])
    for name in ("postActuatorContextsByNameStop", "postActuatorContextsByNameStart"):
        client.done(name, {}, name=context)

    # Reads come first: the other operations may end the session, or make the node unhealthy.
    for name, operation in sorted(client.operations.items(), key=lambda o: (o[0] == "getMakeZombie", o[1]["method"] in ("post", "delete"))):
        if name in client.statuses:
            continue
        row = rows.get(operation["tags"][0], {})
        body, parameters = example_request(client, operation, {"key": KEYS.get(operation["tags"][0])} | row)
        parsed = client.call(name, body, **parameters)
        # This node has no cluster, dead letter or token issuer, and webhooks need a signature. Such calls get a documented error.
        may_be_rejected = not row and (operation["method"] != "get" or operation["tags"][0] == "webhooks" or "404" in operation["responses"])
        assert client.statuses[name] < (500 if may_be_rejected else 300), (name, parsed)
    assert client.call("getActuatorHealthLiveness") == {"status": "DOWN"}


def sell_at_the_counter(client):
    now = datetime.datetime.now(datetime.UTC)
    client.done("postShops", SHOP | {"timeZone": "UTC", "dayEndsAt": "12:00" if now.hour == 23 else "00:00"})  # not during this test
    for name in ("coffee", "tea"):
        product = client.done("postProducts", {"productName": name, "price": won(500)})
        picture = client.done("postPictures", {"dataUrl": "data:image/png;base64,iVBORw0KGgo="})
    client.done("deleteProductsById", id=product["id"])
    client.done("deletePicturesById", id=picture["id"])
    assert client.done("patchProductsById", {"position": 3}, id=1)["productName"] == "coffee"
    client.done("postProductsByIdAvailability", {"soldOut": False}, id=1)

    unpaid, paid = (create(client.node, "/orders", basket(paymentMethod="Counter"), GUEST | {"Cookie": None}) for _ in range(2))
    client.done("postOrdersByIdAmend", basket(qty=3), id=unpaid)
    client.done("patchOrdersById", {"status": "OrderCanceled"}, id=unpaid)
    client.done("postOrdersByIdPay", {"paymentMethod": "Cash", "amt": won(1000)}, id=paid, **WAIT)
    drink = first_row(client, "drinks")["id"]
    for status in ("Receipted", "Made"):
        assert client.done("patchDrinksById", {"status": status}, id=drink)["status"] == status
    client.done("postDrinksByIdReopen", {}, id=drink)
    client.done("patchDrinksById", {"status": "Made"}, id=drink)
    first_row(client, "orders", lambda order: "refund" in order["_links"])
    client.done("postOrdersByIdRefund", {"reason": "Spilled", "lines": [{"line": 0, "qty": 1}]}, id=paid)

    sold = client.done("postOrders", basket(paymentMethod="Cash", phoneNumber="01012345678"), **WAIT)
    drink_of(client.node, sold["id"])
    client.done("postOrdersByIdVoid", {"reason": "Wrong order"}, id=sold["id"])
    since_then = {"createTime[gte]": sold["createTime"].replace("+00:00", "Z")}
    assert [order["id"] for order in client.done("getOrders", **since_then)["_embedded"]["orders"]] == [sold["id"]]
    client.done("postTillsByIdCount", {"cashCounted": won(500)}, id=1)
    client.done("postTillsByIdClose", {"day": sold["day"], "cashCounted": won(500)}, id=1)
    set_clock(client.node, now + datetime.timedelta(days=2))
    client.done("postOrders", basket(paymentMethod="Cash"), **WAIT)
    client.node.kill9()  # ends the wrong clock
    client.node.start()
    client.done("postTillsByIdCorrectDay", {"day": sold["day"], "reason": "The clock was wrong"}, id=1)


def sell_online(client, shop):
    order = client.done("postOrders", basket(paymentMethod="Provider"), **WAIT)
    shop.sandbox.pay(order["paymentUrl"])
    shop.expect(f"/orders/{order['id']}", status="Ordered")
    client.done("postCheckoutsByIdRefund", {"amount": 100}, id=order["id"], **WAIT)
    shop.refund_in_dashboard(order["id"], 200)
    shop.sandbox.post("/sandbox/payouts", json={"provider": "stripe", "missing": 50})
    client.done("postReconciliations", {}, **WAIT)
    shop.barrier()
    for collection, name in (("checkouts", "postCheckoutsByIdResolve"), ("accountMovements", "postAccountMovementsByIdResolve")):
        item = first_row(client, "openItems", lambda item: item["collection"] == collection)
        client.done(name, {"kind": item["kind"], "amount": item["amount"], "resolution": item["resolutions"][0]}, id=item["aggregateId"])
    shop.dispute(order["id"])  # stays open, so that /openItems has a row
    shop.barrier()
    first_row(client, "openItems", lambda item: item["kind"] == "Dispute")


@with_each_generator
def test_the_cafe(paying_node, sandbox, tmp_path, generate):
    node = paying_node("stripe", SETTABLE_CLOCK | DEVICES | quick("stripe"))
    from_page = {"Crema-Page": "1"}
    cookie = node.post("/session", json={"link": owner_link(node).split("#")[1]}, headers=from_page).headers["Set-Cookie"].split(";")[0]
    with GeneratedClient(generate, node, tmp_path / "client") as client:
        owner, key = from_page | {"Cookie": cookie}, secrets.token_hex(16)
        node.session.headers.update(owner)
        client.credentials = owner
        tablet = client.done("postDevices", {"name": "Tablet", "role": "barista", "key": key})["id"]
        client.credentials = {}
        assert client.done("postSession", {"link": f"{tablet}.{key}"}, **from_page)["roles"] == ["barista"]
        client.credentials = owner
        client.done("deleteDevicesById", id=tablet)
        client.done("postPaymentAccounts", {})
        sell_at_the_counter(client)
        sell_online(client, PayingShop(node, sandbox))
        create(node, "/orders", basket(paymentMethod="Counter"), GUEST | {"Cookie": None})  # stays unpaid, so that /guestQuotas has a row
        call_the_rest(client, tmp_path, empty={"nonSales"})  # only real money has them
        client.done("postActuatorErasures", {"subjects": ["phoneNumber=01012345678"]})


@pytest.fixture
def gateway_url():
    handler = runpy.run_path(str(REPOSITORY / "examples/subscriptions/tests/gateway.py"))["Gateway"]
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}"
        server.shutdown()


@with_each_generator
def test_the_subscriptions(make_node, gateway_url, tmp_path, generate):
    secret = tmp_path / "secret"
    secret.write_text(secrets.token_hex(16))
    secret.chmod(0o600)
    settings = SETTABLE_CLOCK | {"gateway.url": gateway_url, "gateway.webhookSecretFile": secret}
    node = make_node(settings, system="subscriptions", binary=BINARY.with_name("subscriptions"))
    with GeneratedClient(generate, node, tmp_path / "client") as client:
        plan = client.done("postPlans", {"name": "Monthly", "price": {"amount": 1800, "currency": "EUR"}})["id"]
        for email in ("ann@example.com", "declined@example.com"):
            subscription = client.done("postSubscriptions", {"email": email, "planId": plan})["id"]
        unpaid = first_row(client, "invoices", lambda invoice: "retry" in invoice["_links"])
        assert client.done("postInvoicesByIdRetry", {}, id=unpaid["id"])["subscriptionId"] == subscription
        for action, status in (("Pause", "Paused"), ("Resume", "Active"), ("Cancel", "Canceled")):
            assert client.done(f"postSubscriptionsById{action}", {}, id=subscription)["status"] == status
        call_the_rest(client, tmp_path)
