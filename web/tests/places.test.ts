import assert from "node:assert/strict";
import { test } from "node:test";
import { CONFIRMED_MS, held, inOrder, isFirm, isInOrder, mayMove, type Place, QUIET_MS } from "../parts/places";

interface Row {
  readonly id: number;
}

const rows = (...ids: number[]): Row[] => ids.map(id => ({ id }));
const shown = (places: readonly Place<Row>[]) =>
  places.map(({ row, leftAt }) => (leftAt === undefined ? `${row.id}` : `(${row.id})`)).join(" ");
const firstOf = (places: readonly Place<Row>[]) => places[0] ?? assert.fail();
const longAgo = { at: -QUIET_MS, isDown: false };

test("what is gone keeps its place, what is new comes last, also where it is older", () => {
  const places = held(held([], rows(2, 3, 4), 0), rows(1, 3, 4, 5), 1000);
  assert.equal(shown(places), "(2) 3 4 1 5");
  assert.equal(shown(inOrder(places, rows(1, 3, 4, 5), 2000)), "1 3 4 5");
});

test("a row that comes back has its old place", () => {
  const gone = held(held([], rows(1, 2), 0), rows(2), 1000);
  assert.equal(shown(held(gone, rows(1, 2), 2000)), "1 2");
});

test("while a finger is on the list, or was just now, nothing moves", () => {
  const places = held(held([], rows(1, 2), 0), rows(2), 0);
  assert.equal(isInOrder(places, rows(2)), false);
  const free = (at: number, isDown: boolean) => mayMove(places, () => false, { at, isDown }, 10_000);
  assert.deepEqual(
    [free(0, true), free(10_001 - QUIET_MS, false), free(10_000 - QUIET_MS, false)],
    [false, false, true],
  );
});

test("the user's own step is confirmed for a while", () => {
  const places = held(held([], rows(1, 2), 0), rows(2), 0);
  assert.equal(
    mayMove(places, id => id === 1, longAgo, CONFIRMED_MS - 1),
    false,
  );
  assert.equal(
    mayMove(places, id => id === 1, longAgo, CONFIRMED_MS),
    true,
  );
  assert.equal(
    mayMove(places, id => id === 2, longAgo, 0),
    true,
  );
});

test("what has just come to a place cannot be pressed yet, so a second tap changes nothing", () => {
  const first = held([], rows(1, 2, 3), 0);
  assert.equal(isFirm(firstOf(first), 0), true);
  const gone = held(first, rows(2, 3), 1000);
  assert.equal(isFirm(firstOf(gone), 1300), false);
  assert.equal(isFirm(firstOf(gone), 1600), true);
  const moved = inOrder(gone, rows(2, 3), 9000);
  assert.equal(isFirm(firstOf(moved), 9300), false);
  assert.equal(isFirm(firstOf(inOrder(moved, rows(2, 3, 4), 9700)), 9700), true);
});
