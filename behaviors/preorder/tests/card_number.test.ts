import assert from "node:assert/strict";
import { test } from "node:test";
import { digitsOf, isCardNumber, masked } from "../pages/reserve";

test("a card number has 12 to 19 digits, with or without dashes and blanks", () => {
  assert.equal(digitsOf("1234-5678 9012-3456"), "1234567890123456");
  const lengths = [11, 12, 19, 20].map(length => isCardNumber("1".repeat(length)));
  assert.deepEqual(lengths, [false, true, true, false]);
  assert.equal(isCardNumber("1234x5678901234"), false);
});

test("only its ends are shown", () => {
  assert.equal(masked("123456789012"), "1234-****-****-9012");
});
