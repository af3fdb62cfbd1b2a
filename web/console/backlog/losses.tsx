// The open items that a loss of records has left, and their settlements.

import { useState } from "preact/hooks";
import { useLoaded } from "../../core/live";
import { request } from "../../core/node";
import { Act } from "../../parts/act";
import { Details } from "../../parts/details";
import { Form, type Values } from "../../parts/form";
import type { Column } from "../../parts/table";
import { Badge, Time } from "../../parts/values";
import type { Losses } from "../answers";
import { Rows } from "../rows";
import { TraceLink } from "./changes";
import { say } from "./texts";

type Item = Losses["open"][number];

const keyOf = ({ id, lostBy, settlement }: Item) => `${id} ${lostBy} ${settlement?.at}`;

function Settled({ items }: { items: readonly Item[] }) {
  const columns: readonly Column<Item>[] = [
    { title: say("id"), cell: ({ id }) => id },
    { title: say("outcome"), cell: ({ settlement }) => settlement && say(settlement.how) },
    { title: say("reason"), class: "wraps", cell: ({ settlement }) => settlement?.reason },
    { title: say("by"), cell: ({ settlement }) => settlement?.by },
    { title: say("time"), cell: ({ settlement }) => settlement && <Time at={settlement.at} /> },
  ];
  return (
    <Details title={say("settled")}>
      <Rows rows={items} keyOf={keyOf} columns={columns} />
    </Details>
  );
}

export function OpenItems() {
  const [losses, again] = useLoaded<Losses>("/actuator/losses", { everyMs: 2000 });
  const { open = [], settled = [], complete } = losses.value.data ?? {};
  const [chosen, choose] = useState<{ id: string } | { all: true }>();
  if (open.length + settled.length === 0) return null;
  const settle = (action: string, body: object) =>
    request("POST", `/actuator/losses/${action}`, { body }).finally(again);
  const writeOff = (values: Values) => settle("write-off", { ...chosen, ...values }).then(() => choose(undefined));
  const actions = ({ id }: Item) => (
    <span class="row">
      <Act onAct={() => settle("resolve", { id })}>{say("resolve")}</Act>
      <button type="button" onClick={() => choose({ id })}>
        {say("writeOff")}…
      </button>
    </span>
  );
  const links = ({ fenced }: Item) =>
    fenced.map(name => (
      <div key={name}>
        <TraceLink to={name} />
      </div>
    ));
  const surviving = ({ events }: Item) =>
    events.map(({ aggregate, type, fields, offset }) => (
      <div key={`${offset} ${aggregate} ${type}`}>
        <TraceLink to={aggregate} /> {type} <code>{JSON.stringify(fields, null, 1)}</code>
      </div>
    ));
  const columns: readonly Column<Item>[] = [
    { title: say("id"), cell: ({ id }) => id },
    { title: say("lostBy"), cell: ({ lostBy }) => lostBy },
    { title: say("fenced"), cell: links },
    { title: say("surviving"), class: "wraps", cell: surviving },
    { title: say("time"), cell: ({ at }) => <Time at={at} /> },
    { title: say("outcome"), cell: actions },
  ];
  return (
    <section class="backlog">
      <h3>
        {say("losses")} <Badge tone={open.length > 0 ? "bad" : "good"}>{`${open.length}${complete ? "" : "+"}`}</Badge>
      </h3>
      {open.length > 0 && (
        <>
          <p>{say("lossesAbout")}</p>
          <button type="button" onClick={() => choose({ all: true })}>
            {say("writeOffAll")}…
          </button>
          {chosen && (
            <Form
              fields={[{ name: "reason", label: say("reason"), kind: "text", required: true }]}
              send={"id" in chosen ? say("writeOffOne", chosen) : say("confirm", { count: open.length })}
              onSend={writeOff}
            />
          )}
          <Rows rows={open} keyOf={keyOf} columns={columns} />
        </>
      )}
      {settled.length > 0 && <Settled items={settled} />}
    </section>
  );
}
