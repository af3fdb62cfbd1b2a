import assert from "node:assert/strict";
import { test } from "node:test";
import { daysIn, isDay, partIn } from "../pages/months";

test("a range includes both of its days, and cuts the months at its ends", () => {
  const range = { from: "2028-02-28", to: "2028-03-01" };
  assert.deepEqual(daysIn(range), ["2028-02-28", "2028-02-29", "2028-03-01"]);
  assert.deepEqual(partIn(range, "202802"), { from: "2028-02-28", to: "2028-02-29" });
  assert.deepEqual(partIn(range, "202803"), { from: "2028-03-01", to: "2028-03-01" });
  assert.deepEqual(["2028-02-29", "2027-02-29", "2028-02", ""].filter(isDay), ["2028-02-29"]);
});
