// The cash drawer of a business day: what should be in it, and its counts.

import { parseTime } from "crema-web/core/format";
import { anyEventOf } from "crema-web/core/live";
import { less, type Money } from "crema-web/core/money";
import { request } from "crema-web/core/node";
import { go } from "crema-web/core/router";
import type { WithId } from "crema-web/core/rows";
import { Act, Sure } from "crema-web/parts/act";
import { List, useRows } from "crema-web/parts/lists";
import { explained } from "crema-web/parts/notices";
import { Facts } from "crema-web/parts/values";
import { useState } from "preact/hooks";
import { AmountInput, amountIn } from "./amount_input";
import { clockTime } from "./counting";
import { money, timeZone } from "./in_shop";
import { dayName } from "./months";
import { say } from "./owner_texts";
import type { components } from "./schema";
import { say as sayStaff } from "./staff_texts";

export type Closed = components["schemas"]["closedDay"] & WithId & { day: string };
export type Day = (components["schemas"]["till"] & { day: string }) | Closed;
type InterimCount = components["schemas"]["drawerCount"] & WithId;

export function Difference({ of }: { of: Money | null | undefined }) {
  if (!of) return <span class="muted">{say("notCounted")}</span>;
  if (of.amount === 0) return <b class="good">{say("drawerAgrees")}</b>;
  const amt = money({ ...of, amount: Math.abs(of.amount) });
  return <b class="bad">{say(of.amount < 0 ? "short" : "over", { amt })}</b>;
}

function CountForm({ of: { day, cashExpected, lastReceipt } }: { of: Day }) {
  const [typed, type] = useState("");
  const [note, setNote] = useState("");
  const counted = amountIn(typed, cashExpected.currency);
  const isMissing = counted === undefined;
  const body = { cashCounted: { ...cashExpected, amount: counted ?? 0 }, note: note.trim() || undefined };
  const count = async () => {
    await request("POST", "/tills/1/count", { body });
    type("");
    setNote("");
  };
  const close = async () => {
    await explained(request("POST", "/tills/1/close", { body: { ...body, day } }), { conflict: say("cannotClose") });
    go(`day/${day}?receipt=${lastReceipt}`);
  };
  return (
    <div class="stack not-printed">
      <AmountInput label={say("cashCounted")} typed={typed} onType={type} code={cashExpected.currency} />
      <output>
        <Difference of={isMissing ? null : less(body.cashCounted, cashExpected)} />
      </output>
      <label class="field">
        {sayStaff("note")}
        <input maxLength={200} value={note} onInput={({ currentTarget }) => setNote(currentTarget.value)} />
      </label>
      <Act disabled={isMissing} onAct={count} done={say("countRecorded")}>
        {say("countOnly")}
      </Act>
      <Sure
        kind="main"
        disabled={isMissing}
        question={say("closeIt", { day: dayName(day) })}
        costs={say("closingCosts")}
        onAct={close}
      >
        {say("closeDay")}
      </Sure>
    </div>
  );
}

const Closing = ({ of: { cashCounted, cashDifference, closedAt, note, correctedTo } }: { of: Closed }) => (
  <Facts
    class="drawer-sums"
    of={[
      [say("cashCounted"), cashCounted && money(cashCounted)],
      [say("difference"), <Difference key="difference" of={cashDifference} />],
      [
        say("closedAt"),
        parseTime(closedAt).toLocaleString("sv-SE", { dateStyle: "short", timeStyle: "short", timeZone: timeZone() }),
      ],
      ...(correctedTo ? [[say("correctedTo"), dayName(correctedTo)] as const] : []),
      [sayStaff("note"), note],
    ]}
  />
);

export const Drawer = ({ of }: { of: Day }) => (
  <section class="card" aria-label={say("drawer")}>
    <h2>{say("drawer")}</h2>
    <Facts
      class="drawer-sums"
      of={[
        [say("cashFloat"), money(of.cashFloat)],
        [say("cashTaken"), money(less(of.cashExpected, of.cashFloat))],
        [say("cashExpected"), money(of.cashExpected)],
      ]}
    />
    {"closedAt" in of ? <Closing of={of} /> : <CountForm key={of.day} of={of} />}
  </section>
);

export function InterimCounts({ day }: { day: string }) {
  const counts = useRows<InterimCount>(`/drawerCounts?day=${day}`, { after: anyEventOf("till") });
  return (
    <List of={counts} empty={null}>
      <section class="card" aria-label={say("interimCounts")}>
        <h2>{say("interimCounts")}</h2>
        <ul class="entries">
          {counts.rows.map(({ id, countedAt, cashCounted, cashDifference, note }) => (
            <li key={id}>
              <span class="grows">
                {clockTime(parseTime(countedAt), timeZone())} · {money(cashCounted)} <small>{note}</small>
              </span>
              <Difference of={cashDifference} />
            </li>
          ))}
        </ul>
      </section>
    </List>
  );
}
