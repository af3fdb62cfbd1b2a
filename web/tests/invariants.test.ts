import assert from "node:assert/strict";
import { test } from "node:test";
import type { Invariant } from "../console/answers";
import { agreementOf, lasting } from "../console/invariants/page";
import { missingShards } from "../core/freshness";

test("everything agrees only where each invariant does", () => {
  const toneOf = (...all: Invariant["status"][]) =>
    agreementOf({ invariants: all.map(status => ({ status }) as Invariant) }).tone;
  assert.equal(toneOf("satisfied", "satisfied"), "good");
  assert.equal(toneOf("satisfied", "pending"), "busy");
  assert.equal(toneOf("pending", "violated"), "bad");
  missingShards.value = [2];
  assert.equal(toneOf("satisfied"), "busy");
  missingShards.value = [];
});

test("a difference has a line once it lasts, and at once where it is violated", () => {
  const since = (of: string, at: string, status: "pending" | "violated") => ({
    of,
    left: 1,
    right: 0,
    since: at,
    status,
  });
  const all = [
    since("order/1", "2026-12-21T11:00:00.000Z", "pending"),
    since("order/2", "2026-12-21T11:00:09.000Z", "pending"),
    since("order/3", "2026-12-21T11:00:09.000Z", "violated"),
  ];
  const shown = lasting(all, new Date("2026-12-21T11:00:10.000Z"));
  assert.deepEqual(
    shown.map(({ of }) => of),
    ["order/1", "order/3"],
  );
});
