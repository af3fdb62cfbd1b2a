// Why a request was refused, or that nobody answered it.

/** Whether a change was carried out. It is unknown unless the node has said which of the other two it is. */
export type Outcome = "done" | "not-done" | "unknown";

/** As the node says it (RFC 9457). Status 0: nobody answered. */
export class Problem extends Error {
  constructor(
    readonly status: number,
    message: string,
    readonly field?: string,
    readonly retryAfterMs?: number,
    /** "stopped", "overloaded": see docs/errors. Undefined: the answer is not a problem document of the node. */
    readonly kind?: string,
    /** All that was answered: health tells with a 503 what is DOWN. */
    readonly answer?: unknown,
    readonly outcome: Exclude<Outcome, "done"> = "unknown",
  ) {
    super(message);
  }
  /** Nobody answered, or only somebody in between: the same request may well succeed later. */
  get isOfTheWay(): boolean {
    return this.status === 0 || this.status === 503 || (this.status >= 500 && this.kind === undefined);
  }
}

/** What is no Problem counts as no answer. */
export const asProblem = (why: unknown): Problem => (why instanceof Problem ? why : new Problem(0, String(why)));
