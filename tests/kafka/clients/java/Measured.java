import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * The benchmark's reader of the topic cafeteria. It stays, so that its code is compiled once. For each line that it is given it prints events and
 * seconds: "read ADDRESS" from the beginning to the end, "copy ADDRESS OTHER" the same into a broker, "follow ADDRESS SECONDS" what comes next.
 */
public class Measured {
  public static void main(String[] arguments) throws Exception {
    var lines = new BufferedReader(new InputStreamReader(System.in));
    for (String line; (line = lines.readLine()) != null; ) {
      var words = line.split(" ");
      System.out.println(words[0].equals("copy") ? copy(words[1], words[2]) : read(words[1], words.length > 2 ? Double.parseDouble(words[2]) : 0, r -> {}));
    }
  }

  static String copy(String from, String to) {
    Map<String, Object> options = Map.of("bootstrap.servers", to, "batch.size", 256 << 10, "linger.ms", 100, "max.in.flight.requests.per.connection", 1);
    try (var producer = new KafkaProducer<>(options, new ByteArraySerializer(), new ByteArraySerializer())) {
      return read(from, 0, r -> producer.send(new ProducerRecord<>(r.topic(), r.partition(), r.key(), r.value(), r.headers())));
    }
  }

  static String read(String address, double followSeconds, Consumer<ConsumerRecord<byte[], byte[]>> each) {
    Map<String, Object> options = Map.of("bootstrap.servers", address);
    try (var consumer = new KafkaConsumer<>(options, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
      var partitions = consumer.partitionsFor("cafeteria").stream().map(p -> new TopicPartition(p.topic(), p.partition())).toList();
      consumer.assign(partitions);
      var ends = consumer.endOffsets(partitions);
      ends.forEach((partition, end) -> consumer.seek(partition, followSeconds > 0 ? end : 0));
      long all = ends.values().stream().mapToLong(end -> end).sum(), count = 0, begun = System.nanoTime();
      while (followSeconds > 0 ? System.nanoTime() - begun < followSeconds * 1e9 : count < all) {
        var records = consumer.poll(Duration.ofMillis(100));
        records.forEach(each);
        count += records.count();
      }
      return count + " " + (System.nanoTime() - begun) / 1e9;
    }
  }
}
