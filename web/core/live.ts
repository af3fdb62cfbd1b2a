// Data of the node in a page: read once, and again when something happened that may have changed them.

import { type Signal, signal } from "@preact/signals";
import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import { type Batch, follow, type NodeEvent, readPastEvents, type StreamState } from "./events";
import { doneLate } from "./intents";
import { asProblem, managementToken, type Problem, read } from "./node";
import { hasRole } from "./session";

export interface Loaded<T> {
  readonly data: T | undefined;
  readonly problem: Problem | undefined;
  /** The first answer has not come yet. */
  readonly loading: boolean;
}

export interface Options<T = unknown> {
  /** For what takes several requests. */
  readonly read?: (path: string, signal: AbortSignal) => Promise<T>;
  /** Read again after such events. */
  readonly after?: { readonly stream?: string; readonly when?: (event: NodeEvent) => boolean };
  /** Read again so often: for what no event tells. */
  readonly everyMs?: number;
}

export const LOADING: Loaded<never> = { data: undefined, problem: undefined, loading: true };

/** The events of a context, for who may read all its rows. Who may read everything shares the one stream that the frame follows, too. */
export const eventsOf = (context: string) => (hasRole("manager") ? "/events" : `/events?context=${context}`);

/** For `after`: each event of a context. */
export const anyEventOf = (context: string) => ({
  stream: eventsOf(context),
  when: (event: NodeEvent) => event.context === context,
});

const AT_MOST_EVERY_MS = 400; // however many events come
const VIEWS_FOLLOW_MS = 1000; // views are built a moment after the events, so they are read once more

/** Calls `run` now, and after further calls at most every so often; the last call always counts. */
export function throttled(run: () => void, everyMs: number): { call(): void; end(): void } {
  let waits: ReturnType<typeof setTimeout> | undefined;
  let wanted = false;
  const call = () => {
    if (waits !== undefined) {
      wanted = true;
      return;
    }
    run();
    waits = setTimeout(() => {
      waits = undefined;
      if (wanted) {
        wanted = false;
        call();
      }
    }, everyMs);
  };
  return { call, end: () => clearTimeout(waits) };
}

/** Listens while the page is shown. `path`: undefined: not now. */
export function useEvents(
  path: string | undefined,
  onBatch: (batch: Batch) => void,
  onState?: (state: StreamState) => void,
): void {
  const latest = useRef({ onBatch, onState });
  latest.current = { onBatch, onState };
  useEffect(() => {
    if (path === undefined) return;
    return follow(path, {
      onBatch: batch => latest.current.onBatch(batch),
      onState: state => latest.current.onState?.(state),
    });
  }, [path]);
}

/**
 * What stands at `path` (undefined: nothing is read), kept up to date. While a read fails, what was read before stays.
 * Returns a signal, and what reads it again at once.
 */
export function useLoaded<T>(path: string | undefined, options: Options<T> = {}): [Signal<Loaded<T>>, () => void] {
  // A page for another path begins without data.
  const shown = useMemo(() => signal<Loaded<T>>(LOADING), [path]);
  const again = useRef<() => void>(() => undefined);
  const late = useRef<ReturnType<typeof setTimeout> | undefined>(undefined);
  const wasAway = useRef(false);
  const reader = useRef(options.read);
  reader.current = options.read;
  const token = path?.startsWith("/actuator/") ? managementToken.value : ""; // once it is given, what was refused is read

  useEffect(() => {
    if (path === undefined) return;
    const end = new AbortController();
    let asked = 0;
    let answered = 0;
    const load = async () => {
      const turn = ++asked;
      const next = await (reader.current ?? read<T>)(path, end.signal).then(
        data => ({ data, problem: undefined, loading: false }),
        why => ({ data: shown.peek().data, problem: asProblem(why), loading: false }),
      );
      if (turn < answered || end.signal.aborted) return; // a later question was answered first
      answered = turn;
      shown.value = next;
      if (next.problem?.isOfTheWay) retry = setTimeout(reads.call, next.problem.retryAfterMs ?? 1000);
    };
    let retry: ReturnType<typeof setTimeout> | undefined;
    const reads = throttled(load, AT_MOST_EVERY_MS);
    again.current = reads.call;
    reads.call();
    const timer = options.everyMs ? setInterval(() => document.hidden || reads.call(), options.everyMs) : undefined;
    return () => {
      end.abort();
      reads.end();
      clearTimeout(retry);
      clearTimeout(late.current);
      clearInterval(timer);
    };
  }, [path, options.everyMs, token]);

  const readNowAndLater = () => {
    again.current();
    clearTimeout(late.current);
    late.current = setTimeout(() => again.current(), VIEWS_FOLLOW_MS);
  };
  const changes = doneLate.value;
  useEffect(() => {
    if (changes > 0) readNowAndLater(); // no event tells a customer of an order that this page did not know of
  }, [changes]);

  useEvents(
    path !== undefined && options.after ? (options.after.stream ?? "/events") : undefined,
    batch => {
      const { when } = options.after ?? {};
      if (batch.skipped === 0 && when && !batch.events.some(when)) return;
      readNowAndLater();
    },
    state => {
      if (state === "open" && wasAway.current) again.current(); // what happened meanwhile was not told
      wasAway.current = state === "lost" || state === "connecting";
    },
  );
  return [shown, () => again.current()];
}

/** Past events, for a page. `turn`: another one reads them again; those that were read stay meanwhile. */
export function usePastEvents(path: string | undefined, most: number, turn = 0): Loaded<readonly NodeEvent[]> {
  const [read, setRead] = useState<Loaded<readonly NodeEvent[]> & { path?: string }>();
  useEffect(() => {
    if (path === undefined) return;
    const end = new AbortController();
    let retry: ReturnType<typeof setTimeout> | undefined;
    const load = () =>
      readPastEvents(path, most, end.signal).then(
        data => setRead({ path, data, problem: undefined, loading: false }),
        why => {
          if (end.signal.aborted) return;
          const problem = asProblem(why);
          setRead(before => ({ path, data: before?.path === path ? before.data : undefined, problem, loading: false }));
          if (problem.isOfTheWay) retry = setTimeout(load, 1000);
        },
      );
    void load();
    return () => {
      end.abort();
      clearTimeout(retry);
    };
  }, [path, most, turn]);
  return read && read.path === path ? read : LOADING;
}
