// A cancellation is accepted at once, and decided later: it fails if the drink was already started. The order is then shown as before, so
// the browser remembers its cancellations until the customer has seen how they ended.

import { useLoaded } from "crema-web/core/live";
import { asProblem, request } from "crema-web/core/node";
import { stored } from "crema-web/core/stored";
import { useEffect } from "preact/hooks";
import type { components } from "./schema";

type Row = components["schemas"]["mypage"];
type Payment = components["schemas"]["payment"];
export type Canceled = Pick<Row, "phoneNumber" | "status"> & { readonly id: number };

const REMEMBERED_MAX = 50;
const READ_AGAIN_MS = 1000;

const asked = stored<readonly string[]>(globalThis.localStorage, "cancellations", []);

const keyOf = ({ id, phoneNumber }: Canceled) => `${id} ${phoneNumber}`;

export const wasAsked = (order: Canceled) => asked.value.includes(keyOf(order));

function remember(order: Canceled): void {
  if (!wasAsked(order)) asked.value = [...asked.value, keyOf(order)].slice(-REMEMBERED_MAX);
}

export function forget(order: Canceled): void {
  if (wasAsked(order)) asked.value = asked.value.filter(key => key !== keyOf(order));
}

export async function cancel(order: Canceled): Promise<void> {
  remember(order); // first: the page may be reloaded before the answer
  await request("PATCH", `/orders/${order.id}`, { body: { status: "OrderCanceled" } }).catch(why => {
    if (asProblem(why).outcome === "not-done") forget(order);
    throw why;
  });
}

/** "unknown" until the payment has been read. */
export type Cancellation = "none" | "unknown" | "pending" | "done" | "tooLate";

/** A cancellation is done once the payment is canceled, which is the saga's last step that concerns the customer. */
export function cancellationOf(status: Row["status"], isAsked: boolean, payment?: Payment["status"]): Cancellation {
  if (status !== "OrderCanceled") return isAsked && status !== "Ordered" ? "tooLate" : "none";
  if (payment === "PaymentCanceled") return "done";
  return payment || isAsked ? "pending" : "unknown";
}

export function useCancellation(order: Canceled): Cancellation {
  const isCanceled = order.status === "OrderCanceled";
  const [payment] = useLoaded<Payment>(isCanceled ? `/payments/${order.id}` : undefined, {
    isConstant: true,
    everyMs: isCanceled && wasAsked(order) ? READ_AGAIN_MS : 0,
  });
  const state = cancellationOf(order.status, wasAsked(order), payment.value.data?.status);
  useEffect(() => {
    if (state === "pending") remember(order); // it may have been canceled on another device
    if (state === "done") forget(order);
  }, [state]);
  return state;
}
