// Days without a time of day, as the API writes them: "2026-12-21". A stay is for the nights from its first day to its last.

import { calendarFormat } from "crema-web/core/format";
import { say } from "./texts";

export type Day = string;

export interface Stay {
  readonly startDate: Day;
  readonly endDate: Day;
}

const DAY_MS = 86_400_000;

export const addDays = (day: Day, count: number): Day =>
  new Date(Date.parse(day) + count * DAY_MS).toISOString().slice(0, 10);

export const nightsOf = ({ startDate, endDate }: Stay): number =>
  (Date.parse(endDate) - Date.parse(startDate)) / DAY_MS;

/** "2026-12" */
export const monthOf = (day: Day): string => day.slice(0, 7);

export function addMonths(month: string, count: number): string {
  const at = new Date(`${month}-01`);
  at.setUTCMonth(at.getUTCMonth() + count);
  return at.toISOString().slice(0, 7);
}

/** The same day of another month, or that month's last. */
export function inMonth(day: Day, month: string): Day {
  const last = addDays(`${addMonths(month, 1)}-01`, -1);
  const same = `${month}-${day.slice(8)}`;
  return same < last ? same : last;
}

/** How many days after the first day of the week. `weekStart`: 0 is Sunday. */
export const dayOfWeek = (day: Day, weekStart: number): number => (new Date(day).getUTCDay() - weekStart + 7) % 7;

/** A month in weeks of seven; days of other months are left out. */
export function weeksOf(month: string, weekStart: number): readonly (readonly (Day | undefined)[])[] {
  const first = `${month}-01`;
  const weeks: (Day | undefined)[][] = [];
  for (let start = addDays(first, -dayOfWeek(first, weekStart)); monthOf(start) <= month; start = addDays(start, 7))
    weeks.push(
      Array.from({ length: 7 }, (_, i) => addDays(start, i)).map(day => (monthOf(day) === month ? day : undefined)),
    );
  return weeks;
}

/** Finds a stay that shares a night. One stay may begin on the day that another ends. */
export const overlapping = (stays: readonly Stay[], wanted: Stay): Stay | undefined =>
  stays.find(stay => stay.startDate < wanted.endDate && wanted.startDate < stay.endDate);

export const isTaken = (stays: readonly Stay[], day: Day): boolean =>
  overlapping(stays, { startDate: day, endDate: addDays(day, 1) }) !== undefined;

/** The selection so far: nothing, the arrival, or both dates. `met` is the stay that blocked the last selection. */
export interface Choice {
  readonly startDate?: Day;
  readonly endDate?: Day;
  readonly met?: Stay;
}

/** Adds a day to the selection: first the arrival, then the departure. */
export function choose({ startDate, endDate }: Choice, day: Day, taken: readonly Stay[]): Choice {
  if (startDate && !endDate && day > startDate) {
    const met = overlapping(taken, { startDate, endDate: day });
    return met ? { startDate, met } : { startDate, endDate: day };
  }
  const met = overlapping(taken, { startDate: day, endDate: addDays(day, 1) });
  return met ? { met } : { startDate: day };
}

const write = (day: Day, how: Intl.DateTimeFormatOptions) => calendarFormat(how).format(new Date(day));

const short = { weekday: "short", day: "numeric", month: "short", year: "numeric" } as const;

export const longDay = (day: Day) => write(day, { dateStyle: "full" });
export const shortDay = (day: Day) => write(day, short);
export const monthName = (month: string) => write(`${month}-01`, { month: "long", year: "numeric" });

/** "Mon, 4 – Wed, 6 Jan 2027" */
export const fromTo = ({ startDate, endDate }: Stay) =>
  calendarFormat(short).formatRange(new Date(startDate), new Date(endDate));

export function nights(stay: Stay): string {
  const count = nightsOf(stay);
  return say(count === 1 ? "oneNight" : "nights", { count });
}

const A_SUNDAY = "2026-01-04";

export const weekdays = (weekStart: number) =>
  Array.from({ length: 7 }, (_, i) => addDays(A_SUNDAY, weekStart + i)).map(day => ({
    short: write(day, { weekday: "narrow" }),
    long: write(day, { weekday: "long" }),
  }));
