// The staff's live panel for one order: its number, lines and available actions.

import { anyEventOf, useLoaded } from "crema-web/core/live";
import { versionOf } from "crema-web/core/node";
import { hasRole } from "crema-web/core/session";
import { Act } from "crema-web/parts/act";
import { QrCode } from "crema-web/parts/qr_code";
import { Shown } from "crema-web/parts/shown";
import { Badge } from "crema-web/parts/values";
import { useState } from "preact/hooks";
import { LineSummary } from "./basket_parts";
import { say as sayBasket } from "./basket_texts";
import type { Drink } from "./drinks";
import { RefundForm, VoidForm } from "./give_back";
import { money } from "./in_shop";
import { OrderReceipts } from "./order_receipts";
import { PaymentFailure, TestMode } from "./payment_notes";
import { printReceipt } from "./receipt";
import { type Order, send } from "./staff_orders";
import { say } from "./staff_texts";
import { type Payment, Tender, Total } from "./tender";

export const changeFor = ({ cashReceived }: Payment, amt: number) =>
  cashReceived === undefined ? "" : say("changeIs", { amt: money(cashReceived.amount - amt) });

function Head({
  order: { id, status, dining, pickupNumber, paymentMethod },
  drink,
}: {
  order: Order;
  drink: Drink | undefined;
}) {
  const isPaid = status === "Ordered";
  return (
    <div class="order-head">
      <small>{say(isPaid || pickupNumber ? "pickupNumber" : "order")}</small>
      <strong>{pickupNumber ?? (isPaid ? "…" : `#${id}`)}</strong>
      <span class="row" aria-live="polite">
        <Badge tone={isPaid ? "good" : status === "AwaitingPayment" ? "busy" : "bad"}>
          {say(status, { method: say(paymentMethod) })}
        </Badge>
        <Badge>{sayBasket(dining)}</Badge>
        {isPaid && drink && <Badge>{say(drink.status)}</Badge>}
      </span>
    </div>
  );
}

const AtProvider = ({ url }: { url: string | undefined }) => (
  <div class="order-head">
    {url && <QrCode text={url} label={say("paymentCode")} size={url.length > 200 ? 320 : 240} />}
    <small>{say(url ? "scanToPay" : "preparingPayment")}</small>
  </div>
);

const Lines = ({ order: { lines, note, amt, refunded, refund } }: { order: Order }) => (
  <>
    <ul class="entries">
      {lines.map((line, at) => (
        <li key={at}>
          <div class="grows">
            <LineSummary
              name={`${line.qty} × ${line.productName}`}
              options={line.options.map(({ name }) => name)}
              amt={line.amt.amount}
            />
            {line.refundedQty > 0 && <small class="bad">{say("refundedQty", { qty: line.refundedQty })}</small>}
          </div>
        </li>
      ))}
    </ul>
    {note && <p class="order-note">{note}</p>}
    <Total amt={amt.amount} />
    {refunded && <Total label={say("refunded")} amt={-refunded.amount} />}
    {refund && <p class={refund === "Failed" ? "bad" : "muted"}>{say(`refund${refund}`)}</p>}
  </>
);

function waysToGiveBack({ _links: links = {} }: Order, drink: Drink | undefined) {
  const wasMade = drink?.status === "Made" || drink?.status === "HandedOver" || drink?.wasReopened;
  return { void: links.void && !wasMade, refund: links.refund && wasMade && hasRole("manager") };
}

interface Props {
  readonly id: number;
  /** The payment instruction from the previous step. */
  readonly instruction?: string | undefined;
  readonly onAmend?: (order: Order, version: string | undefined) => void;
  readonly showsReceipts?: boolean;
}

export function OrderPanel({ id, onAmend, showsReceipts = false, ...props }: Props) {
  const [loaded, again] = useLoaded<Order>(`/orders/${id}`, { after: anyEventOf("order") });
  const drink = useLoaded<Drink>(`/drinks/${id}`, { after: anyEventOf("drink") })[0].value.data;
  const [instruction, instruct] = useState(props.instruction);
  const [form, show] = useState<"void" | "refund">();
  const done = (next: string) => {
    instruct(next);
    show(undefined);
    again();
  };
  // Uses an Act, so that the form ignores the second tap of a double tap.
  const open = (next: typeof form) => async () => {
    instruct("");
    show(next);
  };
  const draw = (order: Order, version: string | undefined) => {
    const { amt, receipts, status, paymentMethod, _links: links = {} } = order;
    const may = waysToGiveBack(order, drink);
    const receipt = showsReceipts ? undefined : receipts.at(-1);
    const pay = (payment: Payment) =>
      send(`/orders/${id}/pay`, { ...payment, amt }).then(() => done(changeFor(payment, amt.amount)));
    // After another user's refund, the form resets and clears its reason, so an imminent tap refunds nothing.
    if (form && may[form])
      return (
        <>
          {form === "void" ? (
            <VoidForm order={order} version={version} onDone={done} />
          ) : (
            <RefundForm key={order.refunded?.amount} order={order} onDone={done} />
          )}
          <button type="button" onClick={open(undefined)}>
            {say("back")}
          </button>
        </>
      );
    return (
      <>
        {(order.paymentMode === "Test" || order.paymentFailure) && (
          <div class="order-head">
            <TestMode of={order} />
            <PaymentFailure of={order} />
          </div>
        )}
        {status === "AwaitingPayment" && paymentMethod === "Provider" && <AtProvider url={order.paymentUrl} />}
        <Lines order={order} />
        <div class="order-actions">
          {receipt && (
            <button type="button" onClick={() => printReceipt(receipt)}>
              {say("printReceipt")}
            </button>
          )}
          {links.amend && onAmend && (
            <button type="button" onClick={() => onAmend(order, version)}>
              {say("amend")}
            </button>
          )}
          {(["void", "refund"] as const).map(
            name =>
              may[name] && (
                <Act key={name} kind="danger" onAct={open(name)}>
                  {say(name)}
                </Act>
              ),
          )}
        </div>
        {links.pay && <Tender key={amt.amount} due={amt.amount} onPay={pay} />}
        {showsReceipts && <OrderReceipts orderId={id} />}
      </>
    );
  };
  const { data } = loaded.value;
  return (
    <div class="order-panel" data-order={id}>
      {data && <Head order={{ ...data, id }} drink={drink} />}
      {instruction && (
        <p class="instruction" role="alert">
          {instruction}
        </p>
      )}
      <Shown of={loaded} onRetry={again}>
        {row => draw({ ...row, id }, versionOf(row))}
      </Shown>
    </div>
  );
}
