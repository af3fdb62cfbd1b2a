// A one-sentence summary at the top of a page.

import type { ComponentChildren } from "preact";
import "./status_banner.css";

export interface StatusBannerProps {
  readonly tone: "good" | "busy" | "bad";
  readonly text: string;
  readonly children?: ComponentChildren;
}

export function StatusBanner({ tone, text, children }: StatusBannerProps) {
  return (
    <div class={`status-banner ${tone}`}>
      <p role="status">
        <span aria-hidden="true">{tone === "good" ? "✓" : "!"}</span>
        {text}
      </p>
      {children}
    </div>
  );
}
