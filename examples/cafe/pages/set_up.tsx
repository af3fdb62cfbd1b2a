// The shop's settings.

import type { Edit } from "crema-web/core/edits";
import { anyEventOf, useLoaded } from "crema-web/core/live";
import { fromMajor, type Money } from "crema-web/core/money";
import { Problem, read, request } from "crema-web/core/node";
import { language } from "crema-web/core/preferences";
import { href } from "crema-web/core/router";
import { rowsOf, type WithId } from "crema-web/core/rows";
import { session } from "crema-web/core/session";
import { currencyCodes, nodeTimeZone } from "crema-web/core/site";
import { type Field, Form, type Values } from "crema-web/parts/form";
import { explained, notify } from "crema-web/parts/notices";
import { Shown } from "crema-web/parts/shown";
import { useState } from "preact/hooks";
import { amountField, percent, withEdits } from "./forms";
import { HoursInput, hoursAsValue, hoursIn, hoursInWords } from "./hours_input";
import { currency, inShop, likelyTimeZone, type SetUp, setUp } from "./in_shop";
import { say } from "./owner_texts";
import { PaymentCheck } from "./payment_account";
import { useProvider } from "./provider";
import "./staff.css";
import "./manager.css";

type Drawer = { readonly cashFloat?: Money };

// Guests read the shop, so the float is in a collection of its own.
const readDrawer = async (path: string, end?: AbortSignal): Promise<Drawer> =>
  rowsOf<Drawer & WithId>(await read(path, end))[0] ?? {};

/** `code`: the currency that is chosen in the form. */
function fieldsOf(shop: SetUp | undefined, drawer: Drawer, code: string): readonly Field[] {
  const names = new Intl.DisplayNames(language.value, { type: "currency" });
  const choices = currencyCodes.map(value => ({ value, label: `${value} · ${names.of(value)}` }));
  const field = (
    name: "name" | "address" | "taxId" | "currency" | "timeZone" | "taxRate" | "takeAwayTaxRate" | "dayEndsAt",
  ) => ({ name, label: say(name), hint: say(`${name}Hint`), kind: "text", value: shop?.[name] }) as const;
  return [
    { ...field("name"), maxLength: 100, required: true },
    { ...field("address"), maxLength: 200 },
    { ...field("taxId"), maxLength: 40 },
    { ...field("taxRate"), ...percent },
    { ...field("takeAwayTaxRate"), ...percent },
    { ...field("currency"), kind: "choice", choices },
    {
      ...field("timeZone"),
      required: true,
      value: shop ? (shop.timeZone ?? nodeTimeZone) : likelyTimeZone(),
      suggestions: Intl.supportedValuesOf("timeZone"),
    },
    { ...field("dayEndsAt"), kind: "time", required: true, value: shop?.dayEndsAt ?? "00:00" },
    { ...amountField("cashFloat", say("cashFloat"), drawer.cashFloat, code), hint: say("cashFloatHint") },
    {
      name: "openingHours",
      label: say("openingHours"),
      hint: say("openingHoursHint"),
      kind: "text",
      value: hoursAsValue(shop?.openingHours),
      control: <HoursInput />,
      inWords: hoursInWords,
    },
    { name: "asksForEmail", label: say("asksForEmail"), kind: "yesNo", value: shop?.asksForEmail ?? false },
  ];
}

// A POST replaces all settings, so unedited fields are sent with their current values.
async function save(typed: Values, edits: readonly Edit[]): Promise<void> {
  const code = String(typed.currency ?? "");
  if (!code) throw new Problem(422, say("needsCurrency"), "currency");
  const [now] = rowsOf<SetUp & WithId>(await read("/shops"));
  // In a new currency, no starting cash is stored with which an edit could conflict.
  const own = edits.map(edit =>
    edit.name === "cashFloat" && code !== now?.currency ? { ...edit, before: null } : edit,
  );
  const values = withEdits(fieldsOf(now, await readDrawer("/cashFloats"), code), own);
  const all = {
    ...values,
    openingHours: hoursIn(values.openingHours),
    cashFloat: fromMajor(values.cashFloat ?? 0, code),
  };
  const body = Object.fromEntries(Object.entries(all).filter(([, value]) => value !== null));
  const reasons = code === currency() ? {} : { conflict: say("currencyIsFixed") };
  setUp.value = await explained(request<SetUp>("POST", "/shops", { body }), reasons);
  notify(say("saved"));
}

const steps = ["products", "poster", "devices", "counter"] as const;

export default inShop(() => {
  const [chosen, choose] = useState<string>();
  const [drawer, again] = useLoaded("/cashFloats", { read: readDrawer, after: anyEventOf("shop") });
  const provider = useProvider();
  const noteCurrency = ({ target }: Event) => {
    if (target instanceof HTMLSelectElement) choose(target.value);
  };
  return (
    <div class="office">
      <h1>{say(setUp.value ? "settings" : "openYourCafe")}</h1>
      <div class="split set-up">
        <div class="card" onInput={noteCurrency}>
          <Shown of={drawer} onRetry={again}>
            {cash => (
              <Form fields={fieldsOf(setUp.value, cash, chosen ?? currency())} send={say("save")} onSend={save} />
            )}
          </Shown>
        </div>
        <div class="stack">
          <section class="card">
            <h2>{say("nextSteps")}</h2>
            <ol class="next-steps">
              {steps
                .filter(path => path !== "devices" || "deviceRoles" in (session.value ?? {}))
                .map(path => (
                  <li key={path}>
                    <a href={href(path)}>{say(`${path}Step`)}</a>
                  </li>
                ))}
            </ol>
          </section>
          {provider !== undefined && (
            <section class="card">
              <h2>{say("onlinePayments")}</h2>
              <p class="muted">{provider ? say("paysAt", { provider }) : say("noProvider")}</p>
              {provider && <PaymentCheck />}
            </section>
          )}
        </div>
      </div>
    </div>
  );
});
