import assert from "node:assert/strict";
import { test } from "node:test";
import { localDay } from "../core/format";

test("a day begins when it does in the node's time zone", () => {
  const at = new Date("2026-01-31T23:30:00Z");
  assert.equal(localDay(at), "2026-01-31");
  assert.equal(localDay(at, "Asia/Seoul"), "2026-02-01");
  assert.equal(localDay(new Date("2026-07-04T03:59:00Z"), "America/New_York"), "2026-07-03");
});
