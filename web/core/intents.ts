// Tracks a user's write requests until their outcome is known.
//
// Without a response, the outcome is unknown, and a plain retry could execute the request twice. Each intent therefore has one
// Idempotency-Key, and is resent under it until a response arrives, even after a reload. An intent is one action of a
// person: another action has another key, even if its request is identical. An intent that has ended is never sent again.
//
// Intents are stored in the tab's sessionStorage, and expire after INTENT_LIVES_MS. Users do not wait longer, and the node keeps a key for
// at least an hour (runtime.idempotencyHours).

import { signal } from "@preact/signals";
import { type Outcome, Problem } from "./problem";
import { prefix } from "./site";

export interface Command {
  readonly method: string;
  readonly path: string;
  /** JSON, or nothing. */
  readonly body: string | undefined;
  /** The version that it changes. */
  readonly ifMatch?: string | undefined;
  /** How long the node may wait for the row's pending result before it answers (Prefer: wait). */
  readonly waitS?: number | undefined;
  /** The body is never stored, so the request cannot be resent after a reload. */
  readonly isSecret?: boolean | undefined;
  /** Its Idempotency-Key, for a page that stores the command itself because it needs the answer after a reload. */
  readonly key?: string | undefined;
}

interface Intent extends Command {
  readonly key: string;
  /** The command came with its key, so resume() leaves it to the page. */
  readonly isResumedByPage: boolean;
  readonly since: number;
  /** The node keeps each user's keys apart, so it would execute the request again for another one. */
  readonly user: string;
}

/** The combined outcome of an intent's attempts, while none has succeeded. */
type OutcomeSoFar = Exclude<Outcome, "done">;

type Send<T> = (key: string, end: AbortSignal) => Promise<T>;

export const INTENT_LIVES_MS = 10 * 60_000;
export const ANSWERED_WITHIN_MS = 20_000; // longer than the node's timeout; a dead connection can stay open for minutes
const TRIES = 4; // attempts for a temporary rejection
const PAUSE_MS = 700;
const PAUSE_MAX_MS = 3000;
const STORED_AS = `crema.intents ${prefix}`;

/** Unanswered intents. Each can be aborted. */
export const waiting = signal<readonly AbortController[]>([]);

/** How many of them eventually succeeded. */
export const doneLate = signal(0);

const storage = globalThis.sessionStorage;
let intents: readonly Intent[] = JSON.parse(storage?.getItem(STORED_AS) ?? "[]");
let interrupted = intents;
let user = "";
const running = new Set<AbortController>();

function keep(next: readonly Intent[]): void {
  intents = next;
  const stored = intents.map(intent => (intent.isSecret ? { ...intent, body: undefined } : intent));
  if (stored.length > 0) storage?.setItem(STORED_AS, JSON.stringify(stored));
  else storage?.removeItem(STORED_AS);
}

const without = (intent: Intent) => intents.filter(({ key }) => key !== intent.key);
const isAlive = ({ since }: Intent) => Date.now() - since < INTENT_LIVES_MS;

/** Names the user of the intents from now on. Only this user's are resumed. */
export function actAs(identity: string): void {
  user = identity;
}

/** Signing out discards all intents. */
export function forgetIntents(): void {
  for (const one of running) one.abort();
  interrupted = [];
  keep([]);
}

/** 128 random bits as 32 hex digits. */
export function newKey(): string {
  return Array.from(crypto.getRandomValues(new Uint8Array(16)), byte => byte.toString(16).padStart(2, "0")).join("");
}

function begin(command: Command): Intent {
  const isResumedByPage = command.key !== undefined;
  const intent = { ...command, key: command.key ?? newKey(), isResumedByPage, since: Date.now(), user };
  keep([...intents, intent]);
  return intent;
}

const endsAs = (kind: "let-go" | "given-up" | "interrupted") => new Problem(0, "", undefined, undefined, kind);

/** The answer, or why there is none. */
async function sendOnce<T>(intent: Intent, send: Send<T>, given: AbortSignal): Promise<T | Problem> {
  if (given.aborted) throw endsAs("let-go");
  if (!isAlive(intent)) throw endsAs("given-up"); // also after the machine has slept
  const end = AbortSignal.any([given, AbortSignal.timeout(ANSWERED_WITHIN_MS)]);
  try {
    return await send(intent.key, end);
  } catch (why) {
    if (end.aborted) return new Problem(0, "");
    if (why instanceof Problem) return why;
    throw why;
  }
}

// A rejection says nothing about an earlier attempt. Its kind and field are removed, so that no page presents it as final.
const withOutcome = (answer: Problem, outcome: OutcomeSoFar) =>
  answer.outcome === outcome
    ? answer
    : new Problem(answer.status, answer.message, undefined, undefined, "outcome-unknown");

const pause = (ms: number, given: AbortSignal) =>
  new Promise<void>(resolve => {
    if (given.aborted) resolve();
    given.addEventListener("abort", () => resolve(), { once: true });
    setTimeout(resolve, ms);
  });

// A lasting rejection, such as an open circuit, is reported immediately.
const isWorthAnotherTry = ({ isTransient, retryAfterMs = 0 }: Problem, tries: number) =>
  isTransient && tries < TRIES && retryAfterMs <= PAUSE_MAX_MS;

// An expired sign-in, a rate limit or a timeout can pass. A later attempt then gets the answer to an earlier one.
const mayBeAnsweredLater = (answer: Problem) => answer.isTransient || [401, 408, 429, 504].includes(answer.status);

async function untilItsEnd<T>(intent: Intent, send: Send<T>, end: AbortController, before: OutcomeSoFar): Promise<T> {
  let outcome = before;
  const showIfUnknown = () => {
    if (outcome === "unknown" && !waiting.peek().includes(end)) waiting.value = [...waiting.peek(), end];
  };
  showIfUnknown(); // at once after a reload, so that the user does not repeat the action
  for (let tries = 1; ; ++tries) {
    const answer = await sendOnce(intent, send, end.signal);
    if (!(answer instanceof Problem)) return answer;
    if (outcome === "not-done") outcome = answer.outcome;
    const goesOn = outcome === "unknown" ? mayBeAnsweredLater(answer) : isWorthAnotherTry(answer, tries);
    if (!goesOn) throw withOutcome(answer, outcome);
    showIfUnknown();
    await pause(answer.retryAfterMs ?? Math.min(PAUSE_MS * tries, PAUSE_MAX_MS), end.signal);
  }
}

/** Sends a command until its outcome is known. If it is rejected, aborted or expired, throws a Problem with the outcome of all attempts. */
export async function carryOut<T>(command: Command, send: Send<T>): Promise<T> {
  const resumed = intents.find(({ key }) => key === command.key);
  const intent = resumed ?? begin(command);
  const end = new AbortController();
  running.add(end);
  try {
    const answer = await untilItsEnd(intent, send, end, resumed ? "unknown" : "not-done");
    if (waiting.peek().includes(end)) ++doneLate.value;
    return answer;
  } finally {
    running.delete(end);
    keep(without(intent));
    waiting.value = waiting.peek().filter(one => one !== end);
  }
}

/** Resumes the intents that a reload interrupted. Only the first call has an effect. */
export function resume(carry: (command: Command) => Promise<unknown>): readonly Promise<unknown>[] {
  const found = interrupted.filter(intent => !intent.isResumedByPage || !isAlive(intent));
  interrupted = [];
  return found.map(async intent => {
    if (!intent.isSecret && intent.user === user) return carry(intent); // an expired one ends there, before it is sent
    keep(without(intent));
    throw endsAs("interrupted");
  });
}
