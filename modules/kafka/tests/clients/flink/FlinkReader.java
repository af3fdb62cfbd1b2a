import java.nio.charset.StandardCharsets;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.typeinfo.TypeInformation;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.connector.kafka.source.KafkaSource;
import org.apache.flink.connector.kafka.source.enumerator.initializer.OffsetsInitializer;
import org.apache.flink.connector.kafka.source.reader.deserializer.KafkaRecordDeserializationSchema;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.util.Collector;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetResetStrategy;

/** ADDRESS TOPIC GROUP: a reader as tests/support/kafka_clients.py describes it. It is no member, and commits with each of its checkpoints. */
public class FlinkReader implements KafkaRecordDeserializationSchema<String> {
  @Override
  public void deserialize(ConsumerRecord<byte[], byte[]> r, Collector<String> out) {
    out.collect(r.partition() + " " + r.offset() + " " + new String(r.value(), StandardCharsets.UTF_8));
  }

  @Override
  public TypeInformation<String> getProducedType() {
    return Types.STRING;
  }

  public static void main(String[] arguments) throws Exception {
    var source = KafkaSource.<String>builder().setBootstrapServers(arguments[0]).setTopics(arguments[1]).setGroupId(arguments[2])
        .setStartingOffsets(OffsetsInitializer.committedOffsets(OffsetResetStrategy.EARLIEST)).setDeserializer(new FlinkReader()).build();
    var flink = StreamExecutionEnvironment.createLocalEnvironment(1).enableCheckpointing(500);
    flink.fromSource(source, WatermarkStrategy.noWatermarks(), "crema").print();
    flink.execute();
  }
}
