import java.util.Map;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.springframework.kafka.config.TopicBuilder;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.core.KafkaAdmin;
import org.springframework.kafka.listener.ConcurrentMessageListenerContainer;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.MessageListener;

/** ADDRESS TOPIC GROUP: a reader as tests/support/kafka_clients.py describes it. It declares its topic, and is two members. */
public class SpringReader {
  public static void main(String[] arguments) {
    Map<String, Object> options = Map.of("bootstrap.servers", arguments[0], "group.id", arguments[2], "auto.offset.reset", "earliest",
        "auto.commit.interval.ms", 200, "session.timeout.ms", 4000, "heartbeat.interval.ms", 300);
    new KafkaAdmin(options).createOrModifyTopics(TopicBuilder.name(arguments[1]).build());
    var properties = new ContainerProperties(arguments[1]);
    properties.setMissingTopicsFatal(true);
    properties.setMessageListener((MessageListener<String, String>) r -> System.out.print(r.partition() + " " + r.offset() + " " + r.value() + "\n"));
    var consumers = new DefaultKafkaConsumerFactory<>(options, new StringDeserializer(), new StringDeserializer());
    var container = new ConcurrentMessageListenerContainer<>(consumers, properties);
    container.setConcurrency(2);
    container.start();
  }
}
