// The signed-in user, if the node requires sign-in. The node enforces permissions; pages only hide what it would reject.

import { batch, signal } from "@preact/signals";
import type { components } from "../schema";
import { actAs, forgetIntents } from "./intents";
import { read, request, sleep, unauthorized } from "./node";
import { prefix } from "./site";

type Session = components["schemas"]["session"];

const tabs = () => new BroadcastChannel(`crema ${prefix} session`);

/** Keeps its value after the session expires, so that the page is preserved until the user signs in again. */
export const session = signal<Session | undefined>(undefined);

/** Set while a sign-in is required. Describes the available methods. */
export const signInNeeded = signal<Session | undefined>(undefined);

/** Incremented on every sign-in, even by the same user. */
export const signIns = signal(0);

/** Equal for two tokens of one person with the same rights. */
export const identityOf = (one: Session | undefined) => JSON.stringify([one?.asks, one?.name, one?.roles, one?.own]);

let changes = 0; // invalidates responses requested before a sign-in or sign-out

function take(next: Session, hasSignedOut = false): void {
  const before = session.peek();
  const isNobody = next.asks && !next.signedIn;
  const isOther = identityOf(next) !== identityOf(before);
  batch(() => {
    if (!isNobody && before && (isOther || signInNeeded.peek())) signIns.value = signIns.peek() + 1;
    signInNeeded.value = isNobody ? next : undefined;
    if (!isOther || (isNobody && before?.signedIn && !hasSignedOut)) return;
    if (before?.signedIn) forgetIntents(); // never resend another user's requests
    actAs(identityOf(next));
    session.value = next;
  });
}

function change(next: Session, hasSignedOut = false): void {
  ++changes;
  take(next, hasSignedOut);
}

export async function loadSession(): Promise<Session> {
  const before = changes;
  const answer = await read<Session>("/session");
  if (before === changes) take(answer);
  return answer;
}

/** Asks until the node answers. */
export async function awaitSession(): Promise<void> {
  while (!(await loadSession().catch(() => undefined))) await sleep(1000);
}

export async function signInWithToken(token: string): Promise<void> {
  const next = await request<Session>("POST", "/session", { body: { token } });
  change(next);
  tabs().postMessage(next);
}

export async function signOut(): Promise<void> {
  await request("DELETE", "/session");
  const next = await read<Session>("/session");
  change(next, true);
  tabs().postMessage(next);
}

/** Tabs sign in and out together, and a request that is refused with 401 makes the page ask who is signed in. */
export function watchSession(): void {
  tabs().onmessage = ({ data }: MessageEvent<Session>) => change(data, !data.signedIn);
  unauthorized.subscribe(() => {
    if (session.peek()?.asks && !signInNeeded.peek()) loadSession().catch(() => undefined); // the frame asks again
  });
  // A sign-in at the issuer ends with a page load, in any tab.
  void awaitSession().then(() => session.peek()?.signedIn && tabs().postMessage(session.peek()));
}

/** Whether a page for one of these roles is worth showing. Managers may do everything with the data, operators everything with the node. */
export function hasRole(...roles: readonly string[]): boolean {
  const now = session.value;
  return now?.asks === false || roles.some(role => now?.roles?.includes(role));
}

/** The user's own value of a field, such as a customer number. */
export const own = (field: string): string => String(session.value?.own?.[field] ?? "");
