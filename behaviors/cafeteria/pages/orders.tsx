// The live orders of one phone number, and the results of cancellations requested on this page.

import type { NodeEvent } from "crema-web/core/events";
import { useEvents } from "crema-web/core/live";
import { request } from "crema-web/core/node";
import { href } from "crema-web/core/router";
import type { Numbered } from "crema-web/core/rows";
import { hasRole } from "crema-web/core/session";
import { Act } from "crema-web/parts/act";
import { type Rows, useOwnRows } from "crema-web/parts/lists";
import { type Step, stepsCanceled, stepsTo, Way } from "crema-web/parts/way";
import { useState } from "preact/hooks";
import { isCafe, money } from "./in_shop";
import { Cup, nameOf } from "./menu";
import type { components } from "./schema";
import { say } from "./texts";
import "./orders.css";

type Shown =
  | "productName"
  | "qty"
  | "amt"
  | "status"
  | "paymentUrl"
  | "refund"
  | "refunded"
  | "receipts"
  | "paymentMethod"
  | "pickupNumber";
export type Order = Pick<components["schemas"]["mypage"], Shown> & Numbered;

/** A cancel is accepted immediately, and reverted if the drink was already started. */
export const isRefused = ({ id, status }: Order, canceled: ReadonlySet<number>) =>
  canceled.has(id) && ["Receipted", "Made", "HandedOver"].includes(status);

export interface LiveOrders extends Rows<Order> {
  /** The orders that this page asked to cancel. */
  readonly canceled: ReadonlySet<number>;
  readonly cancel: (order: Order) => Promise<void>;
  /** Call it once the user has seen the cancel's result. */
  readonly forget: (id: number) => void;
}

export const phoneField = (value: string) =>
  ({ name: "phoneNumber", label: say("phone"), kind: "phone", required: true, maxLength: 32, value }) as const;

const lastDigits = (phone: unknown) => String(phone).normalize("NFKC").replace(/\D/g, "").slice(-6);

/** Matches any spelling of the phone number. */
export const mayBeOf = (event: NodeEvent, phone: string) => lastDigits(event.phoneNumber) === lastDigits(phone);

/** An empty `phone` gives no orders. */
export function useOrders(phone: string): LiveOrders {
  const [canceled, setCanceled] = useState<ReadonlySet<number>>(new Set());
  const path = phone ? `/mypages/search/findByPhoneNumber?phoneNumber=${encodeURIComponent(phone)}` : undefined;
  const all = useOwnRows<Order>(path, {
    when: event => mayBeOf(event, phone),
    // The order's events cover the payment. The drink's events cover all later steps.
    underWay: ({ id, status, refund }) => {
      if (status === "AwaitingPayment" || refund === "Pending") return `/orders/${id}`;
      return status === "Ordered" || status === "Receipted" || canceled.has(id) ? `/drinks/${id}` : undefined;
    },
  });
  const forget = (id: number) => setCanceled(now => new Set([...now].filter(other => other !== id)));

  // A canceled drink completes the cancellation.
  const [waitsFor] = canceled;
  useEvents(waitsFor === undefined || hasRole("manager") ? undefined : `/drinks/${waitsFor}/events`, ({ events }) => {
    if (waitsFor !== undefined && events.some(({ eventType }) => eventType === "DrinkCanceled")) forget(waitsFor);
  });

  const cancel = async (order: Order) => {
    await request("PATCH", `/orders/${order.id}`, { body: { status: "OrderCanceled" } });
    if (order.status === "Ordered") setCanceled(now => new Set([...now, order.id])); // an unpaid one has no drink
    all.put({ ...order, status: "OrderCanceled" });
  };
  return { ...all, canceled, cancel, forget };
}

/** The progress steps of a drink. A canceled drink has fewer. */
export function stepsOf(status: Order["status"]): readonly Step[] {
  const ordered = say("stepOrdered");
  if (status === "OrderCanceled") return stepsCanceled(ordered, say("stepCanceled"));
  if (status === "Expired") return stepsCanceled(say("stepChosen"), say("stepExpired"));
  if (status === "PaymentFailed") return stepsCanceled(say("stepChosen"), say("stepPaymentFailed"));
  if (status === "AwaitingPayment") return stepsTo([say("stepPayment"), say("stepReceipted"), say("stepMade")], -1);
  const reached = ["Ordered", "Receipted", "Made", "HandedOver"].indexOf(status);
  const stateOf = (i: number) => (i < reached || status === "Made" ? "done" : i === reached ? "now" : "next");
  return [ordered, say("stepReceipted"), say("stepMade")].map((label, i) => ({ label, state: stateOf(i) }));
}

function Refund({ order: { status, refund, refunded, receipts, amt, id } }: { order: Order }) {
  const why = status === "Expired" || status === "PaymentFailed" ? `${say("paidLate")} ` : "";
  const paid = receipts?.[0]?.amt ?? amt; // more than `amt` after the staff has changed the order
  const values = { amt: money(paid - amt + (refunded ?? 0) || amt), id };
  if (refund === "Failed") return <p class="bad">{why + say("refundFailed", values)}</p>;
  if (refund === "Pending") return <p class="busy">{why + say("refundPending", values)}</p>;
  return <p class="muted">{why + say("refunded", values)}</p>;
}

// The return from the provider's page proves nothing, so this says only what the order says.
export function News({ order, refused }: { order: Order; refused: boolean }) {
  const { status, paymentUrl, refund } = order;
  if (refused) return <p class="busy">{say("tooLate")}</p>;
  if (refund) return <Refund order={order} />;
  if (status === "AwaitingPayment" && order.paymentMethod === "Counter")
    return <p>{say("payAtCounter", { amt: money(order.amt) })}</p>;
  if (status === "AwaitingPayment") return <p class="muted">{say(paymentUrl ? "notPaidYet" : "preparingPayment")}</p>;
  if (status === "Expired") return <p class="muted">{say("expired")}</p>;
  if (status === "PaymentFailed") return <p class="bad">{say("paymentFailed")}</p>;
  if (status === "OrderCanceled") return <p class="muted">{say("canceled")}</p>;
  if (status === "HandedOver") return <p class="muted">{say("taken")}</p>;
  return status === "Made" ? <p class="good">{say("takeIt")}</p> : null;
}

/** Counter payments are refunded at the counter. */
export const canCancel = ({ status, paymentMethod }: Order) =>
  status === "AwaitingPayment" || (status === "Ordered" && paymentMethod !== "Cash" && paymentMethod !== "Terminal");

export function PayLink({ order: { status, paymentUrl, amt } }: { order: Order }) {
  if (status !== "AwaitingPayment" || !paymentUrl) return null;
  return (
    <a class="button main pay" href={paymentUrl}>
      {say("continueToPay", { amt: money(amt) })}
    </a>
  );
}

/** A customer's order, with its contents, progress and cancel button. */
export function OrderCard({ order, live }: { order: Order; live: LiveOrders }) {
  const { id, productName, qty, amt, status, pickupNumber } = order;
  const refused = isRefused(order, live.canceled);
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
        {canCancel(order) && (
          <Act onAct={() => live.cancel(order)} title={say("cancelOrder", { id })}>
            {say("cancel")}
          </Act>
        )}
        {refused && (
          <button type="button" onClick={() => live.forget(id)}>
            {say("understood")}
          </button>
        )}
      </div>
      <Way steps={stepsOf(status)} />
      <div aria-live="polite">
        <News order={order} refused={refused} />
      </div>
      <PayLink order={order} />
      {isCafe() && pickupNumber && (
        <p>
          <a href={href(`order?number=${id}`)}>{say("pickupAndReceipt", { pickupNumber })}</a>
        </p>
      )}
    </li>
  );
}
