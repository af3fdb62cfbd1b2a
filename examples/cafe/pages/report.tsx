// Live sales of a month or date range: a bar for each day or month, and the totals, best products and tax of all or of one bar.

import { number } from "crema-web/core/format";
import { anyEventOf, useLoaded } from "crema-web/core/live";
import { read } from "crema-web/core/node";
import { go, href, place } from "crema-web/core/router";
import type { PageProps } from "crema-web/pages";
import { SaveCsv } from "crema-web/parts/act";
import { type Field, Form, type Values } from "crema-web/parts/form";
import { Shown } from "crema-web/parts/shown";
import { type Column, Table } from "crema-web/parts/table";
import { Facts } from "crema-web/parts/values";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { currency, inShop, money, timeZone, today } from "./in_shop";
import {
  type DayRange,
  dayCount,
  dayName,
  daysIn,
  isDay,
  isIn,
  monthAfter,
  monthName,
  monthOf,
  partIn,
  rangeName,
  rangeOf,
} from "./months";
import { say } from "./owner_texts";
import type { components } from "./schema";
import { say as sayStaff } from "./staff_texts";
import { MisdatedSales } from "./wrong_day";
import "./staff.css";
import "./manager.css";

type Sum = components["schemas"]["dailySale"];

const SUMS = "/dailySales/search";
const BEST = 20;
const DAY_BARS_MAX = 62;
const NARROW_FIGURE_CHARS_MAX = 11;
const SUMS_AT_ONCE = 200;

const after = anyEventOf("till");

const filterOf = ({ from, to }: DayRange) => new URLSearchParams({ "day[gte]": from, "day[lte]": to });

async function readSums(path: string, signal: AbortSignal): Promise<readonly Sum[]> {
  const sums: Sum[] = [];
  for (let page = 0; sums.length === page * SUMS_AT_ONCE; ++page)
    sums.push(...(await read<Sum[]>(`${path}&size=${SUMS_AT_ONCE}&page=${page}`, signal)));
  return sums.filter(({ sumAmt }) => sumAmt.currency === currency());
}

interface Bar extends DayRange {
  readonly name: string;
  readonly label: string | number;
}

const dayBars = (range: DayRange): Bar[] =>
  daysIn(range).map(day => ({ from: day, to: day, name: dayName(day), label: Number(day.slice(8)) }));

/** From the first month with a sale to the last. */
function monthBars(range: DayRange, days: readonly Sum[]): Bar[] {
  const months = new Set(daysIn({ from: days[0]?.day ?? range.to, to: days.at(-1)?.day ?? range.to }).map(monthOf));
  return [...months].map(month => ({ ...partIn(range, month), name: monthName(month), label: monthName(month) }));
}

function Totals({ days }: { days: readonly Sum[] }) {
  const sum = (of: (day: Sum) => number) => days.reduce((all, day) => all + of(day), 0);
  const amounts = (["sumAmt", "refunds", "tax"] as const).map(
    name => [say(name), money(sum(day => day[name].amount))] as const,
  );
  const counts = (["orders", "qty", "cancels"] as const).map(
    name => [say(name), number(sum(day => day[name]))] as const,
  );
  const isLong = amounts.some(([, text]) => text.length > NARROW_FIGURE_CHARS_MAX);
  return <Facts class={isLong ? "totals long" : "totals"} of={[...amounts, ...counts]} />;
}

interface ChartProps {
  readonly range: DayRange;
  readonly days: readonly Sum[];
  readonly chosen: Bar | undefined;
  readonly onChoose: (bar: Bar | undefined) => void;
}

function SalesChart({ range, days, chosen, onChoose }: ChartProps) {
  const unit = dayCount(range) > DAY_BARS_MAX ? "Month" : "Day";
  const all = unit === "Day" ? dayBars(range) : monthBars(range, days);
  const amountOf = (bar: Bar) => days.reduce((sum, { day, sumAmt }) => sum + (isIn(bar, day) ? sumAmt.amount : 0), 0);
  const most = Math.max(...all.map(amountOf));
  const bars = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    const bar = bars.current?.querySelector<HTMLElement>("[aria-current]");
    if (bar) bars.current?.scrollTo(bar.offsetLeft + 2 * bar.offsetWidth - bars.current.clientWidth, 0);
  }, []);
  return (
    <section class="card" aria-label={say(`by${unit}`)}>
      <small>{say(`best${unit}`, { amt: money(most) })}</small>
      <div class={unit === "Day" ? "day-bars" : "day-bars of-months"} ref={bars}>
        {all.map(bar => {
          const amount = amountOf(bar);
          const label = `${bar.name}: ${money(amount)}`;
          const isChosen = bar.from === chosen?.from;
          return (
            <button
              key={bar.from}
              type="button"
              title={label}
              aria-label={label}
              aria-current={isIn(bar, today()) ? "date" : undefined}
              aria-pressed={isChosen}
              onClick={() => onChoose(isChosen ? undefined : bar)}
            >
              <span style={{ "--share": amount / Math.max(most, 1) }} />
              {bar.label}
            </button>
          );
        })}
      </div>
    </section>
  );
}

const bestOf = (products: readonly Sum[]) =>
  products.toSorted((a, b) => b.sumAmt.amount - a.sumAmt.amount).slice(0, BEST);

function BestProducts({ range }: { range: DayRange }) {
  const path = `${SUMS}/sumByProduct?${filterOf(range)}&sort=productName`;
  const [products, again] = useLoaded(path, { after, read: readSums });
  const columns: readonly Column<Sum>[] = [
    { title: say("bestProducts"), cell: ({ productName }) => productName },
    { title: say("qty"), class: "number", cell: ({ qty }) => number(qty) },
    { title: say("refunds"), class: "number", cell: ({ refunds }) => money(refunds) },
    { title: say("sumAmt"), class: "number", cell: ({ sumAmt }) => money(sumAmt) },
  ];
  return (
    <Shown of={products} onRetry={again}>
      {all => (
        <div class="card">
          <Table
            label={say("bestProducts")}
            rows={bestOf(all)}
            keyOf={({ productName }) => productName}
            columns={columns}
          />
        </div>
      )}
    </Shown>
  );
}

/** A row for each rate and payment method, then the totals of each. Undefined stands for all. */
function taxRows(sums: readonly Sum[]) {
  const rates = [...new Set(sums.map(sum => sum.taxRate))];
  const methods = [...new Set(sums.map(sum => sum.paymentMethod))];
  const withAll = <T,>(values: readonly T[]) => (values.length > 1 ? [...values, undefined] : values);
  return withAll(rates)
    .flatMap(rate =>
      withAll(methods).map(method => ({
        rate,
        method,
        parts: sums.filter(
          sum => (rate ?? sum.taxRate) === sum.taxRate && (method ?? sum.paymentMethod) === sum.paymentMethod,
        ),
      })),
    )
    .filter(({ parts }) => parts.length > 0);
}

type TaxRow = ReturnType<typeof taxRows>[number];

function Taxes({ range }: { range: DayRange }) {
  const path = `${SUMS}/sumByTaxRateAndPaymentMethod?${filterOf(range)}&sort=taxRate&sort=paymentMethod`;
  const [sums, again] = useLoaded(path, { after, read: readSums });
  const total = (title: string, name: "net" | "tax" | "sumAmt"): Column<TaxRow> => ({
    title,
    class: "number",
    cell: ({ parts }) => money(parts.reduce((all, part) => all + part[name].amount, 0)),
  });
  const columns: readonly Column<TaxRow>[] = [
    {
      title: say("rate"),
      cell: ({ rate }) => (typeof rate === "number" ? `${number(rate, 3)}%` : <b>{say("all")}</b>),
    },
    { title: say("method"), cell: ({ method }) => (method ? sayStaff(method) : <b>{say("all")}</b>) },
    total(say("beforeTax"), "net"),
    total(say("tax"), "tax"),
    total(say("withTax"), "sumAmt"),
  ];
  return (
    <Shown of={sums} onRetry={again}>
      {all => (
        <div class="card">
          <Table
            label={say("taxSums")}
            rows={taxRows(all)}
            keyOf={row => `${row.rate} ${row.method}`}
            columns={columns}
          />
        </div>
      )}
    </Shown>
  );
}

const FILES = [
  { name: "tax", label: "taxSums", path: `${SUMS}/sumByTaxRateAndPaymentMethod` },
  { name: "report", label: "salesFile", path: `${SUMS}/sumByDayAndProduct` },
  { name: "receipts", label: "receiptsFile", path: "/receipts" },
  { name: "lines", label: "linesFile", path: "/receipts", items: "lines" },
  { name: "taxes", label: "taxesFile", path: "/receipts", items: "taxes" },
  { name: "days", label: "closedDays", path: "/closedDays" },
  { name: "other", label: "nonSalesFile", path: "/nonSales" },
] as const;

/** `name`: for the names of files. */
function Period({ range, name }: { range: DayRange; name: string }) {
  const [bar, choose] = useState<Bar>();
  const filter = filterOf(range);
  const [days, again] = useLoaded(`${SUMS}/sumByDay?${filter}&sort=day`, { after, read: readSums });
  return (
    <Shown of={days} onRetry={again} empty={say("nothingSold")}>
      {all => (
        <>
          <SalesChart range={range} days={all} chosen={bar} onChoose={choose} />
          <h2>{!bar ? say("wholePeriod") : bar.from === bar.to ? dayName(bar.from) : rangeName(bar)}</h2>
          <Totals days={all.filter(({ day }) => isIn(bar ?? range, day))} />
          <BestProducts range={bar ?? range} />
          <h2>{say("taxSums")}</h2>
          <Taxes range={bar ?? range} />
          <h2>{say("files")}</h2>
          <p class="row">
            {FILES.map(file => (
              <SaveCsv
                key={file.name}
                {...file}
                path={`${file.path}?${filter}`}
                name={`${file.name}-${name}`}
                label={say(file.label)}
              />
            ))}
          </p>
        </>
      )}
    </Shown>
  );
}

function RangeForm({ from, to }: DayRange) {
  const fields: readonly Field[] = [
    { name: "from", label: say("firstDay"), kind: "date", required: true, value: from },
    { name: "to", label: say("lastDay"), kind: "date", required: true, value: to },
  ];
  const show = async (days: Values) => go(`${place.value.path}?from=${days.from}&to=${days.to}`);
  return (
    <search class="day-range">
      <Form fields={fields} send={say("showRange")} onSend={show} />
    </search>
  );
}

function askedRange(query: URLSearchParams): DayRange | undefined {
  const [from, to] = [query.get("from") ?? "", query.get("to") ?? ""].filter(isDay).sort();
  return from && to ? { from, to } : undefined;
}

export default inShop(({ rest }: PageProps) => {
  const month = /^[1-9]\d{3}(0[1-9]|1[0-2])$/.test(rest) ? rest : monthOf(today());
  const asked = askedRange(place.value.query);
  const range = asked ?? rangeOf(month);
  const name = asked ? `${asked.from}-to-${asked.to}` : month;
  const [earlier, later] = [monthAfter(monthOf(range.from), -1), monthAfter(monthOf(range.to), 1)];
  return (
    <div class="office">
      <div class="title-bar">
        <h1>
          {asked ? say("reportOfRange", { range: rangeName(asked) }) : say("reportOf", { month: monthName(month) })}{" "}
          <small>{[currency(), timeZone()].filter(Boolean).join(" · ")}</small>
        </h1>
        <a class="button" href={href(`report/${earlier}`)}>
          ← {monthName(earlier)}
        </a>
        <a class="button" href={href(`report/${later}`)}>
          {monthName(later)} →
        </a>
      </div>
      <RangeForm {...range} />
      <MisdatedSales range={range} />
      <Period key={name} range={range} name={name} />
    </div>
  );
});
