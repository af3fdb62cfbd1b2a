import { useState } from "preact/hooks";
import { asProblem, Problem, request } from "../../core/node";
import { href } from "../../core/router";
import { Act, Sure } from "../../parts/act";
import { type Column, Table } from "../../parts/table";
import { Badge, Payload, Time } from "../../parts/values";
import type { DeadLetter } from "../answers";
import { say } from "./texts";

export const TraceLink = ({ to }: { to: string }) => <a href={href(`console/trace/${to}`)}>{to}</a>;

/** Does it to each, one after the other, whatever becomes of the others. Throws with how many were refused, and why the first was. */
async function toEach(letters: readonly DeadLetter[], act: (id: number) => Promise<unknown>): Promise<void> {
  const refusals: string[] = [];
  for (const { id } of letters) {
    try {
      await act(id);
    } catch (why) {
      refusals.push(asProblem(why).message);
    }
  }
  const [first] = refusals;
  if (first !== undefined)
    throw new Problem(409, say("someFailed", { failed: refusals.length, count: letters.length, why: first }));
}

const replay = (id: number) => request("POST", `/actuator/deadletters/${id}/replay`, { body: {} });
const drop = (id: number) => request("DELETE", `/actuator/deadletters/${id}`);

const Letter = ({ message, state, reason, fields, traceId }: DeadLetter) => (
  <details>
    <summary>
      <code>{message}</code> {state === "given up" && <Badge>{say("givenUp")}</Badge>}
    </summary>
    {reason && <p>{reason}</p>}
    <Payload of={fields} />
    <a href={href(`console/trace/${traceId}`)}>{say("trace")}</a>
  </details>
);

/** Messages whose handlers failed too often: one or many are sent again, or dropped. */
export function DeadLetters({ letters, onChange }: { letters: readonly DeadLetter[]; onChange: () => void }) {
  const [chosen, setChosen] = useState<ReadonlySet<number>>(new Set());
  const there = letters.filter(({ id }) => chosen.has(id));
  const replayable = there.filter(({ state }) => state === "replayable");
  const act = (which: readonly DeadLetter[], what: (id: number) => Promise<unknown>) => () =>
    toEach(which, what).finally(onChange);
  const checkbox = (which: readonly DeadLetter[], label: string) => {
    const ids = which.map(({ id }) => id);
    const choose = (isChosen: boolean) =>
      setChosen(before => new Set(isChosen ? [...before, ...ids] : [...before].filter(id => !ids.includes(id))));
    const checked = ids.every(id => chosen.has(id));
    return (
      <input
        type="checkbox"
        checked={checked}
        aria-label={label}
        onChange={event => choose(event.currentTarget.checked)}
      />
    );
  };
  const columns: readonly Column<DeadLetter>[] = [
    {
      title: checkbox(letters, say("chooseAll")),
      cell: letter => checkbox([letter], say("choose", { name: `${letter.message} ${letter.id}` })),
    },
    { title: say("message"), cell: Letter },
    { title: say("receiver"), cell: ({ context, aggregate }) => <TraceLink to={`${context}/${aggregate}`} /> },
    { title: say("why"), class: "wraps", cell: ({ error }) => error },
    { title: say("tries"), class: "number", cell: ({ attempts }) => attempts },
    { title: say("since"), cell: ({ at }) => <Time at={at} /> },
  ];
  return (
    <section class="card stuck">
      <h2>
        {say("letters")} <Badge tone="bad">{letters.length}</Badge>
      </h2>
      <p>{say("lettersAbout")}</p>
      <Table rows={letters} keyOf={({ id }) => id} columns={columns} />
      <p class="row">
        <Act kind="main" disabled={replayable.length === 0} onAct={act(replayable, replay)} done={say("replayed")}>
          {say("replay", { count: replayable.length })}
        </Act>
        {there.length > 0 && (
          <Sure question={say("dropSure", { count: there.length })} onAct={act(there, drop)} done={say("dropped")}>
            {say("drop", { count: there.length })}
          </Sure>
        )}
      </p>
    </section>
  );
}
