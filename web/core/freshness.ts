// Detects stale data. Within two heartbeats, a page either shows current data or warns that its data is out of date (ADR 86).
//
// All data on a page comes from a source: a stream or a read. A source is current only while the node keeps confirming it, so silent
// failures are detected too. Times come from Date.now(), which keeps running while a device sleeps.

import { signal } from "@preact/signals";
import { heartbeatMs } from "./site";

export interface Source {
  isCurrent(): boolean;
  /**
   * The unavailable shards whose data this source lacks. Streams omit this method, because they also carry events that the page does not
   * show.
   */
  missingShards?(): readonly number[];
  /** Whether its data come from a view that lacks the latest changes. */
  isBehind?(): boolean;
  /** Called several times per heartbeat, to start due work. */
  tick(): void;
}

/** A source that was not confirmed for this long is stale. The remaining half heartbeat leaves time for the next tick to notice that. */
export const CONFIRMED_FOR_MS = 1.5 * heartbeatMs;
const TICK_MS = Math.min(1000, heartbeatMs / 4);

export const isOutOfDate = signal(false);
/** A view of this page lacks the latest changes. */
export const isBehind = signal(false);
/** The unavailable shards that have data of this page, in ascending order. */
export const missingShards = signal<readonly number[]>([]);

const sources = new Set<Source>();
let ticks: ReturnType<typeof setInterval> | undefined;

/** To be called when a source has changed, so that the page need not wait for the next tick. */
export function updateFreshness(): void {
  const missing = [...new Set([...sources].flatMap(source => source.missingShards?.() ?? []))].sort((a, b) => a - b);
  if (String(missing) !== String(missingShards.peek())) missingShards.value = missing;
  isBehind.value = [...sources].some(source => source.isBehind?.());
  isOutOfDate.value = [...sources].some(source => !source.isCurrent());
}

export function tickSources(): void {
  for (const source of [...sources]) source.tick();
  updateFreshness();
}

/** A hidden tab does not poll, and catches up when it becomes visible. */
export const isHidden = () => globalThis.document?.hidden === true;

globalThis.document?.addEventListener("visibilitychange", tickSources);

/** Includes the source in the page's freshness until `end` is aborted. */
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
