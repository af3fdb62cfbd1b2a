// The system's contexts with their bulkheads, and buttons to stop and start them.

import { duration, number } from "../../core/format";
import { useLoaded } from "../../core/live";
import { request } from "../../core/node";
import { href } from "../../core/router";
import { Act, Sure } from "../../parts/act";
import { Shown } from "../../parts/shown";
import { Badge, Time } from "../../parts/values";
import type { Bulkhead, Bulkheads, ContextState, Opened } from "../answers";
import { CircuitBadge } from "../circuit";
import { say as title } from "../texts";
import { say } from "./texts";
import "./contexts.css";

function Places({ text, taken, most }: { text: string; taken: number; most: number }) {
  return (
    <div class="places">
      <span>{text}</span>
      <meter min={0} max={most} high={most * 0.8} value={taken} aria-label={text} />
      <span>{say("ofMost", { taken: number(taken), most: number(most) })}</span>
    </div>
  );
}

function WhyOpened({ opened }: { opened: Opened }) {
  const { at, calls, failed, slow, lastError } = opened;
  const counts = { calls: number(calls), failed: number(failed), slow: number(slow) };
  return (
    <p class="why">
      {say(slow > failed ? "openedSlow" : "openedFailed", counts)}{" "}
      <small>
        <Time at={at} />
      </small>
      {lastError && <q>{lastError}</q>}
    </p>
  );
}

function Calls({ of }: { of: Bulkhead }) {
  const { window, total, limits } = of;
  const rate = window.calls > 0 ? (100 * window.failed) / window.calls : 0;
  return (
    <>
      <Places text={say("called")} taken={of.inFlight} most={limits.maxConcurrent} />
      <Places text={say("queued")} taken={of.queued} most={limits.maxQueued} />
      <p>
        {window.calls === 0
          ? say("noCalls")
          : say("window", { calls: number(window.calls), failed: number(window.failed), rate: number(rate) })}
        {window.slow > 0 && ` · ${say("slow", { count: number(window.slow) })}`}
      </p>
      <small>
        {say("total", { passed: number(total.passed), refused: number(total.refused), failed: number(total.failed) })}{" "}
        {say("timedOut", { count: number(total.timedOut), time: duration(limits.callTimeoutMs) })}
      </small>
    </>
  );
}

/** The circuit's state, the slots in use, recent results, and why the circuit opened. */
function BulkheadState({ name, of }: { name: string; of: Bulkhead }) {
  const { state, total, limits, opened } = of;
  if (of.unreachable)
    return (
      <p>
        <CircuitBadge state={state} /> {say("unreachable")}
      </p>
    );
  const wasAsked = of.inFlight + of.queued + total.passed + total.refused > 0;
  return (
    <section class="bulkhead" aria-label={say("bulkhead", { name })}>
      {wasAsked && (
        <p>
          <CircuitBadge state={state} />{" "}
          {say(`${state}_means`, { time: duration(limits.openMs), rate: number(limits.failureRatePercent) })}
        </p>
      )}
      {state !== "CLOSED" && opened && <WhyOpened opened={opened} />}
      {wasAsked ? <Calls of={of} /> : <p class="muted">{say("neverAsked")}</p>}
    </section>
  );
}

const LOOK_MS = 1000;
const tones = { running: "good", starting: "busy", stopped: "bad", unavailable: "bad" } as const;

function Counts({ context }: { context: ContextState }) {
  const { active, outbox, mailbox, restarts, deadLetters } = context;
  return (
    <p class="facts">
      {say("active", { count: number(active) })} · {say("underWay", { count: number(mailbox) })} ·{" "}
      {outbox > 0 ? (
        <a href={href("console/stuck")}>{say("waiting", { count: number(outbox) })}</a>
      ) : (
        say("waiting", { count: 0 })
      )}
      {restarts > 0 && ` · ${say("restarts", { count: number(restarts) })}`}
      {deadLetters > 0 && " · "}
      {deadLetters > 0 && (
        <a class="bad" href={href("console/stuck")}>
          {say("deadLetters", { count: number(deadLetters) })}
        </a>
      )}
    </p>
  );
}

interface ContextProps {
  readonly context: ContextState;
  readonly bulkheads: Bulkheads | undefined;
  readonly again: () => void;
}

function Context({ context, bulkheads, again }: ContextProps) {
  const { name, state } = context;
  const bulkhead = bulkheads?.circuitBreakers[name];
  const turn = (to: "stop" | "start") => () => request("POST", `/actuator/contexts/${name}/${to}`).then(again);
  return (
    <li class="card context">
      <div class="row">
        <h2>{name}</h2>
        <Badge tone={tones[state]}>{say(state)}</Badge>
        {state === "stopped" && (
          <Act kind="main" onAct={turn("start")} done={say("isStarted", { name })}>
            {say("start")}
          </Act>
        )}
        {(state === "running" || state === "starting") && (
          <Sure
            kind="plain"
            question={say("stopIt", { name })}
            costs={say("stopCosts", { name })}
            onAct={turn("stop")}
            done={say("isStopped", { name })}
          >
            {say("stop")}
          </Sure>
        )}
      </div>
      <Counts context={context} />
      {bulkhead && <BulkheadState name={name} of={bulkhead} />}
    </li>
  );
}

export default function Contexts() {
  const [contexts, again] = useLoaded<readonly ContextState[]>("/actuator/contexts", { everyMs: LOOK_MS });
  const [bulkheads] = useLoaded<Bulkheads>("/actuator/circuitbreakers", { everyMs: LOOK_MS });
  return (
    <>
      <h1>{title("contexts")}</h1>
      <p class="muted">{say("about")}</p>
      <Shown of={contexts} onRetry={again}>
        {all => (
          <ul class="cards contexts">
            {all.map(context => (
              <Context key={context.name} context={context} bulkheads={bulkheads.value.data} again={again} />
            ))}
          </ul>
        )}
      </Shown>
    </>
  );
}
