// The four states of loaded data: loading, failed, empty and present.

import type { Signal } from "@preact/signals";
import type { ComponentChildren } from "preact";
import { useEffect } from "preact/hooks";
import type { Loaded } from "../core/live";
import { managementToken, type Problem } from "../core/node";
import { go } from "../core/router";
import { session } from "../core/session";
import { type Field, Form, type Values } from "./form";
import { isForCustomers, reasonOf } from "./notices";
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
  const reason = problem.message ? reasonOf(problem) : say("nobodyAnswers");
  return (
    <div class="failure" role="alert">
      <p>
        {words[problem.status] ??
          (isForCustomers.value ? say(problem.status === 403 ? "notYours" : "notShown") : reason)}
      </p>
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

/** Stands for a list without rows. If the node's answer was partial, the list may not be empty. */
export const NoRows = ({ of, children }: { of: Loaded<unknown>; children: ComponentChildren }) =>
  of.isPartial && children ? <Empty>{say("notShown")}</Empty> : children;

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
      {empty && Array.isArray(data) && data.length === 0 ? (
        <NoRows of={of.value}>
          <Empty>{empty}</Empty>
        </NoRows>
      ) : (
        children(data)
      )}
      {failure && problem.status !== 0 && problem.missingShards.length === 0 && <div class="beside">{failure}</div>}
    </>
  );
}
