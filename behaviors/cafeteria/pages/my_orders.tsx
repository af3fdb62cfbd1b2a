// All orders of one phone number, the newest first.

import { href } from "crema-web/core/router";
import { List } from "crema-web/parts/lists";
import { Me } from "crema-web/parts/me";
import { Empty } from "crema-web/parts/shown";
import { OrderCard, useOrders } from "./orders";
import { say } from "./texts";

function Orders({ phone }: { phone: string }) {
  const live = useOrders(phone);
  const empty = (
    <>
      <Empty>{say("noOrders")}</Empty>
      <a class="button main" href={href("shop")}>
        {say("goToShop")}
      </a>
    </>
  );
  return (
    <List of={live} empty={empty}>
      <ul class="orders all">
        {live.rows.map(order => (
          <OrderCard key={order.id} order={order} live={live} />
        ))}
      </ul>
    </List>
  );
}

export default function MyOrders() {
  return (
    <>
      <h1>{say("myOrders")}</h1>
      <Me field="phoneNumber" label={say("ordersOf")} kind="tel">
        {phone => <Orders key={phone} phone={phone} />}
      </Me>
    </>
  );
}
