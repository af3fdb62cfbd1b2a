// Converts a causal tree to table rows and a sequence diagram. Pure.

import { grouped } from "../../core/grouped";
import type { components } from "../../schema";

export type Tree = components["schemas"]["causalTree"];
export type Step = components["schemas"]["causalStep"];
export type Mark = components["schemas"]["mark"];

/** A step with its position in the conversation. */
export interface Placed {
  readonly step: Step;
  /** The path of child indexes, such as "0.2.1". It is stable as steps are added. */
  readonly place: string;
  readonly depth: number;
}

export const contextOf = (aggregate: string) => aggregate.replace(/\/[^/]*$/, "");
/** Empty for an external service. */
export const idOf = (aggregate: string) => aggregate.slice(contextOf(aggregate).length + 1);

/** The step and its descendants, each after its cause. */
export function withAllThatFollowed(step: Step, place: string, depth = 0): Placed[] {
  const following = step.steps.flatMap((next, i) => withAllThatFollowed(next, `${place}.${i}`, depth + 1));
  return [{ step, place, depth }, ...following];
}

export interface Period {
  readonly from: number;
  readonly to: number;
}

/** When the first of them began, and the last was done: ms since the tree's start. */
export function periodOf(steps: readonly Placed[]): Period {
  const moments = steps.flatMap(({ step }) =>
    [step.queuedMs, step.handledMs, step.committedMs].filter(moment => moment !== undefined),
  );
  return moments.length > 0 ? { from: Math.min(...moments), to: Math.max(...moments) } : { from: 0, to: 0 };
}

/** The message that the aggregate received: "make_drink"; empty for a recorded request. */
export const messageOf = ({ message = "" }: Step): string => message;

export interface Arrow {
  readonly kind: "ask" | "reply" | "message";
  /** Positions in `participants`. */
  readonly from: number;
  readonly to: number;
  readonly text: string;
  readonly of: Placed;
}
export interface Note {
  readonly kind: "note";
  readonly at: number;
  readonly text: string;
  readonly of: Placed;
}

interface Sequence {
  /** Contexts, in the order in which they took part. The first, with an empty name, is the client. */
  readonly participants: readonly string[];
  readonly lines: readonly (Arrow | Note)[];
}

export function sequenceOf(steps: readonly Placed[]): Sequence {
  const placed = new Map(steps.map(one => [one.step, one]));
  const participants = [""];
  const lines: (Arrow | Note)[] = [];
  const toTell: { from: number; told: Step }[] = [];
  const participant = ({ aggregate }: Step) => {
    const name = contextOf(aggregate);
    if (!participants.includes(name)) participants.push(name);
    return participants.indexOf(name);
  };
  const arrow = (kind: Arrow["kind"], from: number, to: number, step: Step, text = messageOf(step)) => {
    const of = placed.get(step);
    if (of) lines.push({ kind, from, to, text, of });
  };
  // Asks come first, since participants decide before their caller. Durable messages are sent once the transaction has committed.
  const whatHappened = (step: Step) => {
    const at = participant(step);
    for (const asked of step.steps.filter(next => next.cause === "ask")) {
      const callee = participant(asked);
      arrow("ask", at, callee, asked);
      whatHappened(asked);
      arrow("reply", callee, at, asked, "");
    }
    const of = placed.get(step);
    const text = (step.events ?? []).join(", ");
    if (of && text) lines.push({ kind: "note", at, text, of });
    for (const told of step.steps.filter(next => next.cause !== "ask")) toTell.push({ from: at, told });
  };
  const root = steps[0]?.step;
  if (root) {
    if (root.cause === "timer") arrow("message", participant(root), participant(root), root);
    else arrow("ask", 0, participant(root), root);
    whatHappened(root);
  }
  // The list grows meanwhile.
  for (const { from, told } of toTell) {
    arrow("message", from, participant(told), told, messageOf(told) || told.cause);
    whatHappened(told);
  }
  return { participants, lines };
}

export type Span = components["schemas"]["spans"]["spans"][number];

export interface PlacedSpan {
  readonly span: Span;
  readonly depth: number;
}

/** Orders the spans by start time, each after its parent. */
export function nestSpans(spans: readonly Span[]): PlacedSpan[] {
  const known = new Set(spans.map(span => span.spanId));
  const parentOf = ({ parentSpanId = "" }: Span) => (known.has(parentSpanId) ? parentSpanId : "");
  const inOrder = [...spans].sort((a, b) => a.startUs - b.startUs);
  const parts = grouped(inOrder, parentOf);
  const nested: PlacedSpan[] = [];
  const add = (parent: string, depth: number) => {
    const own = parts.get(parent) ?? [];
    parts.delete(parent); // two spans of one id: each is shown once
    for (const span of own) {
      nested.push({ span, depth });
      add(span.spanId, depth + 1);
    }
  };
  add("", 0);
  return nested;
}
