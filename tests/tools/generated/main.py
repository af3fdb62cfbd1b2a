"""main.py URL PHONE: places, lists and cancels orders with a client from openapi-generator. Prints the canceled orders' ids."""

import sys

import crema

url, phone = sys.argv[1:]
orders = crema.OrdersApi(crema.ApiClient(crema.Configuration(host=url)))
amt = 2**31
order = crema.PlaceOrder(phone_number=phone, product_name="coffee", qty=2, amt=amt)
orders.post_orders(order, idempotency_key="python-" + phone)

for o in orders.get_orders(size=1000).embedded.orders:
    if (o.phone_number, o.amt) != (phone, amt):
        continue
    order_id = int(o.links["self"].href.rsplit("/", 1)[1])
    if orders.patch_orders_by_id(order_id, crema.CancelOrder(status="OrderCanceled")).status == "OrderCanceled":
        print(order_id)
