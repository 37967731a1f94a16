package coterie.verify;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.testkit.EmbeddedCluster;
import coterie.cli.testkit.PartitionableCluster;
import coterie.client.Coterie;
import coterie.client.CoterieException;
import coterie.config.SettingSources;
import coterie.ring.await.Await;
import coterie.verify.VerificationResults.Guarantee;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletionException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The client of {@code verify --plain}, with real nodes. */
@Tag("ci")
class PlainClientTest {
    private static final int STEPS_PER_PHASE = 50;

    /** Hints and anti-entropy repair are off, so that a restarted node stays stale. */
    @Test
    @Tag("long")
    @Tag("end-to-end")
    void plainRequestsActOnOneMapWhileEachNodeRestarts(@TempDir Path directory) {
        try (PartitionableCluster cluster =
                        new PartitionableCluster(
                                        directory,
                                        3,
                                        "--partitions=8",
                                        "--hints.enabled=false",
                                        "--anti-entropy.enabled=false")
                                .startAll();
                Coterie client =
                        Coterie.builder(cluster.url(0)).timeout(Await.LIMIT).attempts(1).build()) {
            List<Coterie> nodes =
                    IntStream.range(0, 3)
                            .mapToObj(node -> client.at(cluster.url(node).replace("http://", "")))
                            .toList();
            VerificationResults results = new VerificationResults(Set.of(Guarantee.PLAIN_REQUESTS));
            VerificationResults weakResults =
                    new VerificationResults(Set.of(Guarantee.PLAIN_REQUESTS));
            List<Coterie> weakNodes =
                    nodes.stream().map(node -> node.with("Coterie-R", "one")).toList();
            List<PlainClient> clients =
                    List.of(
                            new PlainClient(nodes, "plain", "k", new SplittableRandom(1), results),
                            new PlainClient(
                                    weakNodes, "weak", "k", new SplittableRandom(1), weakResults));

            clients.forEach(PlainClientTest::runPhase);
            for (int node = 0; node < 3; node++) {
                cluster.kill(node);
                clients.forEach(PlainClientTest::runPhase);
                cluster.start(node);
                clients.forEach(PlainClientTest::runPhase);
            }

            assertThat(results.hasPassed()).as("%s", results.reportLines()).isTrue();
            assertThat(results.checkCount()).isGreaterThan(STEPS_PER_PHASE);
            assertThat(weakResults.reportLines().getFirst()).startsWith("BROKEN");
        }
    }

    @Test
    void verifyChecksPlainRequestsAndDeletesTheirKeys(@TempDir Path directory) throws Exception {
        try (EmbeddedCluster cluster = new EmbeddedCluster(directory, 3, new SettingSources())) {
            assertThat(
                            cluster.run(
                                            0,
                                            "verify",
                                            "--plain",
                                            "--no-strong",
                                            "--checks=150",
                                            "--duration=1h")
                                    .assertSuccess())
                    .contains("ok      plain writes");
            assertThat(cluster.run(0, "keys", "coterie-verify").assertSuccess()).isEmpty();
        }
    }

    private static void runPhase(PlainClient client) {
        for (int step = 0; step < STEPS_PER_PHASE; step++) {
            try {
                client.step();
            } catch (CompletionException | CoterieException e) {
                assertThat(e instanceof CompletionException ? e.getCause() : e)
                        .isInstanceOfSatisfying(
                                CoterieException.class,
                                failure ->
                                        assertThat(failure.status())
                                                .as("%s", failure)
                                                .isIn(0, 429, 503));
            }
        }
    }
}
