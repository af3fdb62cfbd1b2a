import assert from "node:assert/strict";
import { test } from "node:test";
import { Problem } from "../core/node";
import { language } from "../core/preferences";
import { reasonOf } from "../parts/notices";

test("a Korean reader is told in Korean what kind of refusal it is, and then what the node says", () => {
  const busy = new Problem(503, "The circuit of 'payment' is open.", undefined, 1000, "overloaded");
  assert.equal(reasonOf(busy), "The circuit of 'payment' is open.");
  language.value = "ko";
  assert.match(reasonOf(busy), /^지금은 너무 바쁩니다.*\(The circuit of 'payment' is open\.\)$/);
  assert.equal(reasonOf(new Problem(409, "이미 예약되었습니다.")), "이미 예약되었습니다.");
});
