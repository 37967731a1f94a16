package coterie.cli.endtoend.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.cli.api.ApiClient;
import coterie.cli.api.ResponseJson;
import coterie.cli.monitor.MetricsScrape;
import coterie.cli.testkit.LeakCheck;
import coterie.cli.testkit.NodeUnderTest;
import coterie.cli.testkit.PartitionableCluster;
import coterie.ring.await.Await;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/**
 * Runs a session store at half of the machine's write rate, for several retention periods. Every
 * other session is deleted, and the rest expire. Prints the figures for docs/sizing.md.
 */
@Tag("long")
@Tag("soak")
class SessionStoreTest {

    private static final int NODES = 3;
    private static final int CLIENTS = 12;
    private static final int BATCH_SESSIONS = 20;
    private static final int VALUE_BYTES = 1_024;
    private static final int ROUND_SECONDS = 30;
    private static final int TRIAL_SESSIONS = 5_000;
    private static final double WRITES_PER_SESSION = 1.5;

    /** The least that a tombstone takes, without the unused space in its page. */
    private static final int TOMBSTONE_BYTES = 340;

    @TempDir private Path directory;

    @Test
    void tombstonesDiskAndHeapLevelOff() throws Exception {
        try (PartitionableCluster cluster =
                new PartitionableCluster(
                        directory,
                        NODES,
                        "--hints.max-age=10s",
                        "--tombstones.min-age=15s",
                        "--anti-entropy.interval=5s")) {
            cluster.bypassProxies();
            cluster.setJavaOptions(LeakCheck.JAVA_OPTION);
            IntStream.range(0, NODES).forEach(node -> cluster.setSize(node, 1, 2));
            cluster.startAll();
            double rate = sessionsPerSecond(cluster);
            int sessions = (int) (rate * ROUND_SECONDS);
            LeakCheck.Round round = () -> runRound(cluster, sessions, rate);

            round.run();
            LeakCheck.assertFlat(process(cluster, 0), directory, round.run(), round);
        }
    }

    private static double sessionsPerSecond(PartitionableCluster cluster) throws Exception {
        Integer writesPerSecond = Integer.getInteger("soak.writes");
        if (writesPerSecond != null) {
            return writesPerSecond / WRITES_PER_SESSION;
        }
        createSessions(cluster, TRIAL_SESSIONS, Double.POSITIVE_INFINITY);
        long startNanos = System.nanoTime();
        createSessions(cluster, TRIAL_SESSIONS, Double.POSITIVE_INFINITY);
        double most = TRIAL_SESSIONS * 1e9 / (System.nanoTime() - startNanos);
        System.out.printf("at most %.0f writes a second%n", most * WRITES_PER_SESSION);
        return most / 2;
    }

    /** Counts in tenths of what the round adds, because purges come in waves. */
    private Map<String, Long> runRound(PartitionableCluster cluster, int sessions, double rate)
            throws Exception {
        double purgedBefore = purged(metrics(cluster));
        long cpuNanosBefore = cpuNanos(cluster);
        long startNanos = System.nanoTime();
        long[] latencies = createSessions(cluster, sessions, rate);
        double seconds = (System.nanoTime() - startNanos) / 1e9;
        MetricsScrape metrics = metrics(cluster);
        long tombstones = (long) metrics.sum("coterie_storage_tombstones", "");
        long diskBytes = LeakCheck.bytesIn(cluster.dataDirectory(0));
        System.out.printf(
                "%.0f sessions/s, batch p50 %.1f ms, p99 %.1f ms, %.0f us of CPU time a write;"
                        + " n1 purged %.0f/s, has %d tombstones, uses %.1f MB of %.1f MB on disk%n",
                sessions / seconds,
                latencies[latencies.length / 2] / 1e6,
                latencies[latencies.length * 99 / 100] / 1e6,
                (cpuNanos(cluster) - cpuNanosBefore) / 1e3 / sessions / WRITES_PER_SESSION,
                (purged(metrics) - purgedBefore) / seconds,
                tombstones,
                metrics.sum("coterie_storage_used_bytes", "") / 1e6,
                diskBytes / 1e6);
        long unit = Math.ceilDiv(sessions, 10);
        return Map.of("tombstones", tombstones / unit, "disk", diskBytes / TOMBSTONE_BYTES / unit);
    }

    /** Returns the latency of each batch of creations in nanoseconds, sorted. */
    private static long[] createSessions(PartitionableCluster cluster, int count, double rate)
            throws Exception {
        List<ApiClient> nodes = IntStream.range(0, NODES).mapToObj(cluster::client).toList();
        long[] latencies = new long[count / BATCH_SESSIONS];
        AtomicInteger next = new AtomicInteger();
        long startNanos = System.nanoTime();
        Runnable client =
                () -> {
                    for (int i; (i = next.getAndIncrement()) < latencies.length; ) {
                        long dueNanos = startNanos + (long) (1e9 * i * BATCH_SESSIONS / rate);
                        LockSupport.parkNanos(dueNanos - System.nanoTime());
                        latencies[i] = createBatch(nodes.get(i % NODES));
                    }
                };
        try (ExecutorService threads = Executors.newCachedThreadPool()) {
            for (Future<?> done :
                    threads.invokeAll(Collections.nCopies(CLIENTS, Executors.callable(client)))) {
                done.get();
            }
        }
        Arrays.sort(latencies);
        return latencies;
    }

    private static long createBatch(ApiClient node) {
        List<ObjectNode> puts = new ArrayList<>();
        for (int i = 0; i < BATCH_SESSIONS; i++) {
            byte[] value = new byte[VALUE_BYTES];
            ThreadLocalRandom.current().nextBytes(value);
            puts.add(
                    request("put", UUID.randomUUID().toString())
                            .put("ttl", "5s")
                            .put("base64", value));
        }
        long startNanos = System.nanoTime();
        JsonNode results = send(node, puts);
        long nanos = System.nanoTime() - startNanos;
        send(
                node,
                results.valueStream()
                        .limit(BATCH_SESSIONS / 2)
                        .map(put ->
                                request("delete", put.path("key").asString())
                                        .put("context", put.path("context").asString()))
                        .toList());
        return nanos;
    }

    private static ObjectNode request(String operation, String key) {
        ObjectNode request = JsonNodeFactory.instance.objectNode();
        return request.put("op", operation).put("bucket", "sessions").put("key", key);
    }

    /** Repeats the batch until all its writes have succeeded, because a busy node sheds some. */
    private static JsonNode send(ApiClient node, List<ObjectNode> requests) {
        byte[] body = ("{\"requests\":" + requests + "}").getBytes(UTF_8);
        Map<String, String> headers = Map.of("Content-Type", "application/json");
        AtomicReference<JsonNode> results = new AtomicReference<>();
        Await.until(
                "a batch succeeds",
                () -> {
                    byte[] response = node.request("POST", "/v1/batch", headers, body).body();
                    results.set(ResponseJson.parse(response).path("results"));
                    return results.get()
                                    .valueStream()
                                    .filter(result -> result.path("status").asInt() == 204)
                                    .count()
                            == requests.size();
                });
        return results.get();
    }

    private static MetricsScrape metrics(PartitionableCluster cluster) {
        return MetricsScrape.of(new String(cluster.client(0).get("/metrics").body(), UTF_8));
    }

    private static double purged(MetricsScrape metrics) {
        return metrics.sum("coterie_events_total", "\"tombstone-collected\"");
    }

    private static long cpuNanos(PartitionableCluster cluster) {
        return IntStream.range(0, NODES)
                .mapToObj(node -> process(cluster, node).cpuTime())
                .mapToLong(Duration::toNanos)
                .sum();
    }

    private static NodeUnderTest process(PartitionableCluster cluster, int node) {
        return Objects.requireNonNull(cluster.process(node));
    }
}
