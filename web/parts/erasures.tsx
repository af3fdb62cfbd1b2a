// The form in which a manager requests the erasure of a person's data, and the list that shows the progress of each erasure.

import { useState } from "preact/hooks";
import { exactTime, parseTime } from "../core/format";
import { useLoaded } from "../core/live";
import { ask, request } from "../core/node";
import type { components } from "../schema";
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

/** Downloads the events of these resources as one file. */
async function saveCopy(paths: readonly string[]) {
  const parts = [];
  for (const path of paths) parts.push(await (await ask(`${path}/events`)).text());
  const link = Object.assign(document.createElement("a"), { download: "personal-data.ndjson" });
  link.href = URL.createObjectURL(new Blob(parts));
  link.click();
}

function Preview({ of }: { of: Erasure | undefined }) {
  const paths = of?.state === "previewed" ? of.wouldErase : undefined;
  if (!paths) return <p role="status">{say("searching")}</p>;
  return (
    <p role="status">
      {say("wouldErase", { count: paths.length })} <small lang="en">{paths.slice(0, 20).join(" ")}</small>{" "}
      {paths.length > 0 && <Act onAct={() => saveCopy(paths)}>{say("saveCopy")}</Act>}
    </p>
  );
}

type Asking = { fields: readonly SubjectField[]; erasures: readonly Erasure[]; onBegun: () => void };

function NewErasure({ fields, erasures, onBegun }: Asking) {
  const [values, setValues] = useState<Values>({});
  const [previewId, setPreviewId] = useState("");
  const given = fields.filter(({ name }) => name in values);
  const begin = async (typed: Values, query = "") => {
    const subjects = fields.filter(({ name }) => name in typed).map(({ prefix, name }) => `${prefix}${typed[name]}`);
    const { id } = await request<Erasure>("POST", `/actuator/erasures${query}`, { body: { subjects }, isSecret: true });
    onBegun();
    return id;
  };
  const review = async (typed: Values) => {
    if (Object.keys(typed).length === 0) return notify(say("fillOne"));
    setPreviewId(await begin(typed, "?dryRun=true"));
    setValues(typed);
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
      <Preview of={erasures.find(({ id }) => id === previewId)} />
      <p role="alert">{say("cannotBeUndone")}</p>
      <div class="row">
        <Act kind="danger" onAct={() => begin(values).then(() => setValues({}))}>
          {say("forget")}
        </Act>
        <button type="button" onClick={() => setValues({})}>
          {say("keep")}
        </button>
      </div>
    </>
  );
}

const isReal = ({ wouldErase }: Erasure) => wouldErase === undefined;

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
            {fields.length > 0 && <NewErasure fields={fieldsOf(fields)} erasures={erasures} onBegun={reload} />}
          </section>
          {erasures.some(isReal) && (
            <>
              <h2>{say("requests")}</h2>
              <Table label={say("requests")} rows={erasures.filter(isReal)} keyOf={({ id }) => id} columns={columns} />
              <p>{say("backups")}</p>
            </>
          )}
        </>
      )}
    </Shown>
  );
}
