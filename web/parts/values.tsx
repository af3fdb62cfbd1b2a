// Components that display values: a status, a time, a payload, a command, and a list of named values.

import { signal } from "@preact/signals";
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { exactTime, parseTime, timeAgo } from "../core/format";
import { say } from "./texts";

export type Tone = "good" | "busy" | "bad" | "plain";

/** Shows a state as one word. The colour only supports the word, so no information depends on colour alone. */
export function Badge({ tone = "plain", children }: { tone?: Tone; children: string | number }) {
  return <span class={`badge ${tone}`}>{children}</span>;
}

/** The current time, updated every ten seconds while the tab is visible. */
export const now = signal(new Date());
const go = () => {
  if (!document.hidden) now.value = new Date();
};
if (typeof document !== "undefined") setInterval(go, 10_000);

/** A relative time, such as "3 minutes ago", with the exact time on hover. All instances share one clock. */
export function Time({ at }: { at: string }) {
  const moment = parseTime(at);
  if (Number.isNaN(moment.getTime())) return <>{at}</>;
  const isNewer = moment > now.value; // newer than the shared clock, which advances in steps
  return (
    <time dateTime={moment.toISOString()} title={exactTime(moment)}>
      {timeAgo(moment, isNewer ? moment : now.value)}
    </time>
  );
}

/** The payload of a message, event or row, in the API's format. */
export function Payload({ of }: { of: unknown }) {
  return <pre class="payload">{JSON.stringify(of, (key, value) => (key === "_links" ? undefined : value), 2)}</pre>;
}

/** A shell command with a copy button. */
export function Copied({ text }: { text: string }) {
  const [isCopied, setCopied] = useState(false);
  const copy = async () => {
    await navigator.clipboard.writeText(text);
    setCopied(true);
  };
  return (
    <span class="row">
      <code>{text}</code>
      {/* Browsers have no clipboard for pages that came without TLS from another machine. */}
      {navigator.clipboard && (
        <button type="button" class="quiet" onClick={copy}>
          {say(isCopied ? "copied" : "copy")}
        </button>
      )}
    </span>
  );
}

export type Fact = readonly [name: string, value: ComponentChildren];

/** A list of named values. Entries without a value are omitted. */
export function Facts({ of, class: kind }: { of: readonly Fact[]; class?: string }) {
  const known = of.filter(([, value]) => value);
  return (
    <dl class={kind}>
      {known.map(([name, value]) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd>{value}</dd>
        </div>
      ))}
    </dl>
  );
}
