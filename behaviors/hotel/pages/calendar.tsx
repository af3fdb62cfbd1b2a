// A date range picker for mouse and keyboard: arrows move by days and weeks, Home and End within a week, Page Up and Page Down by months.
// Booked days can be focused, but not selected.

import { localDay } from "crema-web/core/format";
import { language } from "crema-web/core/preferences";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import {
  addDays,
  addMonths,
  type Choice,
  type Day,
  dayOfWeek,
  inMonth,
  isTaken,
  longDay,
  monthName,
  monthOf,
  type Stay,
  weekdays,
  weeksOf,
} from "./days";
import { say } from "./texts";
import "./hotel.css";

interface Props {
  readonly taken: readonly Stay[];
  readonly choice: Choice;
  readonly onChoose: (day: Day) => void;
}

const weekStart = () => (language.value === "ko" ? 0 : 1);

const moves: Readonly<Record<string, (day: Day) => Day>> = {
  ArrowLeft: day => addDays(day, -1),
  ArrowRight: day => addDays(day, 1),
  ArrowUp: day => addDays(day, -7),
  ArrowDown: day => addDays(day, 7),
  Home: day => addDays(day, -dayOfWeek(day, weekStart())),
  End: day => addDays(day, 6 - dayOfWeek(day, weekStart())),
  PageUp: day => inMonth(day, addMonths(monthOf(day), -1)),
  PageDown: day => inMonth(day, addMonths(monthOf(day), 1)),
};

/** "past", "taken" or "free", and the day's position in the selection. */
function stateOf(day: Day, { taken, choice }: Props): { kind: "past" | "taken" | "free"; part: string } {
  const { startDate = "", endDate = startDate } = choice;
  const kind = day < localDay() ? "past" : isTaken(taken, day) ? "taken" : "free";
  const part = day === startDate ? "arrival" : day === endDate ? "departure" : "";
  return { kind, part: part || (startDate < day && day < endDate ? "between" : "") };
}

const words = { past: "isPast", taken: "isTaken", free: "isFree" } as const;
const partWords = { arrival: "isArrival", departure: "isDeparture", between: "isBetween" } as const;

function DayCell({ day, focused, ...props }: Props & { day: Day; focused: boolean }) {
  const { kind, part } = stateOf(day, props);
  const about = part ? say(partWords[part as keyof typeof partWords]) : say(words[kind]);
  return (
    // biome-ignore lint/a11y/useAriaPropsSupportedByRole: in a grid, this is a gridcell
    <td class={`${kind} ${part}`} aria-selected={part !== ""}>
      <button
        type="button"
        data-day={day}
        tabIndex={focused ? 0 : -1}
        aria-label={`${longDay(day)}, ${about}`}
        aria-disabled={kind === "past"}
        aria-current={day === localDay() ? "date" : undefined}
        onClick={() => kind !== "past" && props.onChoose(day)}
      >
        {Number(day.slice(8))}
      </button>
    </td>
  );
}

function Month({ month, focused, ...props }: Props & { month: string; focused: Day }) {
  return (
    // biome-ignore lint/a11y/noNoninteractiveElementToInteractiveRole: keys go from day to day, as in a grid
    <table role="grid" aria-label={monthName(month)}>
      <caption>{monthName(month)}</caption>
      <thead>
        <tr>
          {weekdays(weekStart()).map(({ short, long }) => (
            <th key={long} scope="col" abbr={long}>
              {short}
            </th>
          ))}
        </tr>
      </thead>
      <tbody>
        {weeksOf(month, weekStart()).map(week => (
          <tr key={week.find(day => day)}>
            {week.map((day, i) =>
              day ? (
                <DayCell key={day} day={day} focused={day === focused} {...props} />
              ) : (
                <td key={`${month} ${i}`} class="other" />
              ),
            )}
          </tr>
        ))}
      </tbody>
    </table>
  );
}

/** How many months fit side by side. */
function useMonthCount(): number {
  const wide = matchMedia("(width >= 80rem)");
  const [count, setCount] = useState(wide.matches ? 2 : 1);
  useEffect(() => {
    const measure = () => setCount(wide.matches ? 2 : 1);
    wide.addEventListener("change", measure);
    return () => wide.removeEventListener("change", measure);
  }, []);
  return count;
}

export function Calendar(props: Props) {
  const place = useRef<HTMLDivElement>(null);
  const moved = useRef(false); // by a key: the focus follows
  const [focused, setFocused] = useState(localDay());
  const [first, setFirst] = useState(monthOf(localDay()));
  const count = useMonthCount();
  const months = Array.from({ length: count }, (_, i) => addMonths(first, i));

  const show = (month: string) => {
    if (month < first) setFirst(month);
    else if (month > addMonths(first, count - 1)) setFirst(addMonths(month, 1 - count));
  };
  const turn = (by: number) => {
    setFirst(addMonths(first, by));
    setFocused(inMonth(focused, addMonths(first, by)));
  };
  const isAtStart = first <= monthOf(localDay());
  const move = (event: KeyboardEvent) => {
    const next = moves[event.key]?.(focused);
    if (next === undefined || event.ctrlKey || event.metaKey || event.altKey) return;
    event.preventDefault();
    moved.current = true;
    setFocused(next);
    show(monthOf(next));
  };
  // A click focuses a day, too.
  const follow = ({ target }: FocusEvent) => setFocused(now => (target as HTMLElement).dataset.day ?? now);
  // Before the next key comes.
  useLayoutEffect(() => {
    if (moved.current) place.current?.querySelector<HTMLElement>(`[data-day="${focused}"]`)?.focus();
    moved.current = false;
  }, [focused, first]);

  return (
    <div class="calendar" ref={place}>
      <div class="turn">
        <button type="button" aria-label={say("monthBefore")} disabled={isAtStart} onClick={() => turn(-1)}>
          ‹
        </button>
        <button type="button" aria-label={say("monthAfter")} onClick={() => turn(1)}>
          ›
        </button>
      </div>
      {/* biome-ignore lint/a11y/noStaticElementInteractions: the days in it are buttons; keys go from one to another */}
      <div class="months" onKeyDown={move} onFocusIn={follow}>
        {months.map(month => (
          <Month key={month} month={month} focused={focused} {...props} />
        ))}
      </div>
    </div>
  );
}
