// What is wrong with the system, worst first. The node decides that: nothing here is derived from other reports.

import { number } from "../../core/format";
import type { Loaded } from "../../core/live";
import { href } from "../../core/router";
import { Failure, Loading } from "../../parts/shown";
import { Badge, Copied, Facts, Time } from "../../parts/values";
import { boxAddress, processAddress, systemAddress } from "../addresses";
import type { Condition, Conditions } from "../answers";
import { StatusBanner } from "../status_banner";
import { say as title } from "../texts";
import { aboutOf, summaryOf } from "./condition_types";
import { say } from "./texts";

const tones = { critical: "bad", warning: "busy", info: "plain" } as const;

/** The box or the page that tells more. */
export function linkOf(condition: Condition): readonly [address: string, text: string] | undefined {
  const { subject } = condition;
  const about = aboutOf(condition);
  if (about === "other") return undefined;
  if (about === "invariant") return [href("console/invariants"), title("invariants")];
  if (about === "setting") return [href(`console/settings?find=${encodeURIComponent(subject)}`), title("settings")];
  if (about === "system" || subject === "") return [systemAddress, say("system")];
  return [(about === "node" ? processAddress : boxAddress)(subject), say("open", { name: subject })];
}

function Entry({ condition }: { condition: Condition }) {
  const { severity, since, detail, remedy, command, waiting, nodes } = condition;
  const link = linkOf(condition);
  return (
    <li class={severity}>
      <div class="row">
        <h2>{summaryOf(condition)}</h2>
        <Badge tone={tones[severity]}>{say(severity)}</Badge>
        {since && (
          <small title={nodes && say("reportedBy", { nodes: nodes.join(", ") })}>
            {say("began")} <Time at={since} />
          </small>
        )}
        {link && <a href={link[0]}>{link[1]}</a>}
      </div>
      {waiting && (
        <Facts
          of={[
            [say("waitingMessages"), waiting.messages && number(waiting.messages)],
            [say("waitingViews"), waiting.views?.join(", ")],
            [say("waitingInvariants"), waiting.invariants?.join(", ")],
          ]}
        />
      )}
      {detail && <p lang="en">{detail}</p>}
      <p lang="en">{remedy}</p>
      {command && (
        <p class="command">
          <Copied text={command} />
        </p>
      )}
    </li>
  );
}

export function ConditionList({ of: { data, problem, loading } }: { of: Loaded<Conditions> }) {
  if (loading) return <Loading />;
  return (
    <>
      {problem?.status === 0 ? (
        <StatusBanner tone="busy" text={say("away")} />
      ) : (
        problem && <Failure problem={problem} />
      )}
      {!problem && data?.status === "UP" && <StatusBanner tone="good" text={say("well")} />}
      {data && data.conditions.length > 0 && (
        <ul class="conditions" aria-label={say("wrong")}>
          {data.conditions.map(condition => (
            <Entry key={`${condition.type} ${condition.subject}`} condition={condition} />
          ))}
        </ul>
      )}
    </>
  );
}
