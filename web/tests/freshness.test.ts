import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { signal } from "@preact/signals";
import { follow, type NodeEvent, type StreamState } from "../core/events";
import { isOutOfDate, missingShards, tickSources } from "../core/freshness";
import { Problem, read } from "../core/node";
import { LOADING, type Loaded, Reading } from "../core/reading";
import { loadSession, session, signInNeeded, signIns, signInWithToken } from "../core/session";
import { heartbeatMs } from "../core/site";
import { answering, rejection } from "./fake_node";

async function until(holds: () => boolean): Promise<void> {
  for (const deadline = performance.now() + 10_000; !holds(); await new Promise(resolve => setTimeout(resolve, 5)))
    assert.ok(performance.now() < deadline, `never: ${holds}`);
}

/** Returns a function that advances time by a number of heartbeats. */
function clockOf(t: TestContext): (heartbeats: number) => void {
  let now = Date.now();
  t.mock.method(Date, "now", () => now);
  return heartbeats => {
    now += heartbeats * heartbeatMs;
    tickSources();
  };
}

/** Each request gets a head with this status, and then only what the test sends. */
function streaming(status = 200) {
  const node = { status, asked: [] as string[], send: (_: string) => {}, end: () => {}, headers: {} };
  globalThis.fetch = async (path, init) => {
    node.asked.push(String(path));
    if (node.status !== 200) return new Response("{}", { status: node.status, headers: node.headers });
    const start = (body: ReadableStreamDefaultController) => {
      node.send = text => body.enqueue(new TextEncoder().encode(text));
      node.end = () => body.close();
      init?.signal?.addEventListener("abort", () => body.error(init.signal?.reason));
    };
    return new Response(new ReadableStream({ start }), { headers: { "Crema-From": "h-7" } });
  };
  return node;
}

function following(t: TestContext): StreamState[] {
  const states: StreamState[] = [];
  t.after(follow("/events", { onBatch: () => undefined, onState: state => states.push(state) }));
  return states;
}

function reading(t: TestContext, answer: (end: AbortSignal) => Promise<number>, isFollowed = false) {
  const end = new AbortController();
  t.after(() => end.abort());
  const shown = signal<Loaded<number>>(LOADING);
  return { shown, it: new Reading(shown, answer, () => isFollowed, end.signal) };
}

test("a tab that begins to read at the end makes the other tabs read their data again", async t => {
  const otherTab = new BroadcastChannel("crema /events");
  t.after(() => otherTab.close());
  const heard: StreamState[] = [];
  otherTab.onmessage = ({ data }) => data.state && heard.push(data.state);
  streaming();
  following(t);
  await until(() => heard.includes("open"));
  assert.deepEqual(heard, ["connecting", "open"]);
});

test("a silent stream is opened anew at its place; if it stays silent, the page says so until a heartbeat comes", async t => {
  const pass = clockOf(t);
  const node = streaming();
  const states = following(t);
  await until(() => states.at(-1) === "open");
  pass(1);
  assert.equal(isOutOfDate.value, false);
  pass(0.75);
  assert.equal(isOutOfDate.value, true);
  await until(() => states.at(-1) === "open");
  assert.equal(node.asked[1], "/events?follow=true&from=h-7");
  pass(1.75);
  await until(() => node.asked.length === 3);
  await new Promise(resolve => setImmediate(resolve));
  assert.equal(isOutOfDate.value, true);
  node.send("\n");
  await until(() => !isOutOfDate.value);
  pass(1);
  assert.equal(node.asked.length, 3);
});

test("a stream that was rejected is opened again after a sign-in", async t => {
  const node = streaming(401);
  const states = following(t);
  await until(() => states.at(-1) === "rejected");
  node.status = 200;
  ++signIns.value;
  await until(() => states.at(-1) === "open");
});

test("a stream that is rate limited is lost, and comes back by itself", async t => {
  const node = streaming(429);
  const states = following(t);
  await until(() => isOutOfDate.value);
  node.status = 200;
  await until(() => states.at(-1) === "open");
});

test("what no stream tells of is read once a heartbeat, and is out of date while no answer comes", async t => {
  const pass = clockOf(t);
  let answer = Promise.resolve(1);
  const { shown } = reading(t, () => answer);
  await until(() => shown.value.data === 1);
  answer = Promise.resolve(2);
  pass(1);
  await until(() => shown.value.data === 2);
  answer = new Promise(() => undefined);
  pass(1);
  assert.equal(isOutOfDate.value, false);
  pass(0.75);
  assert.equal(isOutOfDate.value, true);
});

test("a failed read leaves the old data, says so, and is tried again", async t => {
  const pass = clockOf(t);
  let answer = async () => 1;
  const { shown, it } = reading(t, () => answer(), true);
  await until(() => shown.value.data === 1);
  answer = () => Promise.reject(new Problem(429, "", undefined, undefined, "too-many-requests"));
  it.again();
  await until(() => isOutOfDate.value);
  assert.equal(shown.value.data, 1);
  answer = async () => 2;
  pass(1);
  await until(() => shown.value.data === 2 && !isOutOfDate.value);
});

test("an expired sign-in keeps the page's person until somebody signs in", async t => {
  t.mock.method(BroadcastChannel.prototype, "postMessage", BroadcastChannel.prototype.close);
  const kim = { asks: true, signedIn: true, name: "kim", roles: ["barista"] };
  answering(
    { status: 200, body: kim },
    rejection(401, "unauthorized"),
    { status: 200, body: { asks: true, signedIn: false } },
    { status: 200, body: kim },
  );
  await loadSession();
  await assert.rejects(read("/drinks"));
  await loadSession();
  assert.deepEqual([session.value?.name, signInNeeded.value?.signedIn], ["kim", false]);
  const before = signIns.value;
  await signInWithToken("ey");
  assert.deepEqual([signInNeeded.value, signIns.value], [undefined, before + 1]);
});

test("while a shard is missing, the page says so, and reads again although its stream is open", async t => {
  const pass = clockOf(t);
  let headers: HeadersInit = { "Crema-Missing-Shards": "0, 3" };
  globalThis.fetch = async (_, init) =>
    Response.json(1, { headers, status: new Headers(init?.headers).get("Prefer") === "partial" ? 200 : 503 });
  reading(t, end => read("/drinks", end), true);
  await until(() => String(missingShards.value) === "0,3");
  await assert.rejects(read("/drinks"), { status: 503 }); // nothing would show that this one is partial
  headers = {};
  pass(0.5);
  await until(() => missingShards.value.length === 0);
});

test("while a read may lack a shard's transaction, the page names that shard", async t => {
  const pass = clockOf(t);
  let headers: HeadersInit = { "Crema-Pending-Shards": "2" };
  globalThis.fetch = async () => Response.json(1, { headers });
  reading(t, end => read("/accounts/1", end), true);
  await until(() => String(missingShards.value) === "2");
  headers = {};
  pass(0.5);
  await until(() => missingShards.value.length === 0);
});

test("data whose shard is down is named as missing, and is not taken for a lost connection", async t => {
  globalThis.fetch = async () => Response.json(1);
  const { shown, it } = reading(t, end => read("/drinks", end), true);
  await until(() => shown.value.data === 1);
  globalThis.fetch = async () => Response.json({}, { status: 503, headers: { "Crema-Missing-Shards": "3" } });
  it.again();
  await until(() => String(missingShards.value) === "3");
  assert.deepEqual([shown.value.data, isOutOfDate.value], [1, false]);
});

test("a stream goes on without a shard, warns no page, and resumes where the node said", async t => {
  const node = streaming();
  const states: string[] = [];
  const events: NodeEvent[] = [];
  const onState = (state: StreamState, missing: readonly number[]) => states.push(`${state} ${missing}`);
  t.after(follow("/events", { onBatch: batch => events.push(...batch.events), onState }));
  await until(() => states.at(-1) === "open ");
  node.send('{"missingShards":[3]}\n{"offset":8,"_next":"h-9,3:3"}\n');
  await until(() => events.length > 0);
  assert.deepEqual([events, states.at(-1)], [[{ offset: 8 }], "open 3"]);
  Object.assign(node, { status: 503, headers: { "Crema-Missing-Shards": "2, 3" } });
  node.end();
  await until(() => states.at(-1) === "unavailable 2,3");
  assert.equal(node.asked[1], "/events?follow=true&from=h-9,3:3");
  assert.deepEqual([isOutOfDate.value, missingShards.value], [false, []]);
  node.status = 200;
  await until(() => states.at(-1) === "open ");
  assert.ok(!states.some(state => state.startsWith("lost")));
});
