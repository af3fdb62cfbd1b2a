// The arithmetic of the staff's pages. Amounts are in minor units.

import { localDay, parseTime } from "crema-web/core/format";

/** Up to three round amounts above `due` that a customer may hand over. */
export function likelyCash(due: number): readonly number[] {
  const power = 10 ** Math.max(0, String(due).length - 2);
  const rounded = [1, 5, 10, 50, 100, 500].map(note => Math.ceil(due / (note * power)) * note * power);
  return [...new Set(rounded)].filter(amount => amount > due).slice(0, 3);
}

/** "08:05". */
export const clockTime = (at: Date, timeZone: string) =>
  new Intl.DateTimeFormat("en-GB", { timeStyle: "short", timeZone }).format(at);

const HOUR_MS = 3_600_000;

export const dayAfter = (day: string, count: number) =>
  new Date(Date.parse(day) + count * 24 * HOUR_MS).toISOString().slice(0, 10);

export const businessDay = (at: Date, timeZone: string, endsAt?: string | null) =>
  dayAfter(localDay(at, timeZone), clockTime(at, timeZone) < (endsAt ?? "00:00") ? -1 : 0);

interface Dated {
  readonly day?: string;
  readonly createTime: string;
}

/** Not after `today`, so that a sale with a wrong date does not displace today's. */
export function latestDay(all: readonly Dated[], today: string, atLeast = ""): string {
  const latest = all.reduce((most, { day = "" }) => (day > most ? day : most), atLeast);
  return latest > today ? today : latest;
}

/** Pickup numbers restart each day, so only those of the latest day are called. Once that is over, only those of the last hour. */
export const isCalled = ({ day = "", createTime }: Dated, latest: string, today: string, now: Date) =>
  day >= latest && (day >= today || now.getTime() - parseTime(createTime).getTime() < HOUR_MS);
