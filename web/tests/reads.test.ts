import assert from "node:assert/strict";
import { test } from "node:test";
import { read } from "../core/node";

/** A node that takes requests and never answers. */
function silent(): void {
  globalThis.fetch = (_, init) =>
    new Promise((_, reject) => init?.signal?.addEventListener("abort", () => reject(init.signal?.reason)));
}

test("a read that nobody answers ends as if the connection had failed, so that it is tried again", async t => {
  silent();
  const limit = new AbortController();
  t.mock.method(AbortSignal, "timeout", () => limit.signal);
  const asked = read("/orders/1");
  limit.abort(new DOMException("", "TimeoutError"));
  await assert.rejects(asked, { status: 0, isTransient: true });
});

test("who gives up a read is told his own reason", async () => {
  silent();
  const end = new AbortController();
  const asked = read("/orders/1", end.signal);
  end.abort(new Error("left the page"));
  await assert.rejects(asked, { message: "left the page" });
});
