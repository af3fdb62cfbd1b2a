import assert from "node:assert/strict";
import { test } from "node:test";
import { forgetIntents, INTENT_LIVES_MS, waiting } from "../core/intents";
import { Problem, request } from "../core/node";
import { explained, failureOf, reasonOf } from "../parts/notices";
import { answering, refusal } from "./fake_node";

const made = { status: 201 };
const order = (qty: number) => request("POST", "/orders", { body: { qty } });
const keysOf = (asked: ReturnType<typeof answering>) => new Set(asked.map(({ key }) => key)).size;
const untilWaiting = () => new Promise<void>(resolve => waiting.subscribe(all => all.length > 0 && resolve()));

test("while no answer comes, a change is sent again under its key, however often", async () => {
  const proxies = Array.from({ length: 7 }, () => ({ status: 502 }));
  const asked = answering(
    undefined,
    ...proxies,
    refusal(503, "outcome-unknown", "unknown"),
    refusal(503, "stopped"),
    made,
  );
  await order(1);
  assert.equal(asked.length, 11);
  assert.equal(keysOf(asked), 1);
  assert.deepEqual(waiting.value, []);
});

test("what is refused for a moment is tried a few times, and then told", async () => {
  const asked = answering(refusal(503, "stopped"));
  await assert.rejects(order(1), { kind: "stopped" });
  assert.equal(asked.length, 4);
});

test("what is refused for longer than a few seconds is told at once", async () => {
  const asked = answering({ ...refusal(503, "overloaded"), retryAfterS: 4 });
  await assert.rejects(order(1), { kind: "overloaded", outcome: "not-done" });
  assert.equal(asked.length, 1);
});

test("a new intent has a new key, once the end of the one before is known", async () => {
  const asked = answering(made, refusal(409, "conflict"), made);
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
  const asked = answering({ status: 502 }, refusal(401, "unauthorized"), refusal(429, "rate-limited"), made);
  await order(4);
  assert.deepEqual([asked.length, keysOf(asked)], [4, 1]);
});

test("no refusal tells whether an earlier try was carried out", async () => {
  const asked = answering({ status: 502 }, refusal(409, "conflict"), made);
  const { text, outcome } = await explained(order(4), { conflict: "Sold out." }).then(() => assert.fail(), failureOf);
  assert.deepEqual([outcome, /not known whether/.test(text)], ["unknown", true]);
  await order(4);
  assert.equal(keysOf(asked), 2);
});

test("a change whose first try is under way at a sign-out is not sent again for the next user", async () => {
  const asked = answering({ status: 502 }, made);
  const first = order(4);
  forgetIntents();
  await assert.rejects(first, { kind: "let-go" });
  assert.equal(asked.length, 1);
});

test("only a problem document of the node proves that nothing was done", async () => {
  const gateways = { status: 500, body: { type: "https://gateway.example/problems/upstream", outcome: "not-done" } };
  const answers = [
    [refusal(409, "conflict"), "not-done"],
    [refusal(503, "overloaded"), "not-done"],
    [refusal(504, "timed-out"), "not-done"],
    [
      { status: 500, body: { type: "/hotel/problems/partner-failed", detail: "No effect.", outcome: "not-done" } },
      "not-done",
    ],
    [{ status: 409, body: { type: "/problems/conflict" } }, "unknown"],
    [refusal(422, "invalid-field", "unknown"), "not-done"],
    [refusal(400, "malformed-body", "unknown"), "unknown"],
    [refusal(500, "internal", "unknown"), "unknown"],
    [refusal(503, "outcome-unknown", "unknown"), "unknown"],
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
  Date.now = () => now() + INTENT_LIVES_MS;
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
