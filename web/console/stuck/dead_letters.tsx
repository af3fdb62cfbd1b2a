import { useState } from "preact/hooks";
import { request } from "../../core/node";
import { href } from "../../core/router";
import { Act, Sure } from "../../parts/act";
import { failureOf, Unsuccessful } from "../../parts/notices";
import { type Column, Table } from "../../parts/table";
import { Badge, Payload, Time } from "../../parts/values";
import type { DeadLetter } from "../answers";
import { keyOf, ofShard } from "../shards";
import { contextOf } from "../trace/steps";
import { say } from "./texts";

/** A service, or an aggregate without a number, has no trace. */
export const TraceLink = ({ to }: { to: string }) =>
  /\/[1-9]/.test(to) ? <a href={href(`console/trace/${to}`)}>{to}</a> : contextOf(to);

type Treatment = (letter: DeadLetter) => Promise<unknown>;

/** Applies `act` to each letter in turn, even after failures. Throws with the failure count and reason. */
export async function toEach<T>(letters: readonly T[], act: (letter: T) => Promise<unknown>): Promise<void> {
  const failures: ReturnType<typeof failureOf>[] = [];
  for (const letter of letters) await act(letter).catch(why => failures.push(failureOf(why)));
  const told = failures.find(({ outcome }) => outcome === "unknown") ?? failures[0];
  if (!told) return;
  const words = { failed: failures.length, count: letters.length, why: told.text };
  throw new Unsuccessful(say(told.outcome === "unknown" ? "someUnconfirmed" : "someFailed", words), told.outcome);
}

const replay = ({ id, shard }: DeadLetter) =>
  request("POST", ofShard(`/actuator/deadletters/${id}/replay`, shard), { body: {} });
const drop = ({ id, shard }: DeadLetter) => request("DELETE", ofShard(`/actuator/deadletters/${id}`, shard));

const Letter = ({ message, state, reason, fields, traceId, from, key }: DeadLetter) => (
  <details>
    <summary>
      <code>{message}</code> {state === "given up" && <Badge>{say("givenUp")}</Badge>}
    </summary>
    {reason && <p>{reason}</p>}
    {from && (
      <p>
        {say("sender")}: <TraceLink to={from} />
      </p>
    )}
    {key && (
      <p>
        {say("key")}: <code>{key}</code>
      </p>
    )}
    <Payload of={fields} />
    <a href={href(`console/trace/${traceId}`)}>{say("trace")}</a>
  </details>
);

/** Messages whose handlers failed too often: they can be replayed or dropped, singly or in bulk. */
export function DeadLetters({ letters, onChange }: { letters: readonly DeadLetter[]; onChange: () => void }) {
  const [chosen, setChosen] = useState<ReadonlySet<string>>(new Set());
  const there = letters.filter(letter => chosen.has(keyOf(letter)));
  const replayable = there.filter(({ state }) => state === "replayable");
  const act = (which: readonly DeadLetter[], what: Treatment) => () => toEach(which, what).finally(onChange);
  const checkbox = (which: readonly DeadLetter[], label: string) => {
    const ids = which.map(keyOf);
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
      cell: letter => checkbox([letter], say("choose", { name: `${letter.message} ${keyOf(letter)}` })),
    },
    { title: say("message"), cell: Letter },
    {
      title: say("receiver"),
      cell: ({ kind, context, aggregate }) => <TraceLink to={kind === "call" ? context : `${context}/${aggregate}`} />,
    },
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
      <Table rows={letters} keyOf={keyOf} columns={columns} />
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
