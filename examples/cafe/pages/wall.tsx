// The screen on the wall: the pickup numbers that are being made, and those that are ready.

import { useLoaded } from "crema-web/core/live";
import { read } from "crema-web/core/node";
import { rowsOf } from "crema-web/core/rows";
import { Shown } from "crema-web/parts/shown";
import { now } from "crema-web/parts/values";
import { useRef } from "preact/hooks";
import { isCalled, latestDay } from "./counting";
import type { Drink } from "./drinks";
import { inShop, today } from "./in_shop";
import { say } from "./staff_texts";
import "./wall.css";

const SHOWN = 16;

type Pickup = Pick<Drink, "id" | "pickupNumber" | "day" | "createTime" | "status">;

// Drinks that nobody has handed over must not keep today's off the wall.
const NEWEST = "/pickups?sort=created,desc&size=300";

const readPickups = async (path: string, end: AbortSignal) => rowsOf<Pickup>(await read(path, end));

const Numbers = ({ title, of }: { title: string; of: readonly Pickup[] }) => (
  <section aria-label={title} class={of.length > 6 ? "crowded" : ""}>
    <h2>{title}</h2>
    <ul aria-live="polite">
      {of.slice(0, SHOWN).map(({ id, pickupNumber }) => (
        <li key={id} class="arrives">
          {pickupNumber}
        </li>
      ))}
    </ul>
    {of.length > SHOWN && <p>{say("andMore", { count: of.length - SHOWN })}</p>}
  </section>
);

export default inShop(() => {
  // A screen in a public room may not read the drinks' events: they have phone numbers and notes.
  const [drinks, again] = useLoaded(NEWEST, { read: readPickups, everyMs: 1000 });
  const all = drinks.value.data ?? [];
  const latest = useRef("");
  latest.current = latestDay(all, today(), latest.current);
  const called = all
    .filter(drink => isCalled(drink, latest.current, today(), now.value))
    .sort((a, b) => Number(a.pickupNumber) - Number(b.pickupNumber));
  return (
    <div class="wall">
      <h1 class="unseen">{say("pickupNumbers")}</h1>
      <Shown of={drinks} onRetry={again}>
        {() => (
          <>
            <Numbers title={say("making")} of={called.filter(({ status }) => status !== "Made")} />
            <Numbers title={say("ready")} of={called.filter(({ status }) => status === "Made").reverse()} />
          </>
        )}
      </Shown>
    </div>
  );
});
