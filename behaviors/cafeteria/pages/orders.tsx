// The live orders of one phone number.

import type { NodeEvent } from "crema-web/core/events";
import { won } from "crema-web/core/format";
import type { WithId } from "crema-web/core/rows";
import { Act } from "crema-web/parts/act";
import { type Rows, useOwnRows } from "crema-web/parts/lists";
import { type Step, stepsCanceled, stepsTo, Way } from "crema-web/parts/way";
import { type Cancellation, cancel, forget, useCancellation, wasAsked } from "./cancellation";
import { Cup, nameOf } from "./menu";
import type { components } from "./schema";
import { say } from "./texts";
import "./orders.css";

export type Order = Pick<components["schemas"]["mypage"], "phoneNumber" | "productName" | "qty" | "amt" | "status"> &
  WithId;

export type LiveOrders = Rows<Order>;

export const phoneField = (value: string) =>
  ({ name: "phoneNumber", label: say("phone"), kind: "tel", required: true, maxLength: 32, value }) as const;

const lastDigits = (phone: unknown) => String(phone).normalize("NFKC").replace(/\D/g, "").slice(-6);

/** Matches any spelling of the phone number. */
export const mayBeOf = (event: NodeEvent, phone: string) => lastDigits(event.phoneNumber) === lastDigits(phone);

/** An empty `phone` gives no orders. */
export function useOrders(phone: string): LiveOrders {
  const path = phone ? `/mypages/search/findByPhoneNumber?phoneNumber=${encodeURIComponent(phone)}` : undefined;
  return useOwnRows<Order>(path, {
    when: event => mayBeOf(event, phone),
    // A customer follows the drink, whose events cover all steps after the order.
    underWay: order => {
      const isOpen = order.status === "OrderCanceled" ? wasAsked(order) : order.status !== "Made";
      return isOpen ? `/drinks/${order.id}` : undefined;
    },
  });
}

/** The progress steps of a drink. A canceled drink has fewer. */
function stepsOf(status: Order["status"], cancellation: Cancellation): readonly Step[] {
  const ordered = say("stepOrdered");
  if (cancellation === "done") return stepsCanceled(ordered, say("stepCanceled"));
  if (cancellation === "pending") return stepsTo([ordered, say("stepCanceling")], 0);
  if (cancellation === "unknown") return stepsTo([ordered], 0);
  const reached = ["Ordered", "Receipted", "Made"].indexOf(status);
  const stateOf = (i: number) => (i < reached || status === "Made" ? "done" : i === reached ? "now" : "next");
  return [ordered, say("stepReceipted"), say("stepMade")].map((label, i) => ({ label, state: stateOf(i) }));
}

function News({ status, cancellation }: { status: Order["status"]; cancellation: Cancellation }) {
  if (cancellation === "tooLate") return <p class="busy">{say("tooLate")}</p>;
  if (cancellation === "pending") return <p class="busy">{say("canceling")}</p>;
  if (cancellation === "done") return <p class="muted">{say("canceled")}</p>;
  return status === "Made" ? <p class="good">{say("takeIt")}</p> : null;
}

/** A customer's order, with its contents, progress and cancel button. */
export function OrderCard({ order, live }: { order: Order; live: LiveOrders }) {
  const { id, productName, qty, amt, status } = order;
  const cancellation = useCancellation(order);
  return (
    <li class="card order arrives">
      <div class="what">
        <Cup product={productName} />
        <div>
          <strong>
            {nameOf(productName)} ×&nbsp;{qty}
          </strong>
          <small>
            #{id} · {won(amt)}
          </small>
        </div>
        {status === "Ordered" && (
          <Act
            onAct={() => cancel(order).then(() => live.put({ ...order, status: "OrderCanceled" }))}
            title={say("cancelOrder", { id })}
          >
            {say("cancel")}
          </Act>
        )}
        {cancellation === "tooLate" && (
          <button type="button" onClick={() => forget(order)}>
            {say("understood")}
          </button>
        )}
      </div>
      <Way steps={stepsOf(status, cancellation)} />
      <div aria-live="polite">
        <News status={status} cancellation={cancellation} />
      </div>
    </li>
  );
}
