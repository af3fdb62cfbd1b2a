// The live supervision tree: who runs, who has failed, and who waits for its restart.

import { duration, number } from "../../core/format";
import { useLoaded } from "../../core/live";
import { Shown } from "../../parts/shown";
import { Badge } from "../../parts/values";
import type { Supervised } from "../answers";
import { say } from "./texts";

const tones = { running: "good", restarting: "busy", stopped: "plain", unavailable: "bad" } as const;

const stateOf = ({ state = "running", running }: Supervised) => (running === false ? "stopped" : state);

function factsOf(one: Supervised): string {
  const { backoffMs, active, intensity, restartsInPeriod = 0, periodMs = 0 } = one;
  const restarts = Math.max(one.restarts ?? 0, one.entityAndChildRestarts ?? 0);
  const facts = [
    backoffMs && say("startsIn", { time: duration(backoffMs) }),
    active && say("active", { count: number(active) }),
    restarts > 0 && say("restarts", { count: number(restarts) }),
    intensity && say("lately", { count: restartsInPeriod, most: intensity, time: duration(periodMs) }),
  ];
  return facts.filter(Boolean).join(" · ");
}

const isQuietPartition = ({ name, state, restarts, lastFailure }: Supervised) =>
  name.startsWith("partition-") && state !== "restarting" && !restarts && !lastFailure;

function Branch({ one }: { one: Supervised }) {
  const { name, children = [], lastFailure, intensity = 0, restartsInPeriod = 0 } = one;
  const state = stateOf(one);
  const quiet = children.filter(isQuietPartition);
  return (
    <li class={children.length > 0 || lastFailure ? "branch" : ""}>
      <div class="row">
        <span class={`dot ${tones[state]}`} aria-hidden="true" />
        {name}
        {state !== "running" && <Badge tone={tones[state]}>{say(state)}</Badge>}
        <small class={restartsInPeriod > intensity / 2 ? "bad" : restartsInPeriod > 0 ? "busy" : ""}>
          {factsOf(one)}
        </small>
        {lastFailure && <small class="busy">{say("lastFailure", { why: lastFailure })}</small>}
      </div>
      {children.length > 0 && (
        <ul>
          {children.map(child => !quiet.includes(child) && <Branch key={child.name} one={child} />)}
          {quiet.length > 0 && <li class="muted">{say("partitions", { count: quiet.length })}</li>}
        </ul>
      )}
    </li>
  );
}

/** The branch of a context, or else the root without these children. */
export function Supervisors({ context, without = [] }: { context?: string; without?: readonly string[] }) {
  const [tree, again] = useLoaded<Supervised>("/actuator/supervisors", { everyMs: 1000 });
  const branchOf = ({ children = [], ...root }: Supervised) =>
    context
      ? children.find(({ name }) => name === context)
      : { ...root, children: children.filter(({ name }) => !without.includes(name)) };
  return (
    <section class="supervisors" aria-label={say("supervisors")}>
      <h3>{say("supervisors")}</h3>
      <Shown of={tree} onRetry={again}>
        {root => {
          const branch = branchOf(root);
          return <ul>{branch && <Branch one={branch} />}</ul>;
        }}
      </Shown>
      <small>{say("about")}</small>
    </section>
  );
}
