// What a month brought, live: a bar for each day, and the totals and best products of the month or of one day.

import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { number } from "../../../web/core/format";
import { useLoaded } from "../../../web/core/live";
import { href } from "../../../web/core/router";
import type { PageProps } from "../../../web/pages";
import { SaveCsv } from "../../../web/parts/act";
import { Shown } from "../../../web/parts/shown";
import { type Column, Table } from "../../../web/parts/table";
import { Facts } from "../../../web/parts/values";
import { businessDay } from "./counting";
import { currency, inShop, isCafe, money, setUp, timeZone } from "./in_shop";
import { nameOf } from "./menu";
import { dayName, daysOf, monthAfter, monthName, monthOf } from "./months";
import { say } from "./owner_texts";
import type { components } from "./schema";
import "./staff.css";
import "./manager.css";

type Sum = components["schemas"]["dailySale"];

const SUMS = "/dailySales/search";
const BEST = 20;

const today = () => businessDay(new Date(), timeZone(), setUp.value?.dayEndsAt);

const useSums = (query: string) =>
  useLoaded<readonly Sum[]>(`${SUMS}/${query}`, {
    after: { when: event => ["payment", "till"].includes(event.context) },
  });

function Totals({ days }: { days: readonly Sum[] }) {
  const sum = (of: keyof Sum) => days.reduce((all, day) => all + Number(day[of]), 0);
  const amounts = (["sumAmt", "refunds", "tax"] as const).map(name => [say(name), money(sum(name))] as const);
  const counts = (["orders", "qty", "cancels"] as const).map(name => [say(name), number(sum(name))] as const);
  return <Facts class="totals" of={[...amounts, ...counts]} />;
}

interface ChartProps {
  readonly month: string;
  readonly days: readonly Sum[];
  readonly chosen: string | undefined;
  readonly onChoose: (day: string | undefined) => void;
}

function DayChart({ month, days, chosen, onChoose }: ChartProps) {
  const most = Math.max(...days.map(({ sumAmt }) => sumAmt));
  const bars = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    const bar = bars.current?.querySelector<HTMLElement>("[aria-current]");
    if (bar) bars.current?.scrollTo(bar.offsetLeft + 2 * bar.offsetWidth - bars.current.clientWidth, 0);
  }, []);
  return (
    <section class="card" aria-label={say("byDay")}>
      <small>{say("bestDay", { amt: money(most) })}</small>
      <div class="day-bars" ref={bars}>
        {daysOf(month).map((day, at) => {
          const amount = days.find(sum => sum.day === day)?.sumAmt ?? 0;
          const label = `${dayName(day)}: ${money(amount)}`;
          return (
            <button
              key={day}
              type="button"
              title={label}
              aria-label={label}
              aria-current={day === today() ? "date" : undefined}
              aria-pressed={day === chosen}
              onClick={() => onChoose(day === chosen ? undefined : day)}
            >
              <span style={{ "--share": amount / Math.max(most, 1) }} />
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
    { title: say("bestProducts"), cell: ({ productName }) => (isCafe() ? productName : nameOf(productName ?? "")) },
    { title: say("qty"), class: "number", cell: ({ qty }) => number(qty) },
    { title: say("refunds"), class: "number", cell: ({ refunds }) => money(refunds) },
    { title: say("sumAmt"), class: "number", cell: ({ sumAmt }) => money(sumAmt) },
  ];
  return (
    <Shown of={products} onRetry={again}>
      {all => (
        <div class="card">
          <Table label={say("bestProducts")} rows={all} keyOf={({ productName }) => productName} columns={columns} />
        </div>
      )}
    </Shown>
  );
}

function Month({ month }: { month: string }) {
  const [day, choose] = useState<string>();
  const [days, again] = useSums(`sumOfMonthByDay?yyyymm=${month}`);
  return (
    <Shown of={days} onRetry={again} empty={say("nothingSold")}>
      {all => (
        <>
          <DayChart month={month} days={all} chosen={day} onChoose={choose} />
          <h2>{day ? dayName(day) : say("wholeMonth")}</h2>
          <Totals days={all.filter(sum => !day || sum.day === day)} />
          <BestProducts query={day ? `sumOfDayByProduct?day=${day}` : `sumOfMonthByProduct?yyyymm=${month}`} />
          <h2>{say("files")}</h2>
          <p class="row">
            <SaveCsv
              path={`${SUMS}/sumOfMonthByDayAndProduct?yyyymm=${month}`}
              name={`report-${month}`}
              label={say("salesFile")}
            />
            <SaveCsv
              path={`/receipts/search/findByYyyymm?yyyymm=${month}`}
              name={`receipts-${month}`}
              label={say("receiptsFile")}
            />
            <SaveCsv
              path={`/closedDays/search/findByYyyymm?yyyymm=${month}`}
              name={`days-${month}`}
              label={say("closedDays")}
            />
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
    <div class="office">
      <div class="title-bar">
        <h1>
          {say("reportOf", { month: monthName(month) })}{" "}
          <small>{[currency(), timeZone()].filter(Boolean).join(" · ")}</small>
        </h1>
        <a class="button" href={href(`report/${before}`)}>
          ← {monthName(before)}
        </a>
        <a class="button" href={href(`report/${after}`)}>
          {monthName(after)} →
        </a>
      </div>
      <Month key={month} month={month} />
    </div>
  );
});
