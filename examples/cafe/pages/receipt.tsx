// A receipt, on the screen and on 80 mm paper.

import { exactTime, number, parseTime } from "crema-web/core/format";
import { type Fact, Facts } from "crema-web/parts/values";
import { render } from "preact";
import { money, timeZone } from "./in_shop";
import { say as sayPayment } from "./payment_texts";
import { say } from "./receipt_texts";
import type { components } from "./schema";
import "./receipt.css";

export type ReceiptData = components["schemas"]["mypage"]["receipts"][number];

export const nameOfMethod = (method: ReceiptData["paymentMethod"]) => say(method);

const taxFacts = ({ taxes }: ReceiptData) =>
  taxes.flatMap(({ taxRate, amt, tax }): Fact[] => [
    [say("net", { rate: number(taxRate, 4) }), money(amt.amount - tax.amount)],
    [say("tax", { rate: number(taxRate, 4) }), money(tax)],
  ]);

const paymentFacts = ({ paymentMethod, cashReceived, amt }: ReceiptData): Fact[] => [
  [say("paymentMethod"), nameOfMethod(paymentMethod)],
  [say("cashReceived"), cashReceived && money(cashReceived)],
  [say("change"), cashReceived && money(cashReceived.amount - amt.amount)],
];

export function Receipt({ receipt }: { receipt: ReceiptData }) {
  const { kind, receiptNumber, seller, pickupNumber, orderId, issuedAt, lines, taxes, amt, reason } = receipt;
  const title = say(kind, { number: receiptNumber });
  return (
    <article class="till-receipt" aria-label={title}>
      <p class="seller">
        <strong>{seller.name}</strong>
        <span>{seller.address}</span>
        {seller.taxId && <span>{say("taxId", { taxId: seller.taxId })}</span>}
        <b>{title}</b>
        {receipt.paymentMode === "Test" && <b>{sayPayment("Test")}</b>}
      </p>
      <Facts
        of={[
          [say("issuedAt"), exactTime(parseTime(issuedAt), timeZone())],
          [say("order"), orderId > 0 && `#${orderId}`],
        ]}
      />
      <ul>
        {lines.map((line, index) => (
          <li key={index}>
            <b>{line.productName}</b>
            {line.options.length > 0 && <span>{line.options.map(({ name }) => name).join(" · ")}</span>}
            <div>
              <span>
                {receipt.isAdjustment ? say("adjustment") : `${line.qty} × ${money(line.unitPrice)}`}
                {taxes.length > 1 && ` (${number(line.taxRate, 4)}%)`}
              </span>
              <span class="amount">{money(line.amt)}</span>
            </div>
          </li>
        ))}
      </ul>
      <Facts class="large" of={[[say("total"), money(amt)]]} />
      <Facts of={taxFacts(receipt)} />
      <Facts of={paymentFacts(receipt)} />
      {reason && <p>{say("reason", { reason })}</p>}
      {kind === "Sale" && <Facts class="large" of={[[say("pickupNumber"), pickupNumber]]} />}
    </article>
  );
}

/** Prints this receipt and nothing else of the page. */
export function printReceipt(receipt: ReceiptData): void {
  document.querySelector(".receipt-paper")?.remove();
  const paper = Object.assign(document.createElement("div"), { className: "receipt-paper" });
  document.body.append(paper);
  render(<Receipt receipt={receipt} />, paper);
  // Not at "afterprint": phones send that event before they have laid out the page.
  const remove = () => {
    render(null, paper);
    paper.remove();
  };
  for (const type of ["pointerdown", "keydown"]) addEventListener(type, remove, { once: true });
  print();
}

export const PrintReceipt = ({ receipt }: { receipt: ReceiptData }) => (
  <button type="button" onClick={() => printReceipt(receipt)}>
    {say("print")}
  </button>
);
