// A business day that a wrong clock has opened: the form that corrects it, and a warning in the reports that it affects.

import { useLoaded } from "crema-web/core/live";
import { request } from "crema-web/core/node";
import { href } from "crema-web/core/router";
import { readAll } from "crema-web/core/rows";
import { Form, type Values } from "crema-web/parts/form";
import { explained, notify } from "crema-web/parts/notices";
import type { Closed } from "./drawer";
import { today } from "./in_shop";
import { type DayRange, dayName, isIn } from "./months";
import { say } from "./owner_texts";
import { say as sayStaff } from "./staff_texts";

async function correct({ reason }: Values): Promise<void> {
  const body = { day: today(), reason };
  await explained(request("POST", "/tills/1/correct-day", { body }), { conflict: say("cannotCorrect") });
  notify(say("saved"));
}

export function WrongDay({ day }: { day: string }) {
  if (day <= today()) return null;
  return (
    <section class="card warning not-printed" aria-label={say("wrongDay")}>
      <h2>{say("wrongDay")}</h2>
      <p>{say("wrongDayHint", { day: dayName(day), today: dayName(today()) })}</p>
      <Form
        fields={[{ name: "reason", label: sayStaff("reason"), kind: "text", required: true, maxLength: 200 }]}
        send={say("correctDay")}
        onSend={correct}
      />
    </section>
  );
}

export function MisdatedSales({ range }: { range: DayRange }) {
  const [corrections] = useLoaded(`/closedDays?day[gte]=${range.from}&correctedTo[lte]=${range.to}`, {
    read: readAll<Closed>,
  });
  const affecting = corrections.value.data?.filter(
    ({ day, correctedTo }) => isIn(range, day) !== isIn(range, correctedTo),
  );
  return (
    <>
      {affecting?.map(({ id, day, correctedTo }) => (
        <p key={id} class="card warning">
          <a href={href(`day/${day}`)}>
            {say("misdated", { day: dayName(day), correct: dayName(correctedTo ?? day) })}
          </a>
        </p>
      ))}
    </>
  );
}
