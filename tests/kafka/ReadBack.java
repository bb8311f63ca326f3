// Prints what a broker serves of partition 0 of some topics, to a consumer that reads only committed records.
//
//   java -cp "$(tests/kafka/kafka install)/*" ReadBack.java HOST:PORT TOPIC...
//
// It first appends a record, and then reads from the beginning up to that one. Each topic gets a line of JSON with the
// offsets that were read, the offset at which reading failed, and whether each record can be found by its timestamp.

import java.time.Duration;
import java.util.*;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.*;

public class ReadBack {
    static final int LIMIT_MS = 8000;
    static final Duration LIMIT = Duration.ofMillis(LIMIT_MS);
    static final String APPENDED = "appended by ReadBack";

    static String servers;

    /** `failedAt` is null if the consumer reached the end. */
    record Reading(List<ConsumerRecord<String, String>> records, Long failedAt) {}

    static Consumer<String, String> consumer(int maxFetchBytes) {
        Map<String, Object> config = Map.of("bootstrap.servers", servers, "isolation.level", "read_committed",
            "max.partition.fetch.bytes", maxFetchBytes, "fetch.max.wait.ms", 20, "auto.offset.reset", "none",
            "max.poll.records", 1);

        return new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
    }

    /** Returns the offset of the record, or the end of the log if the broker refuses it. */
    static long append(TopicPartition partition) throws InterruptedException {
        Map<String, Object> config = Map.of("bootstrap.servers", servers, "enable.idempotence", false,
            "max.block.ms", LIMIT_MS, "request.timeout.ms", LIMIT_MS / 2, "delivery.timeout.ms", LIMIT_MS);

        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            return producer.send(new ProducerRecord<>(partition.topic(), 0, null, APPENDED)).get().offset();
        } catch (ExecutionException refused) {
            try (var consumer = consumer(1)) {
                return consumer.endOffsets(List.of(partition), Duration.ofSeconds(2)).get(partition) - 1;
            } catch (KafkaException offline) {
                return -1;
            }
        }
    }

    /** With `seeks`, each record is fetched on its own, so that the broker looks up every offset in its index. */
    static Reading read(TopicPartition partition, long lastOffset, boolean seeks) {
        List<ConsumerRecord<String, String>> read = new ArrayList<>();
        if (lastOffset < 0) {
            return new Reading(read, null);
        }

        long next = 0;
        try (var consumer = consumer(seeks ? 1 : 1 << 20)) {
            consumer.assign(List.of(partition));
            consumer.seekToBeginning(List.of(partition));
            next = consumer.position(partition);

            while (next <= lastOffset) {
                for (ConsumerRecord<String, String> record : consumer.poll(LIMIT)) {
                    // The producer is not idempotent, so a slow response makes it append its record twice.
                    if (record.offset() != lastOffset && !APPENDED.equals(record.value())) {
                        read.add(record);
                    }
                }

                long position = consumer.position(partition);
                if (position == next) {
                    return new Reading(read, next);
                }

                next = position;
                if (seeks) {
                    // Assigning anew drops what was fetched ahead.
                    consumer.unsubscribe();
                    consumer.assign(List.of(partition));
                    consumer.seek(partition, next);
                }
            }
            return new Reading(read, null);
        } catch (KafkaException e) {
            return new Reading(read, next);
        }
    }

    static boolean isRightByTime(TopicPartition partition, List<ConsumerRecord<String, String>> records) {
        try (var consumer = consumer(1)) {
            for (ConsumerRecord<String, String> record : records) {
                OffsetAndTimestamp found = consumer.offsetsForTimes(Map.of(partition, record.timestamp()), LIMIT).get(partition);
                if (found == null || found.offset() > record.offset()) {
                    return false;
                }
            }
            return true;
        } catch (KafkaException e) {
            return false;
        }
    }

    public static void main(String[] args) throws InterruptedException {
        servers = args[0];

        for (String topic : Arrays.copyOfRange(args, 1, args.length)) {
            TopicPartition partition = new TopicPartition(topic, 0);
            long lastOffset = append(partition);

            Reading reading = read(partition, lastOffset, false);
            if (reading.failedAt() == null) {
                reading = read(partition, lastOffset, true);
            }

            System.out.printf("{\"offsets\":%s,\"failed_at\":%s,\"is_right_by_time\":%s}%n",
                reading.records().stream().map(ConsumerRecord::offset).toList(), reading.failedAt(),
                reading.failedAt() != null || isRightByTime(partition, reading.records()));
        }
    }
}
