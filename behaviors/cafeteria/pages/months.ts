// Months in the format of sales, "202602".

import { calendarFormat } from "crema-web/core/format";

const dateIn = (yyyymm: string, monthsLater = 0) =>
  new Date(Date.UTC(Number(yyyymm.slice(0, 4)), Number(yyyymm.slice(4)) - 1 + monthsLater));

const monthOf = (day: string) => day.slice(0, 7).replace("-", "");

/** The newest first. */
export const lastMonths = (today: string, count: number): readonly string[] =>
  Array.from({ length: count }, (_, back) => monthOf(dateIn(monthOf(today), -back).toISOString()));

/** "Feb 2026". */
export const monthName = (yyyymm: string) => calendarFormat({ month: "short", year: "numeric" }).format(dateIn(yyyymm));
