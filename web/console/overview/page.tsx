// The overview: current problems, current activity, and charts of the last minutes.

import type { Signal } from "@preact/signals";
import { useMemo } from "preact/hooks";
import { duration, number } from "../../core/format";
import { type Loaded, useLoaded } from "../../core/live";
import { asProblem, read } from "../../core/node";
import { href, place, setQuery } from "../../core/router";
import { Chart, type Line } from "../../parts/chart";
import { Failure, Loading, Shown } from "../../parts/shown";
import { Facts } from "../../parts/values";
import type { Bulkheads, Calls, ContextState, CountedBooks, Health } from "../answers";
import { say as title } from "../texts";
import { Verdict } from "../verdict";
import { type Figure, type History, lastMinutes, useHistory } from "./history";
import { problemsOf, type Wrong } from "./problems";
import { say } from "./texts";
import "./overview.css";

type Of = Signal<Loaded<History>>;

const perSecond = (value: number) => number(value, value < 10 ? 1 : 0);

const formats: Readonly<Record<Figure, (value: number) => string>> = {
  requests: perSecond,
  events: perSecond,
  failures: perSecond,
  restarts: perSecond,
  deadLetters: perSecond,
  p50Ms: duration,
  p99Ms: duration,
  commitMs: duration,
  queue: value => number(value),
  active: value => number(value),
  memoryMB: value => `${number(value)} MB`,
  cpuPercent: value => `${number(value)} %`,
};

const now = ["requests", "events", "p50Ms", "p99Ms", "commitMs", "queue", "active", "memoryMB", "cpuPercent"] as const;

function Figures({ of }: { of: Of }) {
  const latest = (figure: Figure) => {
    const value = of.value.data?.series[figure].at(-1);
    return typeof value === "number" ? formats[figure](value) : "–";
  };
  return <Facts class="figures" of={now.map(figure => [say(figure), latest(figure)])} />;
}

interface Drawing {
  readonly title: "rates" | "answers" | "commits" | "waiting" | "actors" | "failing" | "memory" | "processor";
  /** All of one unit. */
  readonly figures: readonly [Figure, ...Figure[]];
}

const drawings: readonly Drawing[] = [
  { title: "rates", figures: ["requests", "events"] },
  { title: "answers", figures: ["p50Ms", "p99Ms"] },
  { title: "commits", figures: ["commitMs"] },
  { title: "waiting", figures: ["queue"] },
  { title: "failing", figures: ["failures", "restarts", "deadLetters"] },
  { title: "actors", figures: ["active"] },
  { title: "memory", figures: ["memoryMB"] },
  { title: "processor", figures: ["cpuPercent"] },
];

function Drawn({ drawing, history }: { drawing: Drawing; history: History }) {
  const lines = useMemo<readonly Line[]>(
    () => drawing.figures.map(figure => ({ label: say(figure), points: history.series[figure] })),
    [drawing, history],
  );
  return <Chart title={say(drawing.title)} times={history.times} lines={lines} format={formats[drawing.figures[0]]} />;
}

const spans = [5, 15, 60];

function Spans({ minutes }: { minutes: number }) {
  return (
    <fieldset class="spans">
      <legend>{say("last")}</legend>
      {spans.map(span => (
        <label key={span}>
          <input
            type="radio"
            name="minutes"
            checked={span === minutes}
            onChange={() => setQuery({ minutes: span === spans[0] ? undefined : String(span) })}
          />
          {say("minutes", { count: span })}
        </label>
      ))}
    </fieldset>
  );
}

function Charts({ all, minutes }: { all: History; minutes: number }) {
  const history = useMemo(() => lastMinutes(all, minutes), [all, minutes]);
  return (
    <div class="charts">
      {drawings.map(drawing => (
        <div class="card" key={drawing.title}>
          <Drawn drawing={drawing} history={history} />
        </div>
      ))}
    </div>
  );
}

function LastMinutes({ of }: { of: Of }) {
  const asked = Number(place.value.query.get("minutes"));
  const minutes = spans.includes(asked) ? asked : 5;
  return (
    <section>
      <Spans minutes={minutes} />
      <Shown of={of}>{all => <Charts all={all} minutes={minutes} />}</Shown>
    </section>
  );
}

const LOOK_MS = 2000;

function Wrongs({ all }: { all: readonly Wrong[] }) {
  return (
    <ul class="wrongs" aria-label={say("wrong")}>
      {all.map(({ tone, text, page }, i) => (
        <li key={i} class={tone}>
          <span aria-hidden="true">{tone === "bad" ? "!" : "~"}</span>
          <p>{text}</p>
          <a href={href(`console/${page}`)}>{title(page)}</a>
        </li>
      ))}
    </ul>
  );
}

// A node that is DOWN returns 503 with a valid report.
const readHealth = (path: string, end: AbortSignal) =>
  read<Health>(path, end).catch(why => {
    const health = asProblem(why).answer as Health | undefined;
    if (typeof health?.status !== "string") throw why;
    return health;
  });

function State() {
  const [health] = useLoaded("/actuator/health", { read: readHealth, everyMs: LOOK_MS });
  const [contexts] = useLoaded<readonly ContextState[]>("/actuator/contexts", { everyMs: LOOK_MS });
  const [bulkheads] = useLoaded<Bulkheads>("/actuator/circuitbreakers", { everyMs: LOOK_MS });
  const [books] = useLoaded<CountedBooks>("/actuator/books", { everyMs: LOOK_MS });
  const [calls] = useLoaded<Calls>("/actuator/calls", { everyMs: LOOK_MS });
  const parts = [contexts, bulkheads, books, calls];
  const { data, problem, loading } = health.value;
  if (loading || parts.some(part => part.value.loading)) return <Loading />;
  const wrong = problemsOf({
    health: data,
    contexts: contexts.value.data,
    bulkheads: bulkheads.value.data,
    books: books.value.data,
    services: calls.value.data?.services,
  });
  const unseen = parts.map(part => part.value.problem).find(why => why && !why.isTransient);
  return (
    <>
      {wrong.length > 0 && <Wrongs all={wrong} />}
      {wrong.length === 0 && !problem && !unseen && <Verdict tone="good" text={say("well")} />}
      {problem && <Verdict tone="busy" text={say("away")} />}
      {unseen && <Failure problem={unseen} />}
    </>
  );
}

export default function Overview() {
  const history = useHistory();
  return (
    <>
      <h1>{title("overview")}</h1>
      <State />
      <Figures of={history} />
      <LastMinutes of={history} />
    </>
  );
}
