// Determines whose rows a page shows: the signed-in user's or, without sign-in, an identity that the user enters and the browser stores.

import { type Signal, signal } from "@preact/signals";
import type { ComponentChildren } from "preact";
import { useEffect, useState } from "preact/hooks";
import { own } from "../core/session";
import { Form, type Values } from "./form";
import "./me.css";
import { say } from "./texts";

const said = new Map<string, Signal<string>>();

function saidOf(field: string): Signal<string> {
  const found = said.get(field) ?? signal(localStorage.getItem(`crema.${field}`) ?? "");
  said.set(field, found);
  return found;
}

/** The user's value of a field, such as a customer number. Empty if unknown. */
export const me = (field: string): string => own(field) || saidOf(field).value;

export function setMe(field: string, value: string): void {
  saidOf(field).value = value;
  localStorage.setItem(`crema.${field}`, value);
}

interface Props {
  readonly field: string;
  /** "Customer number". */
  readonly label: string;
  readonly kind: "tel" | "number";
  readonly hint?: string;
  readonly children: (me: string) => ComponentChildren;
  /** Shown to users who have no such number yet. */
  readonly newcomers?: ComponentChildren;
}

/** Renders its children once the user is identified. */
export function Me({ field, label, kind, hint, children, newcomers }: Props) {
  const [changing, setChanging] = useState(false);
  const known = me(field);
  useEffect(() => setChanging(false), [known]);
  if (known && !changing)
    return (
      <>
        {!own(field) && (
          <p class="row me">
            <span>
              {label} <strong>{known}</strong>
            </span>
            <button type="button" class="quiet" onClick={() => setChanging(true)}>
              {say("change")}
            </button>
          </p>
        )}
        {children(known)}
      </>
    );
  const take = async (values: Values) => {
    setMe(field, String(values[field]));
    setChanging(false);
  };
  const limits = kind === "number" ? { min: 1, step: 1 } : { maxLength: 32 };
  return (
    <div class="card me-ask">
      <Form
        fields={[{ name: field, label, kind, required: true, value: known, ...limits, hint }]}
        send={say("goOn")}
        onSend={take}
      />
      {newcomers}
    </div>
  );
}
