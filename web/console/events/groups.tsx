// Consumer groups: their lag, members and partition assignments.

import { number } from "../../core/format";
import { useLoaded } from "../../core/live";
import { request } from "../../core/node";
import { hasRole } from "../../core/session";
import { prefix } from "../../core/site";
import { Sure } from "../../parts/act";
import { Shown } from "../../parts/shown";
import { Slot } from "../../parts/slot";
import { type Column, Table } from "../../parts/table";
import { Badge, Copied } from "../../parts/values";
import type { ConsumerGroup } from "../answers";
import { Folded } from "../folded";
import { say } from "./group_texts";

function Members({ name, members, partitions }: ConsumerGroup) {
  const readBy = (id: string) => partitions.filter(({ member }) => member === id);
  const columns: readonly Column<ConsumerGroup["members"][number]>[] = [
    { title: say("member"), cell: ({ id }) => id },
    { title: say("connection"), cell: ({ protocol, host }) => (protocol === "http" ? "HTTP" : `Kafka, ${host}`) },
    { title: say("partitions"), class: "number", cell: ({ id }) => readBy(id).length },
    { title: say("lag"), class: "number", cell: ({ id }) => number(readBy(id).reduce((sum, { lag }) => sum + lag, 0)) },
  ];
  return <Table label={`${name}: ${say("member")}`} rows={members} keyOf={({ id }) => id} columns={columns} />;
}

type Partition = ConsumerGroup["partitions"][number];

function Partitions({ name, partitions }: ConsumerGroup) {
  const columns: readonly Column<Partition>[] = [
    { title: say("topic"), cell: ({ topic }) => topic },
    ...(["partition", "committed", "end", "lag"] as const).map(figure => ({
      title: say(figure),
      class: "number",
      cell: (row: Partition) => (row[figure] === undefined ? "–" : number(row[figure])),
    })),
    { title: say("member"), cell: ({ member }) => member ?? "–" },
  ];
  const keyOf = ({ topic, partition }: Partition) => `${topic}/${partition}`;
  return <Table label={`${name}: ${say("partitions")}`} rows={partitions} keyOf={keyOf} columns={columns} />;
}

function GroupCard({ group, onChange }: { group: ConsumerGroup; onChange: () => void }) {
  const { name, state, lag, members, partitions } = group;
  const remove = () => request("DELETE", `/actuator/groups/${encodeURIComponent(name)}`).finally(onChange);
  return (
    <section class="card">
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

function HowToRead() {
  return (
    <section class="card">
      <h2>{say("howToRead")}</h2>
      <p>{say("byHttp")}</p>
      <Copied text={`curl -i '${location.origin}${prefix}/events?group=billing'`} />
      <Slot name="consumers" props={{}} />
    </section>
  );
}

function Groups() {
  const [groups, again] = useLoaded<readonly ConsumerGroup[]>("/actuator/groups", { everyMs: 2000 });
  const card = (group: ConsumerGroup) => <GroupCard key={group.name} group={group} onChange={again} />;
  return (
    <>
      <Shown of={groups} onRetry={again}>
        {all => (all.length === 0 ? <p>{say("none")}</p> : all.map(card))}
      </Shown>
      <HowToRead />
    </>
  );
}

export const ConsumerGroups = () =>
  hasRole("operator") ? (
    <Folded name="groups" title={say("title")}>
      <Groups />
    </Folded>
  ) : null;
