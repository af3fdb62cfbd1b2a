// Toast messages for successes and errors, in the user's language (the node's own messages are in English). Screen readers read them out.

import { signal } from "@preact/signals";
import { useEffect, useLayoutEffect, useRef } from "preact/hooks";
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

/** Whether the present page is for customers. The node's messages are written for programmers and operators, in English. */
export const isForCustomers = signal(false);

const plainReasons: Readonly<Record<number, Parameters<typeof say>[0]>> = {
  400: "plainInvalid",
  401: "plainSignIn",
  403: "plainForbidden",
  404: "plainGone",
  409: "plainChanged",
  412: "plainChanged",
  422: "plainInvalid",
  429: "plainTooMany",
};

/** "drink, sale", or "shard 2" where a shard belongs to no microservice. */
export const namesOfShards = (shards: readonly number[]): string =>
  [...new Set(shards.map(number => microserviceNames[number] || say("shard", { number })))].join(", ");

/** The message for a problem. In Korean, the translated kind precedes the node's text. */
export function reasonOf({ kind = "", status, message, answer, missingShards }: Problem): string {
  // A problem without an answer was made by a page.
  if (isForCustomers.value && answer !== undefined) return say(plainReasons[status] ?? "plainLater");
  if (kind === "view-behind") return say("notShown");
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
  if (isForCustomers.value && outcome === "unknown" && status !== 0) return { text: say("plainUnknown"), outcome };
  const isBare = outcome === "unknown" && status !== 0 && kind !== "partly-done";
  return { text: isBare ? `${say("outcomeUnknown")} (${message || status})` : reasonOf(why), outcome };
}

/**
 * Awaits a request, and replaces the message of a rejection. `reasons` maps problem kinds to messages: {conflict: "The seat is taken."}.
 * A kind that is followed by a field, such as "conflict price", takes precedence if the node names that field.
 */
export async function explained<T>(asked: Promise<T>, reasons: Readonly<Record<string, string>>): Promise<T> {
  try {
    return await asked;
  } catch (why) {
    const isRejected = why instanceof Problem && why.outcome === "not-done";
    const text = isRejected && (reasons[`${why.kind} ${why.field}`] ?? reasons[why.kind ?? ""]);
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

/** Moves the toasts to the top of the screen if they would cover the focused control. */
function avoidFocus(toasts: HTMLElement | null): void {
  const control = document.activeElement;
  if (!toasts || toasts.contains(control)) return;
  toasts.classList.remove("above");
  // A container that has the focus may fill the screen, so there is no better place.
  if (!control || (control as HTMLElement).tabIndex < 0) return;
  const [a, b] = [toasts.getBoundingClientRect(), control.getBoundingClientRect()];
  toasts.classList.toggle("above", a.top < b.bottom && b.top < a.bottom && a.left < b.right && b.left < a.right);
}

function useAvoidingFocus() {
  const toasts = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    if (notices.value.length + waiting.value.length === 0) return;
    const avoid = () => avoidFocus(toasts.current);
    const end = new AbortController();
    for (const name of ["focusin", "scroll"]) addEventListener(name, avoid, { signal: end.signal, passive: true });
    const sizes = new ResizeObserver(avoid); // the action's result may move the control
    sizes.observe(document.body);
    avoid();
    return () => {
      end.abort();
      sizes.disconnect();
    };
  }, [notices.value, waiting.value]);
  return toasts;
}

/** Shows the toasts. `hasPage` is true once the user is signed in, or if no sign-in is required. */
export function Notices({ hasPage }: { hasPage: boolean }) {
  const toasts = useAvoidingFocus();
  return (
    <div ref={toasts} class="notices" role="status" aria-live="polite">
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
