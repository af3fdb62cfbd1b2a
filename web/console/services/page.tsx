// The external services in use, and their calls that have no result yet. Calls are retried, resolved and resumed here.

import { useState } from "preact/hooks";
import { duration, number } from "../../core/format";
import { useLoaded } from "../../core/live";
import { request } from "../../core/node";
import { href } from "../../core/router";
import { Act, Sure } from "../../parts/act";
import { Form, type Values } from "../../parts/form";
import { notify } from "../../parts/notices";
import { Empty, Shown } from "../../parts/shown";
import { type Column, Table } from "../../parts/table";
import { Badge, Time } from "../../parts/values";
import type { Calls, ExternalService, WaitingCall } from "../answers";
import { CircuitBadge } from "../circuit";
import { Actions, Filter, filtered, IdLink, isFiltered, type Run, TraceLink, useChange } from "../stuck/backlog";
import { say as ofBacklog } from "../stuck/texts";
import { Why } from "../stuck/why";
import { say as title } from "../texts";
import { say } from "./texts";
import "./services.css";

const post = (path: string, body: object = {}) => request("POST", `/actuator/calls/${path}`, { body });

const stateTones = { running: "good", paused: "bad", stopped: "bad" } as const;

function Service({ service, run, onChange }: { service: ExternalService; run: Run; onChange: () => void }) {
  const { name, state, circuit, waiting, oldestAgeMs = 0, missingSetting, unauthorized, refusal } = service;
  const resume = () => post(`resume?service=${name}`).finally(onChange);
  return (
    <li class="card service">
      <div class="row">
        <h2>{name}</h2>
        <Badge tone={stateTones[state]}>{say(state)}</Badge>
        {circuit !== "CLOSED" && <CircuitBadge state={circuit} />}
      </div>
      {missingSetting && <p class="bad">{say("missingSetting", { why: missingSetting })}</p>}
      {refusal && <p class="bad">{say("refusal", { why: refusal })}</p>}
      {unauthorized && <p class="bad">{say("unauthorized", { why: unauthorized })}</p>}
      {state === "paused" && <p>{say("pausedMeans")}</p>}
      <p>{waiting > 0 ? say("waiting", { count: number(waiting), age: duration(oldestAgeMs) }) : say("noneWaits")}</p>
      <p class="row">
        {state === "paused" && (
          <Sure kind="main" question={say("resumeSure", { name })} onAct={resume} done={say("resumed")}>
            {say("resume")}
          </Sure>
        )}
        {state === "running" && waiting > 0 && (
          <Act onAct={() => run("retry", `/actuator/calls/retry?context=${name}`, false)}>{say("retryAll")}</Act>
        )}
        <a href={href("console/contexts")}>{say("bulkhead")}</a>
      </p>
    </li>
  );
}

function Resolution({ call, onEnd }: { call: WaitingCall; onEnd: () => void }) {
  const resolve = (how: object) => post(`${call.id}/resolve`, how).then(onEnd);
  const withResponse = (response: Values) => resolve({ response }).then(() => notify(say("resolved")));
  const fields = [
    { name: "status", label: say("status"), kind: "number", required: true, min: 200, max: 599, value: 200 },
    { name: "body", label: say("body"), kind: "text" },
  ] as const;
  return (
    <section class="card resolution">
      <h2>{say("resolveOne", { call: call.call, aggregate: call.aggregate })}</h2>
      <p>
        {say("resolveHow", { name: call.service })} <code>{call.key}</code>
      </p>
      <Form fields={fields} send={say("withResponse")} onSend={withResponse} />
      <p class="row">
        <Sure
          question={say("unknownSure")}
          costs={say("unknownCosts")}
          onAct={() => resolve({ result: "unknown" })}
          done={say("resolved")}
        >
          {say("asUnknown")}
        </Sure>
        <button type="button" class="quiet" onClick={onEnd}>
          {say("close")}
        </button>
      </p>
    </section>
  );
}

function WaitingCalls({ of: { calls, more }, run, onChange }: { of: Calls; run: Run; onChange: () => void }) {
  const [chosenId, choose] = useState<string>();
  const chosen = calls.find(({ id }) => id === chosenId);
  const end = () => {
    choose(undefined);
    onChange();
  };
  const what = ({ service, call, key }: WaitingCall) => (
    <>
      {service} <code>{call}</code>
      <small class="key">{key}</small>
    </>
  );
  const actions = ({ id, state }: WaitingCall) => (
    <span class="row">
      <Act disabled={state !== "failing"} onAct={() => run("retry", `/actuator/calls/retry?id=${id}`, false)}>
        {say("retry")}
      </Act>
      <button type="button" aria-expanded={id === chosenId} onClick={() => choose(id)}>
        {say("resolve")}
      </button>
    </span>
  );
  const columns: readonly Column<WaitingCall>[] = [
    { title: ofBacklog("id"), cell: ({ id }) => <IdLink id={id} /> },
    { title: say("call"), cell: what },
    { title: say("aggregate"), cell: ({ aggregate }) => <TraceLink to={aggregate} /> },
    { title: say("why"), class: "wraps", cell: call => <Why of={call} context={call.service} /> },
    { title: say("since"), cell: ({ since }) => <Time at={since} /> },
    { title: say("actions"), cell: actions },
  ];
  if (calls.length === 0) return isFiltered() ? <Empty>{ofBacklog("noMatch")}</Empty> : null;
  return (
    <>
      {chosen && <Resolution key={chosen.id} call={chosen} onEnd={end} />}
      <section class="card stuck">
        <h2>{say("calls")}</h2>
        <p>{say("callsAbout")}</p>
        <Actions list="calls" run={run} />
        <Table rows={calls} keyOf={({ id }) => id} columns={columns} />
        {more > 0 && <p class="empty">{say("more", { count: number(more) })}</p>}
      </section>
    </>
  );
}

export default function Services() {
  const [calls, again] = useLoaded<Calls>(filtered("calls"), { everyMs: 2000 }); // polled: failed attempts have no event
  const [run, outcome] = useChange(again);
  return (
    <>
      <h1>{title("services")}</h1>
      <p class="muted">{say("about")}</p>
      {(isFiltered() || Boolean(calls.value.data?.services.length)) && <Filter />}
      {outcome}
      <Shown of={calls} onRetry={again}>
        {all =>
          all.services.length === 0 && !isFiltered() ? (
            <Empty>{say("noServices")}</Empty>
          ) : (
            <>
              <ul class="cards services">
                {all.services.map(service => (
                  <Service key={service.name} service={service} run={run} onChange={again} />
                ))}
              </ul>
              <WaitingCalls of={all} run={run} onChange={again} />
            </>
          )
        }
      </Shown>
    </>
  );
}
