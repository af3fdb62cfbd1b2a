import { texts } from "crema-web/core/texts";

export const say = texts({
  byKafka: ["Kafka clients can read these topics: {topics}.", "Kafka 클라이언트가 읽을 수 있는 토픽: {topics}."],
  kafkaIsOff: [
    "For Kafka clients, start the node with:",
    "Kafka 클라이언트로 읽으려면 노드를 다음 옵션으로 시작하세요:",
  ],
});
