// The state of a guest's order: its steps, and what to do next.

import { type Step, stepsCanceled, stepsTo } from "crema-web/parts/way";
import type { Order } from "./guest_orders";
import { say } from "./guest_texts";
import { money } from "./in_shop";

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

function Refund({ order: { status, refund, refundAmt, id } }: { order: Order }) {
  if (!refundAmt) return null;
  const why = status === "Expired" || status === "PaymentFailed" ? `${say("paidLate")} ` : "";
  const values = { amt: money(refundAmt), id };
  if (refund === "Failed") return <p class="bad">{why + say("refundFailed", values)}</p>;
  if (refund === "Pending") return <p class="busy">{why + say("refundPending", values)}</p>;
  return <p class="muted">{why + say("refundDone", values)}</p>;
}

// The return from the provider's page proves nothing, so this says only what the order says.
export function News({ order }: { order: Order }) {
  const { status, paymentUrl, refund } = order;
  if (refund) return <Refund order={order} />;
  if (status === "AwaitingPayment" && order.paymentMethod === "Counter")
    return <p>{say("payAtCounter", { amt: money(order.amt) })}</p>;
  if (status === "AwaitingPayment" && order.paymentFailure) return <p>{say("payOtherwise")}</p>;
  if (status === "AwaitingPayment") return <p class="muted">{say(paymentUrl ? "notPaidYet" : "preparingPayment")}</p>;
  if (status === "Expired") return <p class="muted">{say("expired")}</p>;
  if (status === "PaymentFailed") return <p class="bad">{say("paymentFailed")}</p>;
  if (status === "OrderCanceled") return <p class="muted">{say("canceled")}</p>;
  if (status === "HandedOver") return <p class="muted">{say("taken")}</p>;
  return status === "Made" ? <p class="good">{say("takeIt")}</p> : null;
}

export function PayLink({ order: { status, paymentUrl, amt } }: { order: Order }) {
  if (status !== "AwaitingPayment" || !paymentUrl) return null;
  return (
    <a class="button main pay" href={paymentUrl}>
      {say("continueToPay", { amt: money(amt) })}
    </a>
  );
}
