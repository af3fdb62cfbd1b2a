// Toast messages for successes and errors, in the user's language (the node's own messages are in English). Screen readers read them out.

import { signal } from "@preact/signals";
import { useEffect } from "preact/hooks";
import { changesWithPendingShards, Problem, resumeChanges } from "../core/node";
import { doneLate, waiting } from "../core/pending_requests";
import { language } from "../core/preferences";
import type { Outcome } from "../core/problem";
import { microserviceNames } from "../core/site";
import { rejectedInKorean, say } from "./texts";

// The messages for requests that are no longer retried although their outcome is unknown (core/pending_requests.ts).
const openEnds: Readonly<Record<string, "letGo" | "givenUp" | "interrupted">> = {
  "let-go": "letGo",
  "given-up": "givenUp",
  interrupted: "interrupted",
};

/** "drink, sale", or "shard 2" where a shard belongs to no microservice. */
export const namesOfShards = (shards: readonly number[]): string =>
  [...new Set(shards.map(number => microserviceNames[number] || say("shard", { number })))].join(", ");

/** The message for a problem. In Korean, the translated kind precedes the node's text. */
export function reasonOf({ kind = "", message, missingShards }: Problem): string {
  if (missingShards.length > 0) return say("unavailable", { names: namesOfShards(missingShards) });
  const end = openEnds[kind];
  if (end) return say(end);
  const own = language.value === "ko" ? rejectedInKorean[kind] : undefined;
  return own ? `${own} (${message})` : message || say("noAnswer");
}

/** An error for a change that did not succeed, with a message that the page has written itself. */
export class Unsuccessful extends Error {
  constructor(
    message: string,
    readonly outcome: Outcome,
  ) {
    super(message);
  }
}

/** The message for an unsuccessful change. It reports a rejection only if the node has confirmed one. */
export function failureOf(why: unknown): { text: string; outcome: Outcome } {
  if (why instanceof Unsuccessful) return { text: why.message, outcome: why.outcome };
  if (!(why instanceof Problem)) return { text: why instanceof Error ? why.message : String(why), outcome: "unknown" };
  const { outcome, status, message, kind } = why;
  const isBare = outcome === "unknown" && status !== 0 && kind !== "partly-done";
  return { text: isBare ? `${say("outcomeUnknown")} (${message || status})` : reasonOf(why), outcome };
}

/**
 * Awaits a request, and replaces the message of a rejection. `reasons` maps problem kinds to messages: {conflict: "The seat is taken."}.
 */
export async function explained<T>(asked: Promise<T>, reasons: Readonly<Record<string, string>>): Promise<T> {
  try {
    return await asked;
  } catch (why) {
    const text = why instanceof Problem && why.outcome === "not-done" ? reasons[why.kind ?? ""] : undefined;
    throw text ? new Unsuccessful(text, "not-done") : why;
  }
}

interface Notice {
  readonly id: number;
  readonly text: string;
  readonly outcome: Outcome;
}

const SHOWN_FOR_MS = 6000;
const notices = signal<readonly Notice[]>([]);
let newest = 0;

const drop = (id: number) => {
  notices.value = notices.value.filter(notice => notice.id !== id);
};

export function notify(text: string, outcome: Outcome = "done"): void {
  const id = ++newest;
  notices.value = [...notices.value.slice(-3), { id, text, outcome }];
  setTimeout(drop, outcome === "done" ? SHOWN_FOR_MS : 2 * SHOWN_FOR_MS, id);
}

export function notifyFailure(why: unknown): void {
  const { text, outcome } = failureOf(why);
  notify(text, outcome);
}

/** Shows the toasts. `hasPage` is true once the user is signed in, or if no sign-in is required. */
export function Notices({ hasPage }: { hasPage: boolean }) {
  return (
    <div class="notices" role="status" aria-live="polite">
      <Unanswered hasPage={hasPage} />
      {notices.value.map(({ id, text, outcome }) => (
        <p key={id} class={`notice ${outcome}`}>
          {text}
          <button type="button" class="quiet" aria-label={say("close")} onClick={() => drop(id)}>
            ×
          </button>
        </p>
      ))}
    </div>
  );
}

/** Reports unanswered changes, and their eventual outcomes. */
function Unanswered({ hasPage }: { hasPage: boolean }) {
  useEffect(() => {
    if (hasPage) for (const change of resumeChanges()) change.catch(notifyFailure);
  }, [hasPage]);
  const done = doneLate.value;
  useEffect(() => {
    if (done > 0) notify(say("doneLate"));
  }, [done]);
  const pending = changesWithPendingShards.value;
  useEffect(() => {
    if (pending > 0) notify(say("pendingShards"), "unknown");
  }, [pending]);
  if (waiting.value.length === 0) return null;
  const giveUp = () => {
    for (const one of waiting.value) one.abort();
  };
  return (
    <p class="notice unknown">
      {say("sentAgain")}
      <button type="button" class="quiet" onClick={giveUp}>
        {say("giveUp")}
      </button>
    </p>
  );
}
