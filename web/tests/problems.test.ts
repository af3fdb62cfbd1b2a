import assert from "node:assert/strict";
import { test } from "node:test";
import type { Book, Bulkhead, ContextState, Health } from "../console/answers";
import { agreementOf, lasting } from "../console/books/page";
import { problemsOf } from "../console/overview/problems";

const context = (name: string, more: Partial<ContextState> = {}): ContextState => ({
  name,
  state: "running",
  active: 0,
  outbox: 0,
  mailbox: 0,
  restarts: 0,
  deadLetters: 0,
  timers: 0,
  links: [],
  ...more,
});
/** Has only the fields that these tests need. */
const health = (components: object) => ({ status: "DOWN", groups: [], components }) as unknown as Health;
const pagesOf = (all: ReturnType<typeof problemsOf>) => all.map(({ page }) => page);

test("a node that is well has no problems", () =>
  assert.deepEqual(
    problemsOf({
      health: health({ journal: { status: "UP", queue: 3 }, recovery: { status: "UP" } }),
      contexts: [context("order")],
      bulkheads: { circuitBreakers: { order: { state: "CLOSED" } as Bulkhead } },
    }),
    [],
  ));

test("open items in any shard lead to their list", () =>
  assert.deepEqual(pagesOf(problemsOf({ health: health({ "losses of shard 4": { status: "DEGRADED" } }) })), [
    "stuck",
  ]));

test("each problem leads to the page that mends it, the worst first", () => {
  const broken = { name: "payments", says: "Each valid order has a payment.", status: "broken" } as Book;
  const found = problemsOf({
    health: health({
      outbox: { status: "DOWN", full: ["drink"] },
      notifications: { status: "UP", failingReceivers: 1 },
    }),
    contexts: [context("drink", { state: "stopped" }), context("sale", { deadLetters: 3 })],
    bulkheads: {
      circuitBreakers: { payment: { state: "HALF_OPEN" } as Bulkhead, sale: { state: "OPEN" } as Bulkhead },
    },
    books: { status: "broken", upTo: 9, at: "", behind: 0, pendingSeconds: 60, books: [broken] },
  });
  assert.deepEqual(pagesOf(found), ["stuck", "books", "contexts", "stuck", "contexts", "stuck", "contexts"]);
  assert.deepEqual(
    found.map(({ tone }) => tone),
    ["bad", "bad", "bad", "bad", "bad", "busy", "busy"],
  );
  assert.match(found[1]?.text ?? "", /Each valid order has a payment/);
});

test("a view that is being built is shown with its progress, and one whose build failed comes first", () => {
  const builds: NonNullable<ContextState["builds"]> = [
    { name: "sales", state: "building", done: 42, total: 100 },
    { name: "tickets", state: "failed", done: 1, total: 4 },
  ];
  const [first, second] = problemsOf({ contexts: [context("office", { builds })] });
  assert.match(first?.text ?? "", /\/tickets is incomplete.*failed at 25 %/);
  assert.match(second?.text ?? "", /\/sales is being built.*42 %/);
});

test("an overdue duty is told of in the node's words", () => {
  const duties = { status: "DEGRADED", problems: ["The duty 'viewCopy' is overdue."] };
  assert.match(problemsOf({ health: health({ duties }) })[0]?.text ?? "", /viewCopy/);
});

test("what a later version calls DOWN is named", () => {
  const [found] = problemsOf({ health: health({ moon: { status: "DOWN" } }) });
  assert.match(found?.text ?? "", /moon/);
});

test("who is no operator is told what is DOWN, and no number that he may not know", () => {
  const names = ["cluster", "journal", "outbox", "storage"];
  const found = problemsOf({ health: health(Object.fromEntries(names.map(name => [name, { status: "DOWN" }]))) });
  assert.deepEqual(
    found.map(({ text }) => text),
    ["cluster is DOWN.", "journal is DOWN.", "outbox is DOWN.", "storage is DOWN."],
  );
});

test("a node that recovers is busy, not broken", () =>
  assert.deepEqual(
    problemsOf({ health: health({ recovery: { status: "DOWN" } }) }).map(({ tone }) => tone),
    ["busy"],
  ));

test("a blocked commit is told from a failed one", () => {
  const textOf = (more: object) =>
    problemsOf({ health: health({ journal: { status: "DOWN", queue: 1, ...more } }) })[0]?.text;
  assert.match(textOf({ problems: ["for 3 s"] }) ?? "", /is blocked/);
  assert.match(textOf({}) ?? "", /failed/);
});

test("an expiring certificate and a late backup are listed", () => {
  const degraded = (problem: string) => ({ status: "DEGRADED", problems: [problem] });
  const found = problemsOf({ health: health({ certificates: degraded("expires"), duties: degraded("late") }) });
  assert.deepEqual(
    found.map(({ text }) => text),
    ["expires", "late"],
  );
});

test("everything agrees only where each book does", () => {
  const toneOf = (...all: Book["status"][]) => agreementOf({ books: all.map(status => ({ status }) as Book) }).tone;
  assert.equal(toneOf("balanced", "balanced"), "good");
  assert.equal(toneOf("balanced", "pending"), "busy");
  assert.equal(toneOf("pending", "broken"), "bad");
});

test("a cluster tells its problems itself", () => {
  const cluster = { status: "DOWN", problems: ["No node leads.", "n2 cannot be reached from n1."] };
  const found = problemsOf({ health: health({ cluster }) });
  assert.deepEqual(
    found.map(({ text, tone }) => [text, tone]),
    [
      ["No node leads.", "bad"],
      ["n2 cannot be reached from n1.", "busy"],
    ],
  );
});

test("a difference has a line once it lasts, and at once where it is broken", () => {
  const since = (of: string, at: string, status: "pending" | "broken") => ({
    of,
    left: 1,
    right: 0,
    since: at,
    status,
  });
  const all = [
    since("order/1", "2026-12-21T11:00:00.000Z", "pending"),
    since("order/2", "2026-12-21T11:00:09.000Z", "pending"),
    since("order/3", "2026-12-21T11:00:09.000Z", "broken"),
  ];
  const shown = lasting(all, new Date("2026-12-21T11:00:10.000Z"));
  assert.deepEqual(
    shown.map(({ of }) => of),
    ["order/1", "order/3"],
  );
});

test("an external service is a problem when its calls are held, or have waited for a minute", () => {
  const well = { name: "stripe", state: "running", circuit: "CLOSED", waiting: 3, oldestAgeMs: 59_999 } as const;
  const tonesOf = (more: object) => problemsOf({ services: [{ ...well, ...more }] }).map(({ tone }) => tone);
  assert.deepEqual(tonesOf({}), []);
  assert.deepEqual(tonesOf({ oldestAgeMs: 60_000 }), ["busy"]);
  assert.deepEqual(tonesOf({ state: "paused", oldestAgeMs: 60_000 }), ["bad"]);
  const [missing] = problemsOf({ services: [{ ...well, missingSetting: "stripe.apiKeyFile is not set" }] });
  assert.match(missing?.text ?? "", /stripe\.apiKeyFile/);
  assert.equal(missing?.page, "services");
});

test("the step that has been stuck longest is named, and lost threads are counted", () => {
  const step = (name: string, ageMs: number, abandoned = false) => ({ step: name, ageMs, abandoned, stack: [] });
  const stuck = [step("a", 2100), step("make_drink of drink/17", 3000), step("b", 60_000, true)];
  const found = problemsOf({ health: health({ threads: { status: "DOWN", lost: 1, lostMax: 32, stuck } }) });
  assert.deepEqual(pagesOf(found), ["supervision", "supervision"]);
  assert.match(found[0]?.text ?? "", /make_drink of drink\/17 has held a thread for 3 s\. Other stuck steps: 1\./);
  assert.match(found[1]?.text ?? "", /Threads lost.*: 1\..* 32/);
  const onlyLost = { status: "DEGRADED", lost: 1, lostMax: 32, stuck: stuck.slice(2) };
  assert.deepEqual(problemsOf({ health: health({ threads: onlyLost }) }), found.slice(1));
});
