import assert from "node:assert/strict";
import { test } from "node:test";
import { withMoved, withoutDuplicates } from "../parts/board";

const row = (id: number, status: string) => ({ id, status });
const ids = (rows: readonly { id: number }[]) => rows.map(({ id }) => id);

test("a row that was moved is where it is now, and both counts know it", () => {
  const moved = [row(2, "made")];
  const before = withMoved("new", { rows: [row(1, "new"), row(2, "new")], total: 300 }, moved);
  assert.deepEqual([ids(before.rows), before.total], [[1], 299]);
  const after = withMoved("made", { rows: [row(1, "made"), row(3, "made")], total: 2 }, moved);
  assert.deepEqual([ids(after.rows), after.total], [[1, 2, 3], 3]);
});

test("a row that the node tells of already does not count twice", () => {
  const found = withMoved("made", { rows: [row(2, "made")], total: 1 }, [row(2, "made")]);
  assert.deepEqual([ids(found.rows), found.total], [[2], 1]);
});

test("a new row with a low id stays behind older ones", () =>
  assert.deepEqual(ids(withMoved("new", { rows: [row(90, "new"), row(1, "new")], total: 2 }, []).rows), [90, 1]));

test("a row that moved between two requests is in one column", () => {
  const made = { rows: [row(2, "made")], total: 1 };
  assert.deepEqual(withoutDuplicates([{ rows: [row(1, "new"), row(2, "new")], total: 9 }, made]), [
    { rows: [row(1, "new")], total: 8 },
    made,
  ]);
});
