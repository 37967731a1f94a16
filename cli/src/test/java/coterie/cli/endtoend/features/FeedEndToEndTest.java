package coterie.cli.endtoend.features;

import static coterie.cli.testkit.PartitionableCluster.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.api.ApiClient;
import coterie.cli.testkit.EmbeddedCluster;
import coterie.cli.testkit.PartitionableCluster;
import coterie.client.BlockingBucket;
import coterie.client.BlockingStrongBucket;
import coterie.client.ChangeOptions;
import coterie.client.ChangePage;
import coterie.client.Codec;
import coterie.client.Coterie;
import coterie.client.Versioned;
import coterie.config.SettingSources;
import coterie.ring.await.Await;
import coterie.verify.Canary;
import coterie.verify.VerificationResults;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Change feeds and watches through the Java client and the commands, on real nodes. */
public class FeedEndToEndTest {
    private static final ChangeOptions LONG_POLL =
            ChangeOptions.DEFAULT.waiting(Duration.ofSeconds(20));

    @TempDir private Path directory;

    public static int enableFeed(ApiClient api, String bucket) {
        return api.request(
                        "PUT",
                        "/v1/buckets/" + bucket,
                        Map.of(),
                        "{\"changes\":\"7d\"}".getBytes(UTF_8))
                .status();
    }

    private static boolean hasWatcher(ApiClient node) {
        return new String(node.get("/metrics").body(), UTF_8).contains("coterie_http_watchers 1");
    }

    private static boolean hasFeed(ApiClient api) {
        return api.bucketProperties("b").has("changes");
    }

    @Test
    @Tag("ci")
    void theClientAndTheCommandsFollowChanges() throws Exception {
        try (EmbeddedCluster cluster =
                        new EmbeddedCluster(directory.resolve("a"), 3, new SettingSources());
                Coterie client = cluster.client()) {
            BlockingBucket<String> bucket =
                    client.bucket(
                                    "b",
                                    Codec.TEXT,
                                    (left, right) ->
                                            left.compareTo(right) < 0 ? left + right : right + left)
                            .blocking();
            bucket.add("a%+ b", "x");
            bucket.add("a%+ b", "y");
            await(
                    "the feed is on",
                    () ->
                            enableFeed(cluster.api(0), "b") == 200
                                    && hasFeed(cluster.api(1))
                                    && hasFeed(cluster.api(2)));
            ChangePage<String> first = bucket.changes(ChangePage.START, LONG_POLL);
            assertThat(first.events()).containsExactly(bucket.get("a%+ b"));

            Versioned<String> current = bucket.get("k");
            for (String next : Arrays.asList("created", null, "again")) {
                CompletableFuture<Versioned<String>> watch = bucket.async().watch(current);
                await(
                        "the watch waits",
                        () ->
                                IntStream.range(0, 3)
                                        .anyMatch(node -> hasWatcher(cluster.api(node))));
                var _ = next == null ? bucket.delete(current) : bucket.put(current, next);
                current = Await.result(watch);
                assertThat(current.value()).isEqualTo(Optional.ofNullable(next));
            }
            assertThat(bucket.changes(first.cursor(), LONG_POLL).events()).contains(current);

            assertStrongKeysCanBeFollowed(client);

            assertThat(cluster.run(1, "changes", "b", "--prefix=k").assertSuccess())
                    .contains("\"text\":\"again\"")
                    .endsWith("\"caughtUp\":true}\n")
                    .doesNotContain("\"x\"");
            assertThat(cluster.run(2, "get", "b", "k", "--wait=100ms", "--changed").assertSuccess())
                    .isEqualTo("again");
            assertThat(
                            cluster.run(
                                            0,
                                            "verify",
                                            "--changes",
                                            "--maps",
                                            "--checks=150",
                                            "--duration=1h")
                                    .assertSuccess())
                    .contains("ok      a copy built from the change feed", "ok      maps count");
            cluster.run(0, "drop", "coterie-verify", "--yes").assertSuccess();
            cluster.run(0, "export-all", directory.resolve("export")).assertSuccess();
            cluster.run(0, "drop", "b", "--yes").assertSuccess();
            assertThat(cluster.api(0).get("/v1/changes/b").status()).isEqualTo(409);
            cluster.run(0, "import-all", directory.resolve("export")).assertSuccess();
            assertThat(cluster.run(0, "buckets").assertSuccess()).contains("CHANGES", "7d");
            assertThat(cluster.run(0, "changes", "b", "--since=" + first.cursor()).err())
                    .contains("cursor-expired");
        }
    }

    private static void assertStrongKeysCanBeFollowed(Coterie client) {
        BlockingStrongBucket<String> strong = client.strongBucket("b", Codec.TEXT).blocking();
        Versioned<String> written = strong.put("k", "v");
        assertThat(strong.changes(ChangePage.START, LONG_POLL).events()).containsExactly(written);
        strong.delete("k");
        assertThat(strong.watch(written).value()).isEmpty();
        assertThat(strong.watch(new Versioned<>("k", Optional.of("v"), "other")).value()).isEmpty();
    }

    @Test
    @Tag("long")
    @Tag("processes")
    void copyBuiltFromFeedMatchesBucketDespiteNodeKills() {
        try (PartitionableCluster cluster =
                        new PartitionableCluster(directory, 3, "--partitions=8").startAll();
                Coterie client = Coterie.of(cluster.url(0), cluster.url(1), cluster.url(2))) {
            await("the feed is on", () -> enableFeed(cluster.client(0), "b") == 200);
            Canary canary = new Canary(client, "b", true, true, true);
            AtomicBoolean isRunning = new AtomicBoolean(true);
            CompletableFuture<Void> load =
                    CompletableFuture.runAsync(
                            () -> canary.runLoad(40, isRunning::get), Thread::startVirtualThread);
            try {
                for (int node = 0; node < 2; node++) {
                    awaitChecks(canary);
                    cluster.kill(node);
                    awaitChecks(canary);
                    cluster.start(node);
                }
                awaitChecks(canary);
            } finally {
                isRunning.set(false);
            }
            load.join();
            for (int node = 0; node < 3; node++) {
                cluster.client(node)
                        .request("POST", "/v1/anti-entropy", Map.of(), null)
                        .requireSuccess();
            }
            VerificationResults results = canary.runFinalChecks(Await.LIMIT);
            assertThat(results.hasPassed()).as("%s", results.reportLines()).isTrue();
            assertThat(results.reportLines()).anyMatch(line -> line.contains("change feed"));
        }
    }

    private static void awaitChecks(Canary canary) {
        long before = canary.results().checkCount();
        await("the load makes progress", () -> canary.results().checkCount() > before + 50);
    }
}
