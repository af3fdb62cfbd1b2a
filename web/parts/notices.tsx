// Short notices in a corner: what was done, or why not, in the reader's language (the node speaks English only). Screen readers read them out.

import { signal } from "@preact/signals";
import { useEffect } from "preact/hooks";
import { doneLate, waiting } from "../core/intents";
import { Problem, resumeChanges } from "../core/node";
import { language } from "../core/preferences";
import { session } from "../core/session";
import { refusedInKorean, say } from "./texts";

// What came of an intent whose end nobody knows (core/intents.ts).
const openEnds: Readonly<Record<string, "letGo" | "givenUp" | "interrupted">> = {
  "let-go": "letGo",
  "given-up": "givenUp",
  interrupted: "interrupted",
};

/** What to tell people of a problem: in Korean its kind, and then what the node says. */
export function reasonOf({ kind = "", message }: Problem): string {
  const end = openEnds[kind];
  if (end) return say(end);
  const own = language.value === "ko" ? refusedInKorean[kind] : undefined;
  return own ? `${own} (${message})` : message || say("noAnswer");
}

/** Waits for what was asked for. `reasons`: what to say of each kind of problem: {conflict: "Somebody was faster."}. */
export async function explained<T>(asked: Promise<T>, reasons: Readonly<Record<string, string>>): Promise<T> {
  try {
    return await asked;
  } catch (why) {
    const text = why instanceof Problem ? reasons[why.kind ?? ""] : undefined;
    throw why instanceof Problem && text ? new Problem(why.status, text, undefined, why.retryAfterMs) : why;
  }
}

interface Notice {
  readonly id: number;
  readonly text: string;
  readonly failed: boolean;
}

const SHOWN_FOR_MS = 6000;
const notices = signal<readonly Notice[]>([]);
let newest = 0;

const drop = (id: number) => {
  notices.value = notices.value.filter(notice => notice.id !== id);
};

export function notify(text: string, { failed = false } = {}): void {
  const id = ++newest;
  notices.value = [...notices.value.slice(-3), { id, text, failed }];
  setTimeout(drop, failed ? 2 * SHOWN_FOR_MS : SHOWN_FOR_MS, id);
}

/** Why something that somebody asked for was not done. */
export function notifyFailure(why: unknown): void {
  const text = why instanceof Problem ? reasonOf(why) : String(why);
  notify(text, { failed: true });
}

export function Notices() {
  return (
    <div class="notices" role="status" aria-live="polite">
      <Unanswered />
      {notices.value.map(({ id, text, failed }) => (
        <p key={id} class={failed ? "notice failed" : "notice"}>
          {text}
          <button type="button" class="quiet" aria-label={say("close")} onClick={() => drop(id)}>
            ×
          </button>
        </p>
      ))}
    </div>
  );
}

/** Tells of changes that no answer has come for yet, and how they ended. */
function Unanswered() {
  const now = session.value;
  const isKnown = now !== undefined && (!now.asks || now.signedIn === true);
  useEffect(() => {
    if (isKnown) for (const change of resumeChanges()) change.catch(notifyFailure);
  }, [isKnown]);
  const done = doneLate.value;
  useEffect(() => {
    if (done > 0) notify(say("doneLate"));
  }, [done]);
  if (waiting.value.length === 0) return null;
  const giveUp = () => {
    for (const one of waiting.value) one.abort();
  };
  return (
    <p class="notice waits">
      {say("sentAgain")}
      <button type="button" class="quiet" onClick={giveUp}>
        {say("giveUp")}
      </button>
    </p>
  );
}
