// All orders of one phone number, the newest first.

import { href } from "../../../web/core/router";
import { More } from "../../../web/parts/endless";
import { Me } from "../../../web/parts/me";
import { Empty, Shown } from "../../../web/parts/shown";
import { inShop } from "./in_shop";
import { OrderCard } from "./order_card";
import { useOrders } from "./orders";
import { say } from "./texts";

function Orders({ phone }: { phone: string }) {
  const live = useOrders(phone);
  return (
    <Shown of={live.newest} onRetry={live.reload}>
      {() =>
        live.rows.length === 0 ? (
          <>
            <Empty>{say("noOrders")}</Empty>
            <a class="button main" href={href("shop")}>
              {say("goToShop")}
            </a>
          </>
        ) : (
          <>
            <ul class="orders all">
              {live.rows.map(order => (
                <OrderCard key={order.id} order={order} live={live} />
              ))}
            </ul>
            <More of={live} />
          </>
        )
      }
    </Shown>
  );
}

export const MyOrders = inShop(() => (
  <>
    <h1>{say("myOrders")}</h1>
    <Me field="phoneNumber" label={say("ordersOf")} kind="phone">
      {phone => <Orders key={phone} phone={phone} />}
    </Me>
  </>
));
