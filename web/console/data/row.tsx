// One row: its current state, available commands and events.

import { useEffect, useState } from "preact/hooks";
import type { Collection, Command } from "../../core/declaration";
import { asValue } from "../../core/edits";
import { type NodeEvent, readPastEvents } from "../../core/events";
import { useLoaded } from "../../core/live";
import { request } from "../../core/node";
import { go, href } from "../../core/router";
import { create } from "../../core/rows";
import { hasRole } from "../../core/session";
import { Act, Sure } from "../../parts/act";
import { EditForm, Form, type Values } from "../../parts/form";
import { Failure, Loading, Shown } from "../../parts/shown";
import { Time } from "../../parts/values";
import { isPrincipal, madeBy } from "../principal";
import { bodyOfChange, bodyOfNew, inputOf, Value } from "./fields";
import { say } from "./texts";

const AT_ONCE = 200;
const ofTheEvent = new Set(["eventType", "timestamp", "offset", "traceId", "context", "id"]);

interface Change {
  readonly name: string;
  readonly before: unknown;
  readonly after: unknown;
}

/** The fields that differ from the previous event. */
export function changesOf(event: NodeEvent, before: NodeEvent | undefined): readonly Change[] {
  return Object.keys(event)
    .filter(name => name !== "principal" || !isPrincipal(event.principal))
    .filter(
      name => !ofTheEvent.has(name) && (before?.[name] === undefined || asValue(event[name]) !== asValue(before[name])),
    )
    .filter(name => before !== undefined || (event[name] !== null && event[name] !== ""))
    .map(name => ({ name, before: before?.[name], after: event[name] }));
}

const shown = (value: unknown) => String(asValue(value) ?? "–");

/** The events of a row, each with what it changed. */
function History({ path, turn }: { path: string; turn: number }) {
  const isOurs = ({ context, id }: NodeEvent): boolean => context === last?.context && id === last.id;
  const [count, setCount] = useState(AT_ONCE);
  const [history, again] = useLoaded<readonly NodeEvent[]>(`${path}/events`, {
    read: (from, end) => readPastEvents(from, count + 1, end), // one more tells whether the list goes on
    after: { when: isOurs },
  });
  useEffect(() => {
    if (turn > 0 || count > AT_ONCE) again();
  }, [turn, count]);
  const { data, problem, loading } = history.value;
  const last = data?.at(-1);
  if (loading) return <Loading />;
  if (!data) return problem && problem.status !== 404 ? <Failure problem={problem} /> : null;
  return (
    <section class="card">
      <h2>{say("history")}</h2>
      <ol class="history">
        {data.slice(0, count).map((event, i) => (
          <li key={event.offset}>
            <a href={href(`console/events/${event.offset}`)}>{event.eventType}</a>{" "}
            <small>
              <Time at={event.timestamp} /> {madeBy(event.principal)}
            </small>
            <p>
              {changesOf(event, data[i - 1]).map(({ name, before, after }) => (
                <span key={name}>
                  {name} {before !== undefined && <del>{shown(before)}</del>} <ins>{shown(after)}</ins>
                </span>
              ))}
            </p>
          </li>
        ))}
      </ol>
      {data.length > count && (
        <p class="row">
          {say("historyMore", { count })}
          <button type="button" onClick={() => setCount(count + AT_ONCE)}>
            {say("laterEvents")}
          </button>
          <a href={href(`console/events?context=${last?.context}&id=${last?.id}&before=end`)}>{say("newestEvents")}</a>
        </p>
      )}
    </section>
  );
}

type Row = Readonly<Record<string, unknown>>;

interface CommandProps {
  readonly command: Command;
  readonly path: string;
  readonly row: Row;
  readonly onDone: () => void;
}

/** A command as a button, or as a form if it needs input. */
function CommandOf({ command, path, row, onDone }: CommandProps) {
  const { method, status, fields } = command;
  const name = status ?? say(method === "PUT" ? "replace" : "change");
  if (fields.length === 0)
    return (
      <Act onAct={() => request(method, path, { body: { status } }).then(onDone)} done={say("changed")}>
        {name}
      </Act>
    );
  return (
    <details>
      <summary class="link">{name}</summary>
      <EditForm
        path={path}
        row={row}
        fields={fields.map(field => inputOf(field, row))}
        send={name}
        method={method === "PUT" ? "PUT" : "PATCH"}
        bodyOf={(edits, now, values) => bodyOfChange(command, edits, now, values)}
        isStep={status !== undefined}
        onSaved={onDone}
      />
    </details>
  );
}

function ActionOf({ command, path, onDone }: CommandProps) {
  const { action = "", fields } = command;
  const send = (values: Values) =>
    request("POST", `${path}/${action}`, { body: bodyOfNew(command, values) }).then(onDone);
  if (fields.length === 0)
    return (
      <Act onAct={() => send({})} done={say("changed")}>
        {action}
      </Act>
    );
  return (
    <details>
      <summary class="link">{action}</summary>
      <Form fields={fields.map(field => inputOf(field))} send={action} onSend={send} />
    </details>
  );
}

function Commands({ collection, path, row, onDone }: { collection: Collection } & Omit<CommandProps, "command">) {
  const commands = [
    ...collection.actions.filter(({ action = "" }) => action in Object(row._links)),
    ...collection.commands.filter(
      ({ method, status }) => method !== "POST" && (status === undefined || status !== row.status),
    ),
  ];
  const buttons = commands.filter(({ fields }) => fields.length === 0);
  const forms = commands.filter(({ fields }) => fields.length > 0);
  if (commands.length === 0 && !collection.canRemove) return null;
  const remove = () => request("DELETE", path).then(onDone);
  const control = (command: Command) => {
    const Control = command.action ? ActionOf : CommandOf;
    return <Control key={command.name} {...{ command, path, row, onDone }} />;
  };
  return (
    <section class="card">
      <h2>{say("next")}</h2>
      <p>{say("nextAbout")}</p>
      <div class="row">
        {buttons.map(control)}
        {collection.canRemove && (
          <Sure question={say("removeSure", { name: path.slice(1) })} onAct={remove} done={say("removed")}>
            {say("remove")}
          </Sure>
        )}
      </div>
      {forms.map(control)}
    </section>
  );
}

export function RowPage({ collection, id }: { collection: Collection; id: string }) {
  const path = `/${collection.name}/${id}`;
  const [row, again] = useLoaded<Row>(path, { after: {} });
  const [turn, setTurn] = useState(0); // reloads the row's events after a command
  const done = () => {
    again();
    setTurn(turn + 1);
  };
  const gone = <p class="empty">{say("gone", { name: `${collection.singular} ${id}` })}</p>;
  return (
    <>
      <Shown of={row} onRetry={again} missing={gone}>
        {now => (
          <div class="row-page">
            <section class="card">
              <h2>{say("facts")}</h2>
              <dl class="row-facts">
                {collection.fields.map(field => (
                  <div key={field.name}>
                    <dt title={field.meaning}>{field.name}</dt>
                    <dd>
                      <Value field={field} value={now[field.name]} />
                    </dd>
                  </div>
                ))}
              </dl>
              {collection.hasHistory && hasRole("operator") && (
                <a href={href(`console/trace/${collection.name}/${id}`)}>{say("trace")}</a>
              )}
            </section>
            <Commands collection={collection} path={path} row={now} onDone={done} />
          </div>
        )}
      </Shown>
      {collection.hasHistory && <History path={path} turn={turn} />}
    </>
  );
}

/** The form for creating a row. */
export function NewRow({ collection }: { collection: Collection }) {
  const command = collection.commands.find(({ method }) => method === "POST");
  if (!command) return null;
  const make = async (values: Values) => {
    const made = await create(`/${collection.name}`, bodyOfNew(command, values));
    go(`console/data/${collection.name}/${made.id}`);
  };
  const send = say("create", { name: collection.singular });
  return (
    <section class="card">
      <Form fields={command.fields.map(field => inputOf(field))} send={send} onSend={make} />
    </section>
  );
}
