// The live event stream. Filters are stored in the URL, so that links can be shared.

import { useEffect, useMemo, useState } from "preact/hooks";
import { type Batch, type NodeEvent, readEventsBefore, readPastEvents, type StreamState } from "../../core/events";
import { day, number, parseTime } from "../../core/format";
import { useEvents, useLoaded, usePastEvents } from "../../core/live";
import { acceptPartial, askFor, read } from "../../core/node";
import { language } from "../../core/preferences";
import { href, place, setQuery } from "../../core/router";
import type { PageProps } from "../../pages";
import { useDeclaration } from "../../parts/declared";
import { namesOfShards } from "../../parts/notices";
import { Empty, Failure, Loading, Shown } from "../../parts/shown";
import { Head } from "../../parts/table";
import { Badge, Payload } from "../../parts/values";
import type { Info } from "../answers";
import { madeBy } from "../principal";
import { say as title } from "../texts";
import { ConsumerGroups } from "./groups";
import { say } from "./texts";
import "./events.css";

const KEPT = 150;
const SHOWN_OF_A_FLOOD = 30; // more rows are unreadable at several updates per second
const RATE_OVER_MS = 3000;

interface Window {
  /** Newest first. */
  readonly events: readonly NodeEvent[];
  /** How many came since it was paused. */
  readonly missed: number;
  readonly perSecond: number;
  /** Not every event was read. */
  readonly isSample: boolean;
}

interface Arrival {
  readonly at: number;
  readonly count: number;
  readonly skipped: number;
}

/** A bounded list of the newest events. It can be paused while the stream continues. */
export class EventWindow {
  private newest: readonly NodeEvent[] = [];
  private shown: readonly NodeEvent[] | undefined; // while it is paused
  private missed = 0;
  private arrivals: readonly Arrival[] = [];

  add({ events, skipped }: Batch, at: number): void {
    // A low offset does not make a duplicate: it may be of a shard that has returned.
    const known = new Set(this.newest.map(({ offset }) => offset));
    const fresh = events.filter(({ offset }) => !known.has(offset)).reverse();
    this.newest = [...fresh, ...this.newest].slice(0, KEPT);
    this.missed += fresh.length + skipped;
    this.arrivals = [...this.arrivals, { at, count: fresh.length + skipped, skipped }];
  }

  /** Adds events from before the subscription. */
  addPast(events: readonly NodeEvent[]): void {
    const oldest = this.newest.at(-1)?.offset ?? Number.POSITIVE_INFINITY;
    this.newest = [...this.newest, ...events.filter(event => event.offset < oldest).reverse()].slice(0, KEPT);
  }

  pause(): void {
    if (this.shown) return;
    this.shown = this.newest;
    this.missed = 0;
  }

  goOn(): void {
    this.shown = undefined;
  }

  get isPaused(): boolean {
    return this.shown !== undefined;
  }

  snapshot(now: number): Window {
    this.arrivals = this.arrivals.filter(({ at }) => now - at < RATE_OVER_MS);
    const count = this.arrivals.reduce((sum, arrival) => sum + arrival.count, 0);
    const isSample = this.arrivals.some(({ skipped }) => skipped > 0);
    return {
      events: this.shown ?? (isSample ? this.newest.slice(0, SHOWN_OF_A_FLOOD) : this.newest),
      missed: this.missed,
      perSecond: count / (RATE_OVER_MS / 1000),
      isSample,
    };
  }
}

/** An event's own fields, as one line. */
function factsOf(event: NodeEvent): string {
  const { eventType, timestamp, id, offset, traceId, context, ...facts } = event;
  return Object.entries(facts)
    .filter(([, value]) => value !== null && value !== "" && typeof value !== "object")
    .map(([name, value]) => `${name} ${value}`)
    .join(" · ");
}

function EventDetails({ event }: { event: NodeEvent }) {
  const name = `${event.context}/${event.id}`;
  return (
    <div class="event-details">
      <Payload of={event} />
      <p class="row">
        <a href={href(`console/trace/${event.traceId}`)}>{say("trace")}</a>
        <a href={href(`console/data/${name}`)}>{say("row", { name })}</a>
        <a href={href(`console/events/${event.offset}`)}>{say("link")}</a>
      </p>
    </div>
  );
}

/** Shows the event at an offset. */
function OneEvent({ offset }: { offset: string }) {
  const { data, problem, loading } = usePastEvents(`/events?from=${offset}`, 1);
  const event = data?.find(found => String(found.offset) === offset);
  return (
    <>
      <p>
        <a href={href("console/events")}>← {say("back")}</a>
      </p>
      {loading && <Loading />}
      {problem && <Failure problem={problem} />}
      {data && !event && <Empty>{say("noEvent", { place: offset })}</Empty>}
      {event && (
        <article class="card">
          <h2>{event.eventType}</h2>
          <EventDetails event={event} />
        </article>
      )}
    </>
  );
}

const PAST = 100;
const PAST_FILTERED = 3000; // offsets to scan for past events when a filter is set

// Hours, minutes and seconds, after the date unless that is today. Many events have the same.
let lastClock = { of: "", text: "" };
function clock(timestamp: string): string {
  if (lastClock.of !== timestamp) {
    const at = parseTime(timestamp);
    const time = at.toLocaleTimeString(language.value, { hourCycle: "h23" });
    lastClock = { of: timestamp, text: day(at) === day(new Date()) ? time : `${day(at)} ${time}` };
  }
  return lastClock.text;
}

/** An offset that is higher than that of every event so far. */
async function endOfEvents(signal: AbortSignal): Promise<number> {
  const end = new AbortController();
  const answer = await askFor(signal, "/events?from=end", { signal: AbortSignal.any([signal, end.signal]) });
  end.abort();
  return Number(answer.headers.get("Crema-From")?.match(/^(?:[0-9a-f]{16}-)?(\d+)/)?.[1]);
}

/** Loads recent events. A user who may not read the node's position starts with an empty list. */
async function lately(filters: string, signal: AbortSignal): Promise<readonly NodeEvent[]> {
  const { upTo } = await read<{ upTo: number }>("/actuator/invariants", signal);
  const places = filters ? PAST_FILTERED : PAST;
  const from = Math.max(1, upTo - places);
  const events = await readPastEvents(`/events?${filters}&from=${from}`.replace("?&", "?"), places * 2, signal);
  return events.slice(-PAST);
}

function EventRow({ event, isOpen, onOpen }: { event: NodeEvent; isOpen: boolean; onOpen: (offset: number) => void }) {
  const name = `${event.context}/${event.id}`;
  return (
    <>
      <tr class={isOpen ? "open" : ""}>
        <td>{clock(event.timestamp)}</td>
        <td>
          <button type="button" class="quiet" aria-expanded={isOpen} onClick={() => onOpen(event.offset)}>
            {event.eventType}
          </button>
        </td>
        <td>
          <a href={href(`console/trace/${name}`)}>{name}</a>
        </td>
        <td class="facts-line">{[madeBy(event.principal), factsOf(event)].filter(Boolean).join(" · ")}</td>
      </tr>
      {isOpen && (
        <tr class="open">
          <td colSpan={4}>
            <EventDetails event={event} />
          </td>
        </tr>
      )}
    </>
  );
}

interface TableProps {
  readonly events: readonly NodeEvent[];
  readonly opened: number | undefined;
  readonly onOpen: (offset: number) => void;
}

const EventTable = ({ events, opened, onOpen }: TableProps) => (
  <div class="table">
    <table class="stream">
      <Head of={[say("time"), say("type"), say("aggregate"), say("facts")]} />
      <tbody>
        {events.map(event => (
          <EventRow key={event.offset} event={event} isOpen={event.offset === opened} onOpen={onOpen} />
        ))}
      </tbody>
    </table>
  </div>
);

const OlderLink = ({ filters, before }: { filters: string; before: number | "end" }) => (
  <a href={href(`console/events?${filters}&before=${before}`.replace("?&", "?"))}>{say("older")}</a>
);

/** A page of past events, newest first. `before`: an offset, or "end". */
function OlderEvents({ filters, before }: { filters: string; before: string }) {
  const readOlder = async (path: string, end: AbortSignal) =>
    (await readEventsBefore(path, Number(before) || (await endOfEvents(end)), PAST + 1, end)).reverse();
  const [older, again] = useLoaded(filters ? `/events?${filters}` : "/events", { read: readOlder, isConstant: true });
  const [opened, setOpened] = useState<number>();
  return (
    <>
      <p>
        <a href={href(filters ? `console/events?${filters}` : "console/events")}>← {say("toLive")}</a>
      </p>
      <Shown of={older} onRetry={again} empty={say("noOlder")}>
        {events => (
          <>
            <EventTable
              events={events.slice(0, PAST)}
              opened={opened}
              onOpen={offset => setOpened(opened === offset ? undefined : offset)}
            />
            <p>
              {events.length > PAST ? (
                <OlderLink filters={filters} before={events[PAST - 1]?.offset ?? 1} />
              ) : (
                say("noOlder")
              )}
            </p>
          </>
        )}
      </Shown>
    </>
  );
}

/** The list freezes while it is paused or an event is open. `filters`: "context=drink&type=Made", as the API takes them. */
function Stream({ filters }: { filters: string }) {
  const events = useMemo(() => new EventWindow(), []);
  const [, setTurn] = useState(0);
  const [state, setState] = useState<StreamState>("connecting");
  const [missingShards, setMissingShards] = useState<readonly number[]>([]);
  const [opened, setOpened] = useState<number>();
  const redraw = () => setTurn(turn => turn + 1);

  const receive = (batch: Batch) => {
    events.add(batch, Date.now());
    redraw();
  };
  useEvents(filters ? `/events?${filters}` : "/events", receive, (now, missing) => {
    setState(now);
    setMissingShards(missing);
  });
  // Past events are loaded after the subscription has started, so that no event falls between the two.
  const isConnecting = state === "connecting";
  useEffect(() => {
    if (isConnecting) return;
    const end = new AbortController();
    acceptPartial(end.signal); // the stream says what is missing
    lately(filters, end.signal).then(
      past => {
        events.addPast(past);
        redraw();
      },
      () => undefined,
    );
    const calm = setInterval(redraw, 2000); // the rate falls while nothing comes
    return () => {
      end.abort();
      clearInterval(calm);
    };
  }, [isConnecting]);

  const { events: shown, missed, perSecond, isSample } = events.snapshot(Date.now());
  const pause = (paused: boolean) => {
    if (paused) events.pause();
    else {
      events.goOn();
      setOpened(undefined);
    }
    redraw();
  };
  const open = (offset: number) => {
    setOpened(opened === offset ? undefined : offset);
    pause(true);
  };
  if (state === "rejected") return <p class="empty">{say("rejected")}</p>;
  return (
    <>
      <p class="row stream-state">
        <button type="button" class="main" onClick={() => pause(!events.isPaused)}>
          {events.isPaused ? (missed > 0 ? say("goOnNew", { count: number(missed) }) : say("goOn")) : say("pause")}
        </button>
        {events.isPaused && <Badge tone="busy">{say("paused")}</Badge>}
        {!events.isPaused && state === "open" && <Badge tone="good">{say("live")}</Badge>}
        <span>{say("rate", { count: number(perSecond, perSecond < 10 ? 1 : 0) })}</span>
        {isSample && <span class="busy">{say("sample")}</span>}
        {missingShards.length > 0 && <span class="bad">{say("missing", { names: namesOfShards(missingShards) })}</span>}
      </p>
      {shown.length === 0 ? (
        <p class="empty">{say(filters ? "emptyFiltered" : "empty")}</p>
      ) : (
        <EventTable events={shown} opened={opened} onOpen={open} />
      )}
      <p>
        {say("onlyRecent")} <OlderLink filters={filters} before={shown.at(-1)?.offset ?? "end"} />
      </p>
    </>
  );
}

const filterNames = ["context", "type", "id"] as const; // as the API calls them

function Choice({ name, label, choices }: { name: "context" | "type"; label: string; choices: readonly string[] }) {
  const chosen = place.value.query.get(name) ?? "";
  const all = choices.includes(chosen) || !chosen ? choices : [chosen, ...choices];
  return (
    <label>
      {label}
      <select value={chosen} onChange={event => setQuery({ [name]: event.currentTarget.value })}>
        <option value="">{say("all")}</option>
        {all.map(choice => (
          <option key={choice} value={choice}>
            {choice}
          </option>
        ))}
      </select>
    </label>
  );
}

function Filters() {
  const { data } = useDeclaration();
  const unused = useLoaded<Info>("/actuator/info")[0].value.data?.unused;
  return (
    <fieldset class="row event-filters">
      <legend>{say("filters")}</legend>
      <Choice
        name="context"
        label={say("context")}
        choices={data?.contexts.filter(name => !unused?.includes(name)) ?? []}
      />
      <Choice name="type" label={say("type")} choices={data?.eventTypes ?? []} />
      <label>
        {say("id")}
        <input
          type="number"
          min={1}
          value={place.value.query.get("id") ?? ""}
          onChange={event => setQuery({ id: event.currentTarget.value })}
        />
      </label>
    </fieldset>
  );
}

export default function Events({ rest }: PageProps) {
  const chosen = filterNames.map(name => [name, place.value.query.get(name) ?? ""]);
  const filters = new URLSearchParams(chosen.filter(([, value]) => value)).toString();
  const before = place.value.query.get("before");
  return (
    <>
      <h1>{title("events")}</h1>
      {rest ? (
        <OneEvent offset={rest} />
      ) : (
        <>
          <ConsumerGroups />
          <Filters />
          {before ? (
            <OlderEvents key={`${filters} ${before}`} filters={filters} before={before} />
          ) : (
            <Stream key={filters} filters={filters} />
          )}
        </>
      )}
    </>
  );
}
