import { useLoaded } from "crema-web/core/live";
import { Copied } from "crema-web/parts/values";
import { say } from "./texts";

interface Listener {
  readonly address: string;
  readonly topics: readonly { readonly name: string }[];
}

export function HowToConnect() {
  const [listener] = useLoaded<Listener>("/actuator/kafka");
  if (!listener.value.data) return null;
  const { address, topics } = listener.value.data;
  const consumer = `kafka-console-consumer --bootstrap-server ${address} --topic ${topics[0]?.name} --group reports --from-beginning`;
  return (
    <>
      <p>{address ? say("byKafka", { topics: topics.map(({ name }) => name).join(", ") }) : say("kafkaIsOff")}</p>
      <Copied text={address ? consumer : "--set kafka.listen=127.0.0.1:9092"} />
    </>
  );
}
