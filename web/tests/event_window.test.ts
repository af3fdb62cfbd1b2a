import assert from "node:assert/strict";
import { test } from "node:test";
import { EventWindow } from "../console/events/page";
import { readLines } from "../core/events";

const batch = (first: number, count: number) =>
  readLines(Array.from({ length: count }, (_, i) => JSON.stringify({ offset: first + i })));

function look(window: EventWindow, now: number) {
  const { events, isSample } = window.snapshot(now);
  return { newest: events[0]?.offset, rows: events.length, isSample };
}

test("batches of 100 events are read whole, and the newest 150 are shown", () => {
  const window = new EventWindow();
  window.add(batch(1, 100), 0);
  window.add(batch(101, 100), 200);
  assert.deepEqual(look(window, 200), { newest: 200, rows: 150, isSample: false });
});

test("a larger batch is shown as a sample of its newest events for three seconds, and all of them are counted", () => {
  const window = new EventWindow();
  window.add(batch(1, 101), 0);
  assert.equal(window.snapshot(0).perSecond, 101 / 3);
  assert.deepEqual(look(window, 2999), { newest: 101, rows: 30, isSample: true });
  assert.deepEqual(look(window, 3000), { newest: 101, rows: 100, isSample: false });
});

test("a late event of a shard that has returned is shown, and a duplicate is not", () => {
  const window = new EventWindow();
  window.add(batch(50, 2), 0);
  window.add(batch(7, 1), 0);
  window.add(batch(51, 1), 0);
  assert.deepEqual(look(window, 0), { newest: 7, rows: 3, isSample: false });
});
