// Renders declared fields as values and form inputs, and builds request bodies from forms.

import type { Command, FieldType } from "../../core/declaration";
import { asValue, changesOf, type Edit } from "../../core/edits";
import type { Field, Values } from "../../parts/form";
import { Badge, Time } from "../../parts/values";
import { isNested, partsTaken, textOf } from "./nested";
import { NestedInput } from "./nested_input";
import { say } from "./texts";

type Known = Readonly<Record<string, unknown>>;

const hintOf = ({ meaning, example }: FieldType) =>
  [meaning, example !== undefined && say("example", { value: example })].filter(Boolean).join(" ");

/** `row` supplies the initial values. */
export function inputOf(field: FieldType, row: Known = {}): Field {
  const { name, kind, choices } = field;
  return {
    ...field,
    label: name,
    kind: kind === "time" || kind === "record" || kind === "list" || kind === "money" ? "text" : kind,
    control: isNested(field) ? <NestedInput field={field} /> : undefined,
    choices: choices?.map(choice => ({ value: choice, label: choice })),
    value: name in row ? asValue(row[name]) : undefined,
    hint: hintOf(field) || undefined,
  };
}

/** The form has a record or a list as JSON text. */
function withNested(fields: readonly FieldType[], values: Known): Known {
  const parsed = fields
    .filter(field => isNested(field) && field.name in values)
    .map(field => {
      const value = values[field.name];
      return [field.name, partsTaken(field, typeof value === "string" ? JSON.parse(value) : value)];
    });
  return { ...values, ...Object.fromEntries(parsed) };
}

/** The body of a create request. */
export const bodyOfNew = ({ status, fields }: Command, values: Values): Known => ({
  ...withNested(fields, values),
  ...(status !== undefined && { status }),
});

/**
 * The body of an update: the edits, with null for a cleared field. Required fields are added from `now`, as are all fields if the row is
 * replaced.
 */
export function bodyOfChange({ status, fields, method }: Command, edits: readonly Edit[], now: Known, values: Values) {
  const isWhole = method === "PUT";
  const mine = edits.filter(edit => !isWhole || edit.mine !== null);
  const others = fields.filter(
    ({ name, required }) => (isWhole || required) && !edits.some(edit => edit.name === name),
  );
  return withNested(fields, {
    ...Object.fromEntries(others.map(({ name }) => [name, now[name] ?? values[name]])),
    ...changesOf(mine),
    ...(status !== undefined && { status }),
  });
}

/** One value of a row, by the kind that was declared. */
export function Value({ field, value }: { field: FieldType; value: unknown }) {
  const { kind, name } = field;
  if (value === null || value === undefined || value === "") return <span class="muted">–</span>;
  if (kind === "time") return <Time at={String(value)} />;
  if (name === "status") return <Badge>{String(value)}</Badge>;
  return <>{textOf(field, value)}</>;
}
