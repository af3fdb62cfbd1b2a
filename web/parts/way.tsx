// How far something has come, step by step: ordered, paid, on its way, delivered.

import "./way.css";
import { say } from "./texts";

export interface Step {
  readonly label: string;
  /** "off": it ended here, and goes no further. */
  readonly state: "done" | "now" | "next" | "off";
}

/** The steps up to the one that was reached last (-1: none yet). The next one is under way; of what has ended, nothing is. */
export function stepsTo(labels: readonly string[], reached: number): readonly Step[] {
  return labels.map((label, i) => ({ label, state: i <= reached ? "done" : i === reached + 1 ? "now" : "next" }));
}

/** The steps of what was canceled after the first one. */
export const stepsCanceled = (first: string, canceled: string): readonly Step[] => [
  { label: first, state: "done" },
  { label: canceled, state: "off" },
];

const signs = { done: "✓", now: "…", next: "", off: "×" } as const;
const words = { done: "stepDone", now: "stepNow", next: "stepNext", off: "stepOff" } as const;

export function Way({ steps }: { steps: readonly Step[] }) {
  return (
    <ol class="way">
      {steps.map(({ label, state }) => (
        <li key={label} class={state} aria-current={state === "now" ? "step" : undefined}>
          <span class="sign" aria-hidden="true">
            {signs[state]}
          </span>
          <span>
            {label}
            <span class="unseen"> {say(words[state])}</span>
          </span>
        </li>
      ))}
    </ol>
  );
}
