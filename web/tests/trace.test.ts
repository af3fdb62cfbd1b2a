import assert from "node:assert/strict";
import { test } from "node:test";
import { wayOf } from "../console/trace/page";
import { nestSpans, periodOf, type Span, type Step, sequenceOf, withAllThatFollowed } from "../console/trace/steps";

const step = (aggregate: string, cause: Step["cause"], more: Partial<Step> = {}): Step => ({
  aggregate,
  cause,
  state: "recorded",
  steps: [],
  ...more,
});

const order = step("order/2", "request", {
  events: ["Ordered"],
  queuedMs: 1,
  handledMs: 2,
  committedMs: 4,
  steps: [
    step("payment/2", "ask", {
      message: "approve_payment",
      events: ["PaymentApproved"],
      handledMs: 1.5,
      steps: [step("drink/2", "message", { message: "make_drink", events: ["DrinkOrdered"], handledMs: 9 })],
    }),
    step("customercenter/2", "notification", { state: "waiting" }),
  ],
});
const steps = withAllThatFollowed(order, "0");

test("each step stands behind its cause, at a place that stays", () => {
  assert.deepEqual(
    steps.map(({ step: { aggregate }, place, depth }) => [aggregate, place, depth]),
    [
      ["order/2", "0", 0],
      ["payment/2", "0.0", 1],
      ["drink/2", "0.0.0", 2],
      ["customercenter/2", "0.1", 1],
    ],
  );
  assert.deepEqual(periodOf(steps), { from: 1, to: 9 });
  assert.deepEqual(periodOf([]), { from: 0, to: 0 });
});

test("participants answer before their caller decides, and others are told afterwards", () => {
  const { participants, lines } = sequenceOf(steps);
  assert.deepEqual(participants, ["", "order", "payment", "drink", "customercenter"]);
  const name = (at: number) => participants[at];
  assert.deepEqual(
    lines.map(line =>
      line.kind === "note"
        ? `${name(line.at)}: ${line.text}`
        : `${name(line.from)} ${line.kind} ${name(line.to)} ${line.text}`.trim(),
    ),
    [
      "ask order",
      "order ask payment approve_payment",
      "payment: PaymentApproved",
      "payment reply order",
      "order: Ordered",
      "payment message drink make_drink",
      "drink: DrinkOrdered",
      "order message customercenter notification",
    ],
  );
});

test("spans stand below their parents, also where a parent is forgotten", () => {
  const span = (spanId: string, startUs: number, parentSpanId?: string): Span => ({
    spanId,
    startUs,
    durationUs: 1,
    traceId: "",
    kind: "handle",
    name: spanId,
    failed: false,
    ...(parentSpanId && { parentSpanId }),
  });
  const spans = [span("c", 3, "a"), span("d", 4, "gone"), span("b", 2, "a"), span("a", 1), span("a", 5, "a")];
  assert.deepEqual(
    nestSpans(spans).map(({ span: { spanId, startUs }, depth }) => [spanId, startUs, depth]),
    [
      ["a", 1, 0],
      ["b", 2, 1],
      ["c", 3, 1],
      ["a", 5, 1],
      ["d", 4, 0],
    ],
  );
});

test("a search leads to what it names, or to the finders", () => {
  const id = "4bf92f3577b34da6a3ce929d0e0e4736";
  assert.equal(wayOf(` ${id} `), `console/trace/${id}`);
  assert.equal(wayOf("/orders/11"), "console/trace/orders/11");
  assert.equal(wayOf("010 1234&5"), "console/trace?find=010%201234%265");
});
