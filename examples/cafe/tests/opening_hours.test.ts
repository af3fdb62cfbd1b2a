import assert from "node:assert/strict";
import { test } from "node:test";
import { openingAt } from "../pages/opening_hours";

const sunday = { weekday: "Sunday", opens: "18:00", closes: "01:00" } as const;
const tuesday = { weekday: "Tuesday", opens: "08:00", closes: "08:00" } as const;
const inSeoul = (time: string) => openingAt([sunday, tuesday], new Date(`${time}+09:00`), "Asia/Seoul");

test("Sunday evening lasts into Monday, in the shop's time zone", () => {
  assert.deepEqual(inSeoul("2027-01-03T17:59"), { isOpen: false, period: sunday });
  assert.deepEqual(inSeoul("2027-01-03T18:00"), { isOpen: true, period: sunday });
  assert.deepEqual(inSeoul("2027-01-04T00:59"), { isOpen: true, period: sunday });
  assert.deepEqual(inSeoul("2027-01-04T01:00"), { isOpen: false, period: tuesday });
});

test("equal times mean 24 hours, and no periods mean closed", () => {
  assert.deepEqual(inSeoul("2027-01-06T07:59"), { isOpen: true, period: tuesday });
  assert.deepEqual(openingAt([], new Date(), "UTC"), { isOpen: false, period: undefined });
});
