// Helpers for the owner's and staff's forms. They convert between displayed values and API values.

import { Conflict, type Edit, type Value } from "crema-web/core/edits";
import { type Money, minorUnitsOf, toMajor } from "crema-web/core/money";
import type { Field } from "crema-web/parts/form";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { currency } from "./in_shop";

export const amountLimits = (code = currency()) => ({
  min: 0,
  max: 1e12 / minorUnitsOf(code),
  step: 1 / minorUnitsOf(code),
});

export const amountField = (name: string, label: string, value?: Money, code = currency()): Field => ({
  name,
  label: code ? `${label} (${code})` : label,
  kind: "number",
  value: value && toMajor(value),
  ...amountLimits(code),
});

export const percent = { kind: "number", min: 0, max: 100, step: 0.001 } as const;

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
