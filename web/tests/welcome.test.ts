import assert from "node:assert/strict";
import { test } from "node:test";
import { type Step, withAllThatFollowed } from "../console/trace/steps";
import { scenesOf } from "../welcome/picture";

const step = (aggregate: string, cause: Step["cause"], ...steps: Step[]): Step => ({
  aggregate,
  cause,
  state: "recorded",
  steps,
});

test("who asks is on disk with all whom he asked, and who is told after that", () => {
  const sale = step("sale/1", "ask");
  const drink = step("drink/1", "message");
  const order = step(
    "order/1",
    "request",
    step("payment/1", "ask", sale, drink),
    step("customercenter/1", "notification"),
  );
  order.committedMs = 1.2;
  drink.committedMs = 3;
  const scenes = scenesOf(withAllThatFollowed(order, "0"));
  assert.deepEqual(scenes.get("0"), { appears: 0, onDisk: 3, onDiskMs: 1.2 });
  assert.deepEqual(scenes.get("0.0"), { appears: 1, onDisk: 3, onDiskMs: 1.2 });
  assert.deepEqual(scenes.get("0.0.0"), { appears: 2, onDisk: 3, onDiskMs: 1.2 });
  assert.deepEqual(scenes.get("0.0.1"), { appears: 3, onDisk: 4, onDiskMs: 3 });
  assert.deepEqual(scenes.get("0.1"), { appears: 4, onDisk: 5, onDiskMs: undefined });
});
