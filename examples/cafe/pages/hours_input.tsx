// The opening hours in the shop's form. The value is their JSON; empty: always open.

import type { Value } from "crema-web/core/edits";
import { calendarFormat } from "crema-web/core/format";
import { useControl } from "./forms";
import { say } from "./owner_texts";

interface Period {
  readonly weekday: string;
  readonly opens: string;
  readonly closes: string;
}

const weekdays = ["Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "Saturday", "Sunday"];
const usual = { opens: "08:00", closes: "20:00" };

// 2024 began on a Monday.
const nameOf = (weekday: string) =>
  calendarFormat({ weekday: "short" }).format(Date.UTC(2024, 0, 1 + weekdays.indexOf(weekday)));

export const hoursAsValue = (all: readonly Period[] | null | undefined) =>
  all ? JSON.stringify(all, ["weekday", "opens", "closes"]) : undefined;

export const hoursIn = (value: Value | undefined): readonly Period[] | undefined =>
  value ? JSON.parse(String(value)) : undefined;

export const hoursInWords = (value: Value) =>
  hoursIn(value)
    ?.map(({ weekday, opens, closes }) => `${nameOf(weekday)} ${opens}–${closes}`)
    .join(", ") ?? say("alwaysOpen");

function Weekday({
  weekday,
  all,
  onChange,
}: {
  weekday: string;
  all: readonly Period[];
  onChange: (all: readonly Period[]) => void;
}) {
  const periods = all.filter(period => period.weekday === weekday);
  const toggle = () =>
    onChange(
      periods.length > 0 ? all.filter(one => !periods.includes(one)) : [...all, { ...usual, ...all[0], weekday }],
    );
  const time = (period: Period, end: "opens" | "closes") => (
    <input
      type="time"
      required
      aria-label={say(end, { day: nameOf(weekday) })}
      value={period[end]}
      onInput={({ currentTarget: { value } }) =>
        onChange(all.map(one => (one === period ? { ...one, [end]: value } : one)))
      }
    />
  );
  return (
    <li>
      <label class="row">
        <input type="checkbox" checked={periods.length > 0} onChange={toggle} /> {nameOf(weekday)}
      </label>
      {periods.map((period, at) => (
        <span key={at}>
          {time(period, "opens")}
          {time(period, "closes")}
        </span>
      ))}
      {periods.length === 0 && <span class="muted">{say("closedAllDay")}</span>}
    </li>
  );
}

export function HoursInput() {
  const { value, set, hidden } = useControl("openingHours");
  const all = hoursIn(value);
  const change = (next?: readonly Period[]) => set(hoursAsValue(next) ?? "");
  const toggle = () => change(all ? undefined : weekdays.map(weekday => ({ weekday, ...usual })));
  const first = weekdays.flatMap(day => all?.find(({ weekday }) => weekday === day) ?? [])[0];
  const openDays = weekdays.filter(day => all?.some(({ weekday }) => weekday === day));
  return (
    <fieldset class="hours-input" aria-label={say("openingHours")}>
      {hidden}
      <label class="row">
        <input type="checkbox" checked={!all} onChange={toggle} /> {say("alwaysOpen")}
      </label>
      {all && (
        <ul>
          {weekdays.map(weekday => (
            <Weekday key={weekday} weekday={weekday} all={all} onChange={change} />
          ))}
        </ul>
      )}
      {first && (
        <button type="button" onClick={() => change(openDays.map(weekday => ({ ...first, weekday })))}>
          {say("sameHours", { day: nameOf(first.weekday) })}
        </button>
      )}
    </fieldset>
  );
}
