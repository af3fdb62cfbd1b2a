// A resource that is loaded and kept current: after events if there is a stream, otherwise once per heartbeat.

import type { Signal } from "@preact/signals";
import { addSource, CONFIRMED_FOR_MS, isHidden, type Source, updateFreshness } from "./freshness";
import { acceptPartial, partialAnswersOf, shardsMissedSince, wasBehindSince } from "./node";
import { asProblem, type Problem } from "./problem";
import { heartbeatMs } from "./site";
import { throttled } from "./throttled";

export interface Loaded<T> {
  readonly data: T | undefined;
  readonly problem: Problem | undefined;
  /** The first answer has not come yet. */
  readonly loading: boolean;
  /** Rows may be missing, because a shard is unavailable or a view is behind. */
  readonly isPartial?: boolean;
}

export const LOADING: Loaded<never> = { data: undefined, problem: undefined, loading: true };

const AT_MOST_EVERY_MS = 400; // however many events come
const VIEWS_FOLLOW_MS = 1000; // views are built a moment after the events, so they are read once more
const PARTIAL_EVERY_MS = 2000; // a shard may return without causing an event, so partial data is polled

/** Whether the read failed without saying anything about the data. "Not found" and "forbidden" are valid answers, not failures. */
const isFailure = ({ status, isTransient }: Problem) => isTransient || status === 429 || status >= 500;

export class Reading<T> implements Source {
  private readonly reads = throttled(() => void this.load(), AT_MOST_EVERY_MS);
  private asked = 0;
  private answered = 0;
  private askedAt = Date.now();
  private confirmedAt = Date.now();
  private hasChanged = false; // set by a change, and cleared by the next periodic read, which catches views that lag for longer
  private missing: readonly number[] = [];
  private wasBehind = false;
  private retry: ReturnType<typeof setTimeout> | undefined;
  private late: ReturnType<typeof setTimeout> | undefined;

  /** `isFollowed`: whether changed() is currently called for every change. `shown` keeps the previous data while reads fail. */
  constructor(
    private readonly shown: Signal<Loaded<T>>,
    private readonly read: (end: AbortSignal) => Promise<T>,
    private readonly isFollowed: () => boolean,
    private readonly end: AbortSignal,
  ) {
    end.addEventListener("abort", () => {
      this.reads.end();
      clearTimeout(this.retry);
      clearTimeout(this.late);
    });
    acceptPartial(end);
    addSource(this, end);
    this.again();
  }

  again(): void {
    if (!this.end.aborted) this.reads.call();
  }

  /** Reloads the data, because something has happened that may have changed it. */
  changed(): void {
    this.again();
    this.awaitViews();
  }

  /** Reads again later, because a view may not show the latest events yet. */
  awaitViews(): void {
    this.hasChanged = true;
    clearTimeout(this.late);
    this.late = setTimeout(() => this.again(), VIEWS_FOLLOW_MS);
  }

  isCurrent(): boolean {
    const { data, problem } = this.shown.peek();
    if (data === undefined) return true; // the page shows a loading or error state
    if (problem?.missingShards.length) return true; // the node answers, and the page names what is missing
    return problem ? !isFailure(problem) : Date.now() - this.confirmedAt < CONFIRMED_FOR_MS;
  }

  missingShards(): readonly number[] {
    return this.missing;
  }

  isBehind(): boolean {
    return this.wasBehind;
  }

  tick(): void {
    const { problem } = this.shown.peek();
    const isRejected = problem?.status === 401 || problem?.status === 403; // polling stops until a user signs in
    if (this.answered < this.asked || isRejected) return;
    const isPartial = this.missing.length > 0 || this.wasBehind;
    const isFollowed = this.isFollowed() && !problem && !isPartial;
    const everyMs = isPartial ? Math.min(PARTIAL_EVERY_MS, heartbeatMs) : heartbeatMs;
    if (isFollowed) this.confirmedAt = Date.now();
    if ((isFollowed && !this.hasChanged) || isHidden() || Date.now() - this.askedAt < everyMs) return;
    this.hasChanged = false;
    this.again();
  }

  private async load(): Promise<void> {
    const turn = ++this.asked;
    const askedAt = Date.now();
    this.askedAt = askedAt;
    const partialBefore = partialAnswersOf(this.end);
    const next = await this.read(this.end).then(
      data => ({ data, problem: undefined, loading: false }),
      why => ({ data: this.shown.peek().data, problem: asProblem(why), loading: false }),
    );
    if (turn < this.answered || this.end.aborted) return; // a later request was answered first
    this.answered = turn;
    this.confirmedAt = askedAt;
    this.missing = next.problem?.missingShards ?? shardsMissedSince(this.end, partialBefore);
    this.wasBehind = wasBehindSince(this.end, partialBefore);
    this.shown.value = partialAnswersOf(this.end) > partialBefore ? { ...next, isPartial: true } : next;
    updateFreshness();
    clearTimeout(this.retry);
    if (next.problem?.isTransient) this.retry = setTimeout(() => this.again(), next.problem.retryAfterMs ?? 1000);
  }
}
