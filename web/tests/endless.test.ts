import assert from "node:assert/strict";
import { test } from "node:test";
import { rowsOf, withId } from "../core/rows";
import { isInView, withNewest } from "../parts/lists";

const rows = (...ids: number[]) => ids.map(id => ({ id, text: "old" }));
const fresh = (...ids: number[]) => ids.map(id => ({ id, text: "new" }));
const idsOf = (all: readonly { id: number }[]) => all.map(({ id }) => id);

test("the newest page replaces its rows, and older ones stay", () => {
  const now = withNewest(rows(9, 8, 7, 6, 5), fresh(10, 9, 8), new Set(), 3);
  assert.deepEqual(idsOf(now), [10, 9, 8, 7, 6, 5]);
  assert.deepEqual(now.map(({ text }) => text).join(" "), "new new new old old old");
});

test("the order is the node's, whatever the ids are", () =>
  assert.deepEqual(idsOf(withNewest(rows(4, 90, 1, 87), fresh(7, 4, 90), new Set(), 3)), [7, 4, 90, 1, 87]));

test("a row that went is gone", () =>
  assert.deepEqual(idsOf(withNewest(rows(9, 8, 7, 6), fresh(9, 7), new Set(), 2)), [9, 7, 6]));

test("a row that was put in ahead of the node's answer stays, and the newest one that went is gone", () =>
  assert.deepEqual(idsOf(withNewest(rows(12, 11, 9, 8), fresh(10, 9, 8), new Set([11]), 3)), [11, 10, 9, 8]));

test("where rows are missing in between, the list begins anew", () =>
  assert.deepEqual(idsOf(withNewest(rows(9, 8, 7), fresh(20, 19, 18), new Set(), 3)), [20, 19, 18]));

test("where nothing is left, nothing is shown", () => assert.deepEqual(withNewest(rows(3, 2, 1), []), []));

test("what came into view while the browser was busy is in view", () => {
  assert.ok(isInView([{ isIntersecting: false }, { isIntersecting: true }]));
  assert.ok(!isInView([{ isIntersecting: true }, { isIntersecting: false }]));
});

test("a row's id is its own, or that of its link", () => {
  const linked = { qty: 2, _links: { self: { href: "http://127.0.0.1:8080/cafeteria/orders/17" } } };
  assert.equal(withId(linked).id, 17);
  assert.deepEqual(idsOf(rowsOf({ _embedded: { orders: [linked] } })), [17]);
  assert.deepEqual(idsOf(rowsOf([{ id: 3 }, { id: 2 }])), [3, 2]);
  assert.deepEqual(rowsOf({}), []);
});
