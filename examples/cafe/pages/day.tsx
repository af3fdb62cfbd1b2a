// The business day: its totals since the last closing, or all closings of one day.

import { number } from "crema-web/core/format";
import { anyEventOf, useLoaded } from "crema-web/core/live";
import { less, type Money } from "crema-web/core/money";
import { read } from "crema-web/core/node";
import { href, place } from "crema-web/core/router";
import { rowsOf } from "crema-web/core/rows";
import type { PageProps } from "crema-web/pages";
import { List, useRows } from "crema-web/parts/lists";
import { Empty, Shown } from "crema-web/parts/shown";
import { type Column, Table } from "crema-web/parts/table";
import { Badge, Facts } from "crema-web/parts/values";
import { useState } from "preact/hooks";
import { type Closed, type Day, Difference, Drawer, InterimCounts } from "./drawer";
import { EmptyCafe } from "./empty_cafe";
import { GuestLimits } from "./guest_limits";
import { inShop, money, setUp, today } from "./in_shop";
import { dayName } from "./months";
import { say } from "./owner_texts";
import { PaymentProblems } from "./payment_account";
import { TestPayments } from "./payment_notes";
import { ProviderLedger } from "./provider_ledger";
import { Reversals } from "./reversals";
import { say as sayStaff } from "./staff_texts";
import { WrongDay } from "./wrong_day";
import "./staff.css";
import "./manager.css";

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
          amount(say("beforeTax"), row => less(row.amt, row.tax)),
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

function Summary({ of }: { of: Day }) {
  const { day, sales, refunds, tax } = of;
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
          [say("sumAmt"), money(less(sales, refunds))],
          [say("sales"), money(sales)],
          [say("refunds"), money(refunds)],
          [say("tax"), money(tax)],
        ]}
      />
      <TestPayments amt={of.testPayments} />
      <div class="split day-parts">
        <div class="stack">
          <Takings of={of} />
          <Unfinished of={of} />
        </div>
        <Drawer of={of} />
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
            amount(say("sumAmt"), row => less(row.sales, row.refunds)),
            {
              title: say("drawer"),
              class: "number",
              cell: row =>
                row.correctedTo ? (
                  `${say("correctedTo")}: ${dayName(row.correctedTo)}`
                ) : (
                  <Difference of={row.cashDifference} />
                ),
            },
          ]}
        />
      </List>
    </section>
  );
}

/** The till moves to a new day only with its first receipt. */
const asOfToday = (open: Day): Day => (open.lastReceipt === 0 && open.day < today() ? { ...open, day: today() } : open);

const VIEW_FOLLOWS_MS = 1000;

export default inShop(({ rest }: PageProps) => {
  const [isFound, setFound] = useState(!rest);
  const readDay = async (path: string, end: AbortSignal): Promise<readonly Day[]> => {
    if (!rest) return [asOfToday(await read<Day>(path, end))];
    const found = rowsOf<Closed>(await read(path, end));
    setFound(found.some(({ lastReceipt }) => lastReceipt >= Number(place.value.query.get("receipt"))));
    return found.toReversed();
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
      <PaymentProblems />
      <GuestLimits />
      <ProviderLedger />
      <Shown of={day} onRetry={again} empty={say("noSuchClosing")}>
        {all => (
          <>
            {all[0] && !("closedAt" in all[0]) && <WrongDay day={all[0].day} />}
            {all.map((one, at) => (
              <Summary key={at} of={one} />
            ))}
            {all[0] && <Reversals day={all[0].day} />}
            {all[0] && <InterimCounts day={all[0].day} />}
          </>
        )}
      </Shown>
      <ClosedDays />
    </div>
  );
});
