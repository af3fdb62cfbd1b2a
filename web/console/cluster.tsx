// The nodes that serve the system together, as the node that is asked sees them.

import "./cluster/cluster.css";
import { number } from "../core/format";
import { useLoaded } from "../core/live";
import { Copied } from "../parts/copied";
import { Shown } from "../parts/shown";
import type { ClusterState } from "./answers";
import { Links } from "./cluster/links";
import { ClusterNodeCard } from "./cluster/node";
import { Shards } from "./cluster/shards";
import { say } from "./cluster/texts";
import { say as title } from "./texts";
import { Verdict } from "./verdict";

const LOOK_MS = 1000;

function Alone() {
  return (
    <div class="card alone">
      <h2>{say("alone")}</h2>
      <p>{say("whyMore")}</p>
      <p>{say("tryIt")}</p>
      <Copied text="./run.sh --cluster 3" />
      <p class="muted">{say("forReal")}</p>
    </div>
  );
}

function Leading({ cluster }: { cluster: ClusterState }) {
  const { problems, leader, node, nodes, term, shards } = cluster;
  const count = number(nodes.length);
  const led = shards ? say("ledTogether", { count, shards: number(shards.length) }) : say("led", { leader, count });
  return (
    <Verdict
      tone={leader === "" ? "bad" : problems.length > 0 ? "busy" : "good"}
      text={leader === "" ? say("cutOff", { node }) : led}
    >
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

export function Cluster() {
  const [first] = useLoaded<ClusterState>("/actuator/cluster");
  const isAlone = first.value.problem?.status === 404;
  return (
    <>
      <h1>{title("cluster")}</h1>
      {isAlone ? <Alone /> : <Together />}
    </>
  );
}
