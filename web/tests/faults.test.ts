import assert from "node:assert/strict";
import { test } from "node:test";
import { endsTheNode, fieldsOf, groups, kinds, targetsOf } from "../console/faults/kinds";

const parts = {
  contexts: ["order", "payment"],
  services: ["stripe"],
  actors: ["payment/partition-0", "customercenter/projector", "timers"],
  nodes: ["n1", "n2"],
  shards: [],
};
const kind = (group: (typeof groups)[number], name: string) =>
  kinds[group].find(one => one.name === name) ?? assert.fail();

test("every kind of fault strikes something that is there", () => {
  for (const group of groups)
    for (const one of kinds[group]) {
      assert.ok(targetsOf(one, parts).length > 0, `${group} ${one.name}`);
      assert.equal(fieldsOf(group, one, parts)[0]?.value, targetsOf(one, parts)[0]);
    }
  assert.deepEqual(targetsOf(kind("link", "drop"), parts), ["order->payment", "payment->order"]);
  assert.deepEqual(targetsOf(kind("actor", "stall"), parts), ["customercenter/projector"]);
});

test("a form asks only for what means something to the kind", () => {
  const names = (group: (typeof groups)[number], name: string) =>
    fieldsOf(group, kind(group, name), parts).map(field => field.name);
  assert.deepEqual(names("handler", "slow"), [
    "target",
    "delayMinMs",
    "delayMaxMs",
    "rate",
    "count",
    "durationMs",
    "note",
  ]);
  assert.deepEqual(names("node", "jump"), ["target", "byMs", "durationMs", "note"]);
  assert.deepEqual(names("member", "slow-disk"), ["target", "delayMaxMs", "durationMs", "note"]);
  assert.deepEqual(names("member", "damage"), ["target", "note"]);
  assert.deepEqual(names("node", "kill"), ["target", "note"]);
  assert.deepEqual(names("handler", "block"), names("handler", "slow"));
  assert.deepEqual(names("handler", "segfault"), ["target", "note"]);
  assert.deepEqual([endsTheNode("handler", "segfault"), endsTheNode("handler", "loop")], [true, false]);
  assert.deepEqual([endsTheNode("journal", "torn"), endsTheNode("journal", "slow")], [true, false]);
});
