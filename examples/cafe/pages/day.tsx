// The business day: its totals, the cash count that closes it, and the closed days.

import { number, parseTime } from "crema-web/core/format";
import { anyEventOf, useLoaded } from "crema-web/core/live";
import { read, request } from "crema-web/core/node";
import { go, href } from "crema-web/core/router";
import { type Numbered, rowsOf } from "crema-web/core/rows";
import type { PageProps } from "crema-web/pages";
import { Sure } from "crema-web/parts/act";
import { List, useRows } from "crema-web/parts/lists";
import { explained } from "crema-web/parts/notices";
import { Empty, Shown } from "crema-web/parts/shown";
import { type Column, Table } from "crema-web/parts/table";
import { Badge, Facts } from "crema-web/parts/values";
import { useState } from "preact/hooks";
import { AmountInput, amountIn } from "./amount_input";
import { EmptyCafe } from "./empty_cafe";
import { FailedRefunds } from "./failed_refunds";
import { asMoney, inShop, money, setUp, timeZone } from "./in_shop";
import type { Money } from "./money";
import { dayName } from "./months";
import { say } from "./owner_texts";
import type { components } from "./schema";
import { say as sayStaff } from "./staff_texts";
import "./staff.css";
import "./manager.css";

type Closed = components["schemas"]["closedDay"] & Numbered & { day: string };
type Day = (components["schemas"]["till"] & { day: string }) | Closed;

const amount = <T,>(title: string, of: (row: T) => Money | number): Column<T> => ({
  title,
  class: "number",
  cell: row => money(of(row)),
});

function Takings({ of: { byMethod, taxes, firstReceipt, lastReceipt, day } }: { of: Day }) {
  if (lastReceipt === 0) return <p class="card muted">{say("nothingSoldThatDay")}</p>;
  return (
    <section class="card">
      <h2>{say("byMethod")}</h2>
      <Table<Day["byMethod"][number]>
        label={say("byMethod")}
        rows={byMethod}
        keyOf={row => row.paymentMethod}
        columns={[
          { title: say("method"), cell: row => sayStaff(row.paymentMethod) },
          amount(say("sales"), row => row.sales),
          amount(say("refunds"), row => row.refunds),
          amount(say("tax"), row => row.tax),
        ]}
      />
      <h2>{say("byRate")}</h2>
      <Table<Day["taxes"][number]>
        label={say("byRate")}
        rows={taxes}
        keyOf={row => row.taxRate}
        columns={[
          { title: say("rate"), cell: row => `${number(row.taxRate, 3)}%` },
          amount(say("beforeTax"), row => row.amt.amount - row.tax.amount),
          amount(say("tax"), row => row.tax),
          amount(say("withTax"), row => row.amt),
        ]}
      />
      <a href={href(`receipts?day=${day}`)}>{say("receiptRange", { first: firstReceipt, last: lastReceipt })}</a>
    </section>
  );
}

function Unfinished({ of: { unpaid, unmade, unlisted } }: { of: Day }) {
  const all = [
    ...unpaid.map(order => ({ ...order, state: say("unpaid"), name: sayStaff("orderNumber", { id: order.orderId }) })),
    ...unmade.map(order => ({
      ...order,
      state: say("unmade"),
      name: sayStaff("pickup", { number: order.pickupNumber ?? "" }),
    })),
  ];
  if (all.length + unlisted === 0) return null;
  return (
    <section class="card" aria-label={say("unfinished")}>
      <h2>{say("unfinished")}</h2>
      <ul class="entries">
        {all.map(({ orderId, name, productName, state, amt }) => (
          <li key={orderId}>
            <span class="grows">
              <a href={href(`counter?order=${orderId}`)}>{name}</a> <small>{productName}</small>
            </span>
            <Badge tone="busy">{state}</Badge>
            <b>{money(amt)}</b>
          </li>
        ))}
      </ul>
      {unlisted > 0 && <p>{sayStaff("andMore", { count: unlisted })}</p>}
    </section>
  );
}

function Difference({ of }: { of: number | null | undefined }) {
  if (typeof of !== "number") return <span class="muted">{say("notCounted")}</span>;
  if (of === 0) return <b class="good">{say("drawerAgrees")}</b>;
  return <b class="bad">{say(of < 0 ? "short" : "over", { amt: money(Math.abs(of)) })}</b>;
}

function Closing({ of: { day, cashExpected } }: { of: Day }) {
  const [typed, type] = useState("");
  const [note, setNote] = useState("");
  const cashCounted = amountIn(typed);
  const close = async () => {
    const body = { day, cashCounted: asMoney(cashCounted ?? 0), note: note.trim() || undefined };
    await explained(request("POST", "/tills/1/close", { body }), { conflict: say("cannotClose") });
    go(`day/${day}`);
  };
  return (
    <div class="stack not-printed">
      <AmountInput label={say("cashCounted")} typed={typed} onType={type} />
      <output>
        <Difference of={cashCounted === undefined ? null : cashCounted - cashExpected.amount} />
      </output>
      <label class="field">
        {sayStaff("note")}
        <input maxLength={200} value={note} onInput={({ currentTarget }) => setNote(currentTarget.value)} />
      </label>
      <Sure
        kind="main"
        disabled={cashCounted === undefined}
        question={say("closeIt", { day: dayName(day) })}
        costs={say("closingCosts")}
        onAct={close}
      >
        {say("closeDay")}
      </Sure>
    </div>
  );
}

const Count = ({ of: { cashCounted, cashDifference, closedAt, note } }: { of: Closed }) => (
  <Facts
    class="drawer-sums"
    of={[
      [say("cashCounted"), cashCounted && money(cashCounted)],
      [say("difference"), <Difference key="difference" of={cashDifference?.amount} />],
      [
        say("closedAt"),
        parseTime(closedAt).toLocaleString("sv-SE", { dateStyle: "short", timeStyle: "short", timeZone: timeZone() }),
      ],
      [sayStaff("note"), note],
    ]}
  />
);

function Summary({ of }: { of: Day }) {
  const { day, sales, refunds, tax, cashFloat, cashExpected } = of;
  const isClosed = "closedAt" in of;
  return (
    <div>
      <p class="only-printed">{[setUp.value?.name, setUp.value?.taxId, day].filter(Boolean).join(" · ")}</p>
      <div class="title-bar">
        <h1>
          {dayName(day)} <Badge tone={isClosed ? "plain" : "good"}>{say(isClosed ? "dayClosed" : "dayOpen")}</Badge>
        </h1>
        {isClosed && (
          <a class="button not-printed" href={href("day")}>
            {say("toOpenDay")}
          </a>
        )}
        <button type="button" class="not-printed" onClick={() => print()}>
          {say("print")}
        </button>
      </div>
      <Facts
        class="totals"
        of={[
          [say("sumAmt"), money(sales.amount - refunds.amount)],
          [say("sales"), money(sales)],
          [say("refunds"), money(refunds)],
          [say("tax"), money(tax)],
        ]}
      />
      <div class="split day-parts">
        <div class="stack">
          <Takings of={of} />
          <Unfinished of={of} />
        </div>
        <section class="card" aria-label={say("drawer")}>
          <h2>{say("drawer")}</h2>
          <Facts
            class="drawer-sums"
            of={[
              [say("cashFloat"), money(cashFloat)],
              [say("cashTaken"), money(cashExpected.amount - cashFloat.amount)],
              [say("cashExpected"), money(cashExpected)],
            ]}
          />
          {isClosed ? <Count of={of} /> : <Closing key={day} of={of} />}
        </section>
      </div>
    </div>
  );
}

function ClosedDays() {
  const days = useRows<Closed>("/closedDays", { after: anyEventOf("till") });
  return (
    <section class="card not-printed" aria-label={say("closedDays")}>
      <h2>{say("closedDays")}</h2>
      <List of={days} empty={<Empty>{say("noClosedDays")}</Empty>}>
        <Table<Closed>
          rows={days.rows}
          keyOf={row => row.id}
          columns={[
            { title: sayStaff("day"), cell: ({ day }) => <a href={href(`day/${day}`)}>{dayName(day)}</a> },
            amount(say("sumAmt"), row => row.sales.amount - row.refunds.amount),
            { title: say("drawer"), class: "number", cell: row => <Difference of={row.cashDifference?.amount} /> },
          ]}
        />
      </List>
    </section>
  );
}

const VIEW_FOLLOWS_MS = 1000;

export default inShop(({ rest }: PageProps) => {
  const [isFound, setFound] = useState(!rest);
  const readDay = async (path: string, end: AbortSignal): Promise<readonly Day[]> => {
    if (!rest) return [await read<Day>(path, end)];
    const found = rowsOf<Closed>(await read(path, end));
    setFound(found.length > 0);
    return found;
  };
  // The event of a day that was just closed came before this page, and the view may not have it yet.
  const options = { read: readDay, after: anyEventOf("till"), everyMs: isFound ? 0 : VIEW_FOLLOWS_MS };
  const [day, again] = useLoaded(
    rest ? `/closedDays/search/findByDay?day=${encodeURIComponent(rest)}` : "/tills/1",
    options,
  );
  if (!setUp.value) return <EmptyCafe />;
  return (
    <div class="office stack">
      <FailedRefunds />
      <Shown of={day} onRetry={again} empty={say("noSuchClosing")}>
        {([one]) => one && <Summary of={one} />}
      </Shown>
      <ClosedDays />
    </div>
  );
});
