// Where a drill is carried out: it breaks things, makes orders, looks what happens, and puts everything back, whatever becomes of it.

import { signal } from "@preact/signals";
import type { Declaration } from "../../core/declaration";
import { ask, Problem, request } from "../../core/node";
import { numbered } from "../../parts/numbered";
import { type Facts, look, nothingYet, timeOfRefusal } from "./facts";
import { PutBack } from "./put_back";
import { cancelOf, collectionNamed, exampleOf, type Subject } from "./subjects";

const LOOK_EVERY_MS = 700;
const LONGEST_MS = 90_000; // a fault ends by then, also if nobody is left to heal it
const ORDERS_MOST = 400;

const pause = (ms: number) => new Promise<void>(resolve => setTimeout(resolve, ms));
const newKey = () => crypto.getRandomValues(new Uint32Array(4)).join("-");

export interface Load {
  readonly customers: number;
  readonly most?: number;
  readonly untilMs: number;
  /** Enough was seen. */
  readonly until?: (facts: Facts) => boolean;
  /** Orders without an answer are sent again, under the same key. */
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

  /** Runs a drill, with the eyes open, and puts everything back. Throws what went wrong in the drill itself. */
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

  // ---- breaking things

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
    return this.back.healFaults();
  }

  // ---- looking

  /** False: it did not come true in time. */
  async until(condition: (facts: Facts) => boolean, ms: number): Promise<boolean> {
    const deadline = Date.now() + ms;
    while (!condition(this.facts.value)) {
      if (Date.now() > deadline || this.end.aborted) return false;
      await pause(100);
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
      await pause(LOOK_EVERY_MS);
    }
  }

  // ---- ordering

  private async make(name: string, more: Readonly<Record<string, unknown>>): Promise<number> {
    const collection = collectionNamed(this.declaration, name);
    const row = await request<object>("POST", `/${name}`, { body: { ...exampleOf(collection), ...more } });
    return this.made(name, row);
  }

  private made(name: string, row: object): number {
    const { id } = numbered(row);
    const collection = collectionNamed(this.declaration, name);
    const cancel = collection && cancelOf(collection);
    if (cancel) this.back.add({ ...cancel, path: `/${name}/${id}` });
    return id;
  }

  private async prepare(): Promise<void> {
    const { orders, offered, needs = [] } = this.subject;
    const named: Record<string, number> = {};
    for (const { collection, as, body = {} } of needs) named[as] = await this.make(collection, body);
    this.body = { ...exampleOf(collectionNamed(this.declaration, orders)), ...named, ...(await offered?.()) };
  }

  /** Customers who order one after the other. */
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
    for (;;) {
      const answer = await this.post(key);
      const { accepted, refused, failed, repeated } = this.facts.value;
      if (answer === undefined) return this.see({ accepted: accepted + 1 });
      if (insists && answer.isOfTheWay && !this.end.aborted) {
        this.see({ repeated: repeated + 1, wasAway: this.facts.value.wasAway || answer.status === 0 });
        await pause(300);
        continue;
      }
      if (answer.status !== 503) return this.see({ failed: failed + 1 });
      this.see({ refused: refused + 1 });
      return pause(100); // who is refused thinks for a moment
    }
  }

  /** Undefined: it was accepted. */
  private async post(key: string): Promise<Problem | undefined> {
    const name = this.subject.orders;
    const headers = {
      Accept: "application/json",
      "Content-Type": "application/json",
      "Crema-Page": "1",
      "Idempotency-Key": key,
    };
    try {
      const answer = await ask(`/${name}`, { method: "POST", headers, body: JSON.stringify(this.body) });
      this.made(name, await answer.json());
      return undefined;
    } catch (why) {
      return why instanceof Problem ? why : new Problem(0, String(why));
    }
  }
}
