import assert from "node:assert/strict";
import { test } from "node:test";
import { daysIn, isDay, lastMonths, partIn } from "../pages/months";
import { isRefused, type Order } from "../pages/orders";

test("the last months begin with the present one, and go back over the year's turn", () => {
  assert.deepEqual(lastMonths("2026-02-28", 4), ["202602", "202601", "202512", "202511"]);
  assert.deepEqual(lastMonths("2026-03-31", 2), ["202603", "202602"]);
});

test("a range includes both of its days, and cuts the months at its ends", () => {
  const range = { from: "2028-02-28", to: "2028-03-01" };
  assert.deepEqual(daysIn(range), ["2028-02-28", "2028-02-29", "2028-03-01"]);
  assert.deepEqual(partIn(range, "202802"), { from: "2028-02-28", to: "2028-02-29" });
  assert.deepEqual(partIn(range, "202803"), { from: "2028-03-01", to: "2028-03-01" });
  assert.deepEqual(["2028-02-29", "2027-02-29", "2028-02", ""].filter(isDay), ["2028-02-29"]);
});

test("a cancel was refused where the drink goes on all the same", () => {
  const order = (status: Order["status"]): Order => ({ id: 7, productName: "coffee", qty: 1, amt: 500, status });
  const canceled = new Set([7]);
  assert.equal(isRefused(order("Receipted"), canceled), true);
  assert.equal(isRefused(order("Made"), canceled), true);
  assert.equal(isRefused(order("OrderCanceled"), canceled), false);
  assert.equal(isRefused(order("Ordered"), canceled), false, "read before the view knew of the cancel");
  assert.equal(isRefused(order("Receipted"), new Set([8])), false);
});
