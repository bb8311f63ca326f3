// Counts the words of APP-in exactly once, and writes the counts to APP-out, until it is killed. It pauses for each
// word, so that it keeps a backlog, and purges its repartition topic five times a second. It purges nothing while the
// file NO_PURGES exists.
//
//   java -cp "$(tests/kafka/kafka install)/*" SlowCounter.java HOST:PORT APP STATE_DIR PAUSE_MS NO_PURGES

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DeleteRecordsOptions;
import org.apache.kafka.clients.admin.DeleteRecordsResult;
import org.apache.kafka.clients.admin.ForwardingAdmin;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.processor.internals.DefaultKafkaClientSupplier;
import org.apache.kafka.streams.state.Stores;

public class SlowCounter {
    public static void main(String[] args) {
        String app = args[1];
        long pauseNanos = Long.parseLong(args[3]) * 1_000_000;

        StreamsBuilder builder = new StreamsBuilder();
        builder.<String, String>stream(app + "-in")
            .peek((key, word) -> LockSupport.parkNanos(pauseNanos))
            .groupBy((key, word) -> word)
            .count(Materialized.<String, Long>as(Stores.inMemoryKeyValueStore("counts")).withValueSerde(Serdes.Long()))
            .toStream()
            .mapValues(count -> count.toString())
            .to(app + "-out");

        Properties config = new Properties();
        config.put("bootstrap.servers", args[0]);
        config.put("application.id", app);
        config.put("state.dir", args[2]);
        config.put("processing.guarantee", "exactly_once_v2");
        config.put("repartition.purge.interval.ms", "200");
        // With a thread for each task, the counting does not wait for the backlog of the input.
        config.put("num.stream.threads", "4");
        config.put("max.poll.records", "50");
        config.put("default.key.serde", Serdes.StringSerde.class);
        config.put("default.value.serde", Serdes.StringSerde.class);
        new KafkaStreams(builder.build(), config, clients(Path.of(args[4]))).start();
    }

    private static DefaultKafkaClientSupplier clients(Path noPurges) {
        return new DefaultKafkaClientSupplier() {
            @Override
            public Admin getAdmin(Map<String, Object> config) {
                return new ForwardingAdmin(config) {
                    @Override
                    public DeleteRecordsResult deleteRecords(
                        Map<TopicPartition, RecordsToDelete> records, DeleteRecordsOptions options) {
                        return super.deleteRecords(Files.exists(noPurges) ? Map.of() : records, options);
                    }
                };
            }
        };
    }
}
