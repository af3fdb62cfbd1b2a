// Within two heartbeats, a page is current or says that it is not (docs/adr/0086).
//
// Everything that a page shows comes from a source: a stream, or something that is read. A source is current only while the node keeps
// confirming it, so a failure that makes no noise is noticed like any other. Times are those of Date.now(), which goes on while a phone sleeps.

import { signal } from "@preact/signals";
import { heartbeatMs } from "./site";

export interface Source {
  isCurrent(): boolean;
  /** It lacks the part of a shard that is unavailable. Streams do not have this. */
  isIncomplete?(): boolean;
  /** Called several times a heartbeat: starts what is due. */
  tick(): void;
}

/** A source without a confirmation for so long is not current. The rest of two heartbeats is left for the next tick. */
export const CONFIRMED_FOR_MS = 1.5 * heartbeatMs;
const TICK_MS = Math.min(1000, heartbeatMs / 4);

export const isOutOfDate = signal(false);
export const isIncomplete = signal(false);

const sources = new Set<Source>();
let ticks: ReturnType<typeof setInterval> | undefined;

/** To be called when a source has changed, so that the page need not wait for the next tick. */
export function updateFreshness(): void {
  isIncomplete.value = [...sources].some(source => source.isIncomplete?.());
  // A stream needs all shards. While one is missing, frequent reads take its place.
  const counted = [...sources].filter(source => !isIncomplete.peek() || source.isIncomplete);
  isOutOfDate.value = counted.some(source => !source.isCurrent());
}

export function tickSources(): void {
  for (const source of [...sources]) source.tick();
  updateFreshness();
}

/** Nobody looks at this tab. It reads nothing by the clock, and catches up when it is shown again. */
export const isHidden = () => globalThis.document?.hidden === true;

globalThis.document?.addEventListener("visibilitychange", tickSources);

/** Counts the source until `end` is aborted. */
export function addSource(source: Source, end: AbortSignal): void {
  sources.add(source);
  ticks ??= setInterval(tickSources, TICK_MS);
  end.addEventListener("abort", () => {
    sources.delete(source);
    updateFreshness();
    if (sources.size > 0) return;
    clearInterval(ticks);
    ticks = undefined;
  });
}
