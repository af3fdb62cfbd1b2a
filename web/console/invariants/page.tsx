// The system's invariants, live. Each invariant has two sides that must be equal.

import { number, parseTime } from "../../core/format";
import { missingShards } from "../../core/freshness";
import { useLoaded } from "../../core/live";
import { href } from "../../core/router";
import { Empty, Shown } from "../../parts/shown";
import { Slot } from "../../parts/slot";
import type { Column } from "../../parts/table";
import { Badge, Time } from "../../parts/values";
import type { CountedInvariants, Difference, Invariant } from "../answers";
import { Rows } from "../rows";
import { StatusBanner, type StatusBannerProps } from "../status_banner";
import { say as title } from "../texts";
import { say, translated } from "./texts";
import "./invariants.css";

/** Summarizes all invariants in one sentence, which claims no more than each invariant does. */
export function agreementOf({ invariants }: Pick<CountedInvariants, "invariants">): StatusBannerProps {
  if (missingShards.value.length > 0) return { tone: "busy", text: say("incomplete") };
  const count = (status: string) => invariants.filter(invariant => invariant.status === status).length;
  const [violated, pending, all] = [count("violated"), count("pending"), invariants.length];
  if (violated > 0) return { tone: "bad", text: say("someViolated", { count: violated, all }) };
  if (invariants.some(invariant => invariant.overdue)) return { tone: "busy", text: say("notCompared") };
  if (pending > 0) return { tone: "busy", text: say("somePending", { count: pending, all }) };
  return { tone: "good", text: say("allAgree") };
}

const SHORT_MS = 3000;

/** Omits the transient differences of sagas that have just begun. */
export const lasting = (differences: readonly Difference[], now: Date): readonly Difference[] =>
  differences.filter(d => d.status === "violated" || now.getTime() - parseTime(d.since).getTime() > SHORT_MS);

const degrees = { satisfied: 0, pending: 3, violated: 8 };
const ARM = 78;

function Pan({ x, sinks }: { x: number; sinks: number }) {
  return (
    <g class="pan" style={{ transform: `translateY(${sinks}px)` }}>
      <path d={`M${x} 22 L${x - 24} 66 M${x} 22 L${x + 24} 66`} />
      <path class="dish" d={`M${x - 30} 66 H${x + 30} A30 15 0 0 1 ${x - 30} 66 Z`} />
    </g>
  );
}

/** A decorative pair of scales: the larger side goes down. */
function Balance({ left, right, status }: Invariant) {
  const tilt = Math.sign(right.sum - left.sum) * degrees[status];
  const sinks = ARM * Math.sin((tilt * Math.PI) / 180);
  return (
    <svg class="balance" viewBox="-36 0 312 104" aria-hidden="true">
      <path class="stand" d="M120 14 V94 M92 96 H148" />
      <g class="beam" style={{ transform: `rotate(${tilt}deg)` }}>
        <path d={`M${120 - ARM} 22 H${120 + ARM}`} />
      </g>
      <Pan x={120 - ARM} sinks={-sinks} />
      <Pan x={120 + ARM} sinks={sinks} />
      <circle cx="120" cy="22" r="6" />
    </svg>
  );
}

const tones = { satisfied: "good", pending: "busy", violated: "bad" } as const;

function stateOf({ status, open, violated, overdue }: Invariant): string {
  if (overdue && status === "pending") return say("notCompared");
  if (status === "satisfied") return say("agrees");
  if (status === "pending" && open === 0) return say("notCounted");
  return status === "violated" ? say("violated", { count: number(violated) }) : say("pending", { count: number(open) });
}

function Aggregate({ name }: { name: string }) {
  return /^\w+\/\d+$/.test(name) ? <a href={href(`console/trace/${name}`)}>{name}</a> : name;
}

const Since = ({ status, since }: Difference) => (
  <span class={tones[status]}>
    <Time at={since} />
    {status === "pending" && ` · ${say("underWay")}`}
  </span>
);

function Differences({ invariant, at }: { invariant: Invariant; at: Date }) {
  const shown = lasting(invariant.differences, at);
  if (shown.length === 0) return null;
  const more = invariant.open - shown.length;
  const sides = `${translated(invariant.left.name)} − ${translated(invariant.right.name)}`;
  const columns: readonly Column<Difference>[] = [
    { title: say("where"), cell: ({ of }) => <Aggregate name={of} /> },
    { title: sides, class: "number", cell: ({ left, right }) => number(left - right) },
    { title: say("since"), cell: Since },
  ];
  return <Rows rows={shown} keyOf={({ of }) => of} columns={columns} more={more} />;
}

function Side({ side }: { side: Invariant["left"] }) {
  return (
    <div>
      <strong>{number(side.sum)}</strong>
      <span>{translated(side.name)}</span>
    </div>
  );
}

function InvariantCard({ invariant, at }: { invariant: Invariant; at: Date }) {
  return (
    <li class={`card invariant ${invariant.status}`}>
      <h2>{translated(invariant.says)}</h2>
      <Balance {...invariant} />
      <div class="sides">
        <Side side={invariant.left} />
        <span aria-hidden="true">{invariant.left.sum === invariant.right.sum ? "=" : "≠"}</span>
        <Side side={invariant.right} />
      </div>
      <p class="state">
        <Badge tone={tones[invariant.status]}>{stateOf(invariant)}</Badge>
      </p>
      {invariant.comparedUntil && (
        <p class="muted">
          {say("comparedUntil")} <Time at={invariant.comparedUntil} />
        </p>
      )}
      {invariant.writtenOff && (
        <p class="muted">{say("writtenOff", { difference: number(invariant.writtenOff.difference) })}</p>
      )}
      {invariant.overdue && <p class="busy">{invariant.overdue}</p>}
      <Differences invariant={invariant} at={at} />
    </li>
  );
}

function Counted({ counted, at }: { counted: CountedInvariants; at: Date }) {
  if (counted.invariants.length === 0) return <Empty>{say("noInvariants")}</Empty>;
  return (
    <>
      <StatusBanner {...agreementOf(counted)}>
        <small>
          {say("upTo", { event: number(counted.upTo) })}
          {counted.at && " · "}
          {counted.at && <Time at={counted.at} />}
          {counted.behind > 0 && ` · ${say("behind", { count: number(counted.behind) })}`}
        </small>
      </StatusBanner>
      <Slot name="invariants" props={{ names: counted.invariants.map(({ name }) => name) }} />
      <ul class="cards invariants">
        {counted.invariants.map(invariant => (
          <InvariantCard key={invariant.name} invariant={invariant} at={at} />
        ))}
      </ul>
      <p class="muted">
        {say("pendingMeans", { seconds: counted.pendingSeconds })}{" "}
        <a href={href("console/faults")}>{say("tryToBreak")}</a>
      </p>
    </>
  );
}

export default function Invariants() {
  const [invariants, again] = useLoaded<CountedInvariants>("/actuator/invariants", { after: {}, everyMs: 2000 });
  return (
    <>
      <h1>{title("invariants")}</h1>
      <p class="muted">{say("about")}</p>
      <Shown of={invariants} onRetry={again}>
        {counted => <Counted counted={counted} at={new Date()} />}
      </Shown>
    </>
  );
}
