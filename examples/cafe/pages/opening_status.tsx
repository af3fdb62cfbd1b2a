// Whether the café is open, with expandable weekly hours.

import { calendarFormat } from "crema-web/core/format";
import { Facts, now } from "crema-web/parts/values";
import { say } from "./guest_texts";
import { setUp, timeZone } from "./in_shop";
import { openingAt, type Period, weekdays } from "./opening_hours";

// 1 January 2024 was a Monday.
const nameOf = (weekday: Period["weekday"]) =>
  calendarFormat({ weekday: "long" }).format(Date.UTC(2024, 0, 1 + weekdays.indexOf(weekday)));

function statusOf(isOpen: boolean, period: Period | undefined): string {
  if (!period) return say("closed");
  if (isOpen) return say("openUntil", { time: period.closes });
  return say("closedUntil", { weekday: nameOf(period.weekday), time: period.opens });
}

export function OpeningStatus() {
  const periods = setUp.value?.openingHours;
  if (!periods) return null;
  const { isOpen, period } = openingAt(periods, now.value, timeZone());
  const hoursOn = (day: string) =>
    periods
      .filter(({ weekday }) => weekday === day)
      .map(({ opens, closes }) => `${opens}–${closes}`)
      .join(", ");
  return (
    <details class="opening-status">
      <summary class={isOpen ? "good" : "bad"}>{statusOf(isOpen, period)}</summary>
      <Facts of={weekdays.map(day => [nameOf(day), hoursOn(day) || say("dayOff")])} />
    </details>
  );
}
