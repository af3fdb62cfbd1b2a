// Within two heartbeats, a page is current or says that it is not (docs/adr/0086).
//
// All data on a page comes from a source: a stream or a read. A source is current only while the node keeps confirming it, so silent
// failures are detected too. Times come from Date.now(), which keeps running while a device sleeps.

import { signal } from "@preact/signals";
import { heartbeatMs } from "./site";

export interface Source {
  isCurrent(): boolean;
  /** Whether the data of an unavailable shard is missing. Not defined for streams. */
  isIncomplete?(): boolean;
  /** Called several times per heartbeat, to start due work. */
  tick(): void;
}

/** A source without a confirmation for this long is not current. The rest of two heartbeats is left for the next tick. */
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

/** A hidden tab does not poll, and catches up when it becomes visible. */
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
