// The error for a rejected or unanswered request.

/** Whether a change was carried out. It is unknown unless the node has said which of the other two it is. */
export type Outcome = "done" | "not-done" | "unknown";

/** A problem document (RFC 9457). Status 0 means no response. */
export class Problem extends Error {
  constructor(
    readonly status: number,
    message: string,
    readonly field?: string,
    readonly retryAfterMs?: number,
    /** "stopped", "overloaded": see docs/errors. Undefined: the answer is not a problem document of the node. */
    readonly kind?: string,
    /** The whole response body. For example, health returns its report with a 503. */
    readonly answer?: unknown,
    readonly outcome: Exclude<Outcome, "done"> = "unknown",
    /** The unavailable shards that the request needed. */
    readonly missingShards: readonly number[] = [],
  ) {
    super(message);
  }
  /** No response, or one from a proxy: a retry may succeed. */
  get isTransient(): boolean {
    return this.status === 0 || this.status === 503 || (this.status >= 500 && this.kind === undefined);
  }
}

/** Any other error counts as no response. */
export const asProblem = (why: unknown): Problem => (why instanceof Problem ? why : new Problem(0, String(why)));
