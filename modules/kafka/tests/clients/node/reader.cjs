// reader.cjs ADDRESS TOPIC GROUP: a reader as tests/support/kafka_clients.py describes it.
const { Kafka } = require("kafkajs");

const [address, topic, groupId] = process.argv.slice(2);
const logCreator = () => ({ log }) => console.error(log.message, log.error ?? "");
const consumer = new Kafka({ brokers: address.split(","), logCreator })
  .consumer({ groupId, sessionTimeout: 4000, heartbeatInterval: 300, maxWaitTimeInMs: 300 });

const show = ({ batch }) =>
  new Promise(done => process.stdout.write(batch.messages.map(m => `${batch.partition} ${m.offset} ${m.value}\n`).join(""), done));

consumer.connect()
  .then(() => consumer.subscribe({ topic, fromBeginning: true }))
  .then(() => consumer.run({ eachBatch: show }));
