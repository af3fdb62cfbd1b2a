// The cluster's nodes, as seen by the responding node.

import { duration, number } from "../../core/format";
import { request } from "../../core/node";
import { programName } from "../../core/site";
import { Act, Sure } from "../../parts/act";
import { Head, Wide } from "../../parts/table";
import { Badge, Copied, type Fact, Facts } from "../../parts/values";
import { boxAddress } from "../addresses";
import type { ClusterNode, ClusterState, Condition } from "../answers";
import type { Reports } from "../overview/reports";
import { say } from "./process_texts";

function Role({ of }: { of: ClusterNode | undefined }) {
  if (!of || of.role === "none") return <span class="muted">{say("none")}</span>;
  if (of.connection === "DOWN") return <Badge tone="bad">{say("lost")}</Badge>;
  return <Badge tone={of.role === "leader" ? "good" : of.role === "follower" ? "plain" : "busy"}>{say(of.role)}</Badge>;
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
                  <Role of={shard.nodes.find(member => member.node === node)} />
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
  if (!connection) return say("thisPage");
  const since = lasting(connectionSinceMs);
  if (connection === "DOWN") return say("connectionDown", { since });
  return say("connectionUp", { since, time: duration((roundTripUs ?? 0) / 1000) });
}

function factsOf(node: ClusterNode): readonly Fact[] {
  const connection: Fact = [say("connection"), connectionOf(node)];
  if (node.version === undefined) return [connection, [say("address"), node.address]];
  return [
    connection,
    [say("ledShards"), node.leads?.join(", ")],
    [say("behind"), number(node.behind ?? 0)],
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
      <Sure
        kind="plain"
        question={named("removeIt")}
        costs={named("removeCosts")}
        onAct={remove}
        done={named("isRemoved")}
      >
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

function Remedy({ of: { command, remedy } }: { of: Condition }) {
  if (!command) return <p lang="en">{remedy}</p>;
  return (
    <p class="command">
      {say("startIt")} <Copied text={command} />
    </p>
  );
}

const stopTones = { safe: "good", pending: "busy", unsafe: "bad" } as const;

/** The node's answer whether a drained node can be stopped. `crema cluster drain` prints the same answer. */
function Stopping({ name, of: { state, reasons } }: { name: string; of: NonNullable<ClusterNode["stop"]> }) {
  return (
    <div role="status">
      <p class={stopTones[state]}>
        <strong>{say(`${state}ToStop`, { name })}</strong>
      </p>
      {reasons.map(reason => (
        <p key={reason} lang="en">
          {reason}
        </p>
      ))}
    </div>
  );
}

export function Process({ node, reports }: { node: ClusterNode; reports: Reports }) {
  const { drained, connection, lastError, microservice } = node;
  const { cluster, conditions, again } = reports;
  const isDown = connection === "DOWN";
  const cause = conditions.find(
    ({ type, subject }) =>
      (type === "NodeDown" && subject === node.node) || (type === "MicroserviceDown" && subject === microservice),
  );
  const contexts = cluster?.microservices?.find(({ name }) => name === microservice)?.contexts;
  const links = contexts?.flatMap(name => [
    <a key={name} href={boxAddress(name)}>
      {name}
    </a>,
    " ",
  ]);
  return (
    <li class={`card process ${isDown ? "down" : ""}`} aria-label={`${say("process")} ${node.node}`}>
      <div class="row">
        <strong>{node.node}</strong>
        {isDown ? <Badge tone="bad">{say("lost")}</Badge> : !cluster?.shards && <Role of={node} />}
        {drained && <Badge tone="busy">{say("drained")}</Badge>}
        {isDown && <small lang="en">{lastError}</small>}
      </div>
      {isDown && cause && <Remedy of={cause} />}
      {!isDown && node.stop && <Stopping name={node.node} of={node.stop} />}
      <Facts class="facts" of={[[say("contexts"), links], ...factsOf(node)]} />
      <div class="row">
        <Actions node={node} again={again} />
      </div>
    </li>
  );
}

/** The processes that run a context. Without one: all. */
export function Processes({ context, reports }: { context?: string; reports: Reports }) {
  const { cluster, isStandalone } = reports;
  const own = cluster?.microservices?.find(({ contexts }) => context && contexts.includes(context))?.nodes;
  const nodes = cluster?.nodes.filter(({ node }) => !own || own.includes(node)) ?? [];
  return (
    <section>
      <h3>{say(nodes.length > 1 ? "processes" : "process")}</h3>
      {isStandalone && <p>{say("alone")}</p>}
      {isStandalone && programName === "crema" && (
        <p class="command">
          {say("tryIt")} <Copied text="./run.sh --cluster 3" />
        </p>
      )}
      <ul class="processes">
        {nodes.map(node => (
          <Process key={node.node} node={node} reports={reports} />
        ))}
      </ul>
      {cluster && !context && <Shards cluster={cluster} />}
    </section>
  );
}
