import assert from "node:assert/strict";
import { test } from "node:test";
import type { Book } from "../console/answers";
import { agreementOf, lasting } from "../console/books/page";
import { missingShards } from "../core/freshness";

test("everything agrees only where each book does", () => {
  const toneOf = (...all: Book["status"][]) => agreementOf({ books: all.map(status => ({ status }) as Book) }).tone;
  assert.equal(toneOf("balanced", "balanced"), "good");
  assert.equal(toneOf("balanced", "pending"), "busy");
  assert.equal(toneOf("pending", "broken"), "bad");
  missingShards.value = [2];
  assert.equal(toneOf("balanced"), "busy");
  missingShards.value = [];
});

test("a difference has a line once it lasts, and at once where it is broken", () => {
  const since = (of: string, at: string, status: "pending" | "broken") => ({
    of,
    left: 1,
    right: 0,
    since: at,
    status,
  });
  const all = [
    since("order/1", "2026-12-21T11:00:00.000Z", "pending"),
    since("order/2", "2026-12-21T11:00:09.000Z", "pending"),
    since("order/3", "2026-12-21T11:00:09.000Z", "broken"),
  ];
  const shown = lasting(all, new Date("2026-12-21T11:00:10.000Z"));
  assert.deepEqual(
    shown.map(({ of }) => of),
    ["order/1", "order/3"],
  );
});
