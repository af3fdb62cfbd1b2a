import assert from "node:assert/strict";
import { test } from "node:test";
import { Problem, request } from "../core/node";
import { discardPendingRequests, PENDING_REQUEST_TTL_MS, waiting } from "../core/pending_requests";
import { explained, failureOf, reasonOf } from "../parts/notices";
import { answering, rejection } from "./fake_node";

const made = { status: 201 };
const order = (qty: number) => request("POST", "/orders", { body: { qty } });
const keysOf = (asked: ReturnType<typeof answering>) => new Set(asked.map(({ key }) => key)).size;
const untilWaiting = () => new Promise<void>(resolve => waiting.subscribe(all => all.length > 0 && resolve()));

test("while no answer comes, a change is sent again under its key, however often", async () => {
  const proxies = Array.from({ length: 7 }, () => ({ status: 502 }));
  const asked = answering(
    undefined,
    ...proxies,
    rejection(503, "outcome-unknown", "unknown"),
    rejection(503, "stopped"),
    made,
  );
  await order(1);
  assert.equal(asked.length, 11);
  assert.equal(keysOf(asked), 1);
  assert.deepEqual(waiting.value, []);
});

test("what is rejected for a moment is tried a few times, and then told", async () => {
  const asked = answering(rejection(503, "stopped"));
  await assert.rejects(order(1), { kind: "stopped" });
  assert.equal(asked.length, 4);
});

test("what is rejected for longer than a few seconds is told at once", async () => {
  const asked = answering({ ...rejection(503, "overloaded"), retryAfterS: 4 });
  await assert.rejects(order(1), { kind: "overloaded", outcome: "not-done" });
  assert.equal(asked.length, 1);
});

test("a new request has a new key, once the outcome of the previous request is known", async () => {
  const asked = answering(made, rejection(409, "conflict"), made);
  await order(1);
  await assert.rejects(order(1), { kind: "conflict" });
  await order(1);
  assert.equal(keysOf(asked), 3);
});

test("who gives up is told that it may have been done, and the same once more is a new order", async () => {
  const asked = answering(undefined, made);
  const first = order(2);
  const given = assert.rejects(first, (why: Problem) => /may have received it/.test(reasonOf(why)));
  await untilWaiting();
  waiting.value[0]?.abort();
  await given;
  await order(2);
  assert.deepEqual([asked.length, keysOf(asked)], [2, 2]);
});

test("two actions at once have two keys, even if their requests are identical", async () => {
  const asked = answering(made);
  await Promise.all([order(3), order(3)]);
  assert.equal(keysOf(asked), 2);
});

test("an unanswered change outlasts an expired sign-in and a rate limit", async () => {
  const asked = answering({ status: 502 }, rejection(401, "unauthorized"), rejection(429, "rate-limited"), made);
  await order(4);
  assert.deepEqual([asked.length, keysOf(asked)], [4, 1]);
});

test("no rejection tells whether an earlier try was carried out", async () => {
  const asked = answering({ status: 502 }, rejection(409, "conflict"), made);
  const { text, outcome } = await explained(order(4), { conflict: "Sold out." }).then(() => assert.fail(), failureOf);
  assert.deepEqual([outcome, /not known whether/.test(text)], ["unknown", true]);
  await order(4);
  assert.equal(keysOf(asked), 2);
});

test("a change whose first try is under way at a sign-out is not sent again for the next user", async () => {
  const asked = answering({ status: 502 }, made);
  const first = order(4);
  discardPendingRequests();
  await assert.rejects(first, { kind: "let-go" });
  assert.equal(asked.length, 1);
});

test("only a problem document of the node proves that nothing was done", async () => {
  const gateways = { status: 500, body: { type: "https://gateway.example/problems/upstream", outcome: "not-done" } };
  const answers = [
    [rejection(409, "conflict"), "not-done"],
    [rejection(503, "overloaded"), "not-done"],
    [rejection(504, "timed-out"), "not-done"],
    [
      { status: 500, body: { type: "/hotel/problems/participant-failed", detail: "No effect.", outcome: "not-done" } },
      "not-done",
    ],
    [{ status: 409, body: { type: "/problems/conflict" } }, "unknown"],
    [rejection(422, "invalid-field", "unknown"), "not-done"],
    [rejection(400, "malformed-body", "unknown"), "unknown"],
    [rejection(500, "internal", "unknown"), "unknown"],
    [rejection(503, "outcome-unknown", "unknown"), "unknown"],
    [undefined, "unknown"],
    [{ status: 500 }, "unknown"],
    [{ status: 524, body: null }, "unknown"],
    [{ status: 503, body: { type: "about:blank" } }, "unknown"],
    [gateways, "unknown"],
  ] as const;
  for (const [answer, expected] of answers) {
    answering(answer);
    const { outcome, text } = await request("POST", "/actuator/faults").then(() => assert.fail(), failureOf);
    assert.equal(outcome, expected, JSON.stringify(answer));
    assert.equal(/whether (it|this) was done/.test(text), expected === "unknown", text);
  }
  const asked = answering(gateways, { status: 524 }, made);
  await order(6);
  assert.deepEqual([asked.length, keysOf(asked)], [3, 1]);
});

test("nobody gets a coffee that he asked for too long ago", async t => {
  const { now } = Date;
  t.after(() => {
    Date.now = now;
  });
  const asked = answering(undefined, made);
  const late = order(5);
  const told = assert.rejects(late, { kind: "given-up" });
  await untilWaiting();
  Date.now = () => now() + PENDING_REQUEST_TTL_MS;
  await told;
  assert.equal(asked.length, 1);
});

test("a request that takes no key is sent once", async () => {
  const asked = answering(undefined);
  await assert.rejects(request("POST", "/actuator/faults", { body: {} }), Problem);
  assert.deepEqual(
    asked.map(({ key }) => key),
    [null],
  );
});
