import assert from "node:assert/strict";
import { test } from "node:test";
import type { Supervised } from "../console/answers";
import { changesBetween } from "../console/supervision/page";

const at = new Date(0);
const partition = (restarts: number, more: Partial<Supervised> = {}): Supervised => ({
  name: "partition-3",
  state: "running",
  restarts,
  ...more,
});
const tree = (child: Supervised, running = true): Supervised => ({
  name: "root",
  children: [
    { name: "payment", state: "running", restarts: 0, running, children: [{ name: "bulkhead", children: [child] }] },
  ],
});
const tell = (before: Supervised, after: Supervised) =>
  changesBetween(before, after, at).map(({ who, what, times, why }) => `${who} ${what} ${times} ${why}`.trim());

test("a restart is told though nobody saw it happen", () =>
  assert.deepEqual(tell(tree(partition(1)), tree(partition(3, { lastFailure: "killed" }))), [
    "payment/partition-3 restarted 2 killed",
  ]));

test("where nothing changed, nothing is told", () =>
  assert.deepEqual(tell(tree(partition(1)), tree(partition(1))), []));

test("a context is stopped and started with all its parts", () => {
  const stopped = tree(partition(0, { state: "stopped" }), false);
  assert.deepEqual(tell(tree(partition(0)), stopped), ["payment stopped 1"]);
  assert.deepEqual(tell(stopped, tree(partition(0))), ["payment started 1"]);
});

test("counts that begin anew with the node are no restarts", () =>
  assert.deepEqual(tell(tree(partition(5)), tree(partition(0))), []));
