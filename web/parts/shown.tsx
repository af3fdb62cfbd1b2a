// The four states of loaded data: loading, failed, empty and present.

import type { Signal } from "@preact/signals";
import type { ComponentChildren } from "preact";
import { useEffect } from "preact/hooks";
import type { Loaded } from "../core/live";
import { managementToken, type Problem } from "../core/node";
import { go } from "../core/router";
import { session } from "../core/session";
import { type Field, Form, type Values } from "./form";
import { reasonOf } from "./notices";
import { say } from "./texts";

/** A node without sign-in may still require the management token. */
function AskManagementToken() {
  const field: Field = { name: "token", label: say("managementToken"), kind: "text", required: true };
  const give = async ({ token }: Values) => {
    managementToken.value = String(token).trim();
  };
  return (
    <section class="card">
      <p>{say("managementAsked")}</p>
      <Form fields={[{ ...field, hint: say("managementHint") }]} send={say("open")} onSend={give} />
    </section>
  );
}

/** Shows why a read failed, and offers a retry. */
export function Failure({ problem, onRetry }: { problem: Problem; onRetry?: (() => void) | undefined }) {
  if (problem.status === 401 && session.value?.asks === false) return <AskManagementToken />;
  const words: Record<number, string> = { 0: say("nobodyAnswers"), 401: say("notYours"), 404: say("notFound") };
  return (
    <div class="failure" role="alert">
      <p>{words[problem.status] ?? (problem.message ? reasonOf(problem) : say("nobodyAnswers"))}</p>
      {onRetry && (
        <button type="button" onClick={onRetry}>
          {say("tryAgain")}
        </button>
      )}
    </div>
  );
}

export function Empty({ children }: { children?: ComponentChildren }) {
  return <p class="empty">{children ?? say("nothing")}</p>;
}

export function Loading() {
  return (
    <p class="loading" aria-busy="true">
      {say("loading")}
    </p>
  );
}

/** Shows another page in place of this one. */
export function Redirect({ to }: { to: string }) {
  useEffect(() => go(to, { replace: true }), [to]);
  return <Loading />;
}

interface Props<T> {
  readonly of: Signal<Loaded<T>>;
  readonly children: (data: T) => ComponentChildren;
  readonly onRetry?: () => void;
  /** Shown instead of a list without rows. */
  readonly empty?: ComponentChildren;
  /** Shown instead of everything where the node answers 404. */
  readonly missing?: ComponentChildren;
}

/**
 * Renders the data, or its loading or error state. While the node or a shard is unreachable, old data stays in place, since the user may be about to
 * click on it. The frame reports the outage once for the whole page.
 */
export function Shown<T>({ of, children, onRetry, empty, missing }: Props<T>) {
  const { data, problem, loading } = of.value;
  if (loading) return <Loading />;
  if (missing && problem?.status === 404) return <>{missing}</>;
  const failure = problem && <Failure problem={problem} onRetry={onRetry} />;
  if (data === undefined) return failure ?? null;
  return (
    <>
      {empty && Array.isArray(data) && data.length === 0 ? <Empty>{empty}</Empty> : children(data)}
      {failure && problem.status !== 0 && problem.missingShards.length === 0 && <div class="beside">{failure}</div>}
    </>
  );
}
