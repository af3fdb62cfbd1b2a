// The HTTP client for the node's API. The only file that calls fetch().

import { signal } from "@preact/signals";
import { ANSWERED_WITHIN_MS, type Command, execute, resume } from "./pending_requests";
import { asProblem, Problem, ViewBehind } from "./problem";
import { place } from "./router";
import { prefix } from "./site";

export { asProblem, Problem };

type Method = "GET" | "POST" | "PATCH" | "PUT" | "DELETE";

interface Options {
  readonly body?: unknown;
  readonly signal?: AbortSignal;
  /** The expected version, from versionOf(). A mismatch returns 412. */
  readonly ifMatch?: string | undefined;
  /** The body is never stored, for example because it has a card number. */
  readonly isSecret?: boolean;
  readonly waitS?: Command["waitS"];
  readonly key?: Command["key"];
}

export const missingShardsOf = ({ headers }: Response, header = "Crema-Missing-Shards"): readonly number[] =>
  headers.get(header)?.split(",").map(Number) ?? [];

// A view whose source microservice is down is not behind: that source has stopped, too.
const isViewBehind = ({ headers }: Response) =>
  headers.has("Crema-Stale-Shards") && !headers.has("Crema-Stale-Sources");

// The node reports the outcome "unknown" if it rejects a request before it has looked up the idempotency key, because an earlier request
// with that key may have succeeded. A page uses each key for one request only, so any earlier copy (sent by a proxy, for example) was
// identical and was rejected, too. The exception is a body that has not arrived intact.
const rejectsEveryCopy = (status: number, { outcome, field }: { outcome?: string; field?: string }) =>
  outcome === "unknown" && status < 500 && (field ? field !== "Idempotency-Key" : status !== 400 && status !== 408);

async function problemOf(answer: Response, method = "GET"): Promise<Problem> {
  if (answer.status === 404 && isViewBehind(answer)) return new ViewBehind();
  const said = (await answer.json().catch(() => undefined)) ?? {};
  const after = Number(answer.headers.get("Retry-After") ?? Number.NaN);
  const retryAfterMs = Number.isNaN(after) ? undefined : after * 1000;
  const message = said.detail ?? said.title ?? answer.statusText;
  // A proxy or API gateway may send problem documents of its own. The node's documents are recognized by their type, which is a path.
  const kind = String(said.type).match(/^(?:\/[^/]+)*\/problems\/([a-z-]+)$/)?.[1];
  const isRejected = said.outcome === "not-done" || method === "GET" || rejectsEveryCopy(answer.status, said);
  const outcome = kind !== undefined && isRejected ? "not-done" : "unknown";
  return new Problem(answer.status, message, said.field, retryAfterMs, kind, said, outcome, missingShardsOf(answer));
}

/**
 * The node's http.managementToken, which operators need on a node without sign-in. It is kept in memory only, so that no other page or
 * extension can find it in the browser's storage.
 */
export const managementToken = signal("");

/** How many requests the node has rejected with 401: the sign-in may have expired. */
export const unauthorized = signal(0);

const isManagement = (path: string) => path.startsWith("/actuator/") && managementToken.peek() !== "";

/**
 * Encodes a request header in a path, for ask(). The header's value must consist of letters and digits. The result can be used wherever a
 * path is expected, so each value gets its own reads and streams.
 */
export const withHeader = (name: string, value: string, path: string) => `${name}:${value}${path}`;

const randomHex = (bytes: number) =>
  Array.from(crypto.getRandomValues(new Uint8Array(bytes)), byte => byte.toString(16).padStart(2, "0")).join("");

/**
 * The console and the welcome page only observe the system. If their reads were traced, they would push real requests out of the recent
 * traces.
 */
const onlyObserves = ({ method = "GET" }: RequestInit) =>
  method === "GET" && /^(console(\/|$)|$)/.test(place.peek().path);

/** Sends one request. Throws a Problem unless it succeeds; status 0 means no response. */
export async function ask(target: string, init: RequestInit = {}): Promise<Response> {
  const [, name, value, path = target] = target.match(/^([\w-]+):(\w+)(.*)$/) ?? [];
  const headers = new Headers(init.headers);
  if (name && value) headers.set(name, value);
  if (isManagement(path)) headers.set("Authorization", `Bearer ${managementToken.peek()}`);
  // Not sampled, so the node keeps the span only if the read fails or is slow.
  if (onlyObserves(init)) headers.set("traceparent", `00-${randomHex(16)}-${randomHex(8)}-00`);
  let answer: Response;
  try {
    answer = await fetch(prefix + path, { credentials: "same-origin", ...init, headers });
  } catch (why) {
    if (init.signal?.aborted) throw why;
    throw new Problem(0, "");
  }
  if (answer.status === 401 && path !== "/session") unauthorized.value = unauthorized.peek() + 1;
  if (!answer.ok) throw await problemOf(answer, init.method);
  return answer;
}

const versions = new WeakMap<object, string>();

/** The version of a row that a read or a change returned. View rows have none. */
export const versionOf = (row: object): string | undefined => versions.get(row);

// Extracts the version and timeline id. A compressing proxy makes the ETag weak, and a weak one never matches.
const versionIn = (tag: string | null) => tag?.match(/^(?:W\/)?"(\d+(?:-[0-9a-f]{16})?)[-"]/)?.[1];

interface PartialAnswers {
  count: number;
  /** For each shard, the value of `count` after the last response that lacked the shard's data. */
  readonly lacked: Map<number, number>;
  /** The value of `count` after the last response from a view that was behind. */
  behindAt: number;
}

const partialAnswers = new WeakMap<AbortSignal, PartialAnswers>();

/** How many of the reads with this signal lacked the part of an unavailable shard, or came from a view that was behind. */
export const partialAnswersOf = (reader: AbortSignal): number => partialAnswers.get(reader)?.count ?? 0;

/** The shards whose data was missing from the reads with this signal, since partialAnswersOf() returned `before`. */
export const shardsMissedSince = (reader: AbortSignal, before: number): readonly number[] =>
  [...(partialAnswers.get(reader)?.lacked ?? [])].filter(([, at]) => at > before).map(([shard]) => shard);

/** Whether a read with this signal came from a view that was behind, since partialAnswersOf() returned `before`. */
export const wasBehindSince = (reader: AbortSignal, before: number): boolean =>
  (partialAnswers.get(reader)?.behindAt ?? 0) > before;

/** Allows partial responses for reads with this signal. The caller must tell the user when a response is partial. */
export const acceptPartial = (reader: AbortSignal): void =>
  void partialAnswers.set(reader, { count: 0, lacked: new Map(), behindAt: 0 });

/** Like ask(), but accepts a partial response if acceptPartial() was called for `reader`. */
export async function askFor(reader: AbortSignal | undefined, path: string, init: RequestInit): Promise<Response> {
  const partial = reader && partialAnswers.get(reader);
  if (!partial) return ask(path, init);
  const answer = await ask(path, { ...init, headers: { ...init.headers, Prefer: "partial" } }).catch(why => {
    if (why instanceof ViewBehind) partial.behindAt = ++partial.count;
    throw why;
  });
  if (isViewBehind(answer)) partial.behindAt = ++partial.count;
  // After a read, the pending shards are those whose transactions may be missing.
  const pending = (init.method ?? "GET") === "GET" ? missingShardsOf(answer, "Crema-Pending-Shards") : [];
  const missing = [...missingShardsOf(answer), ...pending];
  if (missing.length > 0) ++partial.count;
  for (const shard of missing) partial.lacked.set(shard, partial.count);
  return answer;
}

/** How many changes of reference data were answered before all shards had confirmed them. */
export const changesWithPendingShards = signal(0);

async function answerOf<T>(path: string, init: RequestInit, reader?: AbortSignal): Promise<T> {
  const answer = await askFor(reader, path, init);
  if ((init.method ?? "GET") !== "GET" && answer.headers.has("Crema-Pending-Shards")) ++changesWithPendingShards.value;
  if (answer.status === 204) return undefined as T;
  const data = await answer.json().catch(why => {
    throw init.signal?.aborted ? why : new Problem(0, ""); // the response was cut off
  });
  const version = versionIn(answer.headers.get("ETag"));
  if (version !== undefined) versions.set(data, `"${version}"`);
  return data;
}

const accept = { Accept: "application/json" };

/** The headers of a write request. A page of another site cannot send them, which prevents CSRF. */
export const changeHeaders = { ...accept, "Content-Type": "application/json", "Crema-Page": "1" };

const carry = <T>(command: Command) =>
  execute<T>(command, (key, signal) => {
    const { method, path, body, ifMatch, waitS } = command;
    const headers = {
      ...changeHeaders,
      "Idempotency-Key": key,
      ...(ifMatch && { "If-Match": ifMatch }),
      ...(waitS && { Prefer: `wait=${waitS}` }),
    };
    return answerOf<T>(path, { method, headers, signal, body: body ?? null });
  });

// Reads with a timeout, because a dead connection can stay open for minutes. The caller retries.
async function readWithTimeout<T>(path: string, given?: AbortSignal): Promise<T> {
  const limit = AbortSignal.timeout(ANSWERED_WITHIN_MS);
  const signal = given ? AbortSignal.any([given, limit]) : limit;
  return answerOf<T>(path, { headers: accept, signal }, given).catch(why => {
    throw limit.aborted && !given?.aborted ? new Problem(0, "") : why;
  });
}

/**
 * Sends a request and returns its body. `path` excludes the prefix: "/orders/1". Changes are retried idempotently until their outcome is
 * known. Management requests are sent once, since they take no idempotency key.
 */
export async function request<T>(method: Method, path: string, options: Options = {}): Promise<T> {
  const { signal, ifMatch, isSecret, waitS, key } = options;
  const body = options.body === undefined ? undefined : JSON.stringify(options.body);
  if (method === "GET") return readWithTimeout<T>(path, signal);
  if (/^\/(actuator|session)/.test(path))
    return answerOf<T>(path, { method, headers: changeHeaders, body: body ?? null });
  return carry<T>({ method, path, body, ifMatch, isSecret, waitS, key });
}

/** Resumes the changes that a reload interrupted. */
export const resumeChanges = () => resume(carry);

export const read = <T>(path: string, signal?: AbortSignal) => request<T>("GET", path, signal ? { signal } : {});

/** Appends parameters, such as "size=10&page=2", to a path that may already have some. */
export const withQuery = (path: string, query: string) => `${path}${path.includes("?") ? "&" : "?"}${query}`;

export const sleep = (ms: number) => new Promise<void>(resolve => setTimeout(resolve, ms));
