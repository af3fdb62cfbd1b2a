// The fault kinds and their parameters, as in docs/reference/faults.md. The node validates them again.

import type { Field } from "../../parts/form";
import { say } from "./texts";

type Place =
  | "handler"
  | "link"
  | "requests"
  | "responses"
  | "actor"
  | "projector"
  | "journal"
  | "node"
  | "nodes"
  | "member"
  | "shard";

interface Kind {
  readonly name: string;
  readonly on: readonly Place[];
  readonly delay?: "range" | "fixed";
  readonly by?: true;
  /** The fault always fires, so rate and count do not apply. */
  readonly always?: true;
  /** It fires once, so it has no duration either. */
  readonly once?: true;
}

/** Grouped by target kind. A fault kind may appear in several groups. */
export const groups = ["handler", "link", "service", "actor", "journal", "node", "nodes", "member"] as const;
export type Group = (typeof groups)[number];

export const kinds: Readonly<Record<Group, readonly Kind[]>> = {
  handler: [
    { name: "slow", on: ["handler"], delay: "range" },
    { name: "throw", on: ["handler"] },
    { name: "crash", on: ["handler"] },
    { name: "block", on: ["handler"], delay: "range" },
    { name: "hang", on: ["handler"] },
    { name: "loop", on: ["handler"] },
    { name: "segfault", on: ["handler"] },
    { name: "full", on: ["handler"] },
  ],
  link: [
    { name: "drop", on: ["link"] },
    { name: "delay", on: ["link"], delay: "range" },
    { name: "repeat", on: ["link"] },
    { name: "reorder", on: ["link"], delay: "range" },
  ],
  service: [
    { name: "drop", on: ["responses", "requests"] },
    { name: "delay", on: ["responses", "requests"], delay: "range" },
    { name: "repeat", on: ["requests"] },
  ],
  actor: [
    { name: "crash", on: ["actor"] },
    { name: "stall", on: ["projector"], always: true },
  ],
  journal: [
    { name: "slow", on: ["journal"], delay: "range" },
    { name: "full", on: ["journal"] },
    { name: "fail", on: ["journal"] },
    { name: "torn", on: ["journal"] },
  ],
  node: [
    { name: "zombie", on: ["node"], always: true },
    { name: "jump", on: ["node"], by: true, always: true },
    { name: "kill", on: ["node"], always: true },
  ],
  nodes: [
    { name: "cut", on: ["nodes"], always: true },
    { name: "drop", on: ["nodes"] },
    { name: "delay", on: ["nodes"], delay: "range" },
    { name: "step-down", on: ["shard"], once: true },
  ],
  member: [
    { name: "pause", on: ["member"], always: true },
    { name: "slow-disk", on: ["member"], delay: "fixed", always: true },
    { name: "hung-disk", on: ["member"], always: true },
    { name: "wrong-clock", on: ["member"], by: true, always: true },
    { name: "damage", on: ["member"], once: true },
    { name: "expired-certificate", on: ["member"], always: true },
    { name: "duplicate", on: ["member"], always: true },
  ],
};

/** These faults end the process, which must then be restarted. */
export const endsTheNode = (group: Group, kind: string) =>
  (group === "journal" && kind !== "slow") || (group === "node" && kind === "kill") || kind === "segfault";

export const needsCluster = (group: Group) => group === "nodes" || group === "member";

export interface Parts {
  readonly contexts: readonly string[];
  /** External ones, which are not among `contexts`. */
  readonly services: readonly string[];
  /** "payment/partition-3", "customercenter/projector", "timers". */
  readonly actors: readonly string[];
  readonly nodes: readonly string[];
  /** Empty with a single shard. */
  readonly shards: readonly number[];
}

const pairs = (names: readonly string[]) =>
  names.flatMap(from => names.filter(to => to !== from).map(to => `${from}->${to}`));

/** The possible targets of this kind in this system. */
export function targetsOf({ on }: Kind, { contexts, services, actors, nodes }: Parts): readonly string[] {
  const of: Readonly<Record<Place, readonly string[]>> = {
    handler: contexts,
    link: pairs(contexts),
    requests: services.map(name => `${name}/requests`),
    responses: services.map(name => `${name}/responses`),
    actor: actors,
    projector: actors.filter(name => name.endsWith("/projector")),
    journal: ["journal"],
    node: ["node"],
    nodes: pairs(nodes),
    member: nodes.map(name => `node/${name}`),
    shard: ["shard"],
  };
  return on.flatMap(place => of[place]);
}

const LASTS_MS = 30_000;
const DAY_MS = 24 * 3600 * 1000;

/** The fields that apply to this kind. */
export function fieldsOf(group: Group, kind: Kind, parts: Parts): Field[] {
  const targets = targetsOf(kind, parts);
  const hint = group === "handler" ? say("targetHint", { example: `${parts.contexts[0]}/17` }) : undefined;
  const fields: Field[] = [
    {
      name: "target",
      label: say("target"),
      kind: "text",
      required: true,
      suggestions: targets,
      value: targets[0],
      hint,
    },
  ];
  const choices = parts.shards.map(shard => ({ value: String(shard), label: String(shard) }));
  if (choices.length > 0 && !kind.on.some(place => ["node", "nodes", "member"].includes(place)))
    fields.push({ name: "shard", label: say("shard"), kind: "choice", choices, hint: say("shardHint") });
  const addNumber = (name: string, label: Parameters<typeof say>[0], more: Partial<Field>) =>
    fields.push({ name, label: say(label), kind: "number", ...more });
  if (kind.delay === "fixed") addNumber("delayMaxMs", "delay", { min: 1, value: 350, required: true });
  if (kind.delay === "range") {
    addNumber("delayMinMs", "delayMin", { min: 0, value: 400, required: true });
    addNumber("delayMaxMs", "delayMax", { min: 1, value: 620, required: true });
  }
  if (kind.by) addNumber("byMs", "by", { value: 3_600_000, required: true, hint: say("byHint") });
  const isOnce = endsTheNode(group, kind.name) || kind.once;
  if (!isOnce && !kind.always) {
    addNumber("rate", "rate", { min: 0.001, max: 1, step: "any", hint: say("rateHint") });
    addNumber("count", "count", { min: 1, hint: say("countHint") });
  }
  const required = needsCluster(group);
  if (!isOnce)
    addNumber("durationMs", "lasts", {
      min: 1,
      max: DAY_MS,
      value: LASTS_MS,
      required,
      hint: required ? undefined : say("lastsHint"),
    });
  return [...fields, { name: "note", label: say("note"), kind: "text", maxLength: 200 }];
}
