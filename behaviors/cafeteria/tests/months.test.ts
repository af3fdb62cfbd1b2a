import assert from "node:assert/strict";
import { test } from "node:test";
import { lastMonths } from "../pages/months";
import { isRejected, type Order } from "../pages/orders";

test("the last months begin with the present one, and go back over the year's turn", () => {
  assert.deepEqual(lastMonths("2026-02-28", 4), ["202602", "202601", "202512", "202511"]);
  assert.deepEqual(lastMonths("2026-03-31", 2), ["202603", "202602"]);
});

test("a cancel was rejected where the drink goes on all the same", () => {
  const order = (status: Order["status"]): Order => ({ id: 7, productName: "coffee", qty: 1, amt: 500, status });
  const canceled = new Set([7]);
  assert.equal(isRejected(order("Receipted"), canceled), true);
  assert.equal(isRejected(order("Made"), canceled), true);
  assert.equal(isRejected(order("OrderCanceled"), canceled), false);
  assert.equal(isRejected(order("Ordered"), canceled), false, "read before the view knew of the cancel");
  assert.equal(isRejected(order("Receipted"), new Set([8])), false);
});
