// A context's bulkhead: the circuit's state, the slots in use, recent results, and why the circuit opened.

import { duration, number } from "../../core/format";
import { Badge, Time } from "../../parts/values";
import type { Bulkhead, Opened } from "../answers";
import { say } from "./texts";

function Places({ text, taken, most }: { text: string; taken: number; most: number }) {
  return (
    <div class="places">
      <span>{text}</span>
      <meter min={0} max={most} high={most * 0.8} value={taken} aria-label={text} />
      <span>{`${number(taken)} / ${number(most)}`}</span>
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
      <Places text={say("queuedCalls")} taken={of.queued} most={limits.maxQueued} />
      <p>
        {window.calls === 0
          ? say("noCalls")
          : say("window", { calls: number(window.calls), failed: number(window.failed), rate: number(rate) })}
        {window.slow > 0 && ` · ${say("slow", { count: number(window.slow) })}`}
      </p>
      <small>
        {say("total", { passed: number(total.passed), rejected: number(total.rejected), failed: number(total.failed) })}{" "}
        {say("timedOut", { count: number(total.timedOut), time: duration(limits.callTimeoutMs) })}
      </small>
    </>
  );
}

const tones = { CLOSED: "good", HALF_OPEN: "busy", OPEN: "bad" } as const;

export function Circuit({ of }: { of: Bulkhead }) {
  const { state, total, limits, opened, unreachable } = of;
  const wasAsked = of.inFlight + of.queued + total.passed + total.rejected > 0;
  const means = say(`${state}_means`, { time: duration(limits.openMs), rate: number(limits.failureRatePercent) });
  return (
    <section class="circuit" aria-label={say("circuit")}>
      <h3>
        {say("circuit")} <Badge tone={tones[state]}>{say(state)}</Badge>
      </h3>
      <p>{unreachable ? say("unreachable") : means}</p>
      {state !== "CLOSED" && opened && <WhyOpened opened={opened} />}
      {wasAsked ? <Calls of={of} /> : <p class="muted">{say("neverAsked")}</p>}
    </section>
  );
}
