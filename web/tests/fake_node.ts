// A fake node that answers the pages' requests.

export interface Asked {
  readonly method: string;
  readonly path: string;
  readonly key: string | null;
  readonly ifMatch: string | null;
  readonly body: unknown;
}

/** undefined: no answer comes. */
export type Answer =
  | { readonly status: number; readonly body?: unknown; readonly version?: number; readonly retryAfterS?: number }
  | undefined;

/** Each request gets the next response, and the last one repeats. Returns the recorded requests. */
export function answering(...answers: readonly Answer[]): readonly Asked[] {
  const asked: Asked[] = [];
  globalThis.fetch = async (path, init = {}) => {
    const headers = new Headers(init.headers);
    const answer = answers[Math.min(asked.length, answers.length - 1)];
    asked.push({
      method: init.method ?? "GET",
      path: String(path),
      key: headers.get("Idempotency-Key"),
      ifMatch: headers.get("If-Match"),
      body: typeof init.body === "string" ? JSON.parse(init.body) : undefined,
    });
    if (!answer) throw new TypeError("Failed to fetch");
    const { status, body = {}, version, retryAfterS = 0 } = answer;
    const given = {
      "Retry-After": String(retryAfterS),
      ...(version !== undefined && { ETag: `W/"${version}-h12-gzip"` }),
    };
    return new Response(JSON.stringify(body), { status, headers: given });
  };
  return asked;
}

export const rejection = (status: number, kind: string, outcome = "not-done") => ({
  status,
  body: { type: `/problems/${kind}`, detail: kind, outcome },
});
