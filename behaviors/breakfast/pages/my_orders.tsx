// A customer's orders with their status. An order can be canceled until it is delivered.

import { request } from "crema-web/core/node";
import { href } from "crema-web/core/router";
import type { WithId } from "crema-web/core/rows";
import { Sure } from "crema-web/parts/act";
import { Cards, useOwnRows } from "crema-web/parts/lists";
import { explained } from "crema-web/parts/notices";
import { type Step, stepsCanceled, stepsTo, Way } from "crema-web/parts/way";
import type { ComponentChildren } from "preact";
import { Customer, Membership } from "./customer";
import { FoodName, useFoods } from "./foods";
import type { components } from "./schema";
import { say } from "./texts";

type Order = components["schemas"]["myOrder"] & WithId;

const way = ["Ordered", "Delivery Start", "Delivery Completed"];

const isCanceled = ({ status }: Order) => status === "Cancelled-delivery";
const isDelivered = ({ status }: Order) => status === "Delivery Completed";

function stepsOf(order: Order): readonly Step[] {
  if (isCanceled(order)) return stepsCanceled(say("stepOrdered"), say("stepCanceled"));
  const labels = [say("stepOrdered"), say("stepOnTheWay"), say("stepDelivered")];
  return stepsTo(labels, Math.max(0, way.indexOf(order.status ?? "")));
}

function OrderCard({
  order,
  food,
  onCancel,
}: {
  order: Order;
  food: ComponentChildren;
  onCancel: () => Promise<void>;
}) {
  return (
    <>
      <h2>
        {food} × {order.qty}
      </h2>
      <Way steps={stepsOf(order)} />
      {!isCanceled(order) && !isDelivered(order) && (
        <Sure keep={say("keep")} question={say("cancelQuestion")} onAct={onCancel} done={say("canceled")}>
          {say("cancel")}
        </Sure>
      )}
    </>
  );
}

function OrdersOf({ customer }: { customer: string }) {
  const { data, problem } = useFoods()[0].value;
  const foods = problem ? (data ?? []) : data;
  const orders = useOwnRows<Order>(`/myOrders/search/findByCustomerid?customerid=${customer}`, {
    when: event => event.context === "order" || event.context === "delivery",
    underWay: order => (isCanceled(order) || isDelivered(order) ? undefined : `/orders/${order.id}`),
  });
  const cancel = async (order: Order) => {
    await explained(request("DELETE", `/orders/${order.id}`), { conflict: say("tooLate") });
    orders.put({ ...order, status: "Cancelled-delivery" });
  };
  return (
    <Cards of={orders} empty={say("noOrders")} next={<a href={href("catalogue")}>{say("toCatalogue")}</a>}>
      {order => (
        <OrderCard
          order={order}
          food={<FoodName id={order.foodcatlogid} orderId={order.id} foods={foods} />}
          onCancel={() => cancel(order)}
        />
      )}
    </Cards>
  );
}

export default function MyOrders() {
  return (
    <>
      <h1>{say("myOrders")}</h1>
      <Customer>
        {customer => (
          <>
            <OrdersOf customer={customer} />
            <Membership key={customer} customer={customer} />
          </>
        )}
      </Customer>
    </>
  );
}
