import java.time.Duration;
import java.util.Map;
import java.util.TreeSet;
import org.apache.kafka.connect.mirror.RemoteClusterUtils;

/** Prints what a client of MirrorMaker 2 learns from a target cluster. Arguments: SERVERS SOURCE_ALIAS GROUP. */
public class RemoteView {
    public static void main(String[] args) throws Exception {
        Map<String, Object> client = Map.of("bootstrap.servers", args[0]);
        System.out.println(RemoteClusterUtils.upstreamClusters(client) + " " + RemoteClusterUtils.replicationHops(client, args[1]));
        TreeSet<String> lines = new TreeSet<>();
        RemoteClusterUtils.translateOffsets(client, args[1], args[2], Duration.ofSeconds(60))
            .forEach((partition, offset) -> lines.add(partition + " " + offset.offset()));
        lines.forEach(System.out::println);
    }
}
