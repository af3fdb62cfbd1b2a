// A manager has a person forgotten, and follows the progress.

import { useState } from "preact/hooks";
import { exactTime, parseTime } from "../core/format";
import { useLoaded } from "../core/live";
import { request } from "../core/node";
import type { components } from "../core/schema";
import { Act } from "./act";
import { say } from "./erasure_texts";
import { type Field, Form, type Values } from "./form";
import { notify } from "./notices";
import { Shown } from "./shown";
import { type Column, Table } from "./table";
import { Badge } from "./values";

type Report = components["schemas"]["erasures"];
type Erasure = components["schemas"]["erasure"];

/** An input that names the person. The subject is `prefix`, such as "email=" or "order/", followed by the value. */
export type SubjectField = Field & { readonly prefix: string };

function Progress({ state, aggregates, waitsFor }: Erasure) {
  if (state === "complete")
    return aggregates > 0 ? <Badge tone="good">{say("forgotten")}</Badge> : <Badge>{say("noMatch")}</Badge>;
  return (
    <>
      <Badge tone="busy">{say("inProgress")}</Badge> <small lang="en">{waitsFor.join(" ")}</small>
    </>
  );
}

function NewErasure({ fields, onBegun }: { fields: readonly SubjectField[]; onBegun: () => void }) {
  const [values, setValues] = useState<Values>({});
  const given = fields.filter(({ name }) => name in values);
  const review = async (typed: Values) => (Object.keys(typed).length > 0 ? setValues(typed) : notify(say("fillOne")));
  const begin = async () => {
    const subjects = given.map(({ prefix, name }) => `${prefix}${values[name]}`);
    await request("POST", "/actuator/erasures", { body: { subjects }, isSecret: true });
    setValues({});
    onBegun();
  };
  if (given.length === 0) return <Form fields={fields} send={say("review")} onSend={review} />;
  return (
    <>
      <ul>
        {given.map(({ name, label }) => (
          <li key={name}>
            {label}: <strong>{values[name]}</strong>
          </li>
        ))}
      </ul>
      <p role="alert">{say("cannotBeUndone")}</p>
      <div class="row">
        <Act kind="danger" onAct={begin}>
          {say("forget")}
        </Act>
        <button type="button" onClick={() => setValues({})}>
          {say("keep")}
        </button>
      </div>
    </>
  );
}

/** `fieldsOf` gets the names of the system's personal fields. */
export function Erasures({ fieldsOf }: { fieldsOf: (personal: readonly string[]) => readonly SubjectField[] }) {
  const [report, reload] = useLoaded<Report>("/actuator/erasures", { everyMs: 2000 });
  const columns: readonly Column<Erasure>[] = [
    { title: say("requested"), cell: ({ requestedAt }) => exactTime(parseTime(requestedAt)) },
    { title: say("result"), cell: erasure => <Progress {...erasure} /> },
  ];
  return (
    <Shown of={report} onRetry={reload}>
      {({ fields, erasures }) => (
        <>
          <section class="card">
            <h2>{say("title")}</h2>
            <p>{say(fields.length > 0 ? "about" : "noFields")}</p>
            {fields.length > 0 && <NewErasure fields={fieldsOf(fields)} onBegun={reload} />}
          </section>
          {erasures.length > 0 && (
            <>
              <h2>{say("requests")}</h2>
              <Table label={say("requests")} rows={erasures} keyOf={({ id }) => id} columns={columns} />
              <p>{say("backups")}</p>
            </>
          )}
        </>
      )}
    </Shown>
  );
}
