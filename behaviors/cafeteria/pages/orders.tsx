// The live orders of one phone number, and the results of cancellations requested on this page.

import type { NodeEvent } from "crema-web/core/events";
import { money } from "crema-web/core/format";
import { useEvents } from "crema-web/core/live";
import { request } from "crema-web/core/node";
import type { WithId } from "crema-web/core/rows";
import { hasRole } from "crema-web/core/session";
import { Act } from "crema-web/parts/act";
import { type Rows, useOwnRows } from "crema-web/parts/lists";
import { type Step, stepsCanceled, Way } from "crema-web/parts/way";
import { useState } from "preact/hooks";
import { Cup, nameOf } from "./menu";
import type { components } from "./schema";
import { say } from "./texts";
import "./orders.css";

export type Order = Pick<components["schemas"]["mypage"], "productName" | "qty" | "amt" | "status"> & WithId;

/** A cancel is accepted immediately, and reverted if the drink was already started. */
export const isRejected = ({ id, status }: Order, canceled: ReadonlySet<number>) =>
  canceled.has(id) && ["Receipted", "Made"].includes(status);

export interface LiveOrders extends Rows<Order> {
  /** The orders that this page asked to cancel. */
  readonly canceled: ReadonlySet<number>;
  readonly cancel: (order: Order) => Promise<void>;
  /** Call it once the user has seen the cancel's result. */
  readonly forget: (id: number) => void;
}

export const phoneField = (value: string) =>
  ({ name: "phoneNumber", label: say("phone"), kind: "tel", required: true, maxLength: 32, value }) as const;

const lastDigits = (phone: unknown) => String(phone).normalize("NFKC").replace(/\D/g, "").slice(-6);

/** Matches any spelling of the phone number. */
export const mayBeOf = (event: NodeEvent, phone: string) => lastDigits(event.phoneNumber) === lastDigits(phone);

/** An empty `phone` gives no orders. */
export function useOrders(phone: string): LiveOrders {
  const [canceled, setCanceled] = useState<ReadonlySet<number>>(new Set());
  const path = phone ? `/mypages/search/findByPhoneNumber?phoneNumber=${encodeURIComponent(phone)}` : undefined;
  const all = useOwnRows<Order>(path, {
    when: event => mayBeOf(event, phone),
    // A customer follows the drink, whose events cover all steps after the order.
    underWay: ({ id, status }) =>
      status === "Ordered" || status === "Receipted" || canceled.has(id) ? `/drinks/${id}` : undefined,
  });
  const forget = (id: number) => setCanceled(now => new Set([...now].filter(other => other !== id)));

  // A canceled drink completes the cancellation.
  const [waitsFor] = canceled;
  useEvents(waitsFor === undefined || hasRole("manager") ? undefined : `/drinks/${waitsFor}/events`, ({ events }) => {
    if (waitsFor !== undefined && events.some(({ eventType }) => eventType === "DrinkCanceled")) forget(waitsFor);
  });

  const cancel = async (order: Order) => {
    await request("PATCH", `/orders/${order.id}`, { body: { status: "OrderCanceled" } });
    setCanceled(now => new Set([...now, order.id]));
    all.put({ ...order, status: "OrderCanceled" });
  };
  return { ...all, canceled, cancel, forget };
}

/** The progress steps of a drink. A canceled drink has fewer. */
function stepsOf(status: Order["status"]): readonly Step[] {
  const ordered = say("stepOrdered");
  if (status === "OrderCanceled") return stepsCanceled(ordered, say("stepCanceled"));
  const reached = ["Ordered", "Receipted", "Made"].indexOf(status);
  const stateOf = (i: number) => (i < reached || status === "Made" ? "done" : i === reached ? "now" : "next");
  return [ordered, say("stepReceipted"), say("stepMade")].map((label, i) => ({ label, state: stateOf(i) }));
}

function News({ status, rejected }: { status: Order["status"]; rejected: boolean }) {
  if (rejected) return <p class="busy">{say("tooLate")}</p>;
  if (status === "OrderCanceled") return <p class="muted">{say("canceled")}</p>;
  return status === "Made" ? <p class="good">{say("takeIt")}</p> : null;
}

/** A customer's order, with its contents, progress and cancel button. */
export function OrderCard({ order, live }: { order: Order; live: LiveOrders }) {
  const { id, productName, qty, amt, status } = order;
  const rejected = isRejected(order, live.canceled);
  return (
    <li class="card order arrives">
      <div class="what">
        <Cup product={productName} />
        <div>
          <strong>
            {nameOf(productName)} ×&nbsp;{qty}
          </strong>
          <small>
            #{id} · {money(amt)}
          </small>
        </div>
        {status === "Ordered" && (
          <Act onAct={() => live.cancel(order)} title={say("cancelOrder", { id })}>
            {say("cancel")}
          </Act>
        )}
        {rejected && (
          <button type="button" onClick={() => live.forget(id)}>
            {say("understood")}
          </button>
        )}
      </div>
      <Way steps={stepsOf(status)} />
      <div aria-live="polite">
        <News status={status} rejected={rejected} />
      </div>
    </li>
  );
}
