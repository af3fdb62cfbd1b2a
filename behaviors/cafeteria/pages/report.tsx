// What a month brought, live: a bar for each day, and the totals and best products of the month or of one day.

import { useState } from "preact/hooks";
import { number } from "../../../web/core/format";
import { useLoaded } from "../../../web/core/live";
import { href } from "../../../web/core/router";
import type { PageProps } from "../../../web/pages";
import { SaveCsv } from "../../../web/parts/act";
import { Shown } from "../../../web/parts/shown";
import { type Column, Table } from "../../../web/parts/table";
import { currency, inShop, minorUnitsOf, money, timeZone, today } from "./in_shop";
import { nameOf } from "./menu";
import { dayName, daysOf, monthAfter, monthName, monthOf } from "./months";
import type { components } from "./schema";
import { say } from "./texts";
import "./manager.css";

type Sum = components["schemas"]["dailySale"];

const SUMS = "/dailySales/search";
const BEST = 20;

const useSums = (query: string) =>
  useLoaded<readonly Sum[]>(`${SUMS}/${query}`, { after: { when: event => event.context === "payment" } });

function Totals({ days }: { days: readonly Sum[] }) {
  const sum = (of: "sumAmt" | "orders" | "qty" | "cancels") => days.reduce((all, day) => all + day[of], 0);
  return (
    <dl class="totals">
      {(["sumAmt", "orders", "qty", "cancels"] as const).map(name => (
        <div key={name} class="card">
          <dt>{say(name)}</dt>
          <dd>{name === "sumAmt" ? money(sum(name)) : number(sum(name))}</dd>
        </div>
      ))}
    </dl>
  );
}

interface ChartProps {
  readonly month: string;
  readonly days: readonly Sum[];
  readonly chosen: string | undefined;
  readonly onChoose: (day: string | undefined) => void;
}

function DayChart({ month, days, chosen, onChoose }: ChartProps) {
  const most = Math.max(...days.map(({ sumAmt }) => sumAmt));
  return (
    <section class="card" aria-label={say("byDay")}>
      <small>{say("bestDay", { amt: money(most) })}</small>
      <div class="day-bars">
        {daysOf(month).map((day, at) => {
          const amount = days.find(sum => sum.day === day)?.sumAmt ?? 0;
          const label = `${dayName(day)}: ${money(amount)}`;
          return (
            <button
              key={day}
              type="button"
              title={label}
              aria-label={label}
              aria-pressed={day === chosen}
              onClick={() => onChoose(day === chosen ? undefined : day)}
            >
              <span style={{ "--share": amount / (most || 1) }} />
              {at + 1}
            </button>
          );
        })}
      </div>
    </section>
  );
}

function BestProducts({ query }: { query: string }) {
  const [products, again] = useSums(`${query}&sort=sumAmt,desc&size=${BEST}`);
  const columns: readonly Column<Sum>[] = [
    { title: say("bestProducts"), cell: ({ productName }) => nameOf(productName ?? "") },
    { title: say("qty"), class: "number", cell: ({ qty }) => number(qty) },
    { title: say("sumAmt"), class: "number", cell: ({ sumAmt }) => money(sumAmt) },
  ];
  return (
    <Shown of={products} onRetry={again}>
      {all => <Table rows={all} keyOf={({ productName }) => productName} columns={columns} />}
    </Shown>
  );
}

function Month({ month }: { month: string }) {
  const [day, choose] = useState<string>();
  const [days, again] = useSums(`sumOfMonthByDay?yyyymm=${month}`);
  const units = minorUnitsOf(currency());
  return (
    <Shown of={days} onRetry={again} empty={say("nothingSold")}>
      {all => (
        <>
          <DayChart month={month} days={all} chosen={day} onChoose={choose} />
          <h2>{day ? dayName(day) : say("wholeMonth")}</h2>
          <Totals days={all.filter(sum => !day || sum.day === day)} />
          <BestProducts query={day ? `sumOfDayByProduct?day=${day}` : `sumOfMonthByProduct?yyyymm=${month}`} />
          <p class="row">
            <SaveCsv path={`${SUMS}/sumOfMonthByDayAndProduct?yyyymm=${month}`} name={`report-${month}`} />
            {units > 1 && <small>{say("inMinorUnits", { units, one: money(units) })}</small>}
          </p>
        </>
      )}
    </Shown>
  );
}

export default inShop(({ rest }: PageProps) => {
  const month = /^[1-9]\d{3}(0[1-9]|1[0-2])$/.test(rest) ? rest : monthOf(today());
  const [before, after] = [monthAfter(month, -1), monthAfter(month, 1)];
  return (
    <div class="report">
      <h1>{say("reportOf", { month: monthName(month) })}</h1>
      <p class="row">
        <a class="button" href={href(`report/${before}`)}>
          ← {monthName(before)}
        </a>
        <a class="button" href={href(`report/${after}`)}>
          {monthName(after)} →
        </a>
        <small>{timeZone()}</small>
      </p>
      <Month key={month} month={month} />
    </div>
  );
});
