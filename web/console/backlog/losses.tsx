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
  const [chosen, choose] = useState<readonly string[]>(); // the items that were open when the operator chose them
  if (open.length + settled.length === 0) return null;
  const settle = (action: string, body: object) =>
    request("POST", `/actuator/losses/${action}`, { body }).finally(again);
  const writeOff = async (values: Values) => {
    // After a failure, the form is left with the items that are still to be written off.
    for (let [id, ...rest] = chosen ?? []; id !== undefined; [id, ...rest] = rest) {
      await settle("write-off", { id, ...values });
      choose(rest.length > 0 ? rest : undefined);
    }
  };
  const actions = ({ id }: Item) => (
    <span class="row">
      <Act onAct={() => settle("resolve", { id })}>{say("resolve")}</Act>
      <button type="button" onClick={() => choose([id])}>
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
          <button type="button" onClick={() => choose(open.map(({ id }) => id))}>
            {say("writeOffAll")}…
          </button>
          {chosen && (
            <Form
              fields={[{ name: "reason", label: say("reason"), kind: "text", required: true }]}
              send={
                chosen.length > 1
                  ? say("confirm", { count: chosen.length })
                  : say("writeOffOne", { id: String(chosen) })
              }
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
