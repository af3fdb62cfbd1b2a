// The orders that were placed in this browser. Each has a random key of its own, so the link to one order opens no other.

import { useLoaded } from "crema-web/core/live";
import { read, request } from "crema-web/core/node";
import { newKey, PENDING_REQUEST_TTL_MS } from "crema-web/core/pending_requests";
import { isMissingRow } from "crema-web/core/problem";
import { type WithId, withId } from "crema-web/core/rows";
import { useState } from "preact/hooks";
import { asGuest } from "./as_guest";
import type { components } from "./schema";

export type Order = components["schemas"]["mypage"] & WithId;

export interface OrderLink {
  readonly id: number;
  /** If empty, the order is read as the signed-in user. */
  readonly key: string;
}

const REMEMBERED_MAX = 10;
const WAIT_S = 5; // for the provider's page; after that, the order's page offers it
export const READ_AGAIN_MS = 3000;

/** The newest first. */
export const recentOrders = (): readonly OrderLink[] => JSON.parse(localStorage.getItem("crema.orders") ?? "[]");

export function remember(link: OrderLink): void {
  const known = recentOrders();
  if (known.some(({ id, key }) => id === link.id && key === link.key)) return;
  const others = known.filter(({ id }) => id !== link.id);
  localStorage.setItem("crema.orders", JSON.stringify([link, ...others].slice(0, REMEMBERED_MAX)));
}

/** The key is in the fragment, which browsers send to no server. */
export const pageOf = ({ id, key }: OrderLink) => `order?id=${id}${key && `#${key}`}`;

const withKey = (key: string, path: string) => (key ? asGuest(key, path) : path);

/** An order that was sent and not answered. It is stored, because only the answer tells a guest its id. */
export interface Attempt {
  readonly body: object;
  readonly guestKey: string;
  readonly idempotencyKey: string;
  readonly since: number;
}

export function openAttempt(): Attempt | undefined {
  const attempt: Attempt | null = JSON.parse(sessionStorage.getItem("crema.attempt") ?? "null");
  return attempt && Date.now() - attempt.since < PENDING_REQUEST_TTL_MS ? attempt : undefined;
}

export function newAttempt(body: object): Attempt {
  return { body, guestKey: "phoneNumber" in body ? "" : newKey(), idempotencyKey: newKey(), since: Date.now() };
}

/** Places an order idempotently. An order with a phone number belongs to the signed-in customer. */
export async function placeOrder(attempt: Attempt): Promise<{ link: OrderLink; paymentUrl: Order["paymentUrl"] }> {
  sessionStorage.setItem("crema.attempt", JSON.stringify(attempt));
  try {
    const options = { body: attempt.body, waitS: WAIT_S, key: attempt.idempotencyKey };
    const { id, paymentUrl } = withId(await request<Order>("POST", withKey(attempt.guestKey, "/orders"), options));
    const link = { id, key: attempt.guestKey };
    remember(link);
    return { link, paymentUrl };
  } finally {
    sessionStorage.removeItem("crema.attempt");
  }
}

export const cancelOrder = ({ id, key }: OrderLink) =>
  request("PATCH", withKey(key, `/orders/${id}`), { body: { status: "OrderCanceled" } });

export const isUnderWay = ({ status }: Order) => ["AwaitingPayment", "Ordered", "Receipted", "Made"].includes(status);

/** An order, kept current. `follows`: false in lists, where a stream for each order would use up the browser's connections. */
export function useOrder({ id, key }: OrderLink, follows: boolean) {
  const [isInView, setInView] = useState(false);
  const [isOpen, setOpen] = useState(false);
  const path = withKey(key, `/mypages/${id}`);
  const readOrder = async (_: string, end: AbortSignal) => {
    // The view has its row a moment after the order was placed.
    const row = await read<Order>(path, end).catch(why => (isMissingRow(why) ? undefined : Promise.reject(why)));
    const order = { ...(row ?? (await read<Order>(withKey(key, `/orders/${id}`), end))), id };
    setInView(row !== undefined);
    setOpen(isUnderWay(order));
    return order;
  };
  const updates =
    follows && isInView ? { after: { stream: `${path}/events` } } : { everyMs: isOpen ? READ_AGAIN_MS : 0 };
  return useLoaded<Order>(path, { read: readOrder, ...updates });
}
