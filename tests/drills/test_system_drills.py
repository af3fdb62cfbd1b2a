"""Which contexts a cancellation needs, in the systems whose flow tests do not show it. `crema drill` has the other drills of spec/."""

from crema import barrier, id_of


def create(node, collection, **fields):
    answer = node.post(f"/{collection}", json=fields)
    assert answer.status_code == 201, answer.text
    return id_of(answer.headers["Location"])


def test_a_breakfast_is_canceled_without_pay_and_catalogue_but_not_without_the_delivery(make_node):
    node = make_node(system="breakfast")
    create(node, "customers", name="Kim")
    create(node, "foodCatalogs", name="egg", stock=100, price=1000)
    order_id = create(node, "orders", qty=5, foodcaltalogid=1, customerid=1)

    def state():
        barrier(node, may_be_blocked=True)
        order, pay, catalog = (node.get(path).json() for path in (f"/orders/{order_id}", f"/pays/{order_id}", "/foodCatalogs/1"))
        return order["status"], pay["status"], catalog["stock"]

    assert state() == ("Delivery Start", "Paid", 95)
    node.context("delivery").stop()
    assert node.delete(f"/orders/{order_id}").status_code == 503
    node.context("delivery").start()
    assert state() == ("Delivery Start", "Paid", 95)

    later = [node.context(name) for name in ("pay", "foodCatalog", "customer")]
    for context in later:
        context.stop()
    assert node.delete(f"/orders/{order_id}").status_code == 204
    assert state() == ("Cancelled-delivery", "Paid", 95)
    for context in later:
        context.start()
    assert state() == ("Cancelled-delivery", "Order Canceled-payment", 100)


def test_a_booking_is_canceled_without_pay(make_node):
    node = make_node(system="hotel")
    booking_id = create(node, "books", roomId=1, price=1000, hostId=10, guestId=10, startDate=20200101, endDate=20200103)

    def state():
        barrier(node, may_be_blocked=True)
        return tuple(node.get(f"/{collection}/{booking_id}").json()["status"] for collection in ("books", "payments"))

    node.context("pay").stop()
    assert node.delete(f"/books/{booking_id}").status_code == 204
    assert state() == ("BookCanceled", "PayApproved")
    node.context("pay").start()
    assert state() == ("BookCanceled", 404)  # a canceled payment is archived
