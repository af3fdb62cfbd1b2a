// Helpers for the owner's and staff's forms. They convert between displayed values and API values.

import { Conflict, type Edit, type Value } from "crema-web/core/edits";
import { type Money, minorUnitsOf, toMajor } from "crema-web/core/money";
import type { Field } from "crema-web/parts/form";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { currency, money } from "./in_shop";
import { say } from "./owner_texts";

export const amountLimits = (code = currency()) => ({
  min: 0,
  max: 1e12 / minorUnitsOf(code),
  step: 1 / minorUnitsOf(code),
  unit: code,
});

/** An amount in another currency is left out: its number means nothing in this one. */
export const amountField = (name: string, label: string, value?: Money, code = currency()): Field => ({
  name,
  label: code ? `${label} (${code})` : label,
  kind: "number",
  value: value?.currency === code ? toMajor(value) : undefined,
  ...amountLimits(code),
});

/** The hint for a price that must be typed again, because the shop's currency has changed. */
export const formerPrice = (price: Money | undefined) =>
  price && price.currency !== currency() ? say("formerPrice", { price: money(price) }) : undefined;

export const percent = { kind: "number", min: 0, max: 100, step: 0.001, unit: "%" } as const;

/** The values of `fields` after the edits. Throws a Conflict if another user has changed an edited field. */
export function withEdits(fields: readonly Field[], edits: readonly Edit[]): Record<string, Value> {
  const values = Object.fromEntries(fields.map(({ name, value }) => [name, value === "" ? null : (value ?? null)]));
  const both = edits
    .map(edit => ({ ...edit, theirs: values[edit.name] ?? null }))
    .filter(({ before, mine, theirs }) => (theirs ?? "") !== (before ?? "") && theirs !== mine);
  if (both.length > 0) throw new Conflict(both);
  for (const { name, mine } of edits) values[name] = mine;
  return values;
}

/** For a field's `control`: its value, a setter, and the hidden input that it must draw. */
export function useControl(name: string) {
  const input = useRef<HTMLInputElement>(null);
  const [value, show] = useState("");
  useLayoutEffect(() => input.current?.addEventListener("put", () => show(input.current?.value ?? "")), []);
  const set = (next: string) => {
    if (!input.current) return;
    input.current.value = next;
    input.current.dispatchEvent(new Event("input", { bubbles: true }));
    show(next);
  };
  return { value, set, hidden: <input type="hidden" name={name} ref={input} /> };
}
