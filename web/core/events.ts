// The events of the node, past and live. Tabs of one browser share one connection: with HTTP/1.1, browsers allow six per site.
//
// The tab that holds a stream's Web Lock reads the stream and broadcasts the events to the other tabs. When that tab closes, the next tab
// takes the lock and resumes from the last position, so no event is missed. Where the browser offers no locks (plain HTTP from another
// machine), each tab has its own connection. A tab that gets neither events nor heartbeats steals the lock and reconnects: a proxy may have
// stalled the stream, or the browser may have frozen the reading tab.
//
// Streams are partial (ADR 153): a stream continues while a shard is unavailable. The events of that shard arrive later, after events
// with higher offsets.

import { addSource, CONFIRMED_FOR_MS, type Source, updateFreshness } from "./freshness";
import { ask, askFor, asProblem, missingShardsOf, Problem, sleep, withQuery } from "./node";
import { signIns } from "./session";
import { prefix } from "./site";

export interface NodeEvent {
  readonly eventType: string;
  readonly timestamp: string;
  readonly id: number;
  readonly offset: number;
  readonly traceId: string;
  readonly context: string;
  readonly [field: string]: unknown;
}

/** Events that arrived together. In a burst, only the newest are parsed; `skipped` counts the others. */
export interface Batch {
  readonly events: readonly NodeEvent[];
  readonly skipped: number;
}

/** `unavailable` means that the node responds, but all shards of the stream are unavailable. */
export type StreamState = "connecting" | "open" | "unavailable" | "lost" | "rejected";

interface Listener {
  onBatch(batch: Batch): void;
  /** A `rejected` stream reconnects only after a sign-in. Pages reload their data on `open`, and when the missing shards change. */
  onState?(state: StreamState, missingShards: readonly number[]): void;
}

const READ_AT_MOST = 100; // events per batch
const TURN_MS = 200;
const UNAVAILABLE_RETRY_MS = 1000;

type Message =
  | { readonly batch: Batch; readonly place: string }
  | { readonly state: StreamState; readonly missing: readonly number[]; readonly place: string }
  | { readonly heartbeat: true }
  | { readonly joined: true };

const isEvent = (line: string) => !line.startsWith('{"missingShards":');

function eventIn(line: string): NodeEvent {
  const { _next, ...event } = JSON.parse(line);
  return event;
}

/** Parses all lines, or only the newest if there are too many. */
export function readLines(lines: readonly string[]): Batch {
  const events = lines.slice(-READ_AT_MOST).map(eventIn);
  return { events, skipped: lines.length - events.length };
}

const NDJSON = { Accept: "application/x-ndjson" };

/** Yields a response's complete lines as they arrive. The array is empty for a heartbeat or a partial line. */
async function* linesOf({ body }: Response): AsyncGenerator<string[]> {
  const reader = (body as ReadableStream<BufferSource>).pipeThrough(new TextDecoderStream()).getReader();
  let rest = "";
  for (let piece = await reader.read(); !piece.done; piece = await reader.read()) {
    const lines = (rest + piece.value).split("\n");
    rest = lines.pop() ?? "";
    yield lines.filter(line => line !== "");
  }
}

/** Yields past events, oldest first. Leaving the loop ends the request. */
async function* pastEvents(path: string, signal: AbortSignal): AsyncGenerator<NodeEvent> {
  const enough = new AbortController();
  const answer = await askFor(signal, path, { headers: NDJSON, signal: AbortSignal.any([signal, enough.signal]) });
  try {
    for await (const lines of linesOf(answer)) yield* lines.filter(isEvent).map(eventIn);
  } finally {
    enough.abort();
  }
}

/** Reads at most `most` past events, oldest first. Example paths: "/events?from=4711", "/orders/1/events". */
export async function readPastEvents(path: string, most: number, signal: AbortSignal): Promise<NodeEvent[]> {
  const events: NodeEvent[] = [];
  for await (const event of pastEvents(path, signal)) if (events.push(event) >= most) break;
  return events;
}

/**
 * Reads the last `most` events before an offset, oldest first. The node reads only forwards, so this reads ever longer ranges of offsets,
 * each before the previous one.
 */
export async function readEventsBefore(
  path: string,
  offset: number,
  most: number,
  signal: AbortSignal,
): Promise<NodeEvent[]> {
  let found: NodeEvent[] = [];
  for (let end = offset, length = 4 * most; end > 1 && found.length < most; end -= length, length *= 4) {
    const inRange: NodeEvent[] = [];
    for await (const event of pastEvents(withQuery(path, `from=${Math.max(1, end - length)}`), signal)) {
      if (event.offset >= end) break;
      if (inRange.push(event) > most) inRange.shift();
    }
    found = [...inRange, ...found];
  }
  return found.slice(-most);
}

/** Whether the node has rejected the stream permanently, so that reconnecting would not help. */
const isRejection = (why: unknown) => why instanceof Problem && [400, 401, 403, 404].includes(why.status);

class Stream implements Source {
  private readonly listeners = new Set<Listener>();
  private readonly name: string;
  private readonly tabs: BroadcastChannel;
  private readonly end = new AbortController();
  private turn = new AbortController(); // aborts the wait for the lock, and the read
  private place = "end";
  private reads = false;
  private state: StreamState = "connecting";
  private missing: readonly number[] = [];
  private receivedAt = Date.now();
  private silences = 0; // consecutive connections abandoned without data or heartbeat

  constructor(private readonly path: string) {
    this.name = `crema ${prefix}${path}`;
    this.tabs = new BroadcastChannel(this.name);
    this.tabs.onmessage = ({ data }: MessageEvent<Message>) => this.receive(data);
    this.tabs.postMessage({ joined: true } satisfies Message);
    addSource(this, this.end.signal);
    this.read();
  }

  // If the stream is rejected, data is polled once per heartbeat instead (reading.ts).
  isCurrent(): boolean {
    return this.state !== "lost";
  }

  tick(): void {
    if (this.state === "rejected" || Date.now() - this.receivedAt < CONFIRMED_FOR_MS) return;
    ++this.silences;
    this.receive(this.stateMessage("lost"));
    this.read({ steal: true });
  }

  /** Reconnects with the current user's permissions. */
  reopen(): void {
    this.receive(this.stateMessage("connecting"));
    this.read({ steal: true });
  }

  add(listener: Listener): void {
    this.listeners.add(listener);
    listener.onState?.(this.state, this.missing);
  }

  /** Returns true if this was the last listener, and the stream has ended. */
  remove(listener: Listener): boolean {
    this.listeners.delete(listener);
    if (this.listeners.size > 0) return false;
    this.end.abort();
    this.turn.abort();
    this.tabs.close();
    return true;
  }

  private broadcast(message: Message): void {
    if (this.end.signal.aborted) return;
    this.tabs.postMessage(message);
    this.receive(message);
  }

  private stateMessage(state: StreamState, missing = this.missing): Message {
    return { state, missing, place: this.place };
  }

  private broadcastState(state: StreamState, missing = this.missing): void {
    this.broadcast(this.stateMessage(state, missing));
  }

  private receive(message: Message): void {
    if ("joined" in message) {
      if (this.reads) this.tabs.postMessage(this.stateMessage(this.state));
      return;
    }
    this.receivedAt = Date.now();
    if (!("state" in message)) this.silences = 0;
    if ("heartbeat" in message) return;
    this.place = message.place;
    if ("batch" in message) {
      for (const listener of this.listeners) listener.onBatch(message.batch);
    } else if (message.state !== this.state || String(message.missing) !== String(this.missing)) {
      this.state = message.state;
      this.missing = message.missing;
      for (const listener of this.listeners) listener.onState?.(message.state, message.missing);
      updateFreshness();
    }
  }

  /** Ends the current connection, and reads the stream again as soon as this tab holds the lock. */
  private read({ steal = false } = {}): void {
    this.turn.abort();
    this.turn = new AbortController();
    this.reads = false;
    const { signal } = this.turn;
    const readAlways = () => this.readAlways(signal);
    const locks = globalThis.navigator?.locks;
    if (!locks) return void readAlways();
    // If another tab steals the lock, this tab waits for the lock again.
    locks.request(this.name, steal ? { steal } : { signal }, readAlways).catch(why => {
      if (!signal.aborted && why.name === "AbortError") this.read();
    });
  }

  private async readAlways(signal: AbortSignal): Promise<void> {
    if (signal.aborted) return;
    this.reads = true;
    for (let waitMs = 250; !signal.aborted; waitMs = Math.min(waitMs * 2, 4000)) {
      const why = await this.readOnce(signal).catch((failure: unknown) => failure);
      if (signal.aborted) return;
      if (isRejection(why)) return this.broadcastState("rejected");
      if (why === undefined) waitMs = 250;
      if (why instanceof Problem && why.status === 410) this.place = "end"; // the data was replaced, so the position is invalid
      this.broadcastEnd(why);
      if (this.state === "unavailable") waitMs = Math.min(waitMs, UNAVAILABLE_RETRY_MS);
      await sleep(waitMs);
    }
  }

  // Broadcasts why the connection ended. If all shards of a stream are missing, the node first ends the stream and then rejects the next
  // connection. Both cases count as `unavailable`, not as `lost`.
  private broadcastEnd(why: unknown): void {
    const missing = why === undefined ? this.missing : asProblem(why).missingShards;
    this.broadcastState(missing.length > 0 ? "unavailable" : "lost", missing);
  }

  // Opens one connection, and reads it until it ends.
  private async readOnce(signal: AbortSignal): Promise<void> {
    const path = withQuery(this.path, `follow=true&from=${this.place}`);
    const answer = await ask(path, { headers: { ...NDJSON, Prefer: "partial" }, signal, cache: "no-store" });
    let missing = missingShardsOf(answer);
    // Without a position, events may have been missed. Tabs that consider the stream open must reload their data.
    if (this.place === "end" && this.silences < 2) this.broadcastState("connecting");
    this.place = answer.headers.get("Crema-From") ?? this.place;
    if (this.silences < 2) this.broadcastState("open", missing); // a proxy may forward the headers and buffer the body
    const waiting: string[] = [];
    let turn: ReturnType<typeof setTimeout> | undefined;
    const broadcastWaiting = () => {
      turn = undefined;
      const lines = waiting.splice(0);
      const last = lines.at(-1);
      const place: string = (last && JSON.parse(last)._next) ?? this.place; // the row of a view has no _next
      this.broadcast(last ? { batch: readLines(lines), place } : { heartbeat: true });
    };
    try {
      for await (const lines of linesOf(answer)) {
        this.receivedAt = Date.now();
        for (const line of lines) {
          if (isEvent(line)) waiting.push(line);
          else missing = JSON.parse(line).missingShards;
        }
        if (this.state !== "open" || String(missing) !== String(this.missing)) this.broadcastState("open", missing);
        // Events are batched, so that pages are drawn only a few times a second under any load. This is a timeout and not an interval,
        // because a hidden tab may run an interval only once a minute.
        turn ??= setTimeout(broadcastWaiting, TURN_MS);
      }
    } finally {
      clearTimeout(turn);
      if (!signal.aborted) broadcastWaiting();
    }
  }
}

const streams = new Map<string, Stream>();

signIns.subscribe(() => {
  for (const stream of streams.values()) stream.reopen();
});

/** Listens to a stream from now on: "/events?context=drink", "/orders/1/events". Returns a function that unsubscribes. */
export function follow(path: string, listener: Listener): () => void {
  const stream = streams.get(path) ?? new Stream(path);
  streams.set(path, stream);
  stream.add(listener);
  return () => {
    if (stream.remove(listener)) streams.delete(path);
  };
}
