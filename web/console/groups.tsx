// Consumer groups: how far each one is behind, who its members are, and who reads which partition.

import "./groups/groups.css";
import { useLoaded } from "../core/live";
import { prefix } from "../core/prefix";
import { Copied } from "../parts/copied";
import { Shown } from "../parts/shown";
import type { ConsumerGroup, KafkaListener } from "./answers";
import { GroupCard } from "./groups/group";
import { say } from "./groups/texts";
import { say as title } from "./texts";

function HowToRead({ address, topics }: KafkaListener) {
  return (
    <section class="card consumer-group">
      <h2>{say("howToRead")}</h2>
      <p>{say("byHttp")}</p>
      <Copied text={`curl -i '${location.origin}${prefix}/events?group=billing'`} />
      <p>{address ? say("byKafka", { topics: topics.map(({ name }) => name).join(", ") }) : say("kafkaIsOff")}</p>
      <Copied
        text={
          address
            ? `kafka-console-consumer --bootstrap-server ${address} --topic ${topics[0]?.name} --group reports --from-beginning`
            : "--set kafka.listen=127.0.0.1:9092"
        }
      />
    </section>
  );
}

export function Groups() {
  const [groups, again] = useLoaded<readonly ConsumerGroup[]>("/actuator/groups", { everyMs: 2000 });
  const [kafka] = useLoaded<KafkaListener>("/actuator/kafka");
  return (
    <>
      <h1>{title("groups")}</h1>
      <Shown of={groups} onRetry={again}>
        {all =>
          all.length === 0 ? (
            <p>{say("none")}</p>
          ) : (
            all.map(group => <GroupCard key={group.name} group={group} onChange={again} />)
          )
        }
      </Shown>
      {kafka.value.data && <HowToRead {...kafka.value.data} />}
    </>
  );
}
