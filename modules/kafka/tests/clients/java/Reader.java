import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;

/** ADDRESS TOPIC GROUP: a reader as tests/support/kafka_clients.py describes it. */
public class Reader {
  public static void main(String[] arguments) {
    Map<String, Object> options = Map.of("bootstrap.servers", arguments[0], "group.id", arguments[2], "auto.offset.reset", "earliest",
        "auto.commit.interval.ms", 200, "session.timeout.ms", 4000, "heartbeat.interval.ms", 300);
    var consumer = new KafkaConsumer<>(options, new StringDeserializer(), new StringDeserializer());
    consumer.subscribe(List.of(arguments[1]));
    while (true) {
      var lines = new StringBuilder();
      for (var r : consumer.poll(Duration.ofMillis(100))) lines.append(r.partition() + " " + r.offset() + " " + r.value() + "\n");
      System.out.print(lines);
    }
  }
}
