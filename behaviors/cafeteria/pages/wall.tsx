// The screen on the wall: the pickup numbers that are being made, and those that are ready.

import { useRef } from "preact/hooks";
import { anyEventOf, useLoaded } from "../../../web/core/live";
import { read } from "../../../web/core/node";
import { rowsOf } from "../../../web/core/rows";
import { Shown } from "../../../web/parts/shown";
import { now } from "../../../web/parts/values";
import { businessDay, isCalled, latestDay } from "./counting";
import type { Drink } from "./drinks";
import { inShop, setUp, timeZone } from "./in_shop";
import { say } from "./staff_texts";
import "./wall.css";

const SHOWN = 16;

// The newest: drinks that nobody has handed over must not keep today's off the wall.
async function readNewest(path: string, end: AbortSignal): Promise<readonly Drink[]> {
  const pages = ["PaymentApproved", "Receipted", "Made"].map(status =>
    read(`${path}?status=${status}&sort=created,desc&size=100`, end),
  );
  const all = (await Promise.all(pages)).flatMap(rowsOf<Drink>);
  return [...new Map(all.map(drink => [drink.id, drink])).values()]; // one that moved meanwhile counts once
}

const Numbers = ({ title, of }: { title: string; of: readonly Drink[] }) => (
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
  const [drinks, again] = useLoaded("/drinks/search/findByStatus", { read: readNewest, after: anyEventOf("drink") });
  const all = drinks.value.data ?? [];
  const latest = useRef("");
  latest.current = latestDay(all, latest.current);
  const today = businessDay(now.value, timeZone(), setUp.value?.dayEndsAt);
  const called = all
    .filter(drink => isCalled(drink, latest.current, today, now.value))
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
