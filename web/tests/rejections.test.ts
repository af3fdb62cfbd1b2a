import assert from "node:assert/strict";
import { test } from "node:test";
import { Problem } from "../core/node";
import { language } from "../core/preferences";
import { failureOf, reasonOf } from "../parts/notices";

test("a Korean reader is told in Korean what kind of rejection it is, and then what the node says", () => {
  const busy = new Problem(503, "The circuit of 'payment' is open.", undefined, 1000, "overloaded");
  assert.equal(reasonOf(busy), "The circuit of 'payment' is open.");
  language.value = "ko";
  assert.match(reasonOf(busy), /^지금은 너무 바쁩니다.*\(The circuit of 'payment' is open\.\)$/);
  assert.equal(reasonOf(new Problem(409, "이미 예약되었습니다.")), "이미 예약되었습니다.");
});

test("a change that only some shards have carried out is told as such", () => {
  language.value = "ko";
  const { text, outcome } = failureOf(new Problem(503, "In these shards: 0.", undefined, 1000, "partly-done"));
  assert.match(text, /^일부 샤드에서만.*\(In these shards: 0\.\)$/);
  assert.equal(outcome, "unknown");
});
