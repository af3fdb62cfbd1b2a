// A progress indicator with steps: ordered, paid, on its way, delivered.

import "./way.css";
import { say } from "./texts";

export interface Step {
  readonly label: string;
  /** "off" means that the workflow ended at this step, for example because it was canceled. */
  readonly state: "done" | "now" | "next" | "off";
}

/** The steps, completed up to index `reached` (-1: none). The next step, if any, is in progress. */
export function stepsTo(labels: readonly string[], reached: number): readonly Step[] {
  return labels.map((label, i) => ({ label, state: i <= reached ? "done" : i === reached + 1 ? "now" : "next" }));
}

/** The steps of a workflow that was canceled after its first step. */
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
