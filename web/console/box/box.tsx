// The open box of the map: a context, one of its aggregates, a process, or the whole system.

import type { ComponentChildren } from "preact";
import { useEffect, useRef } from "preact/hooks";
import { request } from "../../core/node";
import { href, place } from "../../core/router";
import { Act, Sure } from "../../parts/act";
import { Empty } from "../../parts/shown";
import { Badge } from "../../parts/values";
import { boxAddress, type Opened } from "../addresses";
import type { ContextState } from "../answers";
import { Backlog, Schedules } from "../backlog/backlog";
import { Service } from "../backlog/calls";
import { OpenItems } from "../backlog/losses";
import type { Reports } from "../overview/reports";
import { contextOf } from "../trace/steps";
import { ActiveActors, StoredState } from "./actors";
import { Circuit } from "./circuit";
import { Process, Processes } from "./processes";
import { Supervisors } from "./supervisors";
import { say } from "./texts";
import "./box.css";

function Panel({ name, beside, children }: { name: string; beside?: ComponentChildren; children: ComponentChildren }) {
  const heading = useRef<HTMLHeadingElement>(null);
  // A link has scrolled to the top. The choices above the charts also change the address, but keep the focus.
  useEffect(() => {
    if (scrollY === 0 && !document.activeElement?.matches("select, input")) heading.current?.focus();
  }, [place.value]);
  return (
    <section class="card open-box" aria-labelledby="open-box">
      <div class="row">
        <h2 id="open-box" ref={heading} tabIndex={-1}>
          {name}
        </h2>
        {beside}
        <a class="close" href={href("console")}>
          {say("close")}
        </a>
      </div>
      {children}
    </section>
  );
}

const tones = { running: "good", starting: "busy", stopped: "bad", unavailable: "bad" } as const;

function Switch({ context: { name, state }, again }: { context: ContextState; again: () => void }) {
  const turn = (to: "stop" | "start") => () => request("POST", `/actuator/contexts/${name}/${to}`).then(again);
  return (
    <>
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
    </>
  );
}

// Nothing is known of the actors of a context that is down, so its sections are not shown.
function OfContext({ context, reports }: { context: ContextState; reports: Reports }) {
  const { name, state, kind } = context;
  const isDown = state === "unavailable";
  const bulkhead = reports.bulkheads?.circuitBreakers[name];
  const processes = kind !== "service" && <Processes context={name} reports={reports} />;
  return (
    <Panel name={name} beside={<Switch context={context} again={reports.again} />}>
      {isDown && <Empty>{say("isDown")}</Empty>}
      {isDown && processes}
      {kind === "service" && <Service name={name} />}
      <Backlog context={name} isPartial={isDown} hasFilter />
      {!isDown && (
        <>
          {kind !== "service" && <ActiveActors context={name} />}
          <div class="halves">
            <Supervisors context={name} />
            {bulkhead && <Circuit of={bulkhead} />}
          </div>
          {processes}
        </>
      )}
    </Panel>
  );
}

function OfAggregate({ name, context }: { name: string; context: ContextState }) {
  const isDown = context.state === "unavailable";
  return (
    <Panel name={name} beside={<a href={boxAddress(context.name)}>← {context.name}</a>}>
      {isDown ? <Empty>{say("isDown")}</Empty> : <ActiveActors aggregate={name} />}
      <Backlog context={context.name} isPartial={isDown} />
      <StoredState aggregate={name} />
    </Panel>
  );
}

function OfSystem({ reports }: { reports: Reports }) {
  const { contexts = [] } = reports;
  return (
    <Panel name={say("system")}>
      <OpenItems />
      <Backlog isPartial={contexts.some(({ state }) => state === "unavailable")} hasFilter />
      <Schedules />
      <ActiveActors />
      <Supervisors without={contexts.map(({ name }) => name)} />
      <Processes reports={reports} />
    </Panel>
  );
}

export function OpenBox({ box: { kind, name }, reports }: { box: Opened; reports: Reports }) {
  if (kind === "system") return <OfSystem reports={reports} />;
  const node = kind === "node" && reports.cluster?.nodes.find(one => one.node === name);
  const context = kind !== "node" && reports.contexts?.find(one => one.name === contextOf(name));
  if (context && kind === "aggregate") return <OfAggregate name={name} context={context} />;
  if (context) return <OfContext context={context} reports={reports} />;
  if (!node && reports.problem) return null; // the map says why
  return (
    <Panel name={name}>
      {node ? (
        <ul class="processes">
          <Process node={node} reports={reports} />
        </ul>
      ) : (
        <Empty>{say("unknown", { name })}</Empty>
      )}
    </Panel>
  );
}
