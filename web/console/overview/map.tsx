// The live map of the system. It is a nested list, which is placed as a drawing where that fits. Screen readers and narrow screens get
// the list.

import { useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { number } from "../../core/format";
import { Failure, Loading } from "../../parts/shown";
import { boxAddress, opened, processAddress, systemAddress } from "../addresses";
import type { ClusterState } from "../answers";
import { say as sayOfProcess } from "../box/process_texts";
import { type Arrow, type Box, type Group, groupsOf, kinds } from "./graph";
import { keyOf, type Layout, layOut, type Rectangle } from "./layout";
import type { Reports } from "./reports";
import { say } from "./texts";
import "./map.css";

const SCALE_MIN = 0.75; // a smaller drawing is not legible

export const perSecond = (value: number) => number(value, value < 10 ? 1 : 0);

const pixels = (lengths: Partial<Rectangle> = {}) =>
  Object.fromEntries(Object.entries(lengths).map(([name, length]) => [name, `${length}px`]));

const classOf = ({ kind, perSecond, isBlocked }: Arrow) =>
  `flow ${kind} ${perSecond ? "" : "idle"} ${isBlocked ? "blocked" : ""}`;

/** A sample of the line, in the style of its parent. */
const Stroke = () => (
  <svg class="stroke" viewBox="0 0 28 10" aria-hidden="true">
    <path class="line" d="M0,5 H22" />
    <path class="head" d="M20,1 L28,5 L20,9 Z" />
  </svg>
);

function Label({ arrow, layout }: { arrow: Arrow; layout: Layout | undefined }) {
  const { kind, to, isShared, isCircuitOpen } = arrow;
  const rate = arrow.perSecond === undefined ? "–" : say("rate", { count: perSecond(arrow.perSecond) });
  const what = say(`${kind}To`, { to });
  return (
    <li class={classOf(arrow)} style={pixels(layout?.arrows.get(keyOf(arrow))?.label)} title={layout && what}>
      {!layout && <Stroke />}
      <span class={layout ? "unseen" : "what"}>{what} </span>
      <span class="rate">{isCircuitOpen ? say("OPEN") : isShared ? say("ofAllAskers", { rate }) : rate}</span>
    </li>
  );
}

function toneOf({ state, circuit, deadLetters, severity }: Box) {
  const isBlocked = state === "unavailable" || state === "stopped" || circuit === "OPEN";
  if (isBlocked || deadLetters > 0 || severity === "critical") return "bad";
  return state === "starting" || circuit === "HALF_OPEN" || severity === "warning" ? "busy" : "";
}

/** The worst that can be said of it. The list of conditions has the rest. */
function troubleOf({ state, circuit, deadLetters, severity }: Box) {
  if (state !== "running") return say(state);
  if (circuit !== "CLOSED") return say(circuit);
  if (deadLetters > 0) return say("deadLetterCount", { count: number(deadLetters) });
  return severity && severity !== "info" && say(severity);
}

const Opener = ({ address, name }: { address: string; name: string }) => (
  <a href={address} aria-current={address === opened()?.address}>
    {name}
  </a>
);

function Context({ box, layout }: { box: Box; layout: Layout | undefined }) {
  const { name, isExternal, waiting, arrows } = box;
  const trouble = troubleOf(box);
  return (
    <li aria-label={name}>
      <div class={`box ${toneOf(box)} ${isExternal ? "external" : ""}`} style={pixels(layout?.boxes.get(name))}>
        <Opener address={boxAddress(name)} name={name} />
        {trouble ? <strong>{trouble}</strong> : isExternal && <small>{say("external")}</small>}
        {waiting > 0 && <span class="waiting">{say("backlog", { count: number(waiting) })}</span>}
      </div>
      {arrows.length > 0 && (
        <ul class="labels">
          {arrows.map(arrow => (
            <Label key={keyOf(arrow)} arrow={arrow} layout={layout} />
          ))}
        </ul>
      )}
    </li>
  );
}

function Framed({ group: { name, microservice, boxes }, layout }: { group: Group; layout: Layout | undefined }) {
  const contexts = boxes.map(box => <Context key={box.name} box={box} layout={layout} />);
  if (!microservice) return <>{contexts}</>;
  const { status, nodes } = microservice;
  return (
    <li class={`microservice ${status === "DOWN" ? "down" : ""}`}>
      <p style={pixels(layout?.frames.get(name))} title={nodes.join(", ")}>
        <span class={boxes.length > 1 ? "several" : ""}>
          {say("microservice")}
          <span class={boxes.length > 1 ? "" : "unseen"}> {name}</span>
          {nodes.length > 1 && ` × ${nodes.length}`}
        </span>
      </p>
      <ul>{contexts}</ul>
    </li>
  );
}

function Lines({ arrows, layout }: { arrows: readonly Arrow[]; layout: Layout }) {
  return (
    <svg class="lines" width={layout.width} height={layout.height} aria-hidden="true">
      {arrows.map((arrow, i) => (
        <g key={keyOf(arrow)} class={classOf(arrow)}>
          <marker id={`head-${i}`} markerUnits="userSpaceOnUse" refX={8} orient="auto">
            <path class="head" d="M0,-4.5 L9,0 L0,4.5 Z" />
          </marker>
          <path class="line" d={layout.arrows.get(keyOf(arrow))?.path} marker-end={`url(#head-${i})`} />
        </g>
      ))}
    </svg>
  );
}

function useWidth() {
  const element = useRef<HTMLDivElement>(null);
  const [width, setWidth] = useState(0);
  useLayoutEffect(() => {
    const measure = () => setWidth(element.current?.clientWidth ?? 0);
    measure();
    addEventListener("resize", measure);
    return () => removeEventListener("resize", measure);
  }, []);
  return [element, width] as const;
}

function Drawing({ groups }: { groups: readonly Group[] }) {
  const [element, width] = useWidth();
  const arrows = groups.flatMap(({ boxes }) => boxes.flatMap(box => box.arrows));
  const names = groups.map(({ microservice, boxes }) => [microservice?.name, boxes.map(box => box.name)]);
  const shape = JSON.stringify([names, arrows.map(keyOf)]);
  const layouts = useMemo(() => [layOut(groups, "LR"), layOut(groups, "TB")], [shape]);
  const fitting = (scale: number) => layouts.find(one => one.width * scale <= width);
  const layout = fitting(0.85) ?? fitting(SCALE_MIN);
  const size = layout && {
    ...pixels({ width: layout.width, height: layout.height }),
    zoom: Math.min(1.15, width / layout.width),
  };
  return (
    <>
      <div ref={element}>
        <div class={layout ? "drawn" : "listed"} style={{ ...size }}>
          {layout && <Lines arrows={arrows} layout={layout} />}
          <ul>
            {groups.map(group => (
              <Framed key={group.name} group={group} layout={layout} />
            ))}
          </ul>
        </div>
      </div>
      {layout && (
        <ul class="legend" aria-hidden="true">
          {kinds
            .filter(kind => arrows.some(arrow => arrow.kind === kind))
            .map(kind => (
              <li key={kind} class={`flow ${kind}`}>
                <Stroke /> {say(`${kind}Line`)}
              </li>
            ))}
        </ul>
      )}
    </>
  );
}

/** What the drawing has no box for: the system as a whole, and each process as the responding node sees it. */
function OtherBoxes({ cluster }: { cluster: ClusterState | undefined }) {
  return (
    <ul class="row others" aria-label={sayOfProcess("processes")}>
      <li class="box">
        <Opener address={systemAddress} name={say("system")} />
      </li>
      {cluster && <li class="muted">{sayOfProcess("processes")}:</li>}
      {cluster?.nodes.map(({ node, connection, drained, role }) => {
        const isDown = connection === "DOWN";
        const state = isDown ? "lost" : drained ? "drained" : !cluster.shards && role;
        return (
          <li key={node} class={`box ${isDown ? "bad" : drained ? "busy" : ""}`}>
            <Opener address={processAddress(node)} name={node} /> {state && sayOfProcess(state)}
          </li>
        );
      })}
    </ul>
  );
}

export function SystemMap({ reports }: { reports: Reports }) {
  const { contexts = [], cluster, isLoading, problem } = reports;
  const microservices = cluster?.microservices ?? [];
  if (isLoading) return <Loading />;
  return (
    <section class="card map" aria-labelledby="map">
      <div class="row">
        <h2 id="map">{say("map")}</h2>
        <small>
          {say(microservices.length > 0 ? "split" : "notSplit")} {say("choose")}
        </small>
      </div>
      {problem && (problem.status !== 0 || contexts.length === 0) && <Failure problem={problem} />}
      {contexts.length > 0 && <Drawing groups={groupsOf({ ...reports, contexts, microservices })} />}
      <OtherBoxes cluster={cluster} />
    </section>
  );
}
