// The customer's account page: join and get a number, edit details, or leave.

import { useLoaded } from "crema-web/core/live";
import { request } from "crema-web/core/node";
import { create } from "crema-web/core/rows";
import { hasRole, own } from "crema-web/core/session";
import { Sure } from "crema-web/parts/act";
import { Details } from "crema-web/parts/details";
import { EditForm, type Field, Form, type Values } from "crema-web/parts/form";
import { Me, me, setMe } from "crema-web/parts/me";
import { notify } from "crema-web/parts/notices";
import { Empty, Shown } from "crema-web/parts/shown";
import type { ComponentChildren } from "preact";
import type { components } from "./schema";
import { say } from "./texts";

type Person = components["schemas"]["customer"];

const AGE_MAX = 150;

const fieldsOf = (person?: Person): readonly Field[] => [
  { name: "name", label: say("name"), kind: "text", required: true, maxLength: 100, value: person?.name ?? "" },
  {
    name: "address",
    label: say("address"),
    kind: "text",
    required: true,
    maxLength: 255,
    value: person?.address ?? "",
  },
  { name: "phone", label: say("phone"), kind: "tel", maxLength: 32, value: person?.phone ?? "" },
  { name: "age", label: say("age"), kind: "number", min: 0, max: AGE_MAX, step: 1, value: person?.age ?? "" },
];

async function join(values: Values): Promise<void> {
  const { id } = await create("/customers", values);
  setMe("customerid", String(id));
  notify(say("joined", { id }));
}

const Join = () => (
  <details>
    <summary class="link">{say("newHere")}</summary>
    <Form fields={fieldsOf()} send={say("join")} onSend={join} />
  </details>
);

function Known({ path }: { path: string }) {
  const [person, readAgain] = useLoaded<Person>(path);
  const leave = () => request("DELETE", path).then(() => setMe("customerid", ""));
  return (
    <Shown of={person} onRetry={readAgain}>
      {now => (
        <>
          <EditForm path={path} row={now} fields={fieldsOf(now)} send={say("save")} onSaved={readAgain} />
          <Sure keep={say("stay")} question={say("leaveQuestion")} onAct={leave} done={say("hasLeft")}>
            {say("leave")}
          </Sure>
        </>
      )}
    </Shown>
  );
}

/** The customer's own details. */
export const Membership = ({ customer }: { customer: string }) => (
  <Details title={say("myData")}>
    <Known path={`/customers/${customer}`} />
  </Details>
);

export function Customer({ children }: { children: (customer: string) => ComponentChildren }) {
  const known = me("customerid");
  if (known && !own("customerid") && !hasRole("manager")) return <Empty>{say("newToken", { id: known })}</Empty>;
  return (
    <Me field="customerid" label={say("customer")} kind="number" hint={say("customerHint")} newcomers={<Join />}>
      {children}
    </Me>
  );
}
