// One conversation: all that followed from one request, as a tree with its times. A step is opened by its link, which can be shared.

import type { Signal } from "@preact/signals";
import { useId } from "preact/hooks";
import { duration, parseTime } from "../../core/format";
import { type Loaded, useLoaded, usePastEvents } from "../../core/live";
import { place as here, href, setQuery } from "../../core/router";
import { Details } from "../../parts/details";
import { Failure, Loading } from "../../parts/shown";
import { Head, Wide } from "../../parts/table";
import { Badge, type Fact, Facts, Payload, Time } from "../../parts/values";
import { boxAddress } from "../addresses";
import type { Spans } from "../answers";
import { madeBy } from "../principal";
import {
  type Arrow,
  contextOf,
  idOf,
  type Mark,
  messageOf,
  type Note,
  nestSpans,
  type Period,
  type Placed,
  type PlacedSpan,
  periodOf,
  type Step,
  sequenceOf,
  withAllThatFollowed,
} from "./steps";
import { say } from "./texts";

const COLUMN = 150;
const LINE = 34;
const HEAD = 34;
const LETTER = 7; // approximate character width

const INDENT_MAX = 8; // deeper rows show their level as a number

const middle = (column: number) => COLUMN * (column + 0.5);

/** Truncates text to fit. The full text appears on hover. */
function Words({ x, y, text, room, kind }: { x: number; y: number; text: string; room: number; kind: string }) {
  const most = Math.floor(room / LETTER);
  return (
    <text x={x} y={y} class={kind}>
      {text.length > most ? `${text.slice(0, most - 1)}…` : text}
      <title>{text}</title>
    </text>
  );
}

function ArrowLine({ arrow, y, head }: { arrow: Arrow; y: number; head: string }) {
  const from = middle(arrow.from);
  const to = middle(arrow.to);
  if (from === to)
    return (
      <>
        <path class="arrow message" d={`M${from},${y - 8} h26 v12 h-24`} marker-end={`url(#${head})`} />
        <Words x={from + 60} y={y} text={arrow.text} room={COLUMN / 2} kind="said" />
      </>
    );
  const room = Math.abs(to - from) - 12;
  return (
    <>
      <line class={`arrow ${arrow.kind}`} x1={from} y1={y} x2={to} y2={y} marker-end={`url(#${head})`} />
      {arrow.text && <Words x={(from + to) / 2} y={y - 6} text={arrow.text} room={room} kind="said" />}
    </>
  );
}

function NoteBox({ note, y }: { note: Note; y: number }) {
  const x = middle(note.at);
  const width = COLUMN - 10;
  return (
    <>
      <rect class="note" x={x - width / 2} y={y - 17} width={width} height={24} rx={5} />
      <Words x={x} y={y} text={note.text} room={width - 8} kind="noted" />
    </>
  );
}

interface DiagramProps {
  readonly steps: readonly Placed[];
  readonly chosen: string | undefined;
  readonly onChoose: (place: string) => void;
}

/** A sequence diagram: contexts side by side, time downwards. */
function SequenceDiagram({ steps, chosen, onChoose }: DiagramProps) {
  const head = useId();
  const { participants, lines } = sequenceOf(steps);
  const width = participants.length * COLUMN;
  const height = HEAD + (lines.length + 0.5) * LINE;
  const first = steps[0]?.step;
  const title = first ? `${say("between")}: ${contextOf(first.aggregate)} ${idOf(first.aggregate)}` : say("between");
  return (
    <Wide label={say("between")}>
      <svg
        class="sequence"
        width={width}
        height={height}
        viewBox={`0 0 ${width} ${height}`}
        role="img"
        aria-label={title}
      >
        <defs>
          <marker
            id={head}
            viewBox="0 0 8 8"
            refX="8"
            refY="4"
            markerUnits="userSpaceOnUse"
            markerWidth="8"
            markerHeight="8"
            orient="auto"
          >
            <path class="head" d="M0,0 L8,4 L0,8 z" />
          </marker>
        </defs>
        {participants.map((name, i) => (
          <g key={name}>
            <line class="life" x1={middle(i)} y1={HEAD} x2={middle(i)} y2={height} />
            <rect class="who" x={i * COLUMN + 5} y={2} width={COLUMN - 10} height={HEAD - 8} rx={6} />
            <Words x={middle(i)} y={20} text={name || say("client")} room={COLUMN - 16} kind="name" />
          </g>
        ))}
        {lines.map((line, i) => {
          const y = HEAD + (i + 1) * LINE - 6;
          return (
            // Only a shorter way for the mouse: the same steps are links in the table above.
            // biome-ignore lint/a11y/noStaticElementInteractions: see above
            <g
              key={`${line.of.place} ${line.kind}`}
              class={line.of.place === chosen ? "line chosen" : "line"}
              onClick={() => onChoose(line.of.place)}
            >
              {line.kind === "note" ? <NoteBox note={line} y={y} /> : <ArrowLine arrow={line} y={y} head={head} />}
            </g>
          );
        })}
      </svg>
    </Wide>
  );
}

interface BarProps {
  readonly whole: Period;
  /** The wait before `begins` is drawn lighter. */
  readonly from: number;
  readonly begins?: number;
  readonly to: number;
  readonly failed?: boolean;
}

const NARROWEST = 0.6; // percent; keeps very short spans visible

/** A time span relative to the whole period. All bars of a table have the same scale. */
function Bar({ whole, from, begins = from, to, failed = false }: BarProps) {
  const length = whole.to - whole.from || 1;
  const place = (moment: number) => Math.min(((moment - whole.from) / length) * 100, 100 - NARROWEST);
  return (
    <svg class={failed ? "bar failed" : "bar"} viewBox="0 0 100 10" preserveAspectRatio="none" aria-hidden="true">
      <rect class="waits" x={place(from)} width={Math.max(place(begins) - place(from), 0)} height={10} />
      <rect x={place(begins)} width={Math.max(place(to) - place(begins), NARROWEST)} height={10} />
    </svg>
  );
}

/** The spans of one trace. They come in as they end, so they are read again after each event of it. */
export function useSpans(traceId: string): Signal<Loaded<Spans>> {
  const [spans] = useLoaded<Spans>(`/actuator/traces/${traceId}`, {
    after: { when: event => event.traceId === traceId },
  });
  return spans;
}

function SpanRow({ placed: { span, depth }, from, to }: { placed: PlacedSpan; from: number; to: number }) {
  const start = span.startUs - from;
  return (
    <tr>
      <th scope="row">
        <span class="depth" style={{ paddingInlineStart: `${Math.min(depth, INDENT_MAX) * 0.8}rem` }}>
          {depth > INDENT_MAX && <small>({depth})</small>}
          {span.name}
          <small>
            {span.kind} {span.aggregate}
          </small>
        </span>
      </th>
      <td>
        {span.note} {span.failed && <Badge tone="bad">{say("failed")}</Badge>}
      </td>
      <td class="number">{duration(span.durationUs / 1000)}</td>
      <td class="bars">
        <Bar whole={{ from: 0, to: to - from }} from={start} to={start + span.durationUs} failed={span.failed} />
      </td>
    </tr>
  );
}

const timeHeading = () => ({ title: say("time"), class: "bars" });

/** The spans of a trace, each below its parent. */
export function SpanTable({ traceId }: { traceId: string }) {
  const { data, problem, loading } = useSpans(traceId).value;
  if (loading) return <Loading />;
  if (problem?.status === 404) return <p class="empty">{say("noSpans")}</p>;
  if (!data) return problem ? <Failure problem={problem} /> : null;
  const from = Math.min(...data.spans.map(span => span.startUs));
  const to = Math.max(...data.spans.map(span => span.startUs + span.durationUs));
  return (
    <Wide label={say("spans")}>
      <table class="steps">
        <Head of={[say("part"), say("notes"), { title: say("took"), class: "number" }, timeHeading()]} />
        <tbody>
          {nestSpans(data.spans).map(placed => (
            <SpanRow key={placed.span.spanId + placed.span.kind} placed={placed} from={from} to={to} />
          ))}
        </tbody>
      </table>
    </Wide>
  );
}

// A record's events have consecutive offsets, starting at its sequence.
function RecordedEvents({ step }: { step: Step }) {
  const count = step.events?.length ?? 0;
  const { data, loading } = usePastEvents(count > 0 ? `/events?from=${step.sequence}` : undefined, count);
  if (count === 0) return <p>{say("noEvents")}</p>;
  if (loading) return <Loading />;
  return (
    <>
      {data?.map(event => (
        <details key={event.offset} open>
          <summary>{event.eventType}</summary>
          <Payload of={event} />
          <a href={href(`console/events/${event.offset}`)}>{say("openEvent")}</a>
        </details>
      ))}
    </>
  );
}

/** The requests that a call has sent, as far as the node remembers them. */
function Tries({ step, since }: { step: Step; since: number }) {
  return (
    <ol aria-label={say("tries")}>
      {step.tries?.map(({ kind, startMs, durationMs, status, failed, note }) => (
        <li key={`${kind} ${startMs}`} class={failed ? "bad" : ""}>
          +{duration(startMs - since)}: {say(kind)} → {status ?? say("noResponse")} ({duration(durationMs)}) {note}
        </li>
      ))}
    </ol>
  );
}

/** The command that came, the events that were recorded, how long it took, and where to look next. */
function StepDetails({ step, since }: { step: Step; since: number }) {
  const { queuedMs, handledMs, committedMs, traceId, spanId } = step;
  const command = (
    <>
      {say(step.cause)} <code>{messageOf(step)}</code> {madeBy(step.principal)}
    </>
  );
  const trace = (
    <a class="code" href={href(`console/trace/${traceId}`)}>
      {traceId}
    </a>
  );
  const facts: readonly Fact[] = [
    [say("command"), command],
    [say("waited"), queuedMs !== undefined && handledMs !== undefined && duration(handledMs - queuedMs)],
    [say("handled"), handledMs !== undefined && duration(handledMs - since)],
    [say("committed"), committedMs !== undefined && duration(committedMs - since)],
    [say("node"), step.node],
    [say("shard"), step.shard?.toString()],
    [say("key"), step.key && <code>{step.key}</code>],
    [say("notes"), step.notes?.join(", ")],
    [say("trace"), traceId && trace],
    [say("span"), spanId && <code>{spanId}</code>],
  ];
  return (
    <div class="details">
      <Facts class="facts" of={facts} />
      {step.tries && <Tries step={step} since={since} />}
      {idOf(step.aggregate) && <RecordedEvents step={step} />}
      <p class="row">
        {idOf(step.aggregate) && (
          <>
            <a href={href(`console/data/${step.aggregate}`)}>{say("openRow", { name: step.aggregate })}</a>
            <a href={href(`console/trace/${step.aggregate}`)}>{say("aggregateOf", { name: step.aggregate })}</a>
          </>
        )}
        {(step.state === "waiting" || step.state === "dead") && (
          <a href={boxAddress(contextOf(step.aggregate))}>{say("whyWaits")}</a>
        )}
      </p>
    </div>
  );
}

/** Another conversation of the step's aggregate. It is read from the journal, so it may be of any age. */
const linkedTrace = ({ aggregate }: Step, traceId: string) => href(`console/trace/${aggregate}?trace=${traceId}`);

function State({ step }: { step: Step }) {
  const { state, deadLetter, failedTries } = step;
  return (
    <>
      {state === "waiting" && <Badge tone="busy">{say(step.dueAt ? "due" : "waits")}</Badge>}
      {state === "unknown" && <Badge tone="bad">{say("unknown")}</Badge>}
      {state === "rejected" && <Badge tone="bad">{say("rejection")}</Badge>}
      {state === "cancelled" && <Badge>{say("cancelled")}</Badge>}
      {(state === "fired" || state === "ended") && (
        <Badge>{say(state === "fired" ? "fired" : "firedOrCancelled")}</Badge>
      )}
      {step.nextTraceId && <a href={linkedTrace(step, step.nextTraceId)}>{say("nextTrace")}</a>}
      {step.previousTraceId && <a href={linkedTrace(step, step.previousTraceId)}>{say("previousTrace")}</a>}
      {state === "dropped" && <Badge>{say("dropped")}</Badge>}
      {deadLetter && state === "dead" && <Badge tone="bad">{say("deadLetter", { id: deadLetter.id })}</Badge>}
      {failedTries !== undefined && <Badge tone="bad">{say("failedTries", { count: failedTries })}</Badge>}
    </>
  );
}

/** What held up a step. */
function Marks({ of }: { of: readonly Mark[] }) {
  return (
    <ul class="marks">
      {of.map(({ kind, count, durationMs = 0, note }) => (
        <li key={`${kind} ${note}`}>
          <span class={kind === "crash" || kind === "rejection" ? "bad" : "busy"}>
            {say(kind, { time: duration(durationMs) })}
            {count > 1 && ` ${say("times", { count })}`}
          </span>{" "}
          <small>{note}</small>
        </li>
      ))}
    </ul>
  );
}

function outcomeOf(step: Step): string {
  if (step.events && step.events.length > 0) return step.events.join(", ");
  if (step.state !== "recorded") return "";
  if (step.key) return say("ended");
  return say(step.cause === "notification" ? "delivered" : "unchanged");
}

function StepRow({ placed, whole, isOpen }: { placed: Placed; whole: Period; isOpen: boolean }) {
  const { step, place, depth } = placed;
  const { handledMs, queuedMs = handledMs, committedMs = handledMs } = step;
  const query = new URLSearchParams(here.value.query);
  if (isOpen) query.delete("step");
  else query.set("step", place);
  return (
    <tr class={isOpen ? "chosen" : ""}>
      <th scope="row">
        <span class="depth" style={{ paddingInlineStart: `${Math.min(depth, INDENT_MAX) * 1.1}rem` }}>
          {depth > INDENT_MAX && <small>({depth})</small>}
          <a href={href(`${here.value.path}?${query}`)} aria-expanded={isOpen}>
            {step.aggregate}
          </a>
          <small>{messageOf(step) || say(step.cause)}</small>
        </span>
      </th>
      <td>
        <span class="outcome">
          {outcomeOf(step)} <State step={step} />
        </span>
        {step.marks && <Marks of={step.marks} />}
      </td>
      <td class="number">{handledMs !== undefined && duration(handledMs - whole.from)}</td>
      <td class="bars">
        {handledMs !== undefined && (
          <Bar
            whole={whole}
            from={queuedMs ?? handledMs}
            begins={handledMs}
            to={committedMs ?? handledMs}
            failed={step.state === "rejected"}
          />
        )}
      </td>
    </tr>
  );
}

interface Props {
  readonly root: Step;
  readonly place: string;
  /** When the first conversation of the tree began. */
  readonly startedAt: string;
  /** Its diagrams are shown at once. */
  readonly isOpen: boolean;
}

/** The conversation's request, start time and total duration. */
function Heading({ root, whole, startedAt }: { root: Step; whole: Period; startedAt: string }) {
  const began = new Date(parseTime(startedAt).getTime() + whole.from);
  return (
    <h2>
      {outcomeOf(root) || messageOf(root) || root.aggregate}
      <small>
        <Time at={began.toISOString()} />, {duration(whole.to - whole.from)}
        {root.principal && `, ${madeBy(root.principal)}`}
      </small>
    </h2>
  );
}

export function Conversation({ root, place, startedAt, isOpen }: Props) {
  const steps = withAllThatFollowed(root, place);
  const whole = periodOf(steps);
  const chosen = here.value.query.get("step") ?? undefined;
  const traceId = steps.find(({ step }) => step.traceId)?.step.traceId;
  const choose = (step: string) => setQuery({ step: step === chosen ? undefined : step });
  return (
    <article class="card conversation">
      <Heading root={root} whole={whole} startedAt={startedAt} />
      <div class="table">
        <table class="steps">
          <Head of={[say("step"), say("outcome"), { title: say("when"), class: "number" }, timeHeading()]} />
          {steps.map(placed => (
            <tbody key={placed.place}>
              <StepRow placed={placed} whole={whole} isOpen={placed.place === chosen} />
              {placed.place === chosen && (
                <tr class="chosen">
                  <td colSpan={4}>
                    <StepDetails step={placed.step} since={whole.from} />
                  </td>
                </tr>
              )}
            </tbody>
          ))}
        </table>
      </div>
      {root.marksComplete === false && <p class="muted">{say("marksMissing")}</p>}
      <Details title={say("between")} startsOpen={isOpen}>
        <SequenceDiagram steps={steps} chosen={chosen} onChoose={choose} />
      </Details>
      {traceId && (
        <Details title={say("spans")} startsOpen={isOpen}>
          <SpanTable traceId={traceId} />
        </Details>
      )}
    </article>
  );
}
