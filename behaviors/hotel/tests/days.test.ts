import assert from "node:assert/strict";
import { test } from "node:test";
import { addDays, addMonths, choose, dayOfWeek, inMonth, isTaken, nightsOf, overlapping, weeksOf } from "../pages/days";

const stay = (startDate: string, endDate: string) => ({ startDate, endDate });

test("days go on over months, years and leap days", () => {
  assert.equal(addDays("2026-12-31", 1), "2027-01-01");
  assert.equal(addDays("2028-03-01", -1), "2028-02-29");
  assert.equal(addMonths("2026-12", 1), "2027-01");
  assert.equal(addMonths("2026-01", -1), "2025-12");
  assert.equal(nightsOf(stay("2026-03-28", "2026-03-30")), 2); // clocks change meanwhile
});

test("a month that is too short ends the day before", () => {
  assert.equal(inMonth("2026-01-31", "2026-02"), "2026-02-28");
  assert.equal(inMonth("2026-01-05", "2026-02"), "2026-02-05");
});

test("a month in weeks has each of its days once, below its weekday", () => {
  for (const weekStart of [0, 1])
    for (const month of ["2026-02", "2026-03", "2026-08", "2027-02"]) {
      const weeks = weeksOf(month, weekStart);
      const days = weeks.flat().filter(day => day !== undefined);
      assert.equal(days[0], `${month}-01`);
      assert.equal(addDays(days.at(-1) ?? "", 1), `${addMonths(month, 1)}-01`);
      assert.equal(new Set(days).size, days.length);
      for (const week of weeks) {
        assert.ok(week.some(day => day !== undefined));
        week.forEach((day, i) => {
          if (day) assert.equal(dayOfWeek(day, weekStart), i);
        });
      }
    }
});

test("stays overlap by a night, not by the day on which one leaves and the other comes", () => {
  const taken = [stay("2026-05-05", "2026-05-08")];
  assert.equal(overlapping(taken, stay("2026-05-08", "2026-05-09")), undefined);
  assert.equal(overlapping(taken, stay("2026-05-01", "2026-05-05")), undefined);
  assert.equal(overlapping(taken, stay("2026-05-07", "2026-05-09")), taken[0]);
  assert.equal(overlapping(taken, stay("2026-05-01", "2026-05-20")), taken[0]);
  assert.deepEqual(
    ["04", "05", "07", "08"].map(day => isTaken(taken, `2026-05-${day}`)),
    [false, true, true, false],
  );
});

test("first the arrival is chosen, then the departure, then it begins anew", () => {
  const taken = [stay("2026-05-05", "2026-05-08")];
  const arrival = choose({}, "2026-05-02", taken);
  assert.deepEqual(arrival, { startDate: "2026-05-02" });
  assert.deepEqual(choose(arrival, "2026-05-01", taken), { startDate: "2026-05-01" });
  const both = choose(arrival, "2026-05-05", taken);
  assert.deepEqual(both, stay("2026-05-02", "2026-05-05"));
  assert.deepEqual(choose(both, "2026-05-09", taken), { startDate: "2026-05-09" });
});

test("days that somebody else has are rejected, and the arrival stays chosen", () => {
  const taken = [stay("2026-05-05", "2026-05-08")];
  assert.deepEqual(choose({}, "2026-05-07", taken), { met: taken[0] });
  assert.deepEqual(choose({ startDate: "2026-05-02" }, "2026-05-06", taken), {
    startDate: "2026-05-02",
    met: taken[0],
  });
});
