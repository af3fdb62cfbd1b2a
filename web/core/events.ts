// The events of the node, past and as they happen. Tabs of one browser share one connection: HTTP/1.1 has six for a whole site.
//
// The tab that holds the lock of a stream reads it, and tells the other tabs. When that tab goes, the next one gets the lock and reads on from
// the place that it last heard of, so nothing is missed. Where a browser has no locks (plain http from another machine), each tab reads for
// itself.

import { ask, Problem, sleep, withQuery } from "./node";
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

/** Some events that came together. Of a flood only the newest are read; `skipped` says how many were not. */
export interface Batch {
  readonly events: readonly NodeEvent[];
  readonly skipped: number;
}

export type StreamState = "connecting" | "open" | "lost" | "refused";

interface Listener {
  onBatch(batch: Batch): void;
  /** `lost`: it comes back by itself. A page that shows data reads them again at `open`. */
  onState?(state: StreamState): void;
}

const READ_AT_MOST = 100; // of the events that came in one turn
const TURN_MS = 200;

type Message =
  | { readonly batch: Batch; readonly place: string }
  | { readonly state: StreamState; readonly place: string }
  | { readonly joined: true };

/** Reads lines of a flood: all of them where they are few, else the newest. */
function readLines(lines: readonly string[]): Batch {
  const events = lines.slice(-READ_AT_MOST).map(line => JSON.parse(line) as NodeEvent);
  return { events, skipped: lines.length - events.length };
}

const NDJSON = { Accept: "application/x-ndjson" };

/** The complete lines of an answer, as many at a time as have come. */
async function* linesOf({ body }: Response): AsyncGenerator<string[]> {
  const reader = (body as ReadableStream<BufferSource>).pipeThrough(new TextDecoderStream()).getReader();
  let rest = "";
  for (let piece = await reader.read(); !piece.done; piece = await reader.read()) {
    const lines = (rest + piece.value).split("\n");
    rest = lines.pop() ?? "";
    yield lines.filter(line => line !== "");
  }
}

/** The events from a place on, oldest first: "/events?from=4711", "/orders/1/events". Reads no further than `most`. */
export async function readPastEvents(path: string, most: number, signal: AbortSignal): Promise<NodeEvent[]> {
  const enough = new AbortController();
  const answer = await ask(path, { headers: NDJSON, signal: AbortSignal.any([signal, enough.signal]) });
  const events: NodeEvent[] = [];
  for await (const lines of linesOf(answer)) {
    events.push(...lines.map(line => JSON.parse(line) as NodeEvent));
    if (events.length >= most) break;
  }
  enough.abort();
  return events.slice(0, most);
}

class Stream {
  private readonly listeners = new Set<Listener>();
  private readonly tabs: BroadcastChannel;
  private readonly end = new AbortController();
  private place = "end";
  private reads = false;
  private state: StreamState = "connecting";

  constructor(private readonly path: string) {
    const name = `crema ${prefix}${path}`;
    this.tabs = new BroadcastChannel(name);
    this.tabs.onmessage = ({ data }: MessageEvent<Message>) => this.hear(data);
    this.tabs.postMessage({ joined: true } satisfies Message);
    const signal = this.end.signal;
    const readAlways = () => this.readAlways(signal);
    if (navigator.locks) navigator.locks.request(name, { signal }, readAlways).catch(() => undefined);
    else void readAlways();
  }

  add(listener: Listener): void {
    this.listeners.add(listener);
    listener.onState?.(this.state);
  }

  /** True: nobody listens any more, and it has ended. */
  remove(listener: Listener): boolean {
    this.listeners.delete(listener);
    if (this.listeners.size > 0) return false;
    this.end.abort();
    this.tabs.close();
    return true;
  }

  private tell(message: Message): void {
    if (this.end.signal.aborted) return;
    this.tabs.postMessage(message);
    this.hear(message);
  }

  private tellState(state: StreamState): void {
    this.tell({ state, place: this.place });
  }

  private hear(message: Message): void {
    if ("joined" in message) {
      if (this.reads) this.tabs.postMessage({ state: this.state, place: this.place } satisfies Message);
      return;
    }
    this.place = message.place;
    if ("batch" in message) {
      for (const listener of this.listeners) listener.onBatch(message.batch);
    } else if (message.state !== this.state) {
      this.state = message.state;
      for (const listener of this.listeners) listener.onState?.(message.state);
    }
  }

  private async readAlways(signal: AbortSignal): Promise<void> {
    this.reads = true;
    for (let waitMs = 250; !signal.aborted; waitMs = Math.min(waitMs * 2, 4000)) {
      try {
        await this.readOnce(signal);
        waitMs = 250;
      } catch (why) {
        if (signal.aborted) return;
        const refused = why instanceof Problem && !why.isOfTheWay;
        if (refused && why.status === 410)
          this.place = "end"; // other data: what was seen is of no use
        else if (refused) return this.tellState("refused");
      }
      this.tellState("lost");
      await sleep(waitMs);
    }
  }

  // Until the connection ends.
  private async readOnce(signal: AbortSignal): Promise<void> {
    const path = withQuery(this.path, `follow=true&from=${this.place}`);
    const answer = await ask(path, { headers: NDJSON, signal, cache: "no-store" });
    const history = answer.headers.get("Crema-History");
    this.place = answer.headers.get("Crema-From") ?? this.place;
    this.tellState("open");
    const waiting: string[] = [];
    const tellWaiting = () => {
      const batch = readLines(waiting.splice(0));
      const last = batch.events.at(-1);
      if (last) this.tell({ batch, place: `${history}-${last.offset + 1}` });
    };
    // A turn ends at its time, not with each piece: pages are drawn a few times a second, however much happens.
    const turns = setInterval(tellWaiting, TURN_MS);
    try {
      for await (const lines of linesOf(answer)) waiting.push(...lines);
    } finally {
      clearInterval(turns);
      tellWaiting();
    }
  }
}

const streams = new Map<string, Stream>();

/** Listens to a stream from now on: "/events?context=drink", "/orders/1/events". Returns what ends it. */
export function follow(path: string, listener: Listener): () => void {
  const stream = streams.get(path) ?? new Stream(path);
  streams.set(path, stream);
  stream.add(listener);
  return () => {
    if (stream.remove(listener)) streams.delete(path);
  };
}
