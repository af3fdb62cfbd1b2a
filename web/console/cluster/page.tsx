// The cluster's nodes, as seen by the responding node.

import { duration, number } from "../../core/format";
import { useLoaded } from "../../core/live";
import { request } from "../../core/node";
import { programName } from "../../core/site";
import { Act, Sure } from "../../parts/act";
import { Shown } from "../../parts/shown";
import { Head, Wide } from "../../parts/table";
import { Badge, Copied, type Fact, Facts } from "../../parts/values";
import type { ClusterNode, ClusterState } from "../answers";
import { say as title } from "../texts";
import { Verdict } from "../verdict";
import { say } from "./texts";
import "./cluster.css";

const SIZE = 300;
const RADIUS = 105;

/** Positions on a circle, with the responding node at the top. */
function placesOf(nodes: readonly ClusterNode[], asked: string): ReadonlyMap<string, { x: number; y: number }> {
  const sorted = nodes.toSorted((a, b) => Number(b.node === asked) - Number(a.node === asked));
  return new Map(
    sorted.map(({ node }, i) => {
      const angle = (2 * Math.PI * i) / sorted.length - Math.PI / 2;
      return [node, { x: SIZE / 2 + RADIUS * Math.cos(angle), y: SIZE / 2 + RADIUS * Math.sin(angle) }];
    }),
  );
}

/** A diagram of the responding node's peer connections. An unreachable node has a dashed line. */
function Links({ cluster }: { cluster: ClusterState }) {
  const places = placesOf(cluster.nodes, cluster.node);
  const from = places.get(cluster.node) ?? { x: SIZE / 2, y: SIZE / 2 };
  return (
    <svg class="links" viewBox={`0 0 ${SIZE} ${SIZE}`} role="img" aria-label={say("picture", { node: cluster.node })}>
      {cluster.nodes.map(({ node, connection }) => {
        const to = places.get(node);
        if (!to || !connection) return null;
        const middle = { x: (from.x + to.x) / 2, y: (from.y + to.y) / 2 };
        return (
          <g key={node} class={connection === "UP" ? "up" : "down"}>
            <line x1={from.x} y1={from.y} x2={to.x} y2={to.y} />
            {connection === "DOWN" && (
              <text x={middle.x} y={middle.y + 7}>
                ✕
              </text>
            )}
          </g>
        );
      })}
      {cluster.nodes.map(({ node, connection, role, drained }) => {
        const at = places.get(node);
        if (!at) return null;
        return (
          <g key={node} class={`node ${role} ${connection === "DOWN" ? "away" : ""} ${drained ? "drained" : ""}`}>
            <circle cx={at.x} cy={at.y} r={34} />
            <text x={at.x} y={at.y + (role === "leader" ? 0 : 5)}>
              {node}
            </text>
            {role === "leader" && (
              <text class="role" x={at.x} y={at.y + 16}>
                {say("leader")}
              </text>
            )}
          </g>
        );
      })}
    </svg>
  );
}

function Role({ role }: { role: ClusterNode["role"] | undefined }) {
  if (role === undefined || role === "none") return <span class="muted">{say("none")}</span>;
  return <Badge tone={role === "leader" ? "good" : role === "follower" ? "plain" : "busy"}>{say(role)}</Badge>;
}

/** Which node has a replica of which shard, and which one leads it. */
function Shards({ cluster: { nodes, shards, microservices = [] } }: { cluster: ClusterState }) {
  if (!shards) return null;
  return (
    <Wide label={say("shards")}>
      <table>
        <Head of={[say("shard"), ...nodes.map(({ node }) => node)]} />
        <tbody>
          {[...shards.entries()].map(([number, shard]) => (
            <tr key={number}>
              <th scope="row">
                {number} {microservices.find(one => one.shards.includes(number))?.name}
              </th>
              {nodes.map(({ node }) => (
                <td key={node}>
                  <Role role={shard.nodes.find(member => member.node === node)?.role} />
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </Wide>
  );
}

const GIB = 2 ** 30;
const units = [
  ["day", 86_400_000],
  ["hour", 3_600_000],
  ["minute", 60_000],
] as const;

/** Formats a duration: "3 d", "12 min". */
function lasting(ms: number): string {
  const found = units.find(([, size]) => ms >= size);
  return found ? say(found[0], { count: number(ms / found[1]) }) : duration(ms);
}

function connectionOf({ connection, connectionSinceMs = 0, roundTripUs }: ClusterNode): string {
  if (!connection) return say("asked");
  const since = lasting(connectionSinceMs);
  if (connection === "DOWN") return say("connectionDown", { since });
  return say("connectionUp", { since, time: duration((roundTripUs ?? 0) / 1000) });
}

function factsOf(node: ClusterNode): readonly Fact[] {
  const connection: Fact = [say("connection"), connectionOf(node)];
  if (node.version === undefined) return [connection, [say("address"), node.address]];
  return [
    connection,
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
  const change = (what: "drain" | "add" | "lead") => () =>
    request("POST", `/actuator/cluster/${name}/${what}`).then(again);
  const remove = () => request("DELETE", `/actuator/cluster/${name}`).then(again);
  const named = (text: Parameters<typeof say>[0]) => say(text, { name });
  if (node.connection === "DOWN")
    return (
      <Sure question={named("removeIt")} costs={named("removeCosts")} onAct={remove} done={named("isRemoved")}>
        {say("remove")}
      </Sure>
    );
  return (
    <>
      {node.role === "follower" && !node.drained && !node.leads && (
        <Act onAct={change("lead")} done={named("leads")}>
          {say("lead")}
        </Act>
      )}
      {node.drained ? (
        <Act kind="main" onAct={change("add")} done={named("added")}>
          {say("add")}
        </Act>
      ) : (
        <Sure
          kind="plain"
          question={named("drainIt")}
          costs={named("drainCosts")}
          onAct={change("drain")}
          done={named("isDrained")}
        >
          {say("drain")}
        </Sure>
      )}
    </>
  );
}

function ClusterNodeCard({ node, asked, again }: { node: ClusterNode; asked: string; again: () => void }) {
  const { role, drained, connection, lastError } = node;
  return (
    <li class={`card ${connection === "DOWN" ? "away" : ""}`}>
      <div class="row">
        <h2>{node.node}</h2>
        <Badge tone={role === "leader" ? "good" : "plain"}>{say(role)}</Badge>
        {drained && <Badge tone="busy">{say("drained")}</Badge>}
        {connection === "DOWN" && <Badge tone="bad">{say("lost")}</Badge>}
        {node.node === asked && <small>{say("thisPage")}</small>}
      </div>
      <Facts class="facts" of={factsOf(node)} />
      {connection === "DOWN" && lastError && (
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

const LOOK_MS = 1000;

function Alone() {
  return (
    <div class="card alone">
      <h2>{say("alone")}</h2>
      <p>{say("whyMore")}</p>
      {programName === "crema" && (
        <>
          <p>{say("tryIt")}</p>
          <Copied text="./run.sh --cluster 3" />
        </>
      )}
      <p class="muted">{say("forReal")}</p>
    </div>
  );
}

function Leading({ cluster }: { cluster: ClusterState }) {
  const { problems, leader, node, nodes, term, shards, microservices = [] } = cluster;
  const names = microservices
    .filter(({ status }) => status === "DOWN")
    .map(({ name }) => name)
    .join(", ");
  const isCutOff = leader === "" || names !== "";
  const trouble = names ? say("down", { names }) : say("cutOff", { node });
  const count = number(nodes.length);
  const led = shards ? say("ledTogether", { count, shards: number(shards.length) }) : say("led", { leader, count });
  return (
    <Verdict tone={isCutOff ? "bad" : problems.length > 0 ? "busy" : "good"} text={isCutOff ? trouble : led}>
      {problems.length > 0 && (
        <ul lang="en">
          {problems.map(text => (
            <li key={text}>{text}</li>
          ))}
        </ul>
      )}
      {!shards && <small>{say("place", { term: number(term), entry: number(cluster.committed) })}</small>}
    </Verdict>
  );
}

function Together() {
  const [cluster, again] = useLoaded<ClusterState>("/actuator/cluster", { everyMs: LOOK_MS });
  return (
    <Shown of={cluster} onRetry={again}>
      {found => (
        <>
          <Leading cluster={found} />
          <Shards cluster={found} />
          <div class="cluster">
            <Links cluster={found} />
            <ul class="cards">
              {found.nodes.map(node => (
                <ClusterNodeCard key={node.node} node={node} asked={found.node} again={again} />
              ))}
            </ul>
          </div>
        </>
      )}
    </Shown>
  );
}

export default function Cluster() {
  const [first] = useLoaded<ClusterState>("/actuator/cluster");
  const isAlone = first.value.problem?.status === 404;
  return (
    <>
      <h1>{title("cluster")}</h1>
      {isAlone ? <Alone /> : <Together />}
    </>
  );
}
