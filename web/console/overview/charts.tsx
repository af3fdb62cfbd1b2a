// The latest figures, with charts of the last minutes: of the whole system, or of the process that is chosen.

import type { Signal } from "@preact/signals";
import { useMemo } from "preact/hooks";
import { duration, number } from "../../core/format";
import type { Loaded } from "../../core/live";
import { place, setQuery } from "../../core/router";
import { Chart, type Line } from "../../parts/chart";
import { Shown } from "../../parts/shown";
import { Facts } from "../../parts/values";
import { type Figure, type History, lastMinutes, useHistory } from "./history";
import { perSecond } from "./map";
import { say } from "./texts";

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
  queue: value => number(value, 1),
  active: value => number(value, 1),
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

function Drawings({ all, minutes }: { all: History; minutes: number }) {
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

/** `nodes`: empty on a standalone node. */
export function Charts({ nodes }: { nodes: readonly string[] }) {
  const { query } = place.value;
  const node = query.get("node") ?? "";
  const minutes = spans.find(span => span === Number(query.get("minutes"))) ?? 5;
  const history = useHistory(node);
  const answered = history.value.data?.nodes ?? nodes;
  const missing = node ? [] : nodes.filter(name => !answered.includes(name));
  return (
    <section aria-labelledby="charts">
      <div class="row chart-choices">
        <h2 id="charts">{say("charts")}</h2>
        {nodes.length > 0 && (
          <select
            aria-label={say("process")}
            value={node}
            onChange={event => setQuery({ node: event.currentTarget.value })}
          >
            <option value="">{say("allProcesses")}</option>
            {nodes.map(name => (
              <option key={name}>{name}</option>
            ))}
          </select>
        )}
        <Spans minutes={minutes} />
        {missing.length > 0 && <span class="busy">{say("without", { nodes: missing.join(", ") })}</span>}
      </div>
      <Figures of={history} />
      <Shown of={history}>{all => <Drawings all={all} minutes={minutes} />}</Shown>
    </section>
  );
}
