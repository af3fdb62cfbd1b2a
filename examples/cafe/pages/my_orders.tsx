// All orders of a signed-in customer, the newest first.

import { own } from "crema-web/core/session";
import { List, useRows } from "crema-web/parts/lists";
import { Empty, Redirect } from "crema-web/parts/shown";
import { type Order, READ_AGAIN_MS } from "./guest_orders";
import { inShop } from "./in_shop";
import { OrderEntry } from "./order_links";
import { say } from "./texts";

function Orders({ phoneNumber }: { phoneNumber: string }) {
  const path = `/mypages/search/findByPhoneNumber?${new URLSearchParams({ phoneNumber })}`;
  const orders = useRows<Order>(path, { everyMs: READ_AGAIN_MS });
  return (
    <div class="order-page">
      <h1>{say("myOrders")}</h1>
      <List of={orders} empty={<Empty>{say("noOrders")}</Empty>}>
        <ul class="order-links">
          {orders.rows.map(order => (
            <OrderEntry key={order.id} link={{ id: order.id, key: "" }} order={order} />
          ))}
        </ul>
      </List>
    </div>
  );
}

export default inShop(() =>
  own("phoneNumber") ? <Orders phoneNumber={own("phoneNumber")} /> : <Redirect to="order" />,
);
