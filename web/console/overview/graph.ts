// What the map shows: the contexts by microservice, and the arrows between them. Pure.

import { grouped } from "../../core/grouped";
import type { Bulkheads, Circuit, Condition, ContextState, Microservice } from "../answers";
import { aboutOf } from "./condition_types";

export const kinds = ["asks", "messages", "notifications", "calls", "events"] as const;
export type Kind = (typeof kinds)[number];

export interface Arrow {
  readonly from: string;
  readonly to: string;
  readonly kind: Kind;
  /** Undefined until it is known. */
  readonly perSecond: number | undefined;
  /** The rate is that of all contexts that ask the receiver. */
  readonly isShared: boolean;
  readonly isCircuitOpen: boolean;
  /** Its receiver is unavailable or stopped, or its circuit is open. */
  readonly isBlocked: boolean;
}

export interface Box {
  readonly name: string;
  readonly state: ContextState["state"];
  readonly isExternal: boolean;
  /** Durable messages, without timers. */
  readonly waiting: number;
  readonly deadLetters: number;
  readonly circuit: Circuit;
  /** Of the worst condition whose subject it is. */
  readonly severity: Condition["severity"] | undefined;
  readonly arrows: readonly Arrow[];
}

export interface Group {
  readonly name: string;
  /** Undefined for an external service, and if the system is not split. The group then has one box, and no frame. */
  readonly microservice: Microservice | undefined;
  readonly boxes: readonly Box[];
}

/** The bulkheads' counters at one time. */
export interface AskCounts extends Bulkheads {
  readonly atMs: number;
  /** A shard is missing. */
  readonly isPartial: boolean;
}

/** Asks per second, by participant. A counter that has lost or gained a shard gives no rate. */
export function askRates(before: AskCounts | undefined, now: AskCounts): Record<string, number> {
  if (before?.isPartial !== now.isPartial) return {};
  const rates = Object.entries(now.circuitBreakers).flatMap(([name, { total }]) => {
    const earlier = before.circuitBreakers[name]?.total ?? total;
    const count = total.passed + total.rejected - earlier.passed - earlier.rejected;
    return count < 0 ? [] : [[name, (1000 * count) / (now.atMs - before.atMs)]];
  });
  return Object.fromEntries(rates);
}

interface Reports {
  readonly conditions: readonly Condition[];
  readonly contexts: readonly ContextState[];
  readonly microservices: readonly Microservice[];
  readonly bulkheads: Bulkheads | undefined;
  readonly asks: Readonly<Record<string, number>>;
}

export function groupsOf({ conditions, contexts, microservices, bulkheads, asks }: Reports): readonly Group[] {
  const homeOf = (name: string) => microservices.find(one => one.contexts.includes(name));
  const states = new Map(contexts.map(({ name, state }) => [name, state]));
  const circuitOf = (name: string) => bulkheads?.circuitBreakers[name]?.state ?? "CLOSED";
  const asked = contexts.flatMap(({ links }) => links.filter(link => link.asks).map(link => link.name));

  const arrowsOf = (from: string, link: ContextState["links"][number]): Arrow[] => {
    const to = link.name;
    const isAbsent = states.get(to) === "unavailable" || states.get(to) === "stopped";
    const rates = { ...link, asks: asks[to] };
    return kinds
      .filter(kind => link[kind] !== undefined)
      .map(kind => {
        const isAsk = kind === "asks";
        const isShared = isAsk && asked.indexOf(to) !== asked.lastIndexOf(to);
        const isCircuitOpen = isAsk && circuitOf(to) === "OPEN";
        return {
          from,
          to,
          kind,
          perSecond: rates[kind],
          isShared,
          isCircuitOpen,
          isBlocked: isAbsent || isCircuitOpen,
        };
      });
  };
  const boxes = contexts.map(
    ({ name, state, kind, outbox, timers, deadLetters, links }): Box => ({
      name,
      state,
      isExternal: kind === "service",
      waiting: Math.max(0, outbox - timers),
      deadLetters,
      circuit: circuitOf(name),
      severity: conditions.find(one => one.subject === name && aboutOf(one) === "context")?.severity,
      arrows: links.filter(link => states.has(link.name)).flatMap(link => arrowsOf(name, link)),
    }),
  );
  return [...grouped(boxes, box => homeOf(box.name)?.name ?? box.name)].map(([name, boxes]) => ({
    name,
    microservice: homeOf(name),
    boxes,
  }));
}
