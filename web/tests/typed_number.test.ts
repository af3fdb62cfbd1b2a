import assert from "node:assert/strict";
import { test } from "node:test";
import { parseNumber } from "../core/typed_number";

function check(decimalsMax: number, expected: Readonly<Record<string, number | string>>, unit?: string): void {
  const found = Object.keys(expected).map(typed => [typed, parseNumber(typed, decimalsMax, unit)]);
  assert.deepEqual(Object.fromEntries(found), expected);
}

test("a comma is a decimal mark, like a point", () => {
  check(2, { "3,50": 3.5, "3.50": 3.5, " 3,5 ": 3.5, ",5": 0.5, "3": 3, "3.": 3, "-0,25": -0.25, "３，５０": 3.5 });
  check(3, { "0,125": 0.125, "1.125": 1.125 });
});

test("thousands may be grouped", () => {
  check(2, { "1,234.50": 1234.5, "1.234,50": 1234.5, "1 234,50": 1234.5, "1,234,567": 1234567, "1.234.567": 1234567 });
  check(0, { "4,500": 4500, "4 500": 4500, "4500": 4500 });
});

test("what can be read in two ways, or in none, is rejected", () => {
  check(2, {
    "4,500": "unclear",
    "4.500": "tooExact",
    "3,5,0": "notANumber",
    "3 50": "notANumber",
    "1e3": "notANumber",
  });
  check(0, { "3,50": "tooExact", "4.500": "tooExact", ",": "notANumber", "-": "notANumber", "": "notANumber" });
});

test("a plus sign and the field's own unit change nothing", () => {
  check(2, { "3,50 €": 3.5, "€3.50": 3.5, "+0,40": 0.4, "+ 0,40 eur": 0.4, "-€1": -1, "€−1": -1, "3 Euro": 3 }, "EUR");
  check(0, { "₩4,500": 4500, "4,500원": 4500, "￦4500": 4500, "4 500 won": 4500 }, "KRW");
  check(3, { "19%": 19, "7,5 %": 7.5, "１９％": 19 }, "%");
});

test("another unit is rejected", () => {
  check(
    2,
    { "$3.50": "otherUnit", "19%": "otherUnit", "3k": "otherUnit", "€3€": "notANumber", "+-3": "notANumber" },
    "EUR",
  );
  check(2, { "3 €": "notANumber", "+3": 3 });
});
