// Nodes × shards: who has a replica of which, and who leads it.

import { Badge } from "../../parts/badge";
import type { ClusterNode, ClusterState } from "../answers";
import { say } from "./texts";

function Role({ role }: { role: ClusterNode["role"] | undefined }) {
  if (role === undefined || role === "none") return <span class="muted">{say("none")}</span>;
  return <Badge tone={role === "leader" ? "good" : role === "follower" ? "plain" : "busy"}>{say(role)}</Badge>;
}

export function Shards({ cluster: { nodes, shards } }: { cluster: ClusterState }) {
  if (!shards) return null;
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: with many nodes it scrolls, also by the keyboard
    <section class="table shards" aria-label={say("shards")} tabIndex={0}>
      <table>
        <thead>
          <tr>
            <th scope="col">{say("shard")}</th>
            {nodes.map(({ node }) => (
              <th key={node} scope="col">
                {node}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {[...shards.entries()].map(([number, shard]) => (
            <tr key={number}>
              <th scope="row">{number}</th>
              {nodes.map(({ node }) => (
                <td key={node}>
                  <Role role={shard.nodes.find(member => member.node === node)?.role} />
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  );
}
