import assert from "node:assert/strict";
import { test } from "node:test";
import { cancellationOf } from "../pages/cancellation";
import { lastMonths } from "../pages/months";

test("the last months begin with the present one, and go back over the year's turn", () => {
  assert.deepEqual(lastMonths("2026-02-28", 4), ["202602", "202601", "202512", "202511"]);
  assert.deepEqual(lastMonths("2026-03-31", 2), ["202603", "202602"]);
});

test("a cancel was rejected where the drink goes on all the same", () => {
  assert.equal(cancellationOf("Receipted", true), "tooLate");
  assert.equal(cancellationOf("Made", true), "tooLate");
  assert.equal(cancellationOf("Ordered", true), "none", "read before the view knew of the cancel");
  assert.equal(cancellationOf("Receipted", false), "none");
});

test("a cancel is done only once the payment is canceled", () => {
  assert.equal(cancellationOf("OrderCanceled", true), "pending");
  assert.equal(cancellationOf("OrderCanceled", false), "unknown");
  assert.equal(cancellationOf("OrderCanceled", false, "PaymentApproved"), "pending");
  assert.equal(cancellationOf("OrderCanceled", true, "PaymentCanceled"), "done");
});
