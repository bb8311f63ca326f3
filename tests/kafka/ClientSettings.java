import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.regex.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.serialization.*;

/**
 * Prints tests/fixtures/client_settings/accepted.txt: every key of Kafka's clients with low and high values, and which
 * clients can be created with it. A line is "APCS|key=value|...", for admin, producer, consumer and share consumer, with
 * a dash for each that refuses.
 */
public class ClientSettings {
    static final String CONSUMER = "org.apache.kafka.clients.consumer.";
    static final String MAX_INT = "" + Integer.MAX_VALUE, MAX_LONG = "" + Long.MAX_VALUE;

    /** Values that do not follow from a key's type and validator. */
    static final Map<String, List<String>> VALUES = Map.of(
        "auto.offset.reset", List.of("earliest", "latest", "none", "by_duration:PT1H", "by_duration:P36500D",
            "by_duration:PT0S", "by_duration:1h", "by_duration:-PT1H", "smallest"),
        "bootstrap.servers", List.of(":PORT", "PLAINTEXT://127.0.0.1:PORT , 127.0.0.1:PORT", "", "127.0.0.1"),
        "bootstrap.controllers", List.of("", "127.0.0.1:PORT"),
        "config.providers", List.of("", "unused", "a,,b"),
        "interceptor.classes", List.of("", "a.B"),
        "metric.reporters", List.of("", "org.apache.kafka.common.metrics.JmxReporter", "a.B"),
        "partition.assignment.strategy", List.of(CONSUMER + "RangeAssignor", CONSUMER + "RoundRobinAssignor",
            CONSUMER + "StickyAssignor", CONSUMER + "CooperativeStickyAssignor",
            CONSUMER + "CooperativeStickyAssignor, " + CONSUMER + "RangeAssignor",
            CONSUMER + "CooperativeStickyAssignor," + CONSUMER + "StickyAssignor",
            CONSUMER + "RangeAssignor," + CONSUMER + "RangeAssignor", "a.RangeAssignor"),
        "partitioner.class", List.of("org.apache.kafka.clients.producer.RoundRobinPartitioner",
            "org.apache.kafka.clients.producer.UniformStickyPartitioner", "a.B"),
        // The constructor of a share consumer has to finish within this time.
        "default.api.timeout.ms", List.of("-1", "10000", MAX_INT, "2147483648"),
        "security.protocol", List.of("PLAINTEXT", "plaintext", "x"));

    /** Keys that Java or librdkafka check against each other. */
    static final List<String> TOGETHER = List.of(
        "max.poll.interval.ms=30000",
        "max.poll.interval.ms=1000|session.timeout.ms=6000|heartbeat.interval.ms=5999",
        "max.poll.interval.ms=1000|group.protocol=consumer",
        "session.timeout.ms=600000",
        "session.timeout.ms=" + MAX_INT + "|heartbeat.interval.ms=2147483646",
        "session.timeout.ms=6000|heartbeat.interval.ms=6000",
        "group.protocol=consumer|session.timeout.ms=10000",
        "group.protocol=consumer|partition.assignment.strategy=|group.remote.assignor=range",
        "reconnect.backoff.ms=5000",
        "reconnect.backoff.ms=5000|reconnect.backoff.max.ms=100",
        "retry.backoff.ms=5000|retry.backoff.max.ms=100",
        "socket.connection.setup.timeout.ms=60000|socket.connection.setup.timeout.max.ms=2000",
        "default.api.timeout.ms=10000|request.timeout.ms=10000",
        "default.api.timeout.ms=60000|request.timeout.ms=90000",
        "fetch.max.wait.ms=60000|request.timeout.ms=1000",
        "fetch.max.bytes=1|max.partition.fetch.bytes=" + MAX_INT + "|fetch.min.bytes=" + MAX_INT,
        "transactional.id=t|transaction.timeout.ms=1",
        "transactional.id=t|transaction.timeout.ms=10000",
        "transactional.id=t|transaction.timeout.ms=" + MAX_INT,
        "transactional.id=t|transaction.timeout.ms=1000|linger.ms=1000",
        "transactional.id=t|request.timeout.ms=120000",
        "transactional.id=t|linger.ms=" + MAX_LONG,
        "transactional.id=t|acks=1",
        "transactional.id=t|transaction.two.phase.commit.enable=true",
        "transaction.two.phase.commit.enable=true|transaction.timeout.ms=10000",
        "linger.ms=0|request.timeout.ms=0|delivery.timeout.ms=0",
        "linger.ms=1000|request.timeout.ms=0|delivery.timeout.ms=1000",
        "linger.ms=1000|request.timeout.ms=1000|delivery.timeout.ms=1999",
        "linger.ms=" + MAX_LONG + "|delivery.timeout.ms=" + MAX_INT,
        "enable.idempotence=true|acks=1",
        "enable.idempotence=true|retries=0",
        "acks=1|max.in.flight.requests.per.connection=6",
        "enable.idempotence=false|max.in.flight.requests.per.connection=" + MAX_INT,
        "batch.size=1000000|buffer.memory=1000|max.request.size=100",
        "compression.type=gzip|compression.gzip.level=9",
        "compression.type=lz4|compression.lz4.level=17",
        "compression.type=zstd|compression.zstd.level=-131072",
        "compression.type=zstd|compression.zstd.level=22",
        "acks= 1 |isolation.level=read_committed\t|request.timeout.ms=+20000 ");

    public static void main(String[] args) throws Exception {
        Map<String, ConfigDef.ConfigKey> keys = new TreeMap<>(AdminClientConfig.configDef().configKeys());
        keys.putAll(ProducerConfig.configDef().configKeys());
        keys.putAll(ConsumerConfig.configDef().configKeys());
        List<String> rows = new ArrayList<>();
        keys.forEach((name, key) -> new LinkedHashSet<>(values(key)).forEach(value -> rows.add(name + "=" + value)));
        rows.addAll(TOGETHER);
        // Clients connect in the background. Nobody has to answer them.
        try (ServerSocket server = new ServerSocket(0, 1000, InetAddress.getLoopbackAddress())) {
            new Thread(() -> hangUp(server)).start();
            for (String row : rows) {
                Properties given = new Properties();
                String all = "bootstrap.servers=127.0.0.1:PORT|group.id=g|" + row;
                for (String pair : all.replace("PORT", "" + server.getLocalPort()).split("\\|")) {
                    given.put(pair.split("=", 2)[0], pair.split("=", 2)[1]);
                }
                var out = new ByteArraySerializer();
                var in = new ByteArrayDeserializer();
                Duration now = Duration.ZERO;
                System.out.println(verdict("A", () -> Admin.create(given), c -> c.close(now))
                    + verdict("P", () -> new KafkaProducer<>(given, out, out), c -> c.close(now))
                    + verdict("C", () -> new KafkaConsumer<>(given, in, in), c -> c.close(CloseOptions.timeout(now)))
                    + verdict("S", () -> new KafkaShareConsumer<>(given, in, in), c -> c.close(now))
                    + "|" + row);
            }
        }
        System.exit(0);
    }

    static <T> String verdict(String letter, Supplier<T> create, Consumer<T> close) {
        T client;
        try {
            client = create.get();
        } catch (RuntimeException refused) {
            return "-";
        }
        // Even without a timeout, closing waits for the current backoff.
        CompletableFuture.runAsync(() -> close.accept(client), task -> new Thread(task).start());
        return letter;
    }

    static void hangUp(ServerSocket server) {
        try {
            while (true) server.accept().close();
        } catch (IOException closed) {
            // The table is complete.
        }
    }

    static List<String> values(ConfigDef.ConfigKey key) {
        if (VALUES.containsKey(key.name)) return VALUES.get(key.name);
        List<String> values = new ArrayList<>(switch (key.type) {
            case BOOLEAN -> List.of("true", "FALSE", "x");
            case SHORT -> List.of("-1", "0", "32767");
            case INT -> List.of("-1", "0", "1", "10000", MAX_INT, "2147483648");
            case LONG -> List.of("-1", "0", "1", "10000", MAX_LONG);
            case DOUBLE -> List.of("0", "1", "x");
            case CLASS -> List.of("org.apache.kafka.common.security.authenticator.DefaultLogin");
            default -> List.of("", "x");
        });
        // Validators print their bounds or their choices in brackets.
        Matcher listed = Pattern.compile("\\[(.*)]").matcher(String.valueOf(key.validator));
        if (listed.find()) {
            Arrays.stream(listed.group(1).split(", ?")).filter(v -> !v.equals("...")).forEach(values::add);
        }
        return values;
    }
}
