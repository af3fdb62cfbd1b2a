// Months, "202602", and their days, "2026-02-28".

import { calendarFormat } from "crema-web/core/format";

const dateIn = (yyyymm: string, monthsLater = 0, day = 1) =>
  new Date(Date.UTC(Number(yyyymm.slice(0, 4)), Number(yyyymm.slice(4)) - 1 + monthsLater, day));

export const monthOf = (day: string) => day.slice(0, 7).replace("-", "");

export const monthAfter = (yyyymm: string, count: number) => monthOf(dateIn(yyyymm, count).toISOString());

/** Both days are included. */
export interface DayRange {
  readonly from: string;
  readonly to: string;
}

const DAY_MS = 86_400_000;

const dayOf = (at: Date) => at.toISOString().slice(0, 10);

export const isDay = (text: string) => !Number.isNaN(Date.parse(text)) && dayOf(new Date(text)) === text;

export const rangeOf = (yyyymm: string): DayRange => ({ from: dayOf(dateIn(yyyymm)), to: dayOf(dateIn(yyyymm, 1, 0)) });

export const isIn = ({ from, to }: DayRange, day: string | null) => day !== null && from <= day && day <= to;

export const dayCount = ({ from, to }: DayRange) => (Date.parse(to) - Date.parse(from)) / DAY_MS + 1;

export const daysIn = (range: DayRange): readonly string[] =>
  Array.from({ length: dayCount(range) }, (_, at) => dayOf(new Date(Date.parse(range.from) + at * DAY_MS)));

/** The part of a month that lies in the range. */
export function partIn(range: DayRange, yyyymm: string): DayRange {
  const { from, to } = rangeOf(yyyymm);
  return { from: monthOf(range.from) === yyyymm ? range.from : from, to: monthOf(range.to) === yyyymm ? range.to : to };
}

/** "3 – 9 Feb 2026". */
export const rangeName = ({ from, to }: DayRange) =>
  calendarFormat({ dateStyle: "medium" }).formatRange(new Date(from), new Date(to));

/** "Feb 2026". */
export const monthName = (yyyymm: string) => calendarFormat({ month: "short", year: "numeric" }).format(dateIn(yyyymm));

/** "Sat 28 Feb". */
export const dayName = (day: string) =>
  calendarFormat({ weekday: "short", day: "numeric", month: "short" }).format(new Date(day));
