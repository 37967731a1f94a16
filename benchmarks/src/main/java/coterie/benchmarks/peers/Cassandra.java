package coterie.benchmarks.peers;

import coterie.benchmarks.harness.Ports;
import coterie.benchmarks.load.Endpoint;
import coterie.benchmarks.load.ProcessCluster;
import coterie.benchmarks.load.SystemUnderTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Runs Cassandra 5 from its jars. */
public final class Cassandra extends ExternalStore {
    private static final String LOGBACK_CONFIG =
            """
            <configuration>
              <appender name="out" class="ch.qos.logback.core.ConsoleAppender">
                <encoder><pattern>%level %msg%n</pattern></encoder>
              </appender>
              <root level="INFO"><appender-ref ref="out"/></root>
            </configuration>
            """;

    /** The JDK packages that Cassandra accesses by reflection. */
    private static final List<String> OPENED_PACKAGES =
            List.of(
                    "java.io",
                    "java.lang",
                    "java.lang.reflect",
                    "java.math",
                    "java.net",
                    "java.nio",
                    "java.util",
                    "java.util.concurrent",
                    "java.util.concurrent.atomic",
                    "jdk.internal.misc",
                    "jdk.internal.ref",
                    "sun.nio.ch");

    private final Path jars;
    private final String java;

    /**
     * @param java the java executable of JDK 11 or 17, because Cassandra runs on no later version
     */
    public Cassandra(Path jars, String java) {
        this.jars = jars.toAbsolutePath();
        this.java = java;
    }

    @Override
    public String name() {
        return "Cassandra";
    }

    @Override
    public String describeSetup() throws IOException {
        return jar("cassandra-all").getFileName()
                + ", heaps of 2 GiB, G1, `commitlog_sync: group` every 2 ms; "
                + "prepared statements at `QUORUM`, with its Java driver";
    }

    @Override
    public @Nullable String installCommandIfMissing() {
        return Files.isDirectory(jars) ? null : "mvn -f benchmarks/cassandra.xml";
    }

    private Path jar(String artifact) throws IOException {
        try (Stream<Path> files = Files.list(jars)) {
            return files.filter(jar -> jar.getFileName().toString().startsWith(artifact + "-"))
                    .findFirst()
                    .orElseThrow(() -> new IOException(jars + " has no jar of " + artifact));
        }
    }

    @Override
    public SystemUnderTest start(ProcessCluster cluster) throws IOException, InterruptedException {
        return start(cluster, NODES, List.of(java, "-Xms2g", "-Xmx2g", "-Dcassandra.storagedir=."));
    }

    /**
     * Starts one node with its data elsewhere.
     *
     * @param prefix a command that executes the rest of the command line
     */
    public SystemUnderTest startOne(
            ProcessCluster cluster, List<String> prefix, List<String> jvmFlags, Path data)
            throws IOException, InterruptedException {
        List<String> jvm = new ArrayList<>(prefix);
        jvm.add(java);
        jvm.addAll(jvmFlags);
        jvm.add("-Dcassandra.storagedir=" + data);
        return start(cluster, 1, jvm);
    }

    private SystemUnderTest start(ProcessCluster cluster, int nodes, List<String> jvm)
            throws IOException, InterruptedException {
        List<Endpoint> endpoints = loopback(Ports.findFree(2 * nodes));
        for (int node = 0; node < nodes; node++) {
            Path directory = directory(cluster, node);
            Files.writeString(directory.resolve("cassandra.yaml"), settings(endpoints, node));
            Files.writeString(directory.resolve("logback.xml"), LOGBACK_CONFIG);
            launch(cluster, command(jvm));
            awaitLogMessage(cluster, node, "Startup complete");
        }
        List<Endpoint> clientEndpoints = endpoints.subList(0, nodes);
        return cluster.through(CassandraDriver.connect(clientEndpoints), clientEndpoints);
    }

    private static String settings(List<Endpoint> endpoints, int node) {
        int nodes = endpoints.size() / 2;
        return """
        cluster_name: bench
        partitioner: org.apache.cassandra.dht.Murmur3Partitioner
        endpoint_snitch: SimpleSnitch
        auto_bootstrap: false
        num_tokens: 16
        commitlog_sync: group
        commitlog_sync_group_window: 2ms
        listen_address: %1$s
        rpc_address: %1$s
        native_transport_port: %2$s
        storage_port: %3$s
        seed_provider:
          - class_name: org.apache.cassandra.locator.SimpleSeedProvider
            parameters: [{seeds: "%4$s"}]
        crypto_provider: [{class_name: org.apache.cassandra.security.JREProvider}]
        """
                .formatted(
                        HOST,
                        endpoints.get(node).port(),
                        endpoints.get(nodes + node).port(),
                        endpoints.get(nodes));
    }

    private List<String> command(List<String> jvm) throws IOException {
        List<String> command = new ArrayList<>(jvm);
        command.addAll(
                List.of(
                        "-XX:+UseG1GC",
                        "-XX:+UseTransparentHugePages",
                        "-javaagent:" + jar("jamm"),
                        "-Dcassandra-foreground=yes",
                        "-Dcassandra.skip_wait_for_gossip_to_settle=0"));
        OPENED_PACKAGES.forEach(
                name -> command.add("--add-opens=java.base/" + name + "=ALL-UNNAMED"));
        command.addAll(
                List.of("-cp", ".:" + jars + "/*", "org.apache.cassandra.service.CassandraDaemon"));
        return command;
    }
}
