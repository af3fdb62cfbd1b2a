// What one customer has bought: a bar for each month, and the ledger that adds up to them. Customers see their own, a manager anybody's.

import { type Signal, useSignal } from "@preact/signals";
import { useEffect, useMemo, useState } from "preact/hooks";
import type { NodeEvent } from "../../../web/core/events";
import { type Options, useLoaded } from "../../../web/core/live";
import { hasRole } from "../../../web/core/session";
import { More, useRows } from "../../../web/parts/endless";
import { Form } from "../../../web/parts/form";
import { me } from "../../../web/parts/me";
import { type Numbered, rowsOf } from "../../../web/parts/numbered";
import { SaveCsv } from "../../../web/parts/save_csv";
import { Empty, Shown } from "../../../web/parts/shown";
import { inShop, money, today } from "./in_shop";
import { nameOf } from "./menu";
import { lastMonths, monthName } from "./months";
import { mayBeOf } from "./orders";
import type { components } from "./schema";
import { say } from "./texts";
import "./sales.css";

type Sale = components["schemas"]["sale"] & Numbered;
type Entry = components["schemas"]["salePage"] & Numbered;
type Sums = Readonly<Record<string, number>>;

const MONTHS = 12;

/** A customer may not read the shop's events: he sees what there was when he came. */
const follow = (when: (event: NodeEvent) => boolean): Pick<Options, "after"> =>
  hasRole("manager") ? { after: { when } } : {};

const of = (phone: string) => `phoneNumber=${encodeURIComponent(phone)}`;

function Month({ phone, month, sums }: { phone: string; month: string; sums: Signal<Sums> }) {
  const when = (event: NodeEvent) => mayBeOf(event, phone) && event.yyyymm === month;
  const [loaded] = useLoaded(`/sales/search/findByPhoneNumberAndYyyymm?${of(phone)}&yyyymm=${month}`, follow(when));
  const { data } = loaded.value;
  useEffect(() => {
    if (data !== undefined)
      sums.value = { ...sums.peek(), [month]: rowsOf<Sale>(data).reduce((all, sale) => all + sale.sumAmt, 0) };
  }, [data, month, sums]);
  const sum = sums.value[month];
  const most = Math.max(1, ...Object.values(sums.value));
  return (
    <li class={sum ? "" : "muted"}>
      <span>{monthName(month)}</span>
      <span class="share" style={{ "--share": (sum ?? 0) / most }} />
      <span>{sum === undefined ? "…" : money(sum)}</span>
    </li>
  );
}

function Months({ phone }: { phone: string }) {
  const sums = useSignal<Sums>({});
  const months = useMemo(() => lastMonths(today(), MONTHS), []);
  return (
    <section class="card">
      <h2>{say("months")}</h2>
      <ol class="sums">
        {months.map(month => (
          <Month key={month} phone={phone} month={month} sums={sums} />
        ))}
      </ol>
    </section>
  );
}

function Entries({ entries }: { entries: readonly Entry[] }) {
  return (
    <div class="table">
      <table>
        <thead>
          <tr>
            <th>{say("what")}</th>
            <th class="number">{say("amount")}</th>
            <th class="number">{say("sumAfter")}</th>
          </tr>
        </thead>
        <tbody>
          {entries.map(({ id, orderId, productName, amt, yyyymm, sumAmt }) => (
            <tr key={id}>
              <td>
                {nameOf(productName)} {amt < 0 && <span class="bad">{say("takenBack")}</span>}
                <small>
                  #{orderId}, {monthName(yyyymm)}
                </small>
              </td>
              <td class="number">{money(amt)}</td>
              <td class="number">{money(sumAmt)}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

function Ledger({ phone }: { phone: string }) {
  const when = (event: NodeEvent) => mayBeOf(event, phone) && event.context === "sale";
  const path = `/salePages/search/findByPhoneNumber?${of(phone)}`;
  const ledger = useRows<Entry>(path, follow(when));
  return (
    <section>
      <h2>{say("ledger")}</h2>
      <Shown of={ledger.newest} onRetry={ledger.reload}>
        {() =>
          ledger.rows.length === 0 ? (
            <Empty>{say("noSales")}</Empty>
          ) : (
            <>
              <SaveCsv path={path} name="sales" />
              <Entries entries={ledger.rows} />
              <More of={ledger} />
            </>
          )
        }
      </Shown>
    </section>
  );
}

export const Sales = inShop(() => {
  const [phone, setPhone] = useState(me("phoneNumber"));
  const field = { name: "phoneNumber", label: say("phone"), kind: "phone", required: true, maxLength: 32 } as const;
  const seesAll = hasRole("manager");
  return (
    <>
      <h1>{say(seesAll ? "salesOf" : "myMonths")}</h1>
      {seesAll && (
        <div class="whose">
          <Form
            fields={[{ ...field, value: phone }]}
            send={say("show")}
            onSend={async values => setPhone(String(values.phoneNumber).trim())}
          />
        </div>
      )}
      {phone ? (
        <div class="sales" key={phone}>
          <Months phone={phone} />
          <Ledger phone={phone} />
        </div>
      ) : (
        <Empty>{say("whoseSales")}</Empty>
      )}
    </>
  );
});
