// Lists, injects and clears faults.

import { useState } from "preact/hooks";
import { duration, number } from "../../core/format";
import { useLoaded } from "../../core/live";
import { request } from "../../core/node";
import { programName } from "../../core/site";
import { Act } from "../../parts/act";
import { Form, type Values } from "../../parts/form";
import { notify } from "../../parts/notices";
import { Shown } from "../../parts/shown";
import { type Column, Table } from "../../parts/table";
import { Badge } from "../../parts/values";
import { actorsIn, type ClusterState, type ContextState, type Fault, type Supervised } from "../answers";
import { keyOf, ofShard, shardsOf } from "../shards";
import { say as title } from "../texts";
import { endsTheNode, fieldsOf, type Group, groups, kinds, needsCluster, type Parts } from "./kinds";
import { say } from "./texts";
import "./faults.css";

function Manner({ delayMaxMs, delayMinMs = 0, byMs, rate, count, durationMs, note, shard }: Fault) {
  const parts = [
    shard !== undefined && say("inShard", { shard }),
    delayMaxMs !== undefined &&
      (delayMinMs === delayMaxMs
        ? duration(delayMaxMs)
        : say("delayOf", { from: duration(delayMinMs), to: duration(delayMaxMs) })),
    byMs !== undefined && say("byOf", { time: duration(byMs) }),
    rate !== undefined && say("rateOf", { percent: number(rate * 100, 1) }),
    count !== undefined && say("countOf", { count }),
    durationMs !== undefined && say("lastsOf", { time: duration(durationMs) }),
  ];
  return (
    <>
      {parts.filter(Boolean).join(", ")} <small>{note}</small>
    </>
  );
}

/** The injected faults, with their targets, fire counts and remove buttons. */
function ActiveFaults({ faults, onChange }: { faults: readonly Fault[]; onChange: () => void }) {
  const heal = (path: string) => () => request("DELETE", `/actuator/faults${path}`).finally(onChange);
  const healOne = ({ id, shard }: Fault) => (
    <Act onAct={heal(ofShard(`/${id}`, shard))} done={say("healed")}>
      {say("heal")}
    </Act>
  );
  const columns: readonly Column<Fault>[] = [
    { title: say("what"), cell: ({ kind }) => <b>{kind}</b> },
    { title: say("target"), cell: ({ target }) => <code>{target}</code> },
    { title: say("details"), cell: Manner },
    { title: say("fired"), class: "number", cell: ({ fired }) => number(fired) },
    { title: say("state"), cell: ({ state }) => <Badge tone={state === "on" ? "bad" : "plain"}>{say(state)}</Badge> },
    { title: say("heal"), cell: healOne },
  ];
  return (
    <section class="card">
      <h2>{say("active")}</h2>
      {faults.length === 0 && <p class="good">✓ {say("none")}</p>}
      {faults.length > 0 && (
        <>
          <Table rows={faults} keyOf={keyOf} columns={columns} />
          <Act kind="main" onAct={heal("")} done={say("healed")}>
            {say("healAll")}
          </Act>
        </>
      )}
    </section>
  );
}

// "payment/partition-3": the root's own children have no context before them.
function actorsOf(root: Supervised | undefined): string[] {
  return (root?.children ?? []).flatMap(top =>
    top.children?.length ? actorsIn(top).map(({ name }) => `${top.name}/${name}`) : [top.name],
  );
}

function useParts(): Parts {
  const contexts = useLoaded<readonly ContextState[]>("/actuator/contexts")[0].value.data ?? [];
  const [root] = useLoaded<Supervised>("/actuator/supervisors");
  const [cluster] = useLoaded<ClusterState>("/actuator/cluster"); // 404 on a standalone node
  return {
    contexts: contexts.filter(({ kind }) => kind !== "service").map(({ name }) => name),
    services: contexts.filter(({ kind }) => kind === "service").map(({ name }) => name),
    actors: actorsOf(root.value.data),
    nodes: cluster.value.data?.nodes.map(({ node }) => node) ?? [],
    shards: shardsOf(cluster.value.data),
  };
}

/** Every kind of fault with one sentence and its form. */
function BreakSomething({ onChange }: { onChange: () => void }) {
  const parts = useParts();
  const [chosen, setChosen] = useState("handler.slow");
  const there = groups.filter(
    group => (!needsCluster(group) || parts.nodes.length > 0) && (group !== "service" || parts.services.length > 0),
  );
  const [group, name] = chosen.split(".") as [Group, string];
  const kind = kinds[group].find(one => one.name === name);
  const start = async ({ shard, ...values }: Values) => {
    await request("POST", ofShard("/actuator/faults", shard === undefined ? undefined : Number(shard)), {
      body: { ...values, kind: name },
    });
    notify(say("started"));
    onChange();
  };
  if (parts.contexts.length === 0 || !kind) return null;
  return (
    <section class="card">
      <h2>{say("add")}</h2>
      <div class="break">
        <div class="kinds">
          {there.map(of => (
            <fieldset key={of}>
              <legend>{say(of)}</legend>
              {kinds[of].map(one => {
                const value = `${of}.${one.name}` as const;
                return (
                  <label key={value}>
                    <input type="radio" name="fault" checked={chosen === value} onChange={() => setChosen(value)} />
                    <span>
                      <b>{one.name}</b> <small>{say(value as Parameters<typeof say>[0])}</small>
                    </span>
                  </label>
                );
              })}
            </fieldset>
          ))}
        </div>
        <Form key={chosen} fields={fieldsOf(group, kind, parts)} send={say("send")} onSend={start}>
          {endsTheNode(group, name) && (
            <label class="row bad">
              <input type="checkbox" required /> {say("sure")}
            </label>
          )}
        </Form>
      </div>
    </section>
  );
}

function Off() {
  return (
    <section class="card">
      <h2>{say("off")}</h2>
      <p>{say("offHow")}</p>
      <pre>{programName} serve --set faults.enabled=true</pre>
      <p>{say("offThen")}</p>
    </section>
  );
}

export default function Faults() {
  const [faults, again] = useLoaded<readonly Fault[]>("/actuator/faults", { everyMs: 1000 }); // polled: a fault fires without an event
  return (
    <>
      <h1>{title("faults")}</h1>
      <p>{say("about")}</p>
      <Shown of={faults} onRetry={again} missing={<Off />}>
        {all => (
          <>
            <ActiveFaults faults={all} onChange={again} />
            <BreakSomething onChange={again} />
          </>
        )}
      </Shown>
    </>
  );
}
