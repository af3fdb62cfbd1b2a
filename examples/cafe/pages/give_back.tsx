// The two ways to return money: a void before the drink is made, and a refund after it.

import { type Field, Form, type Values } from "crema-web/parts/form";
import { Quantity } from "crema-web/parts/quantity";
import { useState } from "preact/hooks";
import { money } from "./in_shop";
import { type Order, send, settlement } from "./staff_orders";
import { say } from "./staff_texts";

interface Props {
  readonly order: Order;
  /** Receives the instruction for returning the money. */
  readonly onDone: (instruction: string) => void;
}

const reasonField = (): Field => ({
  name: "reason",
  label: say("reason"),
  hint: say("reasonHint"),
  kind: "text",
  required: true,
  maxLength: 200,
  suggestions: [say("wrongOrder"), say("changedMind"), say("notGood")],
});

export function VoidForm({ order, version, onDone }: Props & { version: string | undefined }) {
  const voidIt = async (values: Values) => {
    await send(`/orders/${order.id}/void`, values, version);
    onDone(settlement(order, order.amt.amount));
  };
  return (
    <Form fields={[reasonField()]} send={say("voidIt")} onSend={voidIt}>
      <small>
        {order.status === "AwaitingPayment"
          ? say("nothingPaid")
          : say("afterwards", { instruction: settlement(order, order.amt.amount) })}
      </small>
    </Form>
  );
}

export function RefundForm({ order, onDone }: Props) {
  const { lines, refunded } = order;
  const left = lines.map(({ qty, refundedQty }) => qty - refundedQty);
  const [chosen, choose] = useState(left);
  const amt = lines.reduce((sum, { unitPrice }, line) => sum + unitPrice.amount * (chosen[line] ?? 0), 0);
  const parts = chosen.map((qty, line) => ({ line, qty })).filter(({ qty }) => qty > 0);
  const refund = async ({ reason }: Values) => {
    await send(`/orders/${order.id}/refund`, { reason, lines: parts, alreadyRefunded: refunded });
    onDone(settlement(order, amt));
  };
  return (
    <>
      <p class="muted">{say("whatToRefund")}</p>
      <ul class="entries">
        {lines.map(({ productName, options, unitPrice }, line) => (
          <li key={line}>
            <span class="grows">
              <b>{productName}</b>
              <small>{[...options.map(({ name }) => name), money(unitPrice)].join(" · ")}</small>
            </span>
            <Quantity
              label={productName}
              value={chosen[line] ?? 0}
              min={0}
              max={left[line] ?? 0}
              onChange={qty => choose(chosen.with(line, qty))}
            />
          </li>
        ))}
      </ul>
      <fieldset disabled={parts.length === 0}>
        <Form fields={[reasonField()]} send={say("refundIt", { amt: money(amt) })} onSend={refund}>
          <small>{say("afterwards", { instruction: settlement(order, amt) })}</small>
        </Form>
      </fieldset>
    </>
  );
}
