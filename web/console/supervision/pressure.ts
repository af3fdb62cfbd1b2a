// Judges a context by what waits for it.

import type { Actors } from "../answers";

const LATE_MS = 1000;
const OVERDUE_MS = 10_000;

export type Pressure = Actors["contexts"][number] & { readonly tone: "good" | "busy" | "bad" };

/** A queue is normal while it moves, so the age of its oldest message counts, and not its length. */
export const toneOfAge = (oldestAgeMs: number): Pressure["tone"] =>
  oldestAgeMs >= OVERDUE_MS ? "bad" : oldestAgeMs >= LATE_MS ? "busy" : "good";

/** The contexts that are behind or stuck, worst first. An abandoned step no longer holds up its context. */
export function pressuresOf({ contexts, stuck }: Pick<Actors, "contexts" | "stuck">): readonly Pressure[] {
  const held = new Set(stuck.filter(step => !step.abandoned).map(step => step.context));
  const unlisted = [...held].filter(name => !contexts.some(known => known.name === name)); // one with only views
  return [...contexts, ...unlisted.map(name => ({ name, waiting: 0, oldestAgeMs: 0 }))]
    .map((one): Pressure => ({ ...one, tone: held.has(one.name) ? "bad" : toneOfAge(one.oldestAgeMs) }))
    .filter(({ tone }) => tone !== "good")
    .sort((a, b) => Number(b.tone === "bad") - Number(a.tone === "bad") || b.oldestAgeMs - a.oldestAgeMs);
}
