// Declared fields as values on a page and as inputs of a form, and what was filled in as the body of a request.

import type { Command, FieldType } from "../../core/declaration";
import { changesOf, type Edit } from "../../core/edits";
import type { Field, Values } from "../../parts/form";
import { Badge, Time } from "../../parts/values";
import { say } from "./texts";

type Known = Readonly<Record<string, unknown>>;

const hintOf = ({ meaning, example }: FieldType) =>
  [meaning, example !== undefined && say("example", { value: example })].filter(Boolean).join(" ");

/** `row`: what is there already. */
export function inputOf(field: FieldType, row: Known = {}): Field {
  const { name, kind, choices } = field;
  return {
    ...field,
    label: name,
    kind: kind === "time" ? "text" : kind,
    choices: choices?.map(choice => ({ value: choice, label: choice })),
    value: row[name] as Field["value"],
    hint: hintOf(field) || undefined,
  };
}

/** What makes a row. */
export const bodyOfNew = ({ status }: Command, values: Values): Known => ({
  ...values,
  ...(status !== undefined && { status }),
});

/**
 * What changes a row: the edits, where an emptied field becomes null. A field that has to be said is sent as it is `now`, and so is every
 * field where the whole row is replaced.
 */
export function bodyOfChange({ status, fields, method }: Command, edits: readonly Edit[], now: Known, values: Values) {
  const isWhole = method === "PUT";
  const mine = edits.filter(edit => !isWhole || edit.mine !== null);
  const others = fields.filter(
    ({ name, required }) => (isWhole || required) && !edits.some(edit => edit.name === name),
  );
  return {
    ...Object.fromEntries(others.map(({ name }) => [name, now[name] ?? values[name]])),
    ...changesOf(mine),
    ...(status !== undefined && { status }),
  };
}

/** One value of a row, by the kind that was declared. */
export function Value({ field: { kind, name }, value }: { field: FieldType; value: unknown }) {
  if (value === null || value === undefined || value === "") return <span class="muted">–</span>;
  if (kind === "time") return <Time at={String(value)} />;
  if (name === "status") return <Badge>{String(value)}</Badge>;
  return <>{typeof value === "object" ? JSON.stringify(value) : String(value)}</>;
}
