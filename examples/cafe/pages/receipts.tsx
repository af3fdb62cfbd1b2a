// Receipts by day, pickup number and amount, the newest first. Each leads to its order, to print it again or to refund it.

import { parseTime } from "crema-web/core/format";
import { anyEventOf, useLoaded } from "crema-web/core/live";
import { place, setQuery } from "crema-web/core/router";
import { rowsOf, type WithId } from "crema-web/core/rows";
import { hasRole } from "crema-web/core/session";
import { List, useRows } from "crema-web/parts/lists";
import { Empty, Shown } from "crema-web/parts/shown";
import { AmountInput, amountIn } from "./amount_input";
import { clockTime } from "./counting";
import { GuestLimits } from "./guest_limits";
import { inShop, money, timeZone, today } from "./in_shop";
import { rangeName } from "./months";
import { OrderPanel } from "./order_panel";
import { OrderReceipts } from "./order_receipts";
import { Detail, Panes } from "./panes";
import { TestMode } from "./payment_notes";
import { ProviderLedger } from "./provider_ledger";
import type { components } from "./schema";
import { say } from "./staff_texts";

type Row = components["schemas"]["receipt"] & WithId;

const asked = (name: string) => place.value.query.get(name) ?? "";

const Entry = ({
  row: { orderId, pickupNumber, lines, issuedAt, paymentMethod, paymentMode, receiptNumber, kind, amt, day },
  showsDay,
}: {
  row: Row;
  showsDay: boolean;
}) => (
  <button
    type="button"
    class="entry"
    aria-current={String(orderId) === asked("order")}
    onClick={() => setQuery({ order: String(orderId) })}
  >
    <b class="entry-number">{pickupNumber || "–"}</b>
    <span class="grows">
      <span class="one-line">{lines.map(({ productName }) => productName).join(", ")}</span>
      <small class="one-line">
        {showsDay && day && `${rangeName({ from: day, to: day })} `}
        {clockTime(parseTime(issuedAt), timeZone())} · {say(paymentMethod)} · {say(kind, { number: receiptNumber })}
      </small>
      {paymentMode && <TestMode of={{ paymentMode }} />}
    </span>
    <b class={amt.amount < 0 ? "bad" : ""}>{money(amt)}</b>
  </button>
);

function OfDay({ day }: { day: string }) {
  const pickup = asked("pickup");
  const amount = amountIn(asked("amount"));
  const onAllDays = amount !== undefined && asked("days") === "all";
  const filter = new URLSearchParams({
    ...(!onAllDays && { day }),
    ...(Number(pickup) > 0 && { pickupNumber: `${Number(pickup)}` }),
    ...(amount !== undefined && { amount: `${amount}` }),
  });
  const query = `${amount === undefined ? "" : "/search/findByAmount"}?${filter}`;
  const found = useRows<Row>(`/receipts${query}`, { after: anyEventOf("order") });
  const ofTests = useRows<Row>(`/testReceipts${query}`, { after: anyEventOf("order") });
  const hasTests = ofTests.rows.length > 0;
  const none = <Empty>{say(pickup || amount !== undefined ? "noSuchReceipt" : "noReceipts")}</Empty>;
  return (
    <>
      <search class="receipt-search">
        <label class="field">
          {say("day")}
          <input
            type="date"
            value={onAllDays ? "" : day}
            disabled={onAllDays}
            onChange={({ currentTarget: { value } }) => value && setQuery({ day: value })}
          />
        </label>
        <label class="field">
          {say("pickupNumber")}
          <input
            type="search"
            inputMode="numeric"
            maxLength={6}
            value={pickup}
            onInput={({ currentTarget: { value } }) => setQuery({ pickup: value.replace(/\D/g, "") })}
          />
        </label>
        <AmountInput
          label={say("soughtAmount")}
          typed={asked("amount")}
          onType={typed => setQuery({ amount: typed })}
        />
        {amount !== undefined && (
          <label class="row">
            <input
              type="checkbox"
              checked={onAllDays}
              onChange={() => setQuery({ days: onAllDays ? undefined : "all" })}
            />
            {say("onAllDays")}
          </label>
        )}
      </search>
      {(hasTests ? [found, ofTests] : [found]).map(list => (
        <List key={list === found} of={list} empty={hasTests ? null : none}>
          <ul class="card entries">
            {list.rows.map(row => (
              <li key={row.id}>
                <Entry row={row} showsDay={onAllDays} />
              </li>
            ))}
          </ul>
        </List>
      ))}
    </>
  );
}

export default inShop(() => {
  const [newest, again] = useLoaded("/receipts?sort=created,desc&size=1", { after: anyEventOf("order") });
  const dayOf = (answer: unknown) => rowsOf<Row>(answer)[0]?.day ?? today();
  const id = Number(asked("order"));
  const detail = (id > 0 || asked("order") === "0") && (
    <Detail
      key={id}
      title={say(id > 0 ? "orderNumber" : "withoutOrder", { id })}
      onClose={() => setQuery({ order: undefined })}
    >
      {id > 0 ? <OrderPanel id={id} showsReceipts /> : <OrderReceipts orderId={0} />}
    </Detail>
  );
  return (
    <div class="office stack">
      {hasRole("manager") && <GuestLimits />}
      {hasRole("manager") && <ProviderLedger onlyIfOpen />}
      <Panes hint={say("chooseReceipt")} detail={detail}>
        <h1>{say("receipts")}</h1>
        <Shown of={newest} onRetry={again}>
          {answer => <OfDay day={asked("day") || dayOf(answer)} />}
        </Shown>
      </Panes>
    </div>
  );
});
