package coterie.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.benchmarks.load.ClassPathLauncher;
import coterie.benchmarks.load.FakeCluster;
import coterie.benchmarks.load.ProcessCluster;
import coterie.cli.command.Subcommand;
import coterie.ring.await.Await;
import coterie.ring.ports.TestPorts;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.ServiceLoader;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

@Tag("ci")
class BenchCommandTest {
    private static final int KEYS = 50;
    private static final int CLIENTS = 4;
    private static final int REQUESTS_PER_CLIENT = 50;
    private static final int REQUESTS = CLIENTS * REQUESTS_PER_CLIENT;

    private final FakeCluster cluster = new FakeCluster();
    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();
    private String urls = cluster.url(0) + "," + cluster.url(1);

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void commandIsRegisteredWithServiceLoader() {
        assertThat(ServiceLoader.load(Subcommand.class))
                .hasAtLeastOneElementOfType(BenchCommand.class);
    }

    @Test
    void runPreloadsKeysAndMeasuresReadsAndWrites() throws IOException {
        JsonNode document = bench("--mix", "A", "--w", "2");
        assertThat(cluster.keyCount()).isEqualTo(KEYS);
        assertThat(err.toString()).contains("loaded 50 of 50 keys", "run 1 of 1: mix A");
        JsonNode run = document.at("/runs/0");
        assertThat(run.at("/read/operations").longValue()).isPositive();
        assertThat(run.at("/write/operations").longValue()).isPositive();
        assertThat(run.at("/read/p50").doubleValue()).isPositive();
        assertThat(run.at("/bytesRead").longValue())
                .isEqualTo(100 * run.at("/read/operations").longValue());
        assertThat(run.at("/failures")).isEmpty();
        // So short a run may take less than one tick of the CPU clock.
        assertThat(run.at("/serverMicrosPerOperation").isNumber()).isTrue();
        assertThat(cluster.writes()).allMatch(write -> "2".equals(write.w()));
    }

    @Test
    void requestsAreSpreadOverTheNodes() throws IOException {
        bench("--mix", "C");
        assertThat(cluster.reads()).extracting(FakeCluster.RecordedRequest::node).contains(0, 1);
    }

    @Test
    void writeSendsLatestContextOfItsKey() throws IOException {
        bench("--mix", "W", "--clients", "1", "--contexts", "1");
        assertThat(cluster.writes()).hasSizeGreaterThan(KEYS);
        assertThat(writesWithStaleContext()).isZero();
        bench("--mix", "W", "--clients", "1", "--contexts", "1", "--shared-contexts");
        assertThat(writesWithStaleContext()).isZero();
    }

    @Test
    void privateContextCacheEvictsContextsBeyondItsLimit() throws IOException {
        bench("--mix", "W", "--clients", "1", "--contexts", "1", "--no-shared-contexts");
        assertThat(writesWithStaleContext()).isPositive();
    }

    /** Counts the writes that did not send the latest context of their key. */
    private long writesWithStaleContext() {
        Map<String, String> latestContexts = new HashMap<>();
        int version = 0;
        long staleWrites = 0;
        for (FakeCluster.RecordedRequest write : cluster.writes()) {
            version++;
            if (!Objects.equals(write.context(), latestContexts.put(write.key(), "v" + version))) {
                staleWrites++;
            }
        }
        return staleWrites;
    }

    @Test
    void runCountsFailuresByKindAndContinues() throws IOException {
        bench("--mix", "C");
        cluster.injectFault(FakeCluster.Fault.ERROR_RESPONSE);
        cluster.injectFault(FakeCluster.Fault.ERROR_RESPONSE);
        cluster.injectFault(FakeCluster.Fault.DISCONNECT);
        cluster.injectFault(FakeCluster.Fault.MALFORMED_RESPONSE);
        JsonNode run = bench("--mix=C", "--no-load").at("/runs/0");
        assertThat(run.at("/failures/503 quorum-not-met").intValue()).isEqualTo(2);
        assertThat(run.at("/failures/disconnected").intValue()).isEqualTo(1);
        assertThat(run.at("/failures/malformed answer").intValue()).isEqualTo(1);
        assertThat(run.at("/read/operations").longValue()).isEqualTo(REQUESTS - 4);
    }

    @Test
    void runCountsTimeoutsAndContinues() throws IOException {
        cluster.injectFault(FakeCluster.Fault.NO_RESPONSE);
        cluster.injectFault(FakeCluster.Fault.NO_RESPONSE);

        JsonNode document = bench("--no-load", "--clients=1", "--requests=2", "--patience-ms=1");

        assertThat(document.at("/runs/0/failures/no answer").intValue()).isEqualTo(2);
    }

    @Test
    void realNodesServeEveryRequest() throws Exception {
        int port = TestPorts.next(3).getFirst();
        try (ProcessCluster nodes = new ProcessCluster(ClassPathLauncher.command())) {
            nodes.startDev(3, port);
            urls = "http://127.0.0.1:" + port;

            JsonNode run = bench("--mix=A").at("/runs/0");

            assertThat(run.at("/failures")).isEmpty();
            assertThat(run.at("/write/operations").intValue())
                    .isPositive()
                    .isEqualTo(REQUESTS - run.at("/read/operations").intValue());
        }
    }

    @Test
    void preloadRetriesFailedRequests() throws IOException {
        cluster.injectFault(FakeCluster.Fault.ERROR_RESPONSE);
        cluster.injectFault(FakeCluster.Fault.DISCONNECT);
        cluster.injectFault(FakeCluster.Fault.MALFORMED_RESPONSE);
        bench("--mix", "C");
        assertThat(cluster.keyCount()).isEqualTo(KEYS);
    }

    @Test
    void missingKeyIsNotFailureWithoutPreload() throws IOException {
        JsonNode run = bench("--mix", "C", "--no-load").at("/runs/0");
        assertThat(run.at("/absent").longValue()).isEqualTo(run.at("/read/operations").longValue());
        assertThat(run.at("/failures")).isEmpty();
    }

    @Test
    void fixedRateRunSendsOnlyScheduledRequests() throws IOException {
        JsonNode run = bench("--mix", "C", "--rate", "100", "--seconds", "0.4").at("/runs/0");
        assertThat(
                        run.at("/read/operations").longValue()
                                + run.at("/failures/not sent in time").asLong(0))
                .isBetween(39L, 41L);
    }

    /**
     * If latency were measured from the actual send, the requests queued behind the stall would
     * appear fast.
     */
    @Test
    void latencyIncludesTimeQueuedBehindStalledRequest() throws IOException {
        bench("--mix", "C");
        cluster.injectFault(FakeCluster.Fault.DISCONNECT);

        JsonNode run =
                bench("--no-load", "--mix=C", "--rate=1000", "--clients=1", "--requests=2")
                        .at("/runs/0");

        // The second request is due after 1 ms, but the only client backs off for 100 ms.
        assertThat(run.at("/failures/disconnected").intValue()).isEqualTo(1);
        assertThat(run.at("/read/max").doubleValue()).isGreaterThan(98_000);
    }

    @Test
    void ownerOnlyRoutesEachRequestToReplicaOfItsKey() throws IOException {
        bench("--mix", "A", "--owner-only");
        assertThat(cluster.reads())
                .allMatch(read -> read.node() == FakeCluster.ownerOf(read.key()));
        assertThat(cluster.writes())
                .allMatch(write -> write.node() == FakeCluster.ownerOf(write.key()));
        assertThat(cluster.reads()).extracting(FakeCluster.RecordedRequest::node).contains(0, 1);
    }

    @Test
    void runsOfVariantsAreInterleaved() throws IOException {
        JsonNode document = bench("--runs", "2", "--compare", "mix=C", "mix=W");
        assertThat(document.at("/runs").findValuesAsString("variant"))
                .containsExactly("mix=C", "mix=W", "mix=C", "mix=W");
        assertThat(document.at("/variants/0/ratio").doubleValue()).isEqualTo(1);
        assertThat(document.at("/runs/1/read/operations").longValue()).isZero();
        assertThat(document.at("/runs/1/write/operations").longValue()).isPositive();
    }

    @Test
    void invalidOptionsAreUsageErrors() {
        assertThat(run("--keys", "0")).isEqualTo(2);
        assertThat(run("--compare", "colour=red")).isEqualTo(2);
        assertThat(run("--url", "ftp://x")).isEqualTo(2);
        assertThat(err.toString())
                .contains("keys must be at least 1, not 0", "'colour'", "ftp://x");
    }

    @Test
    void aClusterThatCannotBeReachedIsReported() {
        String url = cluster.url(0);
        cluster.close();
        assertThat(run("--url", url)).isEqualTo(1);
        assertThat(err.toString()).contains("unreachable: " + url);
    }

    @Test
    void outputOptionWritesMarkdownCsvAndCharts(@TempDir Path directory) throws IOException {
        assertThat(run("--mix=C", "--output=" + directory, "--name=reads", "--runs=2")).isZero();

        assertThat(Files.readString(directory.resolve("reads.md")))
                .contains("- command: ./coterie --url=", "| variant | operations/s |", "| mix C | ")
                .contains("![Throughput over HTTP](reads-throughput.svg)");
        assertThat(Files.readAllLines(directory.resolve("reads.csv"))).hasSize(5);
        assertThat(directory.resolve("reads-throughput.svg")).isNotEmptyFile();
    }

    private JsonNode bench(String... options) throws IOException {
        out.getBuffer().setLength(0);
        assertThat(run(options)).as(err.toString()).isZero();
        return new ObjectMapper().readTree(out.toString());
    }

    private int run(String... options) {
        List<String> arguments =
                new ArrayList<>(
                        List.of(
                                "--url=" + urls,
                                "--requests=" + REQUESTS_PER_CLIENT,
                                "--seconds=" + Await.LIMIT.toSeconds(),
                                "--patience-ms=" + Await.LIMIT_MILLIS,
                                "--warmup=0",
                                "--clients=" + CLIENTS,
                                "--keys=" + KEYS,
                                "--value-bytes=100",
                                "--format=json"));
        arguments.addAll(List.of(options));
        return new CommandLine(new BenchCommand())
                .setOverwrittenOptionsAllowed(true)
                .setOut(new PrintWriter(out))
                .setErr(new PrintWriter(err))
                .execute(arguments.toArray(String[]::new));
    }
}
