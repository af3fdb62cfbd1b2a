// Locale-aware formatting of numbers and times.

import { language } from "./preferences";
import { nodeTimeZone } from "./site";

const locale = () => (language.value === "ko" ? "ko-KR" : "en-GB");

export const number = (value: number, digits = 0) =>
  new Intl.NumberFormat(locale(), { maximumFractionDigits: digits }).format(value);

/** "₩4,500", "€3.50"; without a currency, a plain number. An amount with a fraction has at least two decimals, and is never rounded. */
export function money(value: number, currency = ""): string {
  const format = (more: Intl.NumberFormatOptions) =>
    new Intl.NumberFormat(locale(), {
      ...(currency && { style: "currency", currency }),
      maximumFractionDigits: 6,
      ...more,
    });
  const usual = format({});
  const isShort = !Number.isInteger(value) && (usual.resolvedOptions().minimumFractionDigits ?? 0) < 2;
  return (isShort ? format({ minimumFractionDigits: 2 }) : usual).format(value);
}

/** For a system whose amounts are plain numbers of Korean won, like the five example systems. */
export const won = (value: number) => money(value, "KRW");

/** Parses a time from the API: ISO, Spring's "…+0000", or an event's "20210119130159". */
export function parseTime(text: string): Date {
  const compact = text.match(/^(\d{4})(\d\d)(\d\d)(\d\d)(\d\d)(\d\d)$/);
  if (compact) return new Date(`${compact.slice(1, 4).join("-")}T${compact.slice(4).join(":")}Z`);
  return new Date(text.replace(/\+0000$/, "Z"));
}

export const exactTime = (at: Date, timeZone?: string) =>
  new Intl.DateTimeFormat(locale(), { dateStyle: "medium", timeStyle: "medium", timeZone }).format(at);

/** A moment on the axis of a chart, in seconds since 1970. */
export const axisTime = (seconds: number) =>
  new Intl.DateTimeFormat(locale(), { hour: "2-digit", minute: "2-digit", hourCycle: "h23" }).format(seconds * 1000);

export const day = (at: Date) => new Intl.DateTimeFormat(locale(), { dateStyle: "medium" }).format(at);

/** Formats calendar dates, independently of the time zone. */
export const calendarFormat = (how: Intl.DateTimeFormatOptions) =>
  new Intl.DateTimeFormat(locale(), { ...how, timeZone: "UTC" });

/** The day in the node's time zone: "2026-12-21". */
export const localDay = (at = new Date(), timeZone = nodeTimeZone): string =>
  new Intl.DateTimeFormat("sv-SE", { dateStyle: "short", timeZone }).format(at); // the Swedish locale uses ISO 8601

const steps = [
  ["second", 60],
  ["minute", 60],
  ["hour", 24],
  ["day", 30],
  ["month", 12],
  ["year", Number.POSITIVE_INFINITY],
] as const;

/** "3 minutes ago". */
export function timeAgo(at: Date, now = new Date()): string {
  let distance = (at.getTime() - now.getTime()) / 1000;
  const words = new Intl.RelativeTimeFormat(locale(), { numeric: "auto" });
  for (const [unit, size] of steps) {
    if (Math.abs(distance) < size) return words.format(Math.trunc(distance), unit);
    distance /= size;
  }
  return exactTime(at);
}

/** "0.4 ms", "1.2 s". */
export function duration(ms: number): string {
  if (ms < 1) return `${number(ms, 2)} ms`;
  if (ms < 1000) return `${number(ms, ms < 10 ? 1 : 0)} ms`;
  return `${number(ms / 1000, ms < 10000 ? 1 : 0)} s`;
}
