// For a manager: the last comparison with the payment provider, the open items, disputes and payouts. Start here.

import { exactTime, parseTime } from "crema-web/core/format";
import { anyEventOf, useLoaded } from "crema-web/core/live";
import { request } from "crema-web/core/node";
import { readPages, rowsOf, type WithId } from "crema-web/core/rows";
import { Act } from "crema-web/parts/act";
import { Failure } from "crema-web/parts/shown";
import { Badge } from "crema-web/parts/values";
import { Disputes } from "./disputes";
import { type Item, OpenItem } from "./open_item";
import type { Host } from "./parts";
import { Payouts } from "./payouts";
import { say } from "./texts";
import "./provider_ledger.css";

interface Run extends WithId {
  readonly status: "Running" | "Completed" | "Failed";
  readonly beganAt: string;
  readonly comparedUntil: string | null;
  readonly reason: string;
}

function Comparison({ openItems, host }: { openItems: number | undefined; host: Host }) {
  const [runs, again] = useLoaded("/reconciliations", { after: anyEventOf("reconciliation") });
  const { data } = runs.value;
  const [run] = data ? rowsOf<Run>(data) : [];
  const start = () => request("POST", "/reconciliations", { body: {} }).finally(again);
  return (
    <div class="row">
      <div role="status">
        <h2>
          {say("title")} {openItems ? <Badge tone="bad">{say("openCount", { count: openItems })}</Badge> : null}
          {openItems === 0 && run?.status === "Completed" && <Badge tone="good">{say("noneOpen")}</Badge>}
        </h2>
        <small class={run?.status === "Failed" ? "bad" : ""}>
          {run && say(run.status, { time: exactTime(parseTime(run.beganAt), host.timeZone), reason: run.reason })}
          {run?.status !== "Completed" &&
            run?.comparedUntil &&
            ` ${say("lastCompared", { time: exactTime(parseTime(run.comparedUntil), host.timeZone) })}`}
          {!run && data !== undefined && say("neverCompared")}
        </small>
      </div>
      <Act disabled={run?.status === "Running"} onAct={start}>
        {say("compare")}
      </Act>
    </div>
  );
}

export function ProviderLedger(host: Host) {
  const [items, again] = useLoaded("/openItems", {
    read: (path, end) => readPages<Item>(path, end, 1),
    after: { when: ({ context }) => context === "checkout" || context === "accountMovement" },
  });
  const { data, problem } = items.value;
  if (host.onlyIfOpen && !data?.total) return null;
  return (
    <section class="card provider-ledger" aria-label={say("title")}>
      <Comparison openItems={problem ? undefined : data?.total} host={host} />
      {problem?.status ? <Failure problem={problem} onRetry={again} /> : null}
      <ul aria-label={say("openItems")}>
        {data?.rows.map(item => (
          <OpenItem key={item.id} item={item} host={host} onSent={again} />
        ))}
      </ul>
      <Disputes host={host} />
      <Payouts host={host} />
    </section>
  );
}
