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
 * seconds: "read ADDRESS" from the beginning to the end, "copy ADDRESS OTHER" the same into a broker. For "follow ADDRESS", see there.
 */
public class Measured {
  static final BufferedReader lines = new BufferedReader(new InputStreamReader(System.in));

  public static void main(String[] arguments) throws Exception {
    for (String line; (line = lines.readLine()) != null; ) {
      var words = line.split(" ");
      System.out.println(words[0].equals("copy") ? copy(words[1], words[2]) : words[0].equals("follow") ? follow(words[1]) : read(words[1], r -> {}));
    }
  }

  static String copy(String from, String to) {
    Map<String, Object> options = Map.of("bootstrap.servers", to, "batch.size", 256 << 10, "linger.ms", 100, "max.in.flight.requests.per.connection", 1);
    try (var producer = new KafkaProducer<>(options, new ByteArraySerializer(), new ByteArraySerializer())) {
      return read(from, r -> producer.send(new ProducerRecord<>(r.topic(), r.partition(), r.key(), r.value(), r.headers())));
    }
  }

  static KafkaConsumer<byte[], byte[]> atBeginning(String address) {
    var consumer = new KafkaConsumer<>(Map.<String, Object>of("bootstrap.servers", address), new ByteArrayDeserializer(), new ByteArrayDeserializer());
    consumer.assign(consumer.partitionsFor("cafeteria").stream().map(p -> new TopicPartition(p.topic(), p.partition())).toList());
    consumer.assignment().forEach(partition -> consumer.seek(partition, 0));
    return consumer;
  }

  static long eventsOf(KafkaConsumer<byte[], byte[]> consumer) {
    return consumer.endOffsets(consumer.assignment()).values().stream().mapToLong(end -> end).sum();
  }

  static String read(String address, Consumer<ConsumerRecord<byte[], byte[]>> each) {
    try (var consumer = atBeginning(address)) {
      long all = eventsOf(consumer), count = 0, begun = System.nanoTime();
      while (count < all) {
        var records = consumer.poll(Duration.ofMillis(100));
        records.forEach(each);
        count += records.count();
      }
      return count + " " + (System.nanoTime() - begun) / 1e9;
    }
  }

  /** Prints a line when it is connected, and reads until it is given one. Returns how many events it has missed, and their median and greatest age in ms. */
  static String follow(String address) throws Exception {
    try (var consumer = atBeginning(address)) {
      System.out.println(eventsOf(consumer));
      var byAge = new long[10_000];
      long count = 0;
      for (boolean goesOn = true; goesOn; ) {
        var ends = lines.ready();
        var records = consumer.poll(Duration.ofMillis(ends ? 500 : 100));
        var now = System.currentTimeMillis();
        for (var r : records) byAge[(int) Math.max(0, Math.min(byAge.length - 1, now - r.timestamp()))]++;
        count += records.count();
        goesOn = !ends || !records.isEmpty();
      }
      lines.readLine();
      int median = 0, greatest = byAge.length - 1;
      for (long younger = byAge[0]; 2 * younger < count; ) younger += byAge[++median];
      while (greatest > 0 && byAge[greatest] == 0) greatest--;
      return (eventsOf(consumer) - count) + " " + median + " " + greatest;
    }
  }
}
