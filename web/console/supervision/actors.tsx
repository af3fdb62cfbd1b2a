// The active actors and the stuck steps: of the node, of one context, or of one aggregate with its mailbox and state.

import { duration, number } from "../../core/format";
import { grouped } from "../../core/grouped";
import { useLoaded } from "../../core/live";
import { href } from "../../core/router";
import { Details } from "../../parts/details";
import { Empty, Shown } from "../../parts/shown";
import { type Column, Table } from "../../parts/table";
import { Badge, Payload, type Tone } from "../../parts/values";
import type { ActiveActor, Actors, Info, StuckStep } from "../answers";
import { Stack } from "../stack";
import { contextOf, numberOf } from "../trace/steps";
import { Verdict } from "../verdict";
import { type Pressure, pressuresOf, toneOfAge } from "./pressure";
import { say } from "./texts";

/** `to`: a context or an aggregate. */
export const ActorsLink = ({ to }: { to: string }) => <a href={href(`console/supervision/${to}`)}>{to}</a>;

export function toneOfActor({ state, oldestAgeMs }: ActiveActor): Tone {
  if (state === "stuck") return "bad";
  if (state === "idle") return "plain";
  const tone = toneOfAge(oldestAgeMs);
  return state === "restarting" && tone === "good" ? "busy" : tone;
}

export const ActorBadge = ({ of }: { of: ActiveActor }) => <Badge tone={toneOfActor(of)}>{say(of.state)}</Badge>;

/** The state, and the root of the chain for which the actor's messages wait. */
const ActorState = ({ of }: { of: ActiveActor }) => (
  <>
    <ActorBadge of={of} />
    {of.heldBy && (
      <small>
        {" "}
        {say("heldBy")} <ActorsLink to={of.heldBy} />
      </small>
    )}
  </>
);

export const wordsOf = ({ waiting, oldestAgeMs }: Pressure) =>
  waiting > 0 ? say("behind", { count: number(waiting), time: duration(oldestAgeMs) }) : say("stuck");

const STEPS_MAX = 5; // of those with the same stack

function StuckSteps({ all }: { all: readonly StuckStep[] }) {
  // One bug stops many steps at the same place, so they share their stack.
  const abandonedLast = [...all].sort((a, b) => Number(a.abandoned) - Number(b.abandoned));
  const byStack = [...grouped(abandonedLast, ({ stack }) => stack.join("\n"))];
  return (
    <section class="card stuck-steps" aria-label={say("stuckSteps")}>
      <h2>{say("stuckSteps")}</h2>
      {byStack.map(([key, steps], i) => (
        <div key={key}>
          <ul>
            {steps.slice(0, STEPS_MAX).map(({ step, aggregate, node, ageMs, abandoned }, k) => (
              <li key={k}>
                {aggregate ? <a href={href(`console/supervision/${aggregate}`)}>{step}</a> : step}{" "}
                <Badge tone={abandoned ? "busy" : "bad"}>{say(abandoned ? "abandoned" : "stuck")}</Badge>{" "}
                <small>{[node, say("holds", { time: duration(ageMs) })].filter(Boolean).join(" · ")}</small>
              </li>
            ))}
            {steps.length > STEPS_MAX && <li class="muted">{say("more", { count: steps.length - STEPS_MAX })}</li>}
          </ul>
          {key && (
            <Details title={say("stack")} startsOpen={i === 0}>
              <Stack lines={key.split("\n")} />
            </Details>
          )}
        </div>
      ))}
      {all.some(({ abandoned }) => abandoned) && <p class="muted">{say("abandonedAbout")}</p>}
    </section>
  );
}

/** The verdict on all contexts of the report, and its stuck steps. */
export function Troubles({ of }: { of: Actors }) {
  const pressures = pressuresOf(of);
  const tone = pressures[0]?.tone ?? (of.stuck.length > 0 ? "busy" : "good");
  const names = pressures.map(({ name }) => name).join(", ");
  return (
    <>
      <Verdict tone={tone} text={names ? say("heldUp", { names }) : say(tone === "good" ? "keepsUp" : "threadsLost")}>
        {names && (
          <ul>
            {pressures.map(one => (
              <li key={one.name}>
                <ActorsLink to={one.name} />: {wordsOf(one)}
              </li>
            ))}
          </ul>
        )}
      </Verdict>
      {of.stuck.length > 0 && <StuckSteps all={of.stuck} />}
    </>
  );
}

export function ActorTable({ of: { actors, more } }: { of: Actors }) {
  const places = (["node", "shard"] as const).filter(place => actors.some(one => place in one));
  const columns: readonly Column<ActiveActor>[] = [
    { title: say("actor"), cell: ({ aggregate }) => <ActorsLink to={aggregate} /> },
    ...places.map(place => ({ title: say(place), cell: (one: ActiveActor) => one[place] })),
    { title: say("state"), cell: one => <ActorState of={one} /> },
    { title: say("mailbox"), class: "number", cell: ({ mailbox }) => number(mailbox) },
    { title: say("oldest"), class: "number", cell: one => one.mailbox > 0 && duration(one.oldestAgeMs) },
    {
      title: say("step"),
      cell: ({ step }) => step && say("stepFor", { message: step.message, time: duration(step.ageMs) }),
    },
    { title: say("restartCount"), class: "number", cell: ({ restarts }) => number(restarts) },
  ];
  return (
    <section class="active-actors" aria-label={say("actors")}>
      <h2>{say("actors")}</h2>
      {actors.length === 0 ? (
        <Empty>{say("noActors")}</Empty>
      ) : (
        <Table rows={actors} keyOf={({ aggregate }) => aggregate} columns={columns} />
      )}
      {more > 0 && <p class="muted">{say("more", { count: number(more) })}</p>}
    </section>
  );
}

export function Mailbox({ of: { messages = [], mailbox } }: { of: ActiveActor }) {
  const columns: readonly Column<(typeof messages)[number]>[] = [
    { title: say("message"), cell: ({ message }) => <code>{message}</code> },
    { title: say("kind"), cell: ({ kind }) => kind },
    { title: say("age"), class: "number", cell: ({ ageMs }) => duration(ageMs) },
  ];
  return (
    <section>
      <h2>{say("mailbox")}</h2>
      {messages.length === 0 ? (
        <Empty>{say("emptyMailbox")}</Empty>
      ) : (
        <Table rows={messages} keyOf={(_, i) => i} columns={columns} label={say("mailbox")} />
      )}
      {mailbox > messages.length && <p class="muted">{say("more", { count: number(mailbox - messages.length) })}</p>}
    </section>
  );
}

function Row({ path }: { path: string }) {
  const [row, again] = useLoaded(path, { after: {} });
  return (
    <Shown of={row} onRetry={again} missing={<Empty>{say("noState")}</Empty>}>
      {now => <Payload of={now} />}
    </Shown>
  );
}

/** The aggregate's row, and the way to its trace. Both need a collection. */
export function StoredState({ aggregate }: { aggregate: string }) {
  const [info, again] = useLoaded<Info>("/actuator/info");
  return (
    <section class="stored-state" aria-label={say("storedState")}>
      <h2>{say("storedState")}</h2>
      <Shown of={info} onRetry={again}>
        {({ collections }) => {
          const collection = collections[contextOf(aggregate)];
          if (!collection) return <Empty>{say("noCollection")}</Empty>;
          return (
            <>
              <Row path={`/${collection}/${numberOf(aggregate)}`} />
              <p>
                <a href={href(`console/trace/${aggregate}`)}>{say("traceOf", { aggregate })}</a>
              </p>
            </>
          );
        }}
      </Shown>
    </section>
  );
}
