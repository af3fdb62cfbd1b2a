// The orders of one phone number as they live, and what became of cancels that were asked for on this page.

import { useState } from "preact/hooks";
import type { NodeEvent } from "../../../web/core/events";
import { useEvents } from "../../../web/core/live";
import { request } from "../../../web/core/node";
import { hasRole } from "../../../web/core/session";
import type { Rows } from "../../../web/parts/endless";
import type { Numbered } from "../../../web/parts/numbered";
import { useOwnRows } from "../../../web/parts/own_rows";
import type { components } from "./schema";

export type Order = Pick<components["schemas"]["mypage"], "productName" | "qty" | "amt" | "status"> & Numbered;

/** A cancel is accepted at once, and taken back where the drink was started already. */
export const isRefused = ({ id, status }: Order, canceled: ReadonlySet<number>) =>
  canceled.has(id) && ["Receipted", "Made", "HandedOver"].includes(status);

export interface LiveOrders extends Rows<Order> {
  /** The numbers of those for which this page asked it. */
  readonly canceled: ReadonlySet<number>;
  readonly cancel: (order: Order) => Promise<void>;
  /** What became of the cancel was seen. */
  readonly forget: (id: number) => void;
}

const lastDigits = (phone: unknown) => String(phone).normalize("NFKC").replace(/\D/g, "").slice(-6);

/** However the reader has spelled the number. */
export const mayBeOf = (event: NodeEvent, phone: string) => lastDigits(event.phoneNumber) === lastDigits(phone);

/** `phone` empty: none. */
export function useOrders(phone: string): LiveOrders {
  const [canceled, setCanceled] = useState<ReadonlySet<number>>(new Set());
  const path = phone ? `/mypages/search/findByPhoneNumber?phoneNumber=${encodeURIComponent(phone)}` : undefined;
  const all = useOwnRows<Order>(path, {
    when: event => mayBeOf(event, phone),
    // What a customer may follow is his drink: it tells all that comes after the order.
    underWay: ({ id, status }) =>
      status === "Ordered" || status === "Receipted" || canceled.has(id) ? `/drinks/${id}` : undefined,
  });
  const forget = (id: number) => setCanceled(now => new Set([...now].filter(other => other !== id)));

  // A canceled drink is the end of it: then there is nothing more to wait for.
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
