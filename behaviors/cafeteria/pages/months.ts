// Months as the sales have them, "202602", and their days, "2026-02-28".

import { calendarFormat } from "../../../web/core/format";

const dateIn = (yyyymm: string, monthsLater = 0, day = 1) =>
  new Date(Date.UTC(Number(yyyymm.slice(0, 4)), Number(yyyymm.slice(4)) - 1 + monthsLater, day));

export const monthOf = (day: string) => day.slice(0, 7).replace("-", "");

export const monthAfter = (yyyymm: string, count: number) => monthOf(dateIn(yyyymm, count).toISOString());

/** The newest first. */
export const lastMonths = (today: string, count: number): readonly string[] =>
  Array.from({ length: count }, (_, back) => monthAfter(monthOf(today), -back));

export const daysOf = (yyyymm: string): readonly string[] =>
  Array.from({ length: dateIn(yyyymm, 1, 0).getUTCDate() }, (_, at) =>
    dateIn(yyyymm, 0, at + 1)
      .toISOString()
      .slice(0, 10),
  );

/** "Feb 2026". */
export const monthName = (yyyymm: string) => calendarFormat({ month: "short", year: "numeric" }).format(dateIn(yyyymm));

/** "Sat 28 Feb". */
export const dayName = (day: string) =>
  calendarFormat({ weekday: "short", day: "numeric", month: "short" }).format(new Date(day));
