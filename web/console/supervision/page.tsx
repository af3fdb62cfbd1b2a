// The live supervision tree with its active actors, and a log of restarts. Below its path: the actors of one context, or one aggregate.

import { useEffect, useRef, useState } from "preact/hooks";
import { duration, number } from "../../core/format";
import { useLoaded } from "../../core/live";
import { href } from "../../core/router";
import type { PageProps } from "../../pages";
import { Empty, Shown } from "../../parts/shown";
import { Badge, Time, type Tone } from "../../parts/values";
import { type ActiveActor, type Actors, actorsIn, type Supervised } from "../answers";
import { CircuitBadge } from "../circuit";
import { downIn, useHealth } from "../health";
import { say as title } from "../texts";
import { contextOf } from "../trace/steps";
import { ActorBadge, ActorsLink, ActorTable, Mailbox, StoredState, Troubles, toneOfActor, wordsOf } from "./actors";
import { pressuresOf } from "./pressure";
import { say } from "./texts";
import "./supervision.css";

interface Change {
  readonly at: Date;
  /** "payment/partition-3". */
  readonly who: string;
  readonly what: "restarted" | "stopped" | "started";
  /** How often since the last poll. */
  readonly times: number;
  readonly why: string;
}

/** All actors below the root, by their paths. */
const descendants = ({ children = [] }: Supervised): [string, Supervised][] =>
  children.flatMap(top => [
    [top.name, top],
    ...actorsIn(top).map((one): [string, Supervised] => [`${top.name}/${one.name}`, one]),
  ]);

const isOn = ({ state, running }: Supervised) => running !== false && state !== "stopped";

function changeOf(who: string, before: Supervised, after: Supervised, at: Date): Change | undefined {
  const why = after.lastFailure ?? "";
  if (isOn(before) !== isOn(after)) return { at, who, what: isOn(after) ? "started" : "stopped", times: 1, why: "" };
  const times = (after.restarts ?? 0) - (before.restarts ?? 0);
  return times > 0 ? { at, who, what: "restarted", times, why } : undefined;
}

/**
 * Compares two polls of the tree. A restart takes milliseconds, so it is detected by its count. The children of a started or stopped
 * context are not listed individually.
 */
export function changesBetween(before: Supervised, after: Supervised, at: Date): readonly Change[] {
  const then = new Map(descendants(before));
  return descendants(after).flatMap(([who, now]) => {
    const known = then.get(who);
    const change = known && changeOf(who, known, now, at);
    const isSwitchedWithItsContext = change && change.what !== "restarted" && who.includes("/");
    return change && !isSwitchedWithItsContext ? [change] : [];
  });
}

const LOOK_MS = 1000;
const CHANGES_MAX = 50;
const LEAVES_MAX = 5;

type State = NonNullable<Supervised["state"]>;
const tones: Readonly<Record<State, Tone>> = { running: "good", restarting: "busy", stopped: "plain" };

const stateOf = ({ state = "running", running }: Supervised): State => (running === false ? "stopped" : state);

function factsOf(one: Supervised): string[] {
  const facts: string[] = [];
  if (one.backoffMs) facts.push(say("startsIn", { time: duration(one.backoffMs) }));
  if (one.slots) facts.push(say("slots", one.slots));
  if (one.active !== undefined) facts.push(say("active", { count: number(one.active) }));
  if (one.mailbox) facts.push(say("inMailbox", { count: number(one.mailbox) }));
  const restarts = Math.max(one.restarts ?? 0, one.entityAndChildRestarts ?? 0);
  if (restarts > 0) facts.push(say("restarts", { count: number(restarts) }));
  return facts;
}

/** How close a supervisor is to its restart intensity. */
function Intensity({ of }: { of: Supervised }) {
  const { intensity = 0, restartsInPeriod = 0, periodMs = 0 } = of;
  const text = say("lately", { count: restartsInPeriod, most: intensity, time: duration(periodMs) });
  return (
    <span class={`intensity ${restartsInPeriod > intensity / 2 ? "bad" : restartsInPeriod > 0 ? "busy" : "muted"}`}>
      <meter min={0} max={intensity} value={restartsInPeriod} aria-label={text} />
      {text}
    </span>
  );
}

/** The worst active actors of a context. `active`: how many it has. */
function Leaves({ context, worst, active }: { context: string; worst: readonly ActiveActor[]; active: number }) {
  return (
    <ul class="children" aria-label={say("actorsOf", { name: context })}>
      {worst.map(one => (
        <li key={one.aggregate} class="child">
          <span class={`dot running ${toneOfActor(one)}`} aria-hidden="true" />
          <ActorsLink to={one.aggregate} /> {one.state !== "idle" && <ActorBadge of={one} />}
        </li>
      ))}
      {active > worst.length && (
        <li>
          <a href={href(`console/supervision/${context}`)}>{say("allActive", { count: number(active) })}</a>
        </li>
      )}
    </ul>
  );
}

function Child({ one }: { one: Supervised }) {
  const state = stateOf(one);
  return (
    <li class="child">
      <span class={`dot ${state}`} aria-hidden="true" />
      {one.name} {state !== "running" && <Badge tone={tones[state]}>{say(state)}</Badge>}{" "}
      <small>{factsOf(one).join(" · ")}</small>
      {one.lastFailure && <small class="busy"> {say("lastFailure", { why: one.lastFailure })}</small>}
    </li>
  );
}

interface BranchProps {
  readonly one: Supervised;
  /** The context that it is in, or is. */
  readonly context: string;
  readonly actors: Actors | undefined;
}

function Headline({ one, context, actors }: BranchProps) {
  const state = stateOf(one);
  const pressure = actors && state === "running" ? pressuresOf(actors).find(({ name }) => name === context) : undefined;
  return (
    <div class="row">
      <span class={`dot ${state} ${pressure?.tone ?? ""}`} aria-hidden="true" />
      <strong>{one.name}</strong>
      {(state !== "running" || !one.circuit) && (
        <Badge tone={pressure?.tone ?? tones[state]}>{pressure ? wordsOf(pressure) : say(state)}</Badge>
      )}
      {one.circuit && <CircuitBadge state={one.circuit} />}
      <small>{factsOf(pressure ? { ...one, mailbox: 0 } : one).join(" · ")}</small>
      {one.lastFailure && <small class="busy">{say("lastFailure", { why: one.lastFailure })}</small>}
      {one.strategy && <Intensity of={one} />}
    </div>
  );
}

function Branch({ one, context, actors }: BranchProps) {
  const children = one.children ?? [];
  const partitions = children.filter(child => child.name.startsWith("partition-"));
  const guards = children.filter(child => child.circuit);
  const others = children.filter(child => !partitions.includes(child) && !child.circuit);
  const failed = partitions.filter(child => child.lastFailure || stateOf(child) === "restarting");
  const active = partitions.reduce((sum, child) => sum + (child.active ?? 0), 0);
  const worst = actors?.actors.filter(({ aggregate }) => contextOf(aggregate) === context).slice(0, LEAVES_MAX) ?? [];
  return (
    <li class={`branch ${stateOf(one)}`}>
      <Headline one={one} context={context} actors={actors} />
      {active > 0 && <Leaves context={context} worst={worst} active={active} />}
      {(others.length > 0 || failed.length > 0) && (
        <ul class="children">
          {[...others, ...failed].map(child => (
            <Child key={child.name} one={child} />
          ))}
        </ul>
      )}
      {guards.length > 0 && (
        <ul>
          {guards.map(child => (
            <Branch key={child.name} one={child} context={context} actors={actors} />
          ))}
        </ul>
      )}
    </li>
  );
}

function Changes({ all }: { all: readonly Change[] }) {
  return (
    <section aria-label={say("lastChanges")}>
      <h2>{say("lastChanges")}</h2>
      {all.length === 0 && (
        <p class="muted">
          {say("noChanges")} <a href={href("console/faults")}>{say("letFail")}</a>
        </p>
      )}
      <ol class="changes" aria-live="polite">
        {all.map(({ at, who, what, times, why }) => (
          <li key={`${at.getTime()} ${who}`} class="arrives">
            <Time at={at.toISOString()} /> <strong>{who}</strong> {say(`was_${what}`)}
            {times > 1 && ` ${say("times", { count: number(times) })}`}
            {why && <small> {why}</small>}
          </li>
        ))}
      </ol>
    </section>
  );
}

/** What changed since the page was opened, the newest first. */
function useChanges(tree: Supervised | undefined): readonly Change[] {
  const [changes, setChanges] = useState<readonly Change[]>([]);
  const before = useRef<Supervised | undefined>(undefined);
  useEffect(() => {
    const fresh = before.current && tree ? changesBetween(before.current, tree, new Date()) : [];
    before.current = tree ?? before.current;
    if (fresh.length > 0) setChanges(old => [...fresh, ...old].slice(0, CHANGES_MAX));
  }, [tree]);
  return changes;
}

/** A context whose microservice is down. The report has only its idle actors in other shards. */
function Unavailable({ name }: { name: string }) {
  return (
    <li class="branch">
      <div class="row">
        <span class="dot bad" aria-hidden="true" />
        <strong>{name}</strong>
        <Badge tone="bad">{say("unavailable")}</Badge>
      </div>
    </li>
  );
}

function Everything() {
  const [tree, again] = useLoaded<Supervised>("/actuator/supervisors", { everyMs: LOOK_MS });
  const [report, readActors] = useLoaded<Actors>("/actuator/actors", { everyMs: LOOK_MS });
  const changes = useChanges(tree.value.data);
  const down = downIn(useHealth(LOOK_MS).value.data).flatMap(({ contexts }) => contexts);
  const actors = report.value.data;
  return (
    <>
      <p class="muted">{say("about")}</p>
      {actors && <Troubles of={actors} />}
      <Shown of={tree} onRetry={again}>
        {root => (
          <>
            <div class="split supervision">
              <ul>
                <li class="branch">
                  <div class="row">
                    <span class="dot running" aria-hidden="true" />
                    <strong>{root.name}</strong>
                    <Intensity of={root} />
                  </div>
                  <ul>
                    {root.children?.map(child =>
                      down.includes(child.name) ? (
                        <Unavailable key={child.name} name={child.name} />
                      ) : (
                        <Branch key={child.name} one={child} context={child.name} actors={actors} />
                      ),
                    )}
                  </ul>
                </li>
              </ul>
              <Changes all={changes} />
            </div>
            <Shown of={report} onRetry={readActors}>
              {all => <ActorTable of={all} />}
            </Shown>
          </>
        )}
      </Shown>
    </>
  );
}

/** `name`: "drink" or "drink/17". */
function Chosen({ name }: { name: string }) {
  const isAggregate = name.includes("/");
  const path = `/actuator/actors?${isAggregate ? "aggregate" : "context"}=${encodeURIComponent(name)}`;
  const [report, again] = useLoaded<Actors>(path, { everyMs: LOOK_MS });
  return (
    <Shown of={report} onRetry={again}>
      {all => {
        const [first] = all.actors;
        return (
          <>
            <Troubles of={all} />
            {isAggregate && !first ? <Empty>{say("notActive", { name })}</Empty> : <ActorTable of={all} />}
            {isAggregate && (
              <div class="cards actor-parts">
                <StoredState aggregate={name} />
                {first && <Mailbox of={first} />}
              </div>
            )}
          </>
        );
      }}
    </Shown>
  );
}

export default function Supervision({ rest }: PageProps) {
  return (
    <>
      <h1>
        {title("supervision")} {rest && <code>{rest}</code>}
      </h1>
      {rest ? <Chosen name={rest} /> : <Everything />}
    </>
  );
}
