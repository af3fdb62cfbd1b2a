import assert from "node:assert/strict";
import { test } from "node:test";
import { businessDay, isCalled, latestDay, likelyCash } from "../pages/counting";

test("the counter offers round amounts above what is due", () => {
  assert.deepEqual(likelyCash(4500), [5000, 10_000, 50_000]);
  assert.deepEqual(likelyCash(10_500), [11_000, 15_000, 20_000]);
  assert.deepEqual(likelyCash(350), [400, 500, 1000]);
  assert.deepEqual(likelyCash(0), []);
});

test("a business day ends by the shop's clock, also in the night when that is changed", () => {
  assert.equal(businessDay(new Date("2027-03-28T01:59Z"), "Europe/Berlin", "04:00"), "2027-03-27");
  assert.equal(businessDay(new Date("2027-03-28T02:00Z"), "Europe/Berlin", "04:00"), "2027-03-28");
  assert.equal(businessDay(new Date("2027-02-28T15:00Z"), "Asia/Seoul"), "2027-03-01");
});

test("the wall calls yesterday's number only shortly after its order, and never beside today's", () => {
  const late = { day: "2027-03-01", createTime: "2027-03-01T23:58:00.000Z" };
  assert.equal(isCalled(late, "2027-03-01", "2027-03-02", new Date("2027-03-02T00:03Z")), true);
  assert.equal(isCalled(late, "2027-03-02", "2027-03-02", new Date("2027-03-02T00:03Z")), false);
  assert.equal(isCalled(late, "2027-03-01", "2027-03-02", new Date("2027-03-02T08:00Z")), false);
});

test("a sale with a date in the future does not take today's numbers off the wall", () => {
  const all = ["2027-03-01", "2027-03-31"].map(day => ({ day, createTime: `${day}T08:00:00.000Z` }));
  const latest = latestDay(all, "2027-03-01");
  assert.ok(all.every(one => isCalled(one, latest, "2027-03-01", new Date("2027-03-01T12:00Z"))));
});
