// Months as the sales have them, "202602", and their days, "2026-02-28".

import { language } from "../../../web/core/preferences";

const dateIn = (yyyymm: string, monthsLater = 0, day = 1) =>
  new Date(Date.UTC(Number(yyyymm.slice(0, 4)), Number(yyyymm.slice(4)) - 1 + monthsLater, day));

const named = (date: Date, how: Intl.DateTimeFormatOptions) =>
  new Intl.DateTimeFormat(language.value === "ko" ? "ko-KR" : "en-GB", { ...how, timeZone: "UTC" }).format(date);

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
export const monthName = (yyyymm: string) => named(dateIn(yyyymm), { month: "short", year: "numeric" });

/** "Sat 28 Feb". */
export const dayName = (day: string) => named(new Date(day), { weekday: "short", day: "numeric", month: "short" });
