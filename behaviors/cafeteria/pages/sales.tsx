// One customer's purchases: a bar for each month, and the ledger that adds up to them. Customers see their own, a manager anybody's.

import { type Signal, useSignal } from "@preact/signals";
import type { NodeEvent } from "crema-web/core/events";
import { localDay, won } from "crema-web/core/format";
import { type Options, useLoaded } from "crema-web/core/live";
import { rowsOf, type WithId } from "crema-web/core/rows";
import { hasRole } from "crema-web/core/session";
import { SaveCsv } from "crema-web/parts/act";
import { Form, type Values } from "crema-web/parts/form";
import { List, useRows } from "crema-web/parts/lists";
import { me } from "crema-web/parts/me";
import { Empty } from "crema-web/parts/shown";
import { type Column, Table } from "crema-web/parts/table";
import { useEffect, useMemo, useState } from "preact/hooks";
import { nameOf } from "./menu";
import { lastMonths, monthName } from "./months";
import { mayBeOf, phoneField } from "./orders";
import type { components } from "./schema";
import { say } from "./texts";
import "./sales.css";

type Sale = components["schemas"]["sale"] & WithId;
type Entry = components["schemas"]["salePage"] & WithId;
type Sums = Readonly<Record<string, number>>;

const MONTHS = 12;

/** A customer may not read the shop's events. */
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
      <span>{sum === undefined ? "…" : won(sum)}</span>
    </li>
  );
}

function Months({ phone }: { phone: string }) {
  const sums = useSignal<Sums>({});
  const months = useMemo(() => lastMonths(localDay(), MONTHS), []);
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

const Bought = ({ orderId, productName, amt, yyyymm }: Entry) => (
  <>
    {nameOf(productName)} {amt < 0 && <span class="bad">{say("takenBack")}</span>}
    <small>
      #{orderId}, {monthName(yyyymm)}
    </small>
  </>
);

function Ledger({ phone }: { phone: string }) {
  const when = (event: NodeEvent) => mayBeOf(event, phone) && event.context === "sale";
  const path = `/salePages/search/findByPhoneNumber?${of(phone)}`;
  const ledger = useRows<Entry>(path, follow(when));
  const columns: readonly Column<Entry>[] = [
    { title: say("what"), cell: Bought },
    { title: say("amount"), class: "number", cell: ({ amt }) => won(amt) },
    { title: say("sumAfter"), class: "number", cell: ({ sumAmt }) => won(sumAmt) },
  ];
  return (
    <section>
      <h2>{say("ledger")}</h2>
      <List of={ledger} empty={<Empty>{say("noSales")}</Empty>}>
        <SaveCsv path={path} name="sales" />
        <Table rows={ledger.rows} keyOf={({ id }) => id} columns={columns} />
      </List>
    </section>
  );
}

export default function Sales() {
  const [phone, setPhone] = useState(me("phoneNumber"));
  const show = async (values: Values) => setPhone(String(values.phoneNumber).trim());
  const seesAll = hasRole("manager");
  return (
    <>
      <h1>{say(seesAll ? "salesOf" : "myMonths")}</h1>
      {seesAll && (
        <div class="whose">
          <Form fields={[phoneField(phone)]} send={say("show")} onSend={show} />
        </div>
      )}
      {phone ? (
        <div class="split sales" key={phone}>
          <Months phone={phone} />
          <Ledger phone={phone} />
        </div>
      ) : (
        <Empty>{say("whoseSales")}</Empty>
      )}
    </>
  );
}
