// Hooks for live data, built on reading.ts and events.ts.

import { type Signal, signal } from "@preact/signals";
import { useEffect, useMemo, useRef } from "preact/hooks";
import { type Batch, follow, type NodeEvent, readPastEvents, type StreamState } from "./events";
import { isHidden } from "./freshness";
import { managementToken, read } from "./node";
import { doneLate } from "./pending_requests";
import { LOADING, type Loaded, Reading } from "./reading";
import { hasRole, signIns } from "./session";

export { LOADING, type Loaded };

export interface Options<T = unknown> {
  /** A custom loader, for data that needs several requests. */
  readonly read?: (path: string, signal: AbortSignal) => Promise<T>;
  /** Reloads after matching events. Without an open stream, the data is polled once per heartbeat. */
  readonly after?: { readonly stream?: string; readonly when?: (event: NodeEvent) => boolean };
  /** The polling interval, for data that has no events. */
  readonly everyMs?: number;
  /** The data never changes, so it is read only once. */
  readonly isConstant?: boolean;
}

/** A context's event stream, for users who may read all its rows. Managers share the stream that the frame already follows. */
export const eventsOf = (context: string) => (hasRole("manager") ? "/events" : `/events?context=${context}`);

/** A value for the option `after` that reloads the data after every event of a context. */
export const anyEventOf = (context: string) => ({
  stream: eventsOf(context),
  when: (event: NodeEvent) => event.context === context,
});

/** Subscribes while the page is shown, unless `path` is undefined. */
export function useEvents(
  path: string | undefined,
  onBatch: (batch: Batch) => void,
  onState?: (state: StreamState, missingShards: readonly number[]) => void,
): void {
  const latest = useRef({ onBatch, onState });
  latest.current = { onBatch, onState };
  useEffect(() => {
    if (path === undefined) return;
    return follow(path, {
      onBatch: batch => latest.current.onBatch(batch),
      onState: (state, missingShards) => latest.current.onState?.(state, missingShards),
    });
  }, [path]);
}

/**
 * Loads `path`, unless it is undefined, and keeps it current. Keeps the previous data while reads fail. Returns a signal and a reload
 * function.
 */
export function useLoaded<T>(path: string | undefined, options: Options<T> = {}): [Signal<Loaded<T>>, () => void] {
  // When the path changes, the data of the previous path is discarded.
  const shown = useMemo(() => signal<Loaded<T>>(LOADING), [path]);
  const reading = useRef<Reading<T> | undefined>(undefined);
  const latest = useRef(options);
  latest.current = options;
  const stream = path !== undefined && options.after ? (options.after.stream ?? "/events") : undefined;
  const following = useRef<{ stream?: string | undefined; state?: StreamState; missing?: string }>({});
  if (following.current.stream !== stream) following.current = { stream };
  // A rejected read is retried after the token is entered or a user signs in.
  const token = path?.startsWith("/actuator/") ? managementToken.value : "";
  const signIn = signIns.value;

  useEffect(() => {
    if (path === undefined) return;
    const end = new AbortController();
    const isFollowed = () => latest.current.isConstant === true || following.current.state === "open";
    const begun = new Reading(shown, signal => (latest.current.read ?? read<T>)(path, signal), isFollowed, end.signal);
    reading.current = begun;
    if (stream) begun.awaitViews(); // the stream does not repeat earlier events
    return () => end.abort();
  }, [path, token, signIn]);

  useEffect(() => {
    if (!options.everyMs) return;
    const timer = setInterval(() => isHidden() || reading.current?.again(), options.everyMs);
    return () => clearInterval(timer);
  }, [options.everyMs]);

  const changes = doneLate.value;
  useEffect(() => {
    if (changes > 0) reading.current?.changed(); // a customer gets no event for an order that is new to this page
  }, [changes]);

  useEvents(
    stream,
    batch => {
      const { when } = options.after ?? {};
      if (batch.skipped > 0 || !when || batch.events.some(when)) reading.current?.changed();
    },
    (state, missingShards) => {
      const wasAway = following.current.state !== undefined && following.current.state !== "open";
      const { missing = String(missingShards) } = following.current;
      following.current = { stream, state, missing: String(missingShards) };
      // Reload after a reconnection, because events may have been missed. Also reload when a shard becomes unavailable or returns, because
      // only a read shows whether this data is in that shard.
      if ((state === "open" && wasAway) || missing !== String(missingShards)) reading.current?.changed();
    },
  );
  return [shown, () => reading.current?.again()];
}

/** Loads past events. They never change, so they are read only once. */
export function usePastEvents(path: string | undefined, most: number): Loaded<readonly NodeEvent[]> {
  return useLoaded(path, { read: (from, end) => readPastEvents(from, most, end), isConstant: true })[0].value;
}
