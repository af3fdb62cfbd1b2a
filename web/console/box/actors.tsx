// The busy actors and the stuck steps: of the system, of one context, or of one aggregate with its mailbox and state.

import { duration, number } from "../../core/format";
import { grouped } from "../../core/grouped";
import { useLoaded } from "../../core/live";
import { href } from "../../core/router";
import { Details } from "../../parts/details";
import { Empty, Shown } from "../../parts/shown";
import { type Column, Table } from "../../parts/table";
import { Badge, Payload, type Tone } from "../../parts/values";
import { boxAddress } from "../addresses";
import type { ActiveActor, Actors, Info, StuckStep } from "../answers";
import { Rows } from "../rows";
import { Stack } from "../stack";
import { contextOf, idOf } from "../trace/steps";
import { say } from "./texts";

const BoxLink = ({ to }: { to: string }) => <a href={boxAddress(to)}>{to}</a>;

const LATE_MS = 1000;
const OVERDUE_MS = 10_000;

/** A queue is normal while it moves, so the age of its oldest message counts, and not its length. */
const toneOfAge = (oldestAgeMs: number): Tone =>
  oldestAgeMs >= OVERDUE_MS ? "bad" : oldestAgeMs >= LATE_MS ? "busy" : "good";

function toneOf({ state, oldestAgeMs }: ActiveActor): Tone {
  if (state === "stuck") return "bad";
  if (state === "idle") return "plain";
  const tone = toneOfAge(oldestAgeMs);
  return state === "restarting" && tone === "good" ? "busy" : tone;
}

/** The state, and the coordinator of the transaction for which the actor's messages wait. */
const ActorState = ({ of }: { of: ActiveActor }) => (
  <>
    <Badge tone={toneOf(of)}>{say(of.state)}</Badge>
    {of.lockedBy && (
      <small>
        {" "}
        {say("lockedBy")} <BoxLink to={of.lockedBy} />
      </small>
    )}
  </>
);

const STEPS_MAX = 5; // of those with the same stack

function StuckSteps({ all }: { all: readonly StuckStep[] }) {
  // One bug stops many steps at the same place, so they share their stack.
  const abandonedLast = [...all].sort((a, b) => Number(a.abandoned) - Number(b.abandoned));
  const byStack = [...grouped(abandonedLast, ({ stack }) => stack.join("\n"))];
  return (
    <section aria-label={say("stuckSteps")}>
      <h4>{say("stuckSteps")}</h4>
      {byStack.map(([key, steps], i) => (
        <div key={key}>
          <ul>
            {steps.slice(0, STEPS_MAX).map(({ step, aggregate, node, ageMs, abandoned }, k) => (
              <li key={k}>
                {aggregate ? <a href={boxAddress(aggregate)}>{step}</a> : step}{" "}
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

function ActorTable({ actors }: { actors: readonly ActiveActor[] }) {
  const places = (["node", "shard"] as const).filter(place => actors.some(one => place in one));
  const columns: readonly Column<ActiveActor>[] = [
    { title: say("actor"), cell: ({ aggregate }) => <BoxLink to={aggregate} /> },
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
  return <Rows rows={actors} keyOf={({ aggregate }) => aggregate} columns={columns} />;
}

function OfMany({ actors, more, contexts }: Actors) {
  const busy = actors.filter(({ state }) => state !== "idle");
  const idle = actors.filter(({ state }) => state === "idle");
  const behind = contexts.filter(({ oldestAgeMs }) => oldestAgeMs >= LATE_MS);
  return (
    <>
      {behind.map(({ name, waiting, oldestAgeMs }) => (
        <p key={name} class={toneOfAge(oldestAgeMs)}>
          {name}: {say("behind", { count: number(waiting), time: duration(oldestAgeMs) })}
        </p>
      ))}
      {busy.length > 0 ? <ActorTable actors={busy} /> : <Empty>{say(idle.length > 0 ? "noneBusy" : "noActors")}</Empty>}
      {idle.length > 0 && (
        <Details title={say("idleActors", { count: `${number(idle.length)}${more > 0 ? "+" : ""}` })}>
          <p class="row">
            {idle.map(({ aggregate }) => (
              <BoxLink key={aggregate} to={aggregate} />
            ))}
          </p>
        </Details>
      )}
      {idle.length === 0 && more > 0 && <Empty>{say("more", { count: number(more) })}</Empty>}
    </>
  );
}

function OfOne({ aggregate, actor }: { aggregate: string; actor: ActiveActor | undefined }) {
  if (!actor) return <Empty>{say("notActive", { name: aggregate })}</Empty>;
  return (
    <>
      <ActorTable actors={[actor]} />
      <Mailbox of={actor} />
    </>
  );
}

/** Without a context and an aggregate: those of the whole system. */
export function ActiveActors({ context, aggregate }: { context?: string; aggregate?: string }) {
  const query = new URLSearchParams({ ...(context && { context }), ...(aggregate && { aggregate }) });
  const [report, again] = useLoaded<Actors>(`/actuator/actors?${query}`, { everyMs: 1000 });
  return (
    <section class="actors" aria-label={say("actors")}>
      <h3>{say("actors")}</h3>
      <Shown of={report} onRetry={again}>
        {all => (
          <>
            {aggregate ? <OfOne aggregate={aggregate} actor={all.actors[0]} /> : <OfMany {...all} />}
            {all.stuck.length > 0 && <StuckSteps all={all.stuck} />}
          </>
        )}
      </Shown>
    </section>
  );
}

function Mailbox({ of: { messages = [], mailbox } }: { of: ActiveActor }) {
  const columns: readonly Column<(typeof messages)[number]>[] = [
    { title: say("message"), cell: ({ message }) => <code>{message}</code> },
    { title: say("kind"), cell: ({ kind }) => kind },
    { title: say("age"), class: "number", cell: ({ ageMs }) => duration(ageMs) },
  ];
  return (
    <section>
      <h4>{say("mailbox")}</h4>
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
      <h3>{say("storedState")}</h3>
      <Shown of={info} onRetry={again}>
        {({ collections }) => {
          const collection = collections[contextOf(aggregate)];
          if (!collection) return <Empty>{say("noCollection")}</Empty>;
          return (
            <>
              <Row path={`/${collection}/${idOf(aggregate)}`} />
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
