// Runs a drill: injects faults, places orders, observes the node, and always cleans up.

import { signal } from "@preact/signals";
import type { Collection, Declaration } from "../../core/declaration";
import { ask, asProblem, changeHeaders, Problem, read, request, sleep } from "../../core/node";
import { create, type Numbered, numbered, rowsOf } from "../../core/rows";
import { prefix } from "../../core/site";
import type { Bulkheads, Circuit, ContextState, CountedBooks, Fault, Spans } from "../answers";
import definitions from "./definitions.json";

interface Undo {
  readonly method: "POST" | "PATCH" | "DELETE";
  readonly path: string;
  readonly body?: unknown;
}

const KEY = `crema.drill ${prefix}`;
const AT_ONCE = 4; // a browser has six connections
const AGAIN_MS = 1000;

/** Faults and stopped contexts affect the whole node, so they are undone first and cannot wait for another visit. */
const isOfTheNode = ({ path }: Undo) => path.startsWith("/actuator/");

/**
 * The undo log of a drill. It is kept in browser storage, so cleanup survives a closed page or a node outage: the next page completes it.
 */
export class PutBack {
  private open: readonly Undo[] = JSON.parse(localStorage.getItem(KEY) ?? "[]");
  private readonly taken = new Set<Undo>();

  add(undo: Undo): void {
    this.keep([undo, ...this.open]); // undone in reverse order
  }

  get isEmpty(): boolean {
    return this.open.length === 0;
  }

  /** Undoes all changes. */
  async all(): Promise<void> {
    for (const undo of this.open.filter(isOfTheNode)) await this.one(undo);
    const work = async () => {
      for (let next = this.take(); next; next = this.take()) await this.one(next);
    };
    await Promise.all(Array.from({ length: AT_ONCE }, work));
  }

  /** Undoes the changes with this path prefix, before the drill ends. */
  async now(beginning: string): Promise<void> {
    for (const undo of this.open.filter(({ path }) => path.startsWith(beginning))) await this.one(undo);
  }

  /** On page unload, only fire-and-forget requests are possible. */
  leave(): void {
    for (const { method, path, body } of this.open.filter(isOfTheNode)) {
      const headers = { "Content-Type": "application/json", "Crema-Page": "1" };
      ask(path, { method, headers, body: JSON.stringify(body ?? {}), keepalive: true }).catch(() => undefined);
    }
  }

  private take(): Undo | undefined {
    const next = this.open.find(undo => !this.taken.has(undo));
    if (next) this.taken.add(next);
    return next;
  }

  // A rejection means that the change is already undone, or cannot be, like an order that was delivered.
  private async one(undo: Undo): Promise<void> {
    try {
      await request(undo.method, undo.path, { body: undo.body ?? {} });
    } catch (why) {
      if (why instanceof Problem && why.isOfTheWay) {
        await sleep(AGAIN_MS);
        return this.one(undo);
      }
    }
    this.keep(this.open.filter(other => other !== undo));
  }

  private keep(open: readonly Undo[]): void {
    this.open = open;
    if (open.length > 0) localStorage.setItem(KEY, JSON.stringify(open));
    else localStorage.removeItem(KEY);
  }
}

/** Describes a system for drills: the request that starts its workflow, and the contexts involved. */
export interface Subject {
  /** The collection whose rows customers make. */
  readonly orders: string;
  /** The context that is asked synchronously, before the response. */
  readonly partner?: string;
  /** The context that receives a durable message afterwards. */
  readonly later: string;
  /** The collection of the products that can be ordered. */
  readonly menu?: string;
  /** Rows that must exist first, and the fields that refer to them. */
  readonly needs?: readonly { collection: string; as: string; body?: Readonly<Record<string, unknown>> }[];
}

/** A cafeteria with a menu accepts only its products. */
async function fromMenu(collection: string): Promise<object> {
  type Product = Numbered & { productName: string; price: number; soldOut: boolean };
  const menu = rowsOf<Product>(await read(`/${collection}?size=1000`));
  const product = menu.find(({ soldOut }) => !soldOut);
  return product ? { productName: product.productName, qty: 2, amt: 2 * product.price } : {};
}

/** Shared with `crema drill`. app/drill/definition.hpp describes the fields that only the command uses. */
export const subjects: Readonly<Record<string, Subject>> = definitions;

/** How to undo a row: by deleting or canceling it. */
function cancelOf({ canRemove, commands }: Collection) {
  if (canRemove) return { method: "DELETE" as const };
  const cancel = commands.find(({ status, fields }) => status && /cancel/i.test(status) && fields.length === 0);
  return cancel && { method: "PATCH" as const, body: { status: cancel.status } };
}

/** Observations of the node during a drill. */
export interface Facts {
  /** Orders by how they were answered. */
  readonly sent: number;
  readonly accepted: number;
  /** At once: 503. */
  readonly refused: number;
  /** After a while: 500, 504. */
  readonly failed: number;
  /** The node's typical time to reject an order. */
  readonly refusalMs?: number | undefined;
  /** Orders that got no answer and were sent again, under the same key. */
  readonly repeated: number;
  readonly circuit?: Circuit | undefined;
  readonly wasOpen: boolean;
  /** Messages queued for the `later` context. */
  readonly waiting: number;
  readonly mostWaiting: number;
  readonly struck: number;
  readonly isAlive?: boolean | undefined;
  readonly wasAway: boolean;
  readonly books?: CountedBooks["status"] | undefined;
  /** Everything is as before the drill. */
  readonly isHealed: boolean;
}

export const nothingYet: Facts = {
  sent: 0,
  accepted: 0,
  refused: 0,
  failed: 0,
  repeated: 0,
  wasOpen: false,
  waiting: 0,
  mostWaiting: 0,
  struck: 0,
  wasAway: false,
  isHealed: false,
};

const orNothing = <T>(path: string) => read<T>(path).catch(() => undefined);

const isUp = () =>
  read("/actuator/health/liveness").then(
    () => true,
    why => (why instanceof Problem && why.status === 503 ? false : undefined),
  );

/** Polls the node. The requests are sequential, to leave the connections free for orders. */
async function look(subject: Subject, before: () => Facts): Promise<Partial<Facts>> {
  const isAlive = await isUp();
  if (isAlive === undefined) return { isAlive, wasAway: true };
  const breakers = await orNothing<Bulkheads>("/actuator/circuitbreakers");
  const contexts = await orNothing<readonly ContextState[]>("/actuator/contexts");
  const faults = await orNothing<readonly Fault[]>("/actuator/faults");
  const books = await orNothing<CountedBooks>("/actuator/books");
  const circuit = breakers?.circuitBreakers[subject.partner ?? ""]?.state;
  const waiting = contexts?.find(({ name }) => name === subject.later)?.outbox ?? 0;
  const struck = faults?.reduce((sum, fault) => sum + fault.fired, 0) ?? 0;
  return {
    isAlive,
    circuit,
    wasOpen: before().wasOpen || circuit === "OPEN",
    waiting,
    mostWaiting: Math.max(before().mostWaiting, waiting),
    struck: Math.max(before().struck, struck),
    books: books?.status,
  };
}

/** Measured by the node: in the browser, an order also waits for one of six connections. */
async function timeOfRefusal(): Promise<number | undefined> {
  const found = await orNothing<Spans>("/actuator/traces");
  const took = (found?.spans ?? [])
    .filter(({ kind, note }) => kind === "request" && note === "status=503")
    .map(({ durationUs }) => durationUs / 1000)
    .sort((a, b) => a - b);
  return took[Math.floor(took.length / 2)];
}

const LOOK_EVERY_MS = 700;
const LONGEST_MS = 90_000; // faults expire even if the page is gone
const ORDERS_MOST = 400;

const newKey = () => crypto.getRandomValues(new Uint32Array(4)).join("-");

interface Load {
  readonly customers: number;
  readonly most?: number;
  readonly untilMs: number;
  /** Stops the load once it returns true. */
  readonly until?: (facts: Facts) => boolean;
  /** Also retries temporary rejections, under the same key. */
  readonly insists?: boolean;
}

export class Lab {
  readonly facts = signal<Facts>(nothingYet);
  private readonly back = new PutBack();
  private body: Readonly<Record<string, unknown>> = {};

  constructor(
    readonly subject: Subject,
    private readonly declaration: Declaration,
    private readonly end: AbortSignal,
  ) {}

  /** Runs a drill while observing the node, then cleans up. Rethrows the drill's error. */
  async run(drill: (lab: Lab) => Promise<void>): Promise<void> {
    const leave = () => this.back.leave();
    addEventListener("pagehide", leave);
    const looking = { on: true };
    const eyes = this.keepLooking(looking);
    try {
      await this.prepare();
      await drill(this);
    } finally {
      await this.back.all();
      removeEventListener("pagehide", leave);
      this.see({ isHealed: true });
      if (!this.end.aborted) await this.until(({ books }) => books !== undefined && books !== "pending", 15_000);
      looking.on = false;
      await eyes;
    }
  }

  /** In every shard: orders go to any of them. */
  async fault(fields: Readonly<Record<string, unknown>>): Promise<void> {
    const body = { durationMs: LONGEST_MS, note: "drill", ...fields };
    const { id } = await request<{ id: number }>("POST", "/actuator/faults", { body });
    this.back.add({ method: "DELETE", path: `/actuator/faults/${id}` });
  }

  async stop(context: string): Promise<void> {
    this.back.add({ method: "POST", path: `/actuator/contexts/${context}/start` });
    await request("POST", `/actuator/contexts/${context}/stop`, { body: {} });
  }

  start(context: string): Promise<void> {
    return this.back.now(`/actuator/contexts/${context}/start`);
  }

  /** Ends the faults before the drill is over. */
  heal(): Promise<void> {
    return this.back.now("/actuator/faults");
  }

  /** Returns false on timeout. */
  async until(condition: (facts: Facts) => boolean, ms: number): Promise<boolean> {
    const deadline = Date.now() + ms;
    while (!condition(this.facts.value)) {
      if (Date.now() > deadline || this.end.aborted) return false;
      await sleep(100);
    }
    return true;
  }

  async timeRefusals(): Promise<void> {
    this.see({ refusalMs: await timeOfRefusal() });
  }

  private see(facts: Partial<Facts>): void {
    this.facts.value = { ...this.facts.value, ...facts };
  }

  private async keepLooking(looking: { on: boolean }): Promise<void> {
    while (looking.on) {
      this.see(await look(this.subject, () => this.facts.value));
      await sleep(LOOK_EVERY_MS);
    }
  }

  private collection(name: string): Collection | undefined {
    return this.declaration.collections.find(collection => collection.name === name);
  }

  /** A valid example body from the declaration. */
  private exampleOf(name: string): Readonly<Record<string, unknown>> {
    return this.collection(name)?.commands.find(({ method }) => method === "POST")?.example ?? {};
  }

  private async make(name: string, more: Readonly<Record<string, unknown>>): Promise<number> {
    return this.made(name, await create(`/${name}`, { ...this.exampleOf(name), ...more }));
  }

  private made(name: string, row: object): number {
    const { id } = numbered(row);
    const collection = this.collection(name);
    const cancel = collection && cancelOf(collection);
    if (cancel) this.back.add({ ...cancel, path: `/${name}/${id}` });
    return id;
  }

  private async prepare(): Promise<void> {
    const { orders, menu, needs = [] } = this.subject;
    const named: Record<string, number> = {};
    for (const { collection, as, body = {} } of needs) named[as] = await this.make(collection, body);
    this.body = { ...this.exampleOf(orders), ...named, ...(menu ? await fromMenu(menu) : {}) };
  }

  /** Generates load. Each customer sends orders sequentially. */
  async load({ customers, most = ORDERS_MOST, untilMs, until = () => false, insists = false }: Load): Promise<void> {
    const deadline = Date.now() + untilMs;
    let left = most;
    const isOver = () => left <= 0 || Date.now() > deadline || this.end.aborted || until(this.facts.value);
    const customer = async () => {
      while (!isOver()) {
        left--;
        await this.order(insists);
      }
    };
    await Promise.all(Array.from({ length: customers }, customer));
  }

  private async order(insists: boolean): Promise<void> {
    this.see({ sent: this.facts.value.sent + 1 });
    const key = newKey();
    let isUnknown = false; // such an order is neither refused nor failed, and has to be undone if it was accepted
    for (;;) {
      const answer = await this.post(key);
      const { accepted, refused, failed, repeated } = this.facts.value;
      if (answer === undefined) return this.see({ accepted: accepted + 1 });
      isUnknown ||= answer.outcome === "unknown";
      if ((insists || isUnknown) && answer.isOfTheWay) {
        if (this.end.aborted) return;
        this.see({ repeated: repeated + 1, wasAway: this.facts.value.wasAway || answer.status === 0 });
        await sleep(300);
        continue;
      }
      if (answer.status !== 503) return this.see({ failed: failed + 1 });
      this.see({ refused: refused + 1 });
      return sleep(100); // pause briefly after a rejection
    }
  }

  /** Undefined: it was accepted. */
  private async post(key: string): Promise<Problem | undefined> {
    const name = this.subject.orders;
    const headers = { ...changeHeaders, "Idempotency-Key": key };
    try {
      const answer = await ask(`/${name}`, { method: "POST", headers, body: JSON.stringify(this.body) });
      this.made(name, await answer.json());
      return undefined;
    } catch (why) {
      return asProblem(why);
    }
  }
}
