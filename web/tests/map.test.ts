import assert from "node:assert/strict";
import { test } from "node:test";
import type { Bulkhead, Condition, ContextState, Microservice } from "../console/answers";
import { type AskCounts, askRates, groupsOf } from "../console/overview/graph";
import { layOut, type Rectangle } from "../console/overview/layout";

const context = (name: string, links: ContextState["links"] = [], more: Partial<ContextState> = {}) =>
  ({ name, state: "running", outbox: 0, timers: 0, deadLetters: 0, links, ...more }) as ContextState;
const microservice = (status: Microservice["status"], ...contexts: string[]) =>
  ({ name: contexts[0], status, contexts }) as Microservice;

const groups = groupsOf({
  conditions: [
    { type: "DiskFull", subject: "order", severity: "critical" },
    { type: "StepStuck", subject: "payment", severity: "critical" },
  ] as Condition[],
  contexts: [
    context("order", [
      { name: "payment", asks: true },
      { name: "sale", asks: true },
    ]),
    context("drink", [], { state: "unavailable", outbox: 7, timers: 2 }),
    context("payment", [
      { name: "drink", messages: 3 },
      { name: "sale", asks: true },
      { name: "unlisted", messages: 1 },
    ]),
    context("sale"),
  ],
  microservices: [microservice("DOWN", "drink"), microservice("UP", "order", "payment"), microservice("UP", "sale")],
  bulkheads: { circuitBreakers: { sale: { state: "OPEN" } as Bulkhead } },
  asks: { payment: 4, sale: 5 },
});
const boxes = groups.flatMap(group => group.boxes);

test("contexts are grouped by microservice, and timers are no backlog", () =>
  assert.deepEqual(
    groups.map(group => group.boxes.map(({ name, state, waiting }) => `${name} ${state} ${waiting}`)),
    [["order running 0", "payment running 0"], ["drink unavailable 5"], ["sale running 0"]],
  ));

test("a box has the conditions of its context, and not those of a node with its name", () =>
  assert.deepEqual(
    boxes.filter(box => box.severity).map(box => box.name),
    ["payment"],
  ));

test("an arrow says whether it is blocked, and whether its rate is that of several askers", () =>
  assert.deepEqual(
    boxes.flatMap(box => box.arrows).map(a => [a.from, a.to, a.perSecond, a.isShared, a.isBlocked]),
    [
      ["order", "payment", 4, false, false],
      ["order", "sale", 5, true, true],
      ["payment", "drink", 3, false, true],
      ["payment", "sale", 5, true, true],
    ],
  ));

test("asks have no rate after a restart, or when a shard comes back", () => {
  const counts = (atMs: number, passed: number, isPartial = false): AskCounts => ({
    atMs,
    isPartial,
    circuitBreakers: { sale: { total: { passed, rejected: 1 } } as Bulkhead },
  });
  assert.deepEqual(askRates(counts(1000, 10), counts(3000, 16)), { sale: 3 });
  assert.deepEqual(askRates(counts(1000, 10), counts(3000, 2)), {});
  assert.deepEqual(askRates(counts(1000, 10, true), counts(3000, 9000)), {});
});

test("a frame contains its own boxes and no other", () => {
  const contains = (outer: Rectangle, { left, top, width, height }: Rectangle) =>
    left > outer.left &&
    top > outer.top &&
    left + width < outer.left + outer.width &&
    top + height < outer.top + outer.height;
  for (const direction of ["LR", "TB"] as const) {
    const placed = layOut(groups, direction);
    const inside = [...placed.frames.values()].map(frame =>
      [...placed.boxes].filter(([, box]) => contains(frame, box)).map(([name]) => name),
    );
    assert.deepEqual(inside, [["order", "payment"], ["drink"], ["sale"]]);
  }
});
