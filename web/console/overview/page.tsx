// The overview: current problems, the map of the system, and this node's figures with charts of the last minutes.

import type { Signal } from "@preact/signals";
import { useMemo, useRef } from "preact/hooks";
import { duration, number } from "../../core/format";
import { type Loaded, useLoaded } from "../../core/live";
import { partialAnswersOf, read } from "../../core/node";
import { href, place, setQuery } from "../../core/router";
import { Chart, type Line } from "../../parts/chart";
import { Failure, Loading, Shown } from "../../parts/shown";
import { Facts } from "../../parts/values";
import type { Bulkheads, Calls, ContextState, CountedBooks } from "../answers";
import { microservicesIn, useHealth } from "../health";
import { say as title } from "../texts";
import { Verdict } from "../verdict";
import { type AskCounts, askRates, groupsOf } from "./graph";
import { type Figure, type History, lastMinutes, useHistory } from "./history";
import { perSecond, SystemMap } from "./map";
import { problemsOf, type Wrong } from "./problems";
import { say } from "./texts";
import "./overview.css";

type Of = Signal<Loaded<History>>;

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

const now = ["requests", "events", "p50Ms", "p99Ms", "commitMs", "active", "memoryMB", "cpuPercent"] as const;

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

async function readAskCounts(path: string, end: AbortSignal): Promise<AskCounts> {
  const partialBefore = partialAnswersOf(end);
  const bulkheads = await read<Bulkheads>(path, end);
  return { ...bulkheads, atMs: performance.now(), isPartial: partialAnswersOf(end) > partialBefore };
}

const ASKS_PERIOD_MS = 7000;

function useAskRates(now: AskCounts | undefined) {
  const recent = useRef<readonly AskCounts[]>([]);
  return useMemo(() => {
    if (!now) return {};
    const earlier = recent.current.filter(({ atMs }) => now.atMs - atMs < ASKS_PERIOD_MS);
    recent.current = [...earlier, now];
    return askRates(earlier[0], now);
  }, [now]);
}

function State() {
  const health = useHealth(LOOK_MS);
  const [contexts] = useLoaded<readonly ContextState[]>("/actuator/contexts", { everyMs: LOOK_MS });
  const [bulkheads] = useLoaded("/actuator/circuitbreakers", { read: readAskCounts, everyMs: LOOK_MS });
  const [books] = useLoaded<CountedBooks>("/actuator/books", { everyMs: LOOK_MS });
  const [calls] = useLoaded<Calls>("/actuator/calls", { everyMs: LOOK_MS });
  const asks = useAskRates(bulkheads.value.data);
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
  const groups = groupsOf({
    contexts: contexts.value.data ?? [],
    microservices: microservicesIn(data),
    bulkheads: bulkheads.value.data,
    asks,
  });
  return (
    <>
      {wrong.length > 0 && <Wrongs all={wrong} />}
      {wrong.length === 0 && !problem && !unseen && <Verdict tone="good" text={say("well")} />}
      {problem && <Verdict tone="busy" text={say("away")} />}
      {unseen && <Failure problem={unseen} />}
      {groups.length > 0 && <SystemMap groups={groups} />}
    </>
  );
}

export default function Overview() {
  const history = useHistory();
  return (
    <>
      <h1>{title("overview")}</h1>
      <State />
      <h2>{say("thisNode")}</h2>
      <Figures of={history} />
      <LastMinutes of={history} />
    </>
  );
}
