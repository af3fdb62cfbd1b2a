// Records, lists and money: as text for a table, and between JSON and what is typed into a form. Pure.

import type { FieldType } from "../../core/declaration";
import { number } from "../../core/format";
import { numberIn } from "../../parts/form";

type Members = Readonly<Record<string, unknown>>;
interface Money {
  readonly amount: number;
  readonly currency: string;
}

/** The contents of the inputs. Null: an optional record or list that is left out. Money's amount is in major units. */
export type Draft = string | boolean | null | readonly Draft[] | Drafts;
export interface Drafts {
  readonly [name: string]: Draft;
}

export const isNested = ({ parts }: FieldType) => parts !== undefined;

export const itemOf = ({ parts }: FieldType) => parts?.[0] as FieldType;

/** Decimal places, by ISO 4217. Intl has other numbers for some currencies. */
export function digitsOf({ minorDigits }: FieldType, currency: string): number {
  const has = (codes = "") => codes.split(" ").includes(currency);
  return has(minorDigits?.digits0) ? 0 : has(minorDigits?.digits3) ? 3 : 2;
}

/** The amount as it is typed for this currency. */
export function amountOf(field: FieldType, currency: string): FieldType {
  const unit = 10 ** digitsOf(field, currency);
  const { min, max } = field.parts?.find(({ name }) => name === "amount") ?? {};
  return {
    name: "amount",
    kind: "number",
    required: true,
    step: 1 / unit,
    ...(min !== undefined && { min: min / unit }),
    ...(max !== undefined && { max: max / unit }),
  };
}

/** "tea, 2; milk, 1", "12.5 EUR". */
export function textOf(field: FieldType, value: unknown): string {
  if (value === null || value === undefined) return "–";
  if (field.kind === "money") {
    const { amount, currency } = value as Money;
    const digits = digitsOf(field, currency);
    return `${number(amount / 10 ** digits, digits)} ${currency}`;
  }
  const inner = (part: FieldType, of: unknown) =>
    isNested(part) && part.kind !== "money" ? `(${textOf(part, of)})` : textOf(part, of);
  if (field.kind === "list") return (value as unknown[]).map(item => inner(itemOf(field), item)).join(", ") || "–";
  if (field.kind !== "record") return String(value);
  return (field.parts ?? []).map(part => `${part.name}: ${inner(part, (value as Members)[part.name])}`).join(", ");
}

/** Without a value, a required field starts with empty inputs: as many items as it must have. */
export function draftOf(field: FieldType, value?: unknown): Draft {
  if (field.kind === "yesNo") return value === true;
  if (!isNested(field)) return String(value ?? "");
  if ((value === null || value === undefined) && !field.required) return null;
  if (field.kind === "money") {
    if (!value) return { amount: "", currency: "" };
    const { amount, currency } = value as Money;
    const digits = digitsOf(field, currency);
    return { amount: (amount / 10 ** digits).toFixed(digits), currency };
  }
  if (field.kind === "list")
    return ((value as unknown[] | null) ?? Array.from({ length: field.minItems ?? 0 })).map(item =>
      draftOf(itemOf(field), item),
    );
  return Object.fromEntries(
    (field.parts ?? []).map(part => [part.name, draftOf(part, (value as Members | null)?.[part.name])]),
  );
}

/** The value to send. Undefined for empty input or an invalid number. */
export function sentOf(field: FieldType, draft: Draft): unknown {
  if (draft === null || draft === "") return undefined;
  if (field.kind === "money") {
    const currency = String((draft as Drafts).currency).toUpperCase();
    const major = sentOf(amountOf(field, currency), (draft as Drafts).amount ?? "");
    return {
      amount: typeof major === "number" ? Math.round(major * 10 ** digitsOf(field, currency)) : undefined,
      currency,
    };
  }
  if (field.kind === "list") return (draft as Draft[]).map(item => sentOf(itemOf(field), item) ?? null);
  if (field.kind === "record")
    return Object.fromEntries(
      (field.parts ?? []).map(part => [part.name, sentOf(part, (draft as Drafts)[part.name] ?? null)]),
    );
  if (field.kind !== "number") return draft;
  const typed = numberIn(String(draft), field);
  return typeof typed === "number" ? typed : undefined;
}

/** A value that was read, without the parts that the command does not take. */
export function partsTaken(field: FieldType, value: unknown): unknown {
  if (value === null || value === undefined || !isNested(field)) return value;
  if (field.kind === "list") return (value as unknown[]).map(item => partsTaken(itemOf(field), item));
  return Object.fromEntries(
    (field.parts ?? []).map(part => [part.name, partsTaken(part, (value as Members)[part.name])]),
  );
}
