// One filter for dead letters and waiting messages. It is part of the page's URL. A change is previewed by a dry run, and
// its confirmation names the entries that the dry run has listed.

import { useEffect, useRef, useState } from "preact/hooks";
import { number } from "../../core/format";
import { request, withQuery } from "../../core/node";
import { href, place, setQuery } from "../../core/router";
import { Act } from "../../parts/act";
import { Details } from "../../parts/details";
import { type Field, Form, type Values } from "../../parts/form";
import type { Column } from "../../parts/table";
import { Badge } from "../../parts/values";
import type { BacklogOutcome } from "../answers";
import { Rows } from "../rows";
import { contextOf } from "../trace/steps";
import { say } from "./texts";

const FIELDS = ["aggregate", "kind", "message", "error", "olderThanMs", "newerThanMs", "id"] as const;
const KINDS = ["message", "request", "ask", "call", "result", "webhook", "timer"];
const MINUTE_MS = 60_000;

const isField = (name: string) => FIELDS.some(field => field === name);
const queryOf = (isKept: (name: string) => boolean) =>
  new URLSearchParams([...place.value.query].filter(([name]) => isKept(name)));
const selection = () => queryOf(name => name === "context" || isField(name));

export const isFiltered = () => queryOf(isField).size > 0;
/** The management path for the open box, with the page's filter. */
export const filtered = (path: string) => `/actuator/${path}${selection().size > 0 ? `?${selection()}` : ""}`;

/** A service, or an aggregate without an id, has no trace. */
export const TraceLink = ({ to }: { to: string }) =>
  /\/[1-9]/.test(to) ? <a href={href(`console/trace/${to}`)}>{to}</a> : contextOf(to);

/** Narrows the lists to one entry. */
export const IdLink = ({ id }: { id: string | number }) => (
  <a class="id" href={href(`console?${queryOf(name => name !== "id")}&id=${id}`)}>
    {id}
  </a>
);

export function Filter() {
  const fields = FIELDS.map((name): Field => {
    const value = place.value.query.get(name) ?? undefined;
    const label = say(name);
    if (name.endsWith("Ms")) return { name, label, kind: "number", min: 0, value: value && Number(value) / MINUTE_MS };
    return { name, label, kind: "text", value, ...(name === "kind" && { suggestions: KINDS }) };
  });
  const apply = async (values: Values) => {
    const text = (value: Values[string] = "") => String(typeof value === "number" ? value * MINUTE_MS : value);
    setQuery(Object.fromEntries(FIELDS.map(name => [name, text(values[name])])));
  };
  return (
    <search class="backlog-filter">
      <Details key={String(selection())} title={say("filterLists")} startsOpen={isFiltered()}>
        <Form fields={fields} send={say("filter")} onSend={apply} />
        {isFiltered() && <a href={href(`console?${queryOf(name => !isField(name))}`)}>{say("clearFilter")}</a>}
      </Details>
    </search>
  );
}

type Action = "replay" | "retry" | "drop" | "move";
export type Run = (action: Action, path: string, isDryRun: boolean) => Promise<void>;
interface Change {
  readonly action: Action;
  readonly path: string;
  readonly outcome: BacklogOutcome;
}

const IDS_AT_ONCE = 150; // their URL must stay below the node's limit

const post = (path: string) => request<BacklogOutcome>("POST", path, { body: {} });

const selectedIn = ({ entries }: BacklogOutcome) =>
  entries.filter(entry => entry.outcome === "done").map(({ id }) => id);

const joined = (a: BacklogOutcome, b: BacklogOutcome): BacklogOutcome => ({
  dryRun: false,
  done: a.done + b.done,
  skipped: a.skipped + b.skipped,
  unknown: a.unknown + b.unknown,
  more: a.more + b.more,
  entries: [...a.entries, ...b.entries],
  failedShards: [
    ...a.failedShards.filter(one => b.failedShards.every(({ shard }) => shard !== one.shard)),
    ...b.failedShards,
  ],
});

/** Changes the entries that a dry run has selected, and no others. Reports the outcome so far after each request. */
async function confirm(
  { path, outcome: preview }: Change,
  onOutcome: (outcome: BacklogOutcome) => void,
): Promise<void> {
  const ids = selectedIn(preview);
  const more = preview.more + preview.done - ids.length;
  let all: BacklogOutcome = { dryRun: false, done: 0, skipped: 0, unknown: 0, more, entries: [], failedShards: [] };
  for (let at = 0; at < ids.length; at += IDS_AT_ONCE) {
    all = joined(all, await post(`${path.split("?")[0]}?id=${ids.slice(at, at + IDS_AT_ONCE)}`));
    onOutcome(all);
  }
}

function Outcome({
  change,
  onConfirm,
  onClose,
}: {
  change: Change;
  onConfirm: () => Promise<void>;
  onClose: () => void;
}) {
  const { action, outcome } = change;
  const { dryRun, done, skipped, unknown, more, entries, failedShards } = outcome;
  const heading = useRef<HTMLHeadingElement>(null);
  useEffect(() => heading.current?.focus(), [change]);
  const rows = [...entries.filter(entry => entry.reason), ...entries.filter(entry => !entry.reason)];
  const columns: readonly Column<(typeof entries)[number]>[] = [
    { title: say("id"), class: "id", cell: ({ id }) => id },
    { title: say("message"), cell: ({ message }) => <code>{message}</code> },
    { title: say("sender"), cell: ({ from }) => from && <TraceLink to={from} /> },
    { title: say("receiver"), cell: ({ to }) => to },
    {
      title: say("outcome"),
      class: "wraps",
      cell: ({ outcome: is, reason }) =>
        is === "done" ? (
          say(dryRun ? "selected" : "done")
        ) : (
          <>
            <Badge tone="bad">{say(is)}</Badge> {reason}
          </>
        ),
    },
  ];
  return (
    <section class="card">
      <h4 ref={heading} tabIndex={-1}>
        {say(action)}
      </h4>
      <p>{say(dryRun ? "previewCounts" : "outcomeCounts", { done: number(done), skipped: number(skipped) })}</p>
      {unknown > 0 && <p class="bad">{say("someUnknown", { count: number(unknown) })}</p>}
      {more > 0 && <p class="busy">{say("beyondLimit", { count: number(more) })}</p>}
      {failedShards.map(({ shard, outcome: is, reason }) => (
        <p key={shard} class="bad">
          {say("failedShard", { outcome: say(is), reason })}
        </p>
      ))}
      <p class="row">
        {dryRun && done > 0 && (
          <Act kind={action === "drop" || action === "move" ? "danger" : "main"} onAct={onConfirm}>
            {say("confirm", { count: number(selectedIn(outcome).length) })}
          </Act>
        )}
        <button type="button" onClick={onClose}>
          {say("close")}
        </button>
      </p>
      <Rows rows={rows} keyOf={({ id }) => id} columns={columns} more={done + skipped + unknown - rows.length} />
    </section>
  );
}

/** The function that runs a change, and the view of its outcome, which stays when its list has become empty. */
export function useChange(onChange: () => void) {
  const [change, setChange] = useState<Change>();
  useEffect(() => setChange(undefined), [String(selection())]);
  const run: Run = async (action, path, isDryRun) => {
    const outcome = await post(withQuery(path, `dryRun=${isDryRun}`)).finally(onChange);
    setChange({ action, path, outcome });
  };
  const onConfirm = async () => {
    if (change) await confirm(change, outcome => setChange({ ...change, outcome })).finally(onChange);
  };
  return [
    run,
    change && <Outcome change={change} onConfirm={onConfirm} onClose={() => setChange(undefined)} />,
  ] as const;
}

/** These apply to all entries that match the filter, including those that are not listed. */
export function Actions({ list, run }: { list: "deadletters" | "outbox"; run: Run }) {
  const [again, away] = list === "deadletters" ? (["replay", "drop"] as const) : (["retry", "move"] as const);
  return (
    <p class="row">
      <Act kind="main" onAct={() => run(again, filtered(`${list}/${again}`), true)}>
        {say(again)}…
      </Act>
      <Act onAct={() => run(away, filtered(`${list}/drop`), true)}>{say(away)}…</Act>
    </p>
  );
}
