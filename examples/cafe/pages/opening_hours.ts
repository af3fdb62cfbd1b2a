// Whether the shop is open, by the reader's clock. It is for display only: the node decides whether it takes an order.

export const weekdays = ["Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "Saturday", "Sunday"] as const;

export interface Period {
  readonly weekday: (typeof weekdays)[number];
  /** "08:00". */
  readonly opens: string;
  /** On the next day, unless it is later than `opens`. */
  readonly closes: string;
}

const DAY = 24 * 60;
const WEEK = 7 * DAY;

const minutesOf = (time: string) => Number(time.slice(0, 2)) * 60 + Number(time.slice(3));
const startOf = ({ weekday, opens }: Period) => weekdays.indexOf(weekday) * DAY + minutesOf(opens);
const lengthOf = ({ opens, closes }: Period) => (minutesOf(closes) - minutesOf(opens) + DAY) % DAY || DAY;

function minuteOfWeek(at: Date, timeZone: string): number {
  const weekday = at.toLocaleDateString("en-GB", { weekday: "long", timeZone }) as Period["weekday"];
  const time = at.toLocaleTimeString("en-GB", { hour: "2-digit", minute: "2-digit", hourCycle: "h23", timeZone });
  return weekdays.indexOf(weekday) * DAY + minutesOf(time);
}

/** The period that is under way, or else the next one. */
export function openingAt(periods: readonly Period[], at: Date, timeZone: string) {
  const now = minuteOfWeek(at, timeZone);
  const since = (period: Period) => (now - startOf(period) + WEEK) % WEEK;
  const current = periods.find(period => since(period) < lengthOf(period));
  return { isOpen: current !== undefined, period: current ?? [...periods].sort((a, b) => since(b) - since(a))[0] };
}
