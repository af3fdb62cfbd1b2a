// Who the reader is, where the node asks. The node decides what he may do; pages only leave out what would be refused.

import { signal } from "@preact/signals";
import { forgetIntents } from "./intents";
import { read, request, sleep } from "./node";
import type { components } from "./schema";
import { prefix } from "./site";

type Session = components["schemas"]["session"];

const tabs = () => new BroadcastChannel(`crema ${prefix} session`);

export const session = signal<Session | undefined>(undefined);

async function loadSession(): Promise<void> {
  session.value = await read<Session>("/session");
}

/** Asks until the node answers. */
export async function awaitSession(): Promise<void> {
  for (;;) {
    try {
      return await loadSession();
    } catch {
      await sleep(1000);
    }
  }
}

export async function signInWithToken(token: string): Promise<void> {
  session.value = await request<Session>("POST", "/session", { body: { token } });
  tabs().postMessage("changed");
}

export async function signOut(): Promise<void> {
  await request("DELETE", "/session");
  forgetIntents();
  await loadSession();
  tabs().postMessage("changed");
}

/** Tabs sign in and out together. */
export function shareSession(): void {
  tabs().onmessage = () => void awaitSession();
}

/** Whether a page for one of these roles is worth showing. Managers may do everything with the data, operators everything with the node. */
export function hasRole(...roles: readonly string[]): boolean {
  const now = session.value;
  return now?.asks === false || roles.some(role => now?.roles?.includes(role));
}

/** The reader's own value of a field: his phone number. */
export const own = (field: string): string => String(session.value?.own?.[field] ?? "");
