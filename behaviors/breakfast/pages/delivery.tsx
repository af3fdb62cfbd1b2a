// The riders' board: deliveries that are waiting, in transit, or completed since the page was opened.

import { eventsOf, useEvents, useLoaded } from "crema-web/core/live";
import { rowsOf, type WithId } from "crema-web/core/rows";
import { hasRole } from "crema-web/core/session";
import { TitleWithBell } from "crema-web/parts/bell";
import { Board, type Column, useBoardRows } from "crema-web/parts/board";
import { useState } from "preact/hooks";
import { useFoodNames } from "./foods";
import type { components } from "./schema";
import { say } from "./texts";

type Delivery = Pick<components["schemas"]["delivery"], "status"> & WithId;
type Order = components["schemas"]["myOrder"] & WithId;

const NEWEST_ORDERS = 200; // loaded in one request; older orders with an open delivery are loaded individually
const ARRIVED_MAX = 20;

const open: readonly Delivery["status"][] = ["Ordered", "Delivery Start"];

interface ContentProps {
  readonly id: number;
  readonly newest: readonly Order[] | undefined;
  readonly foodName: (id: number) => string;
}

/** An order's contents, for roles that may read them. Riders see only the ids. */
function Content({ id, newest, foodName }: ContentProps) {
  const known = newest?.find(({ orderid }) => orderid === id);
  const isOlder = newest !== undefined && !known && id < (newest.at(-1)?.orderid ?? 0);
  const [alone] = useLoaded<Order>(isOlder ? `/myOrders/${id}` : undefined, { isConstant: true }); // food and quantity never change
  const order = known ?? alone.value.data;
  return <small>{order && `${foodName(order.foodcatlogid)} × ${order.qty}`}</small>;
}

function useNewestOrders(): readonly Order[] | undefined {
  const mayKnow = hasRole("manager");
  const [orders] = useLoaded<unknown>(mayKnow ? `/myOrders?sort=created,desc&size=${NEWEST_ORDERS}` : undefined, {
    after: { when: event => event.eventType === "Ordered" },
  });
  return orders.value.data === undefined ? undefined : rowsOf<Order>(orders.value.data);
}

function useArrived(): readonly Delivery[] {
  const [arrived, setArrived] = useState<readonly Delivery[]>([]);
  useEvents(eventsOf("delivery"), ({ events }) => {
    const more = events.filter(({ eventType }) => eventType === "Delivered").map(({ id }) => id);
    if (more.length === 0) return;
    const rows = more.map(id => ({ id, status: "Delivery Completed" as const })).reverse();
    setArrived(now => [...rows, ...now.filter(({ id }) => !more.includes(id))].slice(0, ARRIVED_MAX));
  });
  return arrived;
}

export default function Delivery() {
  const deliveries = useBoardRows<Delivery>("deliveries", "delivery", open);
  const newest = useNewestOrders();
  const foodName = useFoodNames();
  const arrived = useArrived();
  const { moveTo } = deliveries;
  const columns: readonly Column<Delivery>[] = [
    {
      title: say("toSend"),
      ...deliveries.in("Ordered"),
      empty: say("nothingToSend"),
      move: { word: say("send"), act: moveTo("Delivery Start"), done: say("sent") },
    },
    {
      title: say("onTheWay"),
      ...deliveries.in("Delivery Start"),
      empty: say("nothingOnTheWay"),
      move: { word: say("arrived"), act: moveTo("Delivery Completed"), done: say("delivered") },
      back: { word: say("putBack"), act: moveTo("Ordered") },
    },
    { title: say("delivered"), rows: arrived, total: arrived.length, empty: say("nothingDelivered") },
  ];
  return (
    <>
      <TitleWithBell title={say("delivery")} context="delivery" ordered="DeliveryOrdered" canceled="DeliveryCanceled" />
      <Board label={say("delivery")} of={deliveries} columns={columns}>
        {({ id }) => (
          <>
            <strong>{say("orderNumber", { id })}</strong>
            <Content id={id} newest={newest} foodName={foodName} />
          </>
        )}
      </Board>
    </>
  );
}
