// The riders' board: deliveries that are waiting, in transit, or completed since the page was opened.

import { eventsOf, useEvents, useLoaded } from "crema-web/core/live";
import { rowsOf, type WithId } from "crema-web/core/rows";
import { TitleWithBell } from "crema-web/parts/bell";
import { Board, type Column, useBoardRows } from "crema-web/parts/board";
import { useState } from "preact/hooks";
import type { DeliveryNote } from "./foods";
import type { components } from "./schema";
import { say } from "./texts";
import "./breakfast.css";

type Delivery = Pick<components["schemas"]["delivery"], "status"> & WithId;

const NEWEST_NOTES = 200; // loaded in one request; the notes of older open deliveries are loaded individually
const ARRIVED_MAX = 20;

const open: readonly Delivery["status"][] = ["Ordered", "Delivery Start"];

/** What is delivered, and where. */
function Content({ id, status, newest }: Delivery & { newest: readonly DeliveryNote[] | undefined }) {
  const known = newest?.find(({ orderid }) => orderid === id);
  const isOlder = newest?.length === NEWEST_NOTES && !known;
  const [alone] = useLoaded<DeliveryNote>(isOlder ? `/deliveryNotes/${id}` : undefined, { isConstant: true });
  const note = known ?? alone.value.data;
  if (!note) return null;
  return (
    <>
      <small>
        {note.foodName ?? say("food", { id: note.foodcatlogid })} × {note.qty}
      </small>
      {status !== "Delivery Completed" && <span class="address">{note.address || say("noAddress")}</span>}
    </>
  );
}

function useNewestNotes(): readonly DeliveryNote[] | undefined {
  const [notes] = useLoaded<unknown>(`/deliveryNotes?sort=created,desc&size=${NEWEST_NOTES}`, {
    after: { stream: eventsOf("delivery"), when: event => event.eventType === "DeliveryOrdered" },
  });
  return notes.value.data === undefined ? undefined : rowsOf<DeliveryNote>(notes.value.data);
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
  const newest = useNewestNotes();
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
        {({ id, status }) => (
          <>
            <strong>{say("orderNumber", { id })}</strong>
            <Content id={id} status={status} newest={newest} />
          </>
        )}
      </Board>
    </>
  );
}
