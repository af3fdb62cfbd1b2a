// A guest's orders, each as a link to its page.

import { href } from "crema-web/core/router";
import { isUnderWay, type Order, type OrderLink, pageOf, useOrder } from "./guest_orders";
import { say } from "./guest_texts";
import { money } from "./in_shop";
import "./order.css";

export function OrderEntry({ link, order }: { link: OrderLink; order: Order | undefined }) {
  return (
    <li>
      <a href={href(pageOf(link))}>
        {order?.pickupNumber && (
          <b>
            <span class="unseen">{say("pickupNumber")} </span>
            {order.pickupNumber}
          </b>
        )}
        <span>
          <strong>{order ? say(order.status) : say("orderOf", { id: link.id })}</strong>
          {order && (
            <small>
              {order.productName} · <span class="amount">{money(order.amt)}</span>
            </small>
          )}
        </span>
      </a>
    </li>
  );
}

function Item({ link, onlyUnderWay }: { link: OrderLink; onlyUnderWay: boolean }) {
  const { data: order } = useOrder(link, false)[0].value;
  return onlyUnderWay && !(order && isUnderWay(order)) ? null : <OrderEntry link={link} order={order} />;
}

export function OrderLinks({ of, onlyUnderWay = false }: { of: readonly OrderLink[]; onlyUnderWay?: boolean }) {
  return (
    <ul class="order-links">
      {of.map(link => (
        <Item key={link.id} link={link} onlyUnderWay={onlyUnderWay} />
      ))}
    </ul>
  );
}
