// A one-sentence summary at the top of a page.

import type { ComponentChildren } from "preact";
import "./verdict.css";

export interface VerdictProps {
  readonly tone: "good" | "busy" | "bad";
  readonly text: string;
  readonly children?: ComponentChildren;
}

export function Verdict({ tone, text, children }: VerdictProps) {
  return (
    <div class={`verdict ${tone}`}>
      <p role="status">
        <span aria-hidden="true">{tone === "good" ? "✓" : "!"}</span>
        {text}
      </p>
      {children}
    </div>
  );
}
