// The signed-in user, if the node requires sign-in. The node enforces permissions; pages only hide what it would reject.

import { batch, signal } from "@preact/signals";
import type { components } from "../schema";
import { read, request, sleep, unauthorized } from "./node";
import { actAs, discardPendingRequests } from "./pending_requests";
import { prefix } from "./site";

type Session = components["schemas"]["session"];

const tabs = () => new BroadcastChannel(`crema ${prefix} session`);

/** Keeps its value after the session expires, so that the page is preserved until the user signs in again. */
export const session = signal<Session | undefined>(undefined);

/** Set while a sign-in is required. Describes the available methods. */
export const signInNeeded = signal<Session | undefined>(undefined);

/** Incremented on every sign-in, even by the same user. */
export const signIns = signal(0);

/** A text that identifies the user. It is equal for two tokens of one person with the same rights. */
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
    if (before?.signedIn) discardPendingRequests(); // never resend another user's requests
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

/** Loads the session, and retries each second until the node responds. */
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

/** Keeps the session current: all tabs sign in and out together, and a response with 401 causes the session to be reloaded. */
export function watchSession(): void {
  tabs().onmessage = ({ data }: MessageEvent<Session>) => change(data, !data.signedIn);
  unauthorized.subscribe(() => {
    if (session.peek()?.asks && !signInNeeded.peek()) loadSession().catch(() => undefined); // the frame's polling retries
  });
  // A sign-in at the identity provider ends with a page load, which may be in any tab. That tab notifies the others.
  void awaitSession().then(() => session.peek()?.signedIn && tabs().postMessage(session.peek()));
}

/** Whether the user has one of these roles. Always true on a node without sign-in. Pages use it to hide what the node would reject. */
export function hasRole(...roles: readonly string[]): boolean {
  const now = session.value;
  return now?.asks === false || roles.some(role => now?.roles?.includes(role));
}

/** The user's own value of a field, such as a customer number. */
export const own = (field: string): string => String(session.value?.own?.[field] ?? "");
