import assert from "node:assert/strict";
import { test } from "node:test";
import { bodyOfChange, bodyOfNew } from "../console/data/fields";
import { draftOf, sentOf, textOf } from "../console/data/nested";
import type { Command, FieldType } from "../core/declaration";

const price: FieldType = {
  name: "price",
  kind: "money",
  required: true,
  minorDigits: { digits0: "JPY KRW", digits3: "KWD" },
  parts: [
    { name: "amount", kind: "number", required: true, min: 0 },
    { name: "currency", kind: "text", required: true },
  ],
};
const line: FieldType = {
  name: "lines",
  kind: "record",
  required: true,
  parts: [{ name: "qty", kind: "number", required: true }, price],
};
const lines: FieldType = { name: "lines", kind: "list", required: true, minItems: 1, maxItems: 3, parts: [line] };

test("money is typed in major units, with the digits of its currency, and sent in minor ones", () => {
  const sent = (amount: string, currency: string) => sentOf(price, { amount, currency });
  assert.deepEqual(sent("19.99", "eur"), { amount: 1999, currency: "EUR" });
  assert.deepEqual(sent("1250", "KRW"), { amount: 1250, currency: "KRW" });
  assert.deepEqual(sent("1.005", "KWD"), { amount: 1005, currency: "KWD" });
  assert.deepEqual(sent("12.5", "KRW"), { amount: undefined, currency: "KRW" });
  for (const currency of ["EUR", "KRW", "KWD"])
    assert.deepEqual(sentOf(price, draftOf(price, { amount: 1005, currency })), { amount: 1005, currency });
});

test("a list starts with the items that it must have, and is shown as one line", () => {
  assert.equal((draftOf(lines) as readonly unknown[]).length, 1);
  assert.equal(draftOf({ ...lines, required: false }), null);
  assert.equal(textOf(lines, [{ qty: 2, price: { amount: 1250, currency: "EUR" } }]), "(qty: 2, price: 12.5 EUR)");
});

test("a body has the list itself, without parts that the command does not take", () => {
  const command: Command = { name: "replace", method: "PUT", fields: [lines] };
  const taken = [{ qty: 2, price: { amount: 5, currency: "EUR" } }];
  assert.deepEqual(bodyOfNew(command, { lines: JSON.stringify(taken) }), { lines: taken });
  assert.deepEqual(bodyOfChange(command, [], { lines: [{ ...taken[0], total: 10 }] }, {}), { lines: taken });
});
