// One consumer group.

import { number } from "../../core/format";
import { request } from "../../core/node";
import { Badge } from "../../parts/badge";
import { Sure } from "../../parts/sure";
import { Wide } from "../../parts/wide";
import type { ConsumerGroup } from "../answers";
import { say } from "./texts";

function Members({ name, members, partitions }: ConsumerGroup) {
  return (
    <Wide label={`${name}: ${say("member")}`}>
      <table>
        <thead>
          <tr>
            <th scope="col">{say("member")}</th>
            <th scope="col">{say("connection")}</th>
            <th scope="col" class="number">
              {say("partitions")}
            </th>
            <th scope="col" class="number">
              {say("lag")}
            </th>
          </tr>
        </thead>
        <tbody>
          {members.map(({ id, protocol, host }) => {
            const own = partitions.filter(({ member }) => member === id);
            return (
              <tr key={id}>
                <td>{id}</td>
                <td>{protocol === "http" ? "HTTP" : `Kafka, ${host}`}</td>
                <td class="number">{own.length}</td>
                <td class="number">{number(own.reduce((sum, { lag }) => sum + lag, 0))}</td>
              </tr>
            );
          })}
        </tbody>
      </table>
    </Wide>
  );
}

function Partitions({ name, partitions }: ConsumerGroup) {
  const figures = ["partition", "committed", "end", "lag"] as const;
  return (
    <Wide label={`${name}: ${say("partitions")}`}>
      <table>
        <thead>
          <tr>
            <th scope="col">{say("topic")}</th>
            {figures.map(figure => (
              <th key={figure} scope="col" class="number">
                {say(figure)}
              </th>
            ))}
            <th scope="col">{say("member")}</th>
          </tr>
        </thead>
        <tbody>
          {partitions.map(row => (
            <tr key={`${row.topic}/${row.partition}`}>
              <td>{row.topic}</td>
              {figures.map(figure => (
                <td key={figure} class="number">
                  {row[figure] === undefined ? "–" : number(row[figure])}
                </td>
              ))}
              <td>{row.member ?? "–"}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </Wide>
  );
}

export function GroupCard({ group, onChange }: { group: ConsumerGroup; onChange: () => void }) {
  const { name, state, lag, members, partitions } = group;
  const remove = () => request("DELETE", `/actuator/groups/${encodeURIComponent(name)}`).finally(onChange);
  return (
    <section class="card consumer-group">
      <h2>
        {name}{" "}
        <Badge tone={lag === 0 ? "good" : "busy"}>
          {lag === 0 ? say("upToDate") : say("behind", { count: number(lag) })}
        </Badge>{" "}
        {state !== "Stable" && <Badge>{say(state === "Empty" ? "noMembers" : "rebalancing")}</Badge>}
      </h2>
      {members.length > 0 && <Members {...group} />}
      <details>
        <summary>
          {say("partitionsOf", { topics: [...new Set(partitions.map(({ topic }) => topic))].join(", ") })}
        </summary>
        <Partitions {...group} />
      </details>
      {members.length === 0 && (
        <Sure question={say("deleteSure")} onAct={remove} done={say("deleted")}>
          {say("delete")}
        </Sure>
      )}
    </section>
  );
}
