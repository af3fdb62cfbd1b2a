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

/** The provider has opened no page, so the guest can pay only at the counter for now. */
export const lacksPaymentPage = ({ status, paymentUrl }: Order) => status === "AwaitingPayment" && !paymentUrl;

/** How to pay for an order that is waiting. The return from the provider's page proves nothing, so this says only what the order says. */
function HowToPay({ order }: { order: Order }) {
  const amt = money(order.amt);
  if (order.paymentMethod === "Counter") return <p>{say("payAtCounter", { amt })}</p>;
  if (order.paymentFailure) return <p>{say("payOtherwise")}</p>;
  return order.paymentUrl ? <p class="muted">{say("notPaidYet")}</p> : <p>{say("noPaymentPage", { amt })}</p>;
}

/** `soldOut`: a product of an unpaid order that can no longer be bought. */
export function News({ order, soldOut }: { order: Order; soldOut: string | undefined }) {
  const { status, refund, paymentFailure, soldOutProduct } = order;
  if (soldOutProduct)
    return (
      <>
        <p class="bad">{say("soldOutWhenPaid", { name: soldOutProduct })}</p>
        <Refund order={order} />
      </>
    );
  if (refund) return <Refund order={order} />;
  if (soldOut) return <p class="bad">{say("soldOutUnpaid", { name: soldOut })}</p>;
  if (status === "AwaitingPayment") return <HowToPay order={order} />;
  if (status === "Expired")
    return <p class="muted">{say(paymentFailure === "Unavailable" ? "couldNotPay" : "expired")}</p>;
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
