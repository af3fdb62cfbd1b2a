// One node of the cluster: how it is, and what can be done with it.

import { duration, number } from "../../core/format";
import { request } from "../../core/node";
import { Act } from "../../parts/act";
import { Badge } from "../../parts/badge";
import { Sure } from "../../parts/sure";
import type { ClusterNode } from "../answers";
import { say } from "./texts";

const GIB = 2 ** 30;
const units = [
  ["day", 86_400_000],
  ["hour", 3_600_000],
  ["minute", 60_000],
] as const;

/** "3 d", "12 min": how long something lasts. */
function lasting(ms: number): string {
  const found = units.find(([, size]) => ms >= size);
  return found ? say(found[0], { count: number(ms / found[1]) }) : duration(ms);
}

type Fact = readonly [name: string, value: string];

function linkOf({ link, linkSinceMs = 0, roundTripUs }: ClusterNode): string {
  if (!link) return say("asked");
  const since = lasting(linkSinceMs);
  if (link === "DOWN") return say("linkDown", { since });
  return say("linkUp", { since, time: duration((roundTripUs ?? 0) / 1000) });
}

function factsOf(node: ClusterNode): readonly Fact[] {
  const link: Fact = [say("link"), linkOf(node)];
  if (node.version === undefined) return [link, [say("address"), node.address]];
  return [
    link,
    [say("behind"), say("entries", { count: number(node.behind ?? 0) })],
    [say("load"), `${number(100 * (node.load ?? 0))} %`],
    [say("disk"), `${number((node.diskFreeBytes ?? 0) / GIB, 1)} GiB`],
    [say("version"), node.version],
    [say("up"), lasting(node.upMs ?? 0)],
    [say("address"), node.address],
  ];
}

function Actions({ node, again }: { node: ClusterNode; again: () => void }) {
  const name = node.node;
  const change = (what: "drain" | "add" | "lead") => async () => {
    await request("POST", `/actuator/cluster/${name}/${what}`);
    again();
  };
  const remove = async () => {
    await request("DELETE", `/actuator/cluster/${name}`);
    again();
  };
  if (node.link === "DOWN")
    return (
      <Sure
        question={say("removeIt", { name })}
        costs={say("removeCosts", { name })}
        onAct={remove}
        done={say("isRemoved", { name })}
      >
        {say("remove")}
      </Sure>
    );
  return (
    <>
      {node.role === "follower" && !node.drained && !node.leads && (
        <Act onAct={change("lead")} done={say("leads", { name })}>
          {say("lead")}
        </Act>
      )}
      {node.drained ? (
        <Act kind="main" onAct={change("add")} done={say("added", { name })}>
          {say("add")}
        </Act>
      ) : (
        <Sure
          kind="plain"
          question={say("drainIt", { name })}
          costs={say("drainCosts", { name })}
          onAct={change("drain")}
          done={say("isDrained", { name })}
        >
          {say("drain")}
        </Sure>
      )}
    </>
  );
}

interface Props {
  readonly node: ClusterNode;
  readonly asked: string;
  readonly again: () => void;
}

export function ClusterNodeCard({ node, asked, again }: Props) {
  const { role, drained, link, lastError } = node;
  return (
    <li class={`card ${link === "DOWN" ? "away" : ""}`}>
      <div class="row">
        <h2>{node.node}</h2>
        <Badge tone={role === "leader" ? "good" : "plain"}>{say(role)}</Badge>
        {drained && <Badge tone="busy">{say("drained")}</Badge>}
        {link === "DOWN" && <Badge tone="bad">{say("lost")}</Badge>}
        {node.node === asked && <small>{say("thisPage")}</small>}
      </div>
      <dl class="facts">
        {factsOf(node).map(([name, value]) => (
          <div key={name}>
            <dt>{name}</dt>
            <dd>{value}</dd>
          </div>
        ))}
      </dl>
      {link === "DOWN" && lastError && (
        <p class="muted" lang="en">
          {lastError}
        </p>
      )}
      <div class="row">
        <Actions node={node} again={again} />
      </div>
    </li>
  );
}
