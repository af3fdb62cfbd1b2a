// Why a request was refused, or that nobody answered it.

/** As the node says it (RFC 9457). Status 0: nobody answered. */
export class Problem extends Error {
  constructor(
    readonly status: number,
    message: string,
    readonly field?: string,
    readonly retryAfterMs?: number,
    /** "stopped", "overloaded": see docs/errors. */
    readonly kind?: string,
    /** All that was answered: health tells with a 503 what is DOWN. */
    readonly answer?: unknown,
  ) {
    super(message);
  }
  /** Nobody answered, or only somebody in between: the same request may well succeed later. */
  get isOfTheWay(): boolean {
    return this.status === 0 || this.status === 502 || this.status === 503;
  }
  /** Nobody knows whether the node has done what was asked for: no answer came from it, or it does not know itself. */
  get isOpen(): boolean {
    const isOfAProxy = this.kind === undefined && this.status >= 502 && this.status <= 504;
    return this.status === 0 || isOfAProxy || this.kind === "outcome-unknown";
  }
}

/** What is no Problem counts as no answer. */
export const asProblem = (why: unknown): Problem => (why instanceof Problem ? why : new Problem(0, String(why)));
