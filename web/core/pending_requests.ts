// Tracks a user's write requests until their outcome is known. node.ts sends every change to a collection through execute().
//
// If no response arrives, the outcome is unknown, and a plain retry could execute the request twice. Each pending request therefore has one
// Idempotency-Key, and is resent with that key until a response arrives, even after a reload. A pending request is one action of a user: a
// second click gets a new key, even if the request is identical. A request that is no longer pending is never sent again.
//
// Pending requests are stored in the tab's sessionStorage, and expire after PENDING_REQUEST_TTL_MS. Users do not wait longer than that, and
// the node keeps a key for at least an hour (runtime.idempotencyHours), so every retry is recognized.

import { signal } from "@preact/signals";
import { type Outcome, Problem } from "./problem";
import { prefix } from "./site";

export interface Command {
  readonly method: string;
  readonly path: string;
  /** The body as JSON text. Undefined if the request has no body. */
  readonly body: string | undefined;
  /** The version that the row must still have, sent as If-Match. */
  readonly ifMatch?: string | undefined;
  /** How long the node may wait for the row's pending result before it answers (Prefer: wait). */
  readonly waitS?: number | undefined;
  /** The body is never stored, so the request cannot be resent after a reload. */
  readonly isSecret?: boolean | undefined;
  /** The Idempotency-Key. Only a page that stores the command itself sets the key, because it needs the response after a reload. */
  readonly key?: string | undefined;
}

interface PendingRequest extends Command {
  readonly key: string;
  /** True if the page supplied the key. resume() then skips the request, because the page resends it. */
  readonly isResumedByPage: boolean;
  readonly since: number;
  /** The user who made the request. Idempotency keys are scoped by user, so resending as another user would execute the request again. */
  readonly user: string;
}

/** The combined outcome of all attempts of a pending request, as long as no attempt has succeeded. */
type CombinedOutcome = Exclude<Outcome, "done">;

type Send<T> = (key: string, end: AbortSignal) => Promise<T>;

export const PENDING_REQUEST_TTL_MS = 10 * 60_000;
export const ANSWERED_WITHIN_MS = 20_000; // longer than the node's timeout; a dead connection can stay open for minutes
const TRIES = 4; // attempts for a temporary rejection
const PAUSE_MS = 700;
const PAUSE_MAX_MS = 3000;
const STORED_AS = `crema.pendingRequests ${prefix}`;

/** The requests that are being retried with an unknown outcome. Aborting a controller stops the retries of its request. */
export const waiting = signal<readonly AbortController[]>([]);

/** How many requests have succeeded after their outcome had been unknown. */
export const doneLate = signal(0);

const storage = globalThis.sessionStorage;
let pendingRequests: readonly PendingRequest[] = JSON.parse(storage?.getItem(STORED_AS) ?? "[]");
let interrupted = pendingRequests;
let user = "";
const running = new Set<AbortController>();

function keep(next: readonly PendingRequest[]): void {
  pendingRequests = next;
  const stored = pendingRequests.map(pending => (pending.isSecret ? { ...pending, body: undefined } : pending));
  if (stored.length > 0) storage?.setItem(STORED_AS, JSON.stringify(stored));
  else storage?.removeItem(STORED_AS);
}

const without = (pending: PendingRequest) => pendingRequests.filter(({ key }) => key !== pending.key);
const isAlive = ({ since }: PendingRequest) => Date.now() - since < PENDING_REQUEST_TTL_MS;

/** Sets the user on whose behalf requests are sent from now on. Only the requests of this user are resumed. */
export function actAs(identity: string): void {
  user = identity;
}

/** Aborts and discards all pending requests. Called when the user signs out, or another user signs in. */
export function discardPendingRequests(): void {
  for (const one of running) one.abort();
  interrupted = [];
  keep([]);
}

/** 128 random bits as 32 hex digits. */
export function newKey(): string {
  return Array.from(crypto.getRandomValues(new Uint8Array(16)), byte => byte.toString(16).padStart(2, "0")).join("");
}

function begin(command: Command): PendingRequest {
  const isResumedByPage = command.key !== undefined;
  const pending = { ...command, key: command.key ?? newKey(), isResumedByPage, since: Date.now(), user };
  keep([...pendingRequests, pending]);
  return pending;
}

const endsAs = (kind: "let-go" | "given-up" | "interrupted") => new Problem(0, "", undefined, undefined, kind);

/** Makes one attempt, and returns the response or its Problem. Throws if the request was aborted or has expired. */
async function sendOnce<T>(pending: PendingRequest, send: Send<T>, given: AbortSignal): Promise<T | Problem> {
  if (given.aborted) throw endsAs("let-go");
  if (!isAlive(pending)) throw endsAs("given-up"); // also after the machine has slept
  const end = AbortSignal.any([given, AbortSignal.timeout(ANSWERED_WITHIN_MS)]);
  try {
    return await send(pending.key, end);
  } catch (why) {
    if (end.aborted) return new Problem(0, "");
    if (why instanceof Problem) return why;
    throw why;
  }
}

// An earlier attempt without a response may have succeeded, even if the latest attempt is rejected. In that case the rejection loses its
// kind and field, so that no page presents it as final.
const withOutcome = (answer: Problem, outcome: CombinedOutcome) =>
  answer.outcome === outcome
    ? answer
    : new Problem(answer.status, answer.message, undefined, undefined, "outcome-unknown");

const pause = (ms: number, given: AbortSignal) =>
  new Promise<void>(resolve => {
    if (given.aborted) resolve();
    given.addEventListener("abort", () => resolve(), { once: true });
    setTimeout(resolve, ms);
  });

// A rejection that will last longer than PAUSE_MAX_MS, such as an open circuit, is reported immediately.
const isWorthAnotherTry = ({ isTransient, retryAfterMs = 0 }: Problem, tries: number) =>
  isTransient && tries < TRIES && retryAfterMs <= PAUSE_MAX_MS;

// An expired sign-in, a rate limit and a timeout are temporary. A later attempt can still get the stored response of an earlier attempt.
const mayBeAnsweredLater = (answer: Problem) => answer.isTransient || [401, 408, 429, 504].includes(answer.status);

async function retryUntilKnown<T>(
  pending: PendingRequest,
  send: Send<T>,
  end: AbortController,
  before: CombinedOutcome,
): Promise<T> {
  let outcome = before;
  const showIfUnknown = () => {
    if (outcome === "unknown" && !waiting.peek().includes(end)) waiting.value = [...waiting.peek(), end];
  };
  showIfUnknown(); // at once after a reload, so that the user does not repeat the action
  for (let tries = 1; ; ++tries) {
    const answer = await sendOnce(pending, send, end.signal);
    if (!(answer instanceof Problem)) return answer;
    if (outcome === "not-done") outcome = answer.outcome;
    const goesOn = outcome === "unknown" ? mayBeAnsweredLater(answer) : isWorthAnotherTry(answer, tries);
    if (!goesOn) throw withOutcome(answer, outcome);
    showIfUnknown();
    await pause(answer.retryAfterMs ?? Math.min(PAUSE_MS * tries, PAUSE_MAX_MS), end.signal);
  }
}

/** Sends a command until its outcome is known. If it is rejected, aborted or expired, throws a Problem with the outcome of all attempts. */
export async function execute<T>(command: Command, send: Send<T>): Promise<T> {
  const resumed = pendingRequests.find(({ key }) => key === command.key);
  const pending = resumed ?? begin(command);
  const end = new AbortController();
  running.add(end);
  try {
    const answer = await retryUntilKnown(pending, send, end, resumed ? "unknown" : "not-done");
    if (waiting.peek().includes(end)) ++doneLate.value;
    return answer;
  } finally {
    running.delete(end);
    keep(without(pending));
    waiting.value = waiting.peek().filter(one => one !== end);
  }
}

/** Resumes the pending requests that a reload interrupted. Only the first call has an effect. */
export function resume(carry: (command: Command) => Promise<unknown>): readonly Promise<unknown>[] {
  const found = interrupted.filter(pending => !pending.isResumedByPage || !isAlive(pending));
  interrupted = [];
  return found.map(async pending => {
    if (!pending.isSecret && pending.user === user) return carry(pending); // throws without sending if the request has expired
    keep(without(pending));
    throw endsAs("interrupted");
  });
}
