// An order's receipts, the newest first. Unlike those that the order holds itself, they include its adjustments.

import { anyEventOf, useLoaded } from "crema-web/core/live";
import { readAll, type WithId } from "crema-web/core/rows";
import { PrintReceipt, Receipt, type ReceiptData } from "./receipt";

function Listed({ collection, orderId }: { collection: string; orderId: number }) {
  const [found] = useLoaded(`/${collection}/search/findByOrderId?orderId=${orderId}`, {
    read: readAll<ReceiptData & WithId>,
    after: anyEventOf("order"),
  });
  return (
    <>
      {found.value.data?.toReversed().map(one => (
        <div key={one.receiptNumber} class="stack">
          <Receipt receipt={one} />
          <PrintReceipt receipt={one} />
        </div>
      ))}
    </>
  );
}

/** Order 0 has the payments that belong to no order. */
export const OrderReceipts = ({ orderId }: { orderId: number }) => (
  <>
    <Listed collection="receipts" orderId={orderId} />
    <Listed collection="testReceipts" orderId={orderId} />
  </>
);
