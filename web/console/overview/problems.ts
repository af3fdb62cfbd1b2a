// Describes the node's current problems, worst first.

import { duration, number } from "../../core/format";
import type { Bulkheads, ContextState, CountedBooks, ExternalService, Health, StuckStep } from "../answers";
import { translated } from "../books/texts";
import { say } from "./texts";

export interface Wrong {
  readonly tone: "bad" | "busy";
  readonly text: string;
  /** The page on which to fix it. */
  readonly page: "books" | "cluster" | "contexts" | "services" | "settings" | "stuck" | "supervision";
}

/** The node's reports. Those that failed to load are absent. */
interface Looked {
  readonly health?: Health | undefined;
  readonly contexts?: readonly ContextState[] | undefined;
  readonly bulkheads?: Bulkheads | undefined;
  readonly books?: CountedBooks | undefined;
  readonly services?: readonly ExternalService[] | undefined;
}

type Components = Health["components"];

const bad = (text: string, page: Wrong["page"]): Wrong => ({ tone: "bad", text, page });
const busy = (text: string, page: Wrong["page"]): Wrong => ({ tone: "busy", text, page });

/** Names the step that has been stuck longest. */
function ofStuckSteps(all: readonly StuckStep[] = []): Wrong | undefined {
  const [first, ...others] = all.filter(({ abandoned }) => !abandoned).sort((a, b) => b.ageMs - a.ageMs);
  if (!first) return undefined;
  const more = others.length > 0 ? ` ${say("moreStuck", { count: number(others.length) })}` : "";
  return bad(say("stepStuck", { step: first.step, time: duration(first.ageMs) }) + more, "supervision");
}

/** Explains each DOWN component. There is no entry if its details are unavailable, or it is from a newer version. */
function meaningOf(components: Components): Readonly<Record<string, Wrong | undefined>> {
  const { storage, journal, outbox, threads } = components;
  return {
    storage: storage?.shortage && bad(say(storage.shortage === "disk" ? "diskFull" : "mapFull"), "settings"),
    journal:
      journal?.queue === undefined
        ? undefined
        : bad(say(journal.problems ? "commitBlocked" : "journalFailed"), "settings"),
    outbox: outbox?.full && bad(say("outboxFull", { contexts: outbox.full.join(", ") }), "stuck"),
    threads: ofStuckSteps(threads?.stuck),
    recovery: busy(say("recovering"), "stuck"),
  };
}

const ofBudget = ([name, address]: [string, string]) =>
  busy(say(name === "trustedProxies" ? "untrustedProxy" : "overBudget", { name, address }), "settings");

function ofComponents(components: Components): Wrong[] {
  const { storage, notifications, duties, clock, certificates, cluster, threads } = components;
  const meanings = meaningOf(components);
  const found = Object.entries(components)
    .filter(([name]) => name !== "builds") // each context names its own
    .filter(([name, { status }]) => status === "DOWN" && name !== "cluster" && name !== "microservices") // the cluster's problems name them
    .map(([name]) => meanings[name] ?? bad(say("down", { name }), "settings"));
  const damaged = storage?.damagedValues ?? 0;
  if (damaged > 0) found.push(bad(say("damaged", { count: number(damaged) }), "settings"));
  if (Object.keys(components).some(name => name.startsWith("losses"))) found.push(bad(say("openItems"), "stuck"));
  if (threads?.lost)
    found.push(busy(say("threadsLost", { count: threads.lost, most: threads.lostMax ?? "?" }), "supervision"));
  if (storage?.slowsCommits) found.push(busy(say("slowDisk"), "settings"));
  const receivers = notifications?.failingReceivers ?? 0;
  if (receivers > 0) found.push(busy(say("receiversFail", { count: number(receivers) }), "stuck"));
  if (clock?.machineOffsetMs || clock?.recordsAheadMs) found.push(busy(say("wrongClock"), "settings"));
  found.push(...Object.entries(components.budgets?.details ?? {}).map(ofBudget));
  const expiring = cluster ? [] : (certificates?.problems ?? []); // a cluster lists those of all its nodes
  return [...found, ...[...expiring, ...(duties?.problems ?? [])].map(text => busy(text, "settings"))];
}

function ofCluster(cluster: Components["cluster"]): Wrong[] {
  const { problems = [], status } = cluster ?? {};
  if (status === "DOWN" && problems.length === 0) return [bad(say("down", { name: "cluster" }), "cluster")];
  return problems.map((text, i) => (status === "DOWN" && i === 0 ? bad(text, "cluster") : busy(text, "cluster")));
}

function ofBuild({ name, state, done, total }: NonNullable<ContextState["builds"]>[number]): Wrong {
  const facts = { name, percent: number(total === 0 ? 0 : Math.min(100, Math.floor((100 * done) / total))) };
  return state === "failed" ? bad(say("buildFailed", facts), "contexts") : busy(say("beingBuilt", facts), "contexts");
}

function ofContexts(contexts: readonly ContextState[]): Wrong[] {
  const stopped = contexts.filter(context => context.state === "stopped");
  const dead = contexts.filter(context => context.deadLetters > 0);
  return [
    ...stopped.map(({ name }) => bad(say("contextStopped", { name }), "contexts")),
    ...dead.map(({ name, deadLetters }) => bad(say("notHandled", { name, count: number(deadLetters) }), "stuck")),
    ...contexts.flatMap(({ builds = [] }) => builds.map(ofBuild)),
  ];
}

function ofBulkheads({ circuitBreakers }: Bulkheads): Wrong[] {
  return Object.entries(circuitBreakers).flatMap(([name, { state, unreachable }]) => {
    if (state === "CLOSED") return [];
    return state === "OPEN"
      ? bad(say(unreachable ? "circuitUnreachable" : "circuitOpen", { name }), "contexts")
      : busy(say("circuitTries", { name }), "contexts");
  });
}

function ofBooks({ books }: CountedBooks): Wrong[] {
  const broken = books.filter(book => book.status === "broken");
  return broken.map(({ says }) => bad(say("bookBroken", { says: translated(says) }), "books"));
}

const LONG_WAIT_MS = 60_000;

function ofService({
  name,
  state,
  missingSetting,
  unauthorized,
  refusal,
  waiting,
  oldestAgeMs = 0,
}: ExternalService): Wrong[] {
  const why = missingSetting ?? unauthorized;
  const found = why ? [bad(say("callsHeld", { name, why }), "services")] : [];
  if (refusal) found.push(bad(say("callsRefused", { name, why: refusal }), "services"));
  if (state === "paused") found.push(bad(say("callsPaused", { name }), "services"));
  if (found.length === 0 && oldestAgeMs >= LONG_WAIT_MS)
    found.push(busy(say("callsWait", { name, count: number(waiting) }), "services"));
  return found;
}

export function problemsOf({ health, contexts, bulkheads, books, services = [] }: Looked): readonly Wrong[] {
  const found = [
    ...(health ? [...ofCluster(health.components.cluster), ...ofComponents(health.components)] : []),
    ...(books ? ofBooks(books) : []),
    ...services.flatMap(ofService),
    ...(contexts ? ofContexts(contexts) : []),
    ...(bulkheads ? ofBulkheads(bulkheads) : []),
  ];
  return [...found.filter(({ tone }) => tone === "bad"), ...found.filter(({ tone }) => tone === "busy")];
}
