package coterie.cli.endtoend.cluster;

import static coterie.cli.testkit.PartitionableCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.api.ApiClient;
import coterie.cli.api.ResponseJson;
import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.NodeUnderTest;
import coterie.cli.testkit.PartitionableCluster;
import coterie.cli.testkit.VerifyLoad;
import coterie.client.Coterie;
import coterie.ring.await.Await;
import coterie.verify.Canary;
import coterie.verify.HistoryRecorder;
import coterie.verify.StrictQuorums;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** Porcupine, a checker that we did not write, judges the histories of real nodes. */
@Tag("long")
@Tag("porcupine")
class PorcupineTest {

    private static final Path ROOT =
            Path.of(Objects.requireNonNull(System.getProperty("coterie.root")));

    /** Outlives the test, because a history with a violation cannot be recorded again. */
    private static final Path HISTORIES = ROOT.resolve("cli/target/porcupine");

    private static final int WRITES_PER_PHASE = Integer.getInteger("porcupine.writes", 20);

    @TempDir private Path directory;

    @Test
    void theCheckerPassesItsOwnTests() throws IOException {
        check("--test").assertSuccess();
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 5})
    void strictMajoritiesAndStrongKeysAreLinearizableUnderFaults(int n) throws IOException {
        StrictQuorums majorities = new StrictQuorums(n, n / 2 + 1, n / 2 + 1);
        Path file = HISTORIES.resolve("n" + n + ".jsonl");
        try (PartitionableCluster cluster =
                        new PartitionableCluster(
                                        directory,
                                        n,
                                        n + 1,
                                        "--partitions=16",
                                        "--strong.copies=" + n)
                                .startAll();
                WatchedHistory history = new WatchedHistory(file);
                Coterie client = client(cluster, n + 1);
                VerifyLoad _ = record(client, history, true, majorities)) {
            injectFaults(cluster, n, () -> history.awaitWrites(majorities.setting(), "strong"));
        }

        assertThat(check(file.toString()).assertSuccess())
                .contains(
                        "ok        " + majorities.setting(),
                        "ok        strict",
                        "ok        strong");
    }

    /** Each fault hits the largest minority, and lasts until the others have made progress. */
    private static void injectFaults(PartitionableCluster cluster, int n, Runnable awaitProgress) {
        int minority = n / 2;
        awaitProgress.run();

        IntStream.range(0, minority).forEach(cluster::kill);
        awaitProgress.run();
        IntStream.range(0, minority).forEach(cluster::start);

        // The restarted nodes are stale, and now every quorum needs them.
        List<NodeUnderTest> frozen =
                IntStream.range(n - minority, n)
                        .mapToObj(node -> Objects.requireNonNull(cluster.process(node)))
                        .toList();
        frozen.forEach(NodeUnderTest::pause);
        awaitProgress.run();
        frozen.forEach(NodeUnderTest::resume);

        cluster.silenceFirstNodes(minority);
        awaitProgress.run();
        cluster.isolateFirstNodes(n - minority);
        awaitProgress.run();
        cluster.heal();
        awaitProgress.run();

        assertThat(cluster.join(n, 0).nextLine()).startsWith("ready ");
        cluster.kill(1);
        cluster.start(1);
        int[] all = IntStream.rangeClosed(0, n).toArray();
        await("the join ends", () -> RingUnderLoadTest.isRingChangeComplete(cluster, n + 1, all));
        cluster.kill(0);
        awaitProgress.run();

        // No replica survives to repair what another one had only in memory.
        IntStream.of(all).forEach(cluster::kill);
        NodeUnderTest joiner = cluster.join(n, 0);
        cluster.startAll();
        assertThat(joiner.nextLine()).startsWith("ready ");
        awaitProgress.run();
    }

    /**
     * Both sides of the network partition serve R = W = 1, and cannot see each other's writes. It
     * lasts until a read was stale, and the long lease keeps the isolated node serving until then.
     */
    @Test
    void aNetworkPartitionBreaksSingleReplicaQuorumsButNotMajorities() throws IOException {
        StrictQuorums single = new StrictQuorums(3, 1, 1);
        StrictQuorums majorities = new StrictQuorums(3, 2, 2);
        Path file = HISTORIES.resolve("partition.jsonl");
        Path drawing = Path.of(file + ".n3-r1-w1.html");
        Files.deleteIfExists(drawing);
        try (PartitionableCluster cluster =
                        new PartitionableCluster(directory, 3, "--partitions=16", "--ring.lease=1h")
                                .startAll();
                WatchedHistory history = new WatchedHistory(file);
                Coterie client = client(cluster, 3)) {
            for (int node = 0; node < 3; node++) {
                ApiClient strict = cluster.client(node).withHeader("Coterie-Quorum", "strict");
                await("the node has a lease", () -> strict.get("/v1/kv/b/k").status() == 404);
            }
            cluster.isolateFirstNodes(1);
            try (VerifyLoad _ = record(client, history, false, single, majorities)) {
                await("a read is stale", () -> history.staleSettings.contains(single.setting()));
                history.awaitWrites(single.setting(), majorities.setting(), "strict");
            }
        }

        CliResult result = check(file.toString());
        assertThat(result.out())
                .contains("VIOLATION n3-r1-w1", "ok        n3-r2-w2", "ok        strict");
        assertThat(result.status()).isEqualTo(1);
        assertThat(drawing).isNotEmptyFile();
    }

    /** Like that of {@code verify}, but it gives up sooner, which leaves more writes unknown. */
    private static Coterie client(PartitionableCluster cluster, int nodes) {
        return ApiClient.builder(
                        IntStream.range(0, nodes).mapToObj(cluster::url).toArray(String[]::new))
                .timeout(Duration.ofSeconds(2))
                .attempts(3)
                .build();
    }

    private static VerifyLoad record(
            Coterie client, OutputStream history, boolean withStrong, StrictQuorums... settings) {
        Canary canary = new Canary(client, "porcupine", withStrong, false, false);
        canary.recordHistory(new HistoryRecorder(history), List.of(settings));
        return new VerifyLoad(canary);
    }

    private CliResult check(String argument) throws IOException {
        Path output = directory.resolve("output");
        Process process =
                new ProcessBuilder(ROOT.resolve(".ci/porcupine/check").toString(), argument)
                        .redirectErrorStream(true)
                        .redirectOutput(output.toFile())
                        .start();
        try {
            CliResult result =
                    new CliResult(Await.exitStatus(process), Files.readString(output), "");
            System.out.println(argument + "\n" + result.out());
            return result;
        } finally {
            process.descendants().forEach(ProcessHandle::destroyForcibly);
            process.destroyForcibly();
        }
    }

    /** A history file that tells the test when a phase has had its effect. It judges nothing. */
    private static final class WatchedHistory extends FilterOutputStream {

        private record Call(String setting, String key, long value, long acknowledgedBefore) {}

        private final Set<String> staleSettings = ConcurrentHashMap.newKeySet();
        private final Map<String, Integer> writesBySetting = new ConcurrentHashMap<>();
        private final Map<String, Long> acknowledgedByKey = new HashMap<>();
        private final Map<Long, Call> calls = new HashMap<>();

        WatchedHistory(Path file) throws IOException {
            super(Files.newOutputStream(Files.createDirectories(HISTORIES).resolve(file)));
        }

        void awaitWrites(String... settings) {
            Map<String, Integer> before = Map.copyOf(writesBySetting);
            await(
                    "writes of " + List.of(settings) + " succeed",
                    () ->
                            Stream.of(settings)
                                    .allMatch(setting ->
                                            writesBySetting.getOrDefault(setting, 0)
                                                    >= before.getOrDefault(setting, 0)
                                                            + WRITES_PER_PHASE));
        }

        /** The recorder writes one whole line at a time. */
        @Override
        public void write(byte[] bytes, int from, int length) throws IOException {
            out.write(bytes, from, length);
            JsonNode event = ResponseJson.parse(Arrays.copyOfRange(bytes, from, from + length));
            long id = event.required("id").asLong();
            long value = event.path("value").asLong();
            Call call = calls.remove(id);
            if (call == null) {
                String key = event.required("key").asString();
                calls.put(
                        id,
                        new Call(
                                event.required("setting").asString(),
                                key,
                                value,
                                acknowledgedByKey.getOrDefault(key, 0L)));
            } else if (event.has("value")) {
                if (value < call.acknowledgedBefore()) {
                    staleSettings.add(call.setting());
                }
            } else if (event.required("event").asString().equals("ok")) {
                acknowledgedByKey.put(call.key(), call.value());
                writesBySetting.merge(call.setting(), 1, Integer::sum);
            }
        }
    }
}
