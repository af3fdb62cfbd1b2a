// The error for a rejected or unanswered request.

/** Whether a change took effect. The outcome is unknown unless the node has reported "done" or "not-done". */
export type Outcome = "done" | "not-done" | "unknown";

/** A problem document (RFC 9457). Status 0 means no response. */
export class Problem extends Error {
  constructor(
    readonly status: number,
    message: string,
    readonly field?: string,
    readonly retryAfterMs?: number,
    /** "stopped", "overloaded": see docs/reference/errors.md. Undefined: the answer is not a problem document of the node. */
    readonly kind?: string,
    /** The whole response body. For example, health returns its report with a 503. */
    readonly answer?: unknown,
    readonly outcome: Exclude<Outcome, "done"> = "unknown",
    /** The unavailable shards that the request needed. */
    readonly missingShards: readonly number[] = [],
  ) {
    super(message);
  }
  /** Whether a retry may succeed: there was no response, a 503, or a server error that came from a proxy. */
  get isTransient(): boolean {
    return this.status === 0 || this.status === 503 || (this.status >= 500 && this.kind === undefined);
  }
}

/** A view lacks the row, but also lacks the latest changes, for example because its context is stopped. So the row may exist. */
export class ViewBehind extends Problem {
  constructor() {
    super(503, "The view is behind.", undefined, undefined, "view-behind");
  }
}

/** Whether a read has found no row. With a view that is behind, the row's aggregate may still exist. */
export const isMissingRow = (why: unknown): boolean => why instanceof ViewBehind || asProblem(why).status === 404;

/** Converts any error to a Problem. An error of another type counts as a missing response. */
export const asProblem = (why: unknown): Problem => (why instanceof Problem ? why : new Problem(0, String(why)));
