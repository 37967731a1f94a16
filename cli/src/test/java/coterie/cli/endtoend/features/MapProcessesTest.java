package coterie.cli.endtoend.features;

import static coterie.cli.testkit.PartitionableCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.testkit.PartitionableCluster;
import coterie.client.BlockingMapBucket;
import coterie.client.Coterie;
import coterie.client.CoterieException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests map counters under {@code kill -9} and network partitions of real nodes. */
class MapProcessesTest {

    private static final int CLIENTS = 32;
    private static final int FAULTS = 6;

    /** A key can hold 10,000 recent request ids, but becomes slow long before that. */
    private static final int IDS_PER_KEY = 50;

    @TempDir private Path directory;

    private final AtomicInteger started = new AtomicInteger();
    private final AtomicInteger attempted = new AtomicInteger();
    private final AtomicInteger acknowledged = new AtomicInteger();

    @Test
    @Tag("long")
    @Tag("end-to-end")
    void incrementsAreCountedCorrectlyUnderFaults() throws Exception {
        run(1_000);
    }

    @Test
    @Tag("long")
    @Tag("processes")
    void hundredThousandIncrementsAreCountedCorrectlyUnderFaults() throws Exception {
        run(100_000);
    }

    private void run(int increments) throws Exception {
        try (PartitionableCluster cluster =
                        new PartitionableCluster(directory, 3, "--partitions=8").startAll();
                Coterie client = Coterie.of(cluster.url(0), cluster.url(1), cluster.url(2));
                ExecutorService threads = Executors.newFixedThreadPool(CLIENTS)) {
            BlockingMapBucket maps = client.with("Coterie-Timeout-Ms", "1000").maps("b").blocking();
            await(
                    "maps are available",
                    () ->
                            succeeds(() ->
                                    maps.update("first", map -> map.increment("n", 1).once())));
            List<Future<?>> clients =
                    IntStream.range(0, CLIENTS)
                            .<Future<?>>mapToObj(_ -> threads.submit(() -> send(maps, increments)))
                            .toList();
            for (int fault = 0; fault < FAULTS; fault++) {
                awaitProgress(increments * (2 * fault + 1) / (2 * FAULTS + 1));
                if (fault % 2 == 0) {
                    cluster.kill(fault / 2);
                    cluster.start(fault / 2);
                } else {
                    cluster.isolateFirstNodes(1 + fault / 2 % 2);
                    awaitProgress(increments * (2 * fault + 2) / (2 * FAULTS + 1));
                    cluster.heal();
                }
            }
            for (Future<?> future : clients) {
                future.get();
            }

            BlockingMapBucket allReplicas =
                    client.with("Coterie-R", "all")
                            .with("Coterie-Quorum", "strict")
                            .maps("b")
                            .blocking();
            await("all replicas respond", () -> succeeds(() -> allReplicas.get("plain")));
            assertThat(allReplicas.get("plain").counter("n"))
                    .isBetween((long) acknowledged.get(), (long) attempted.get());
            assertThat(acknowledged.get()).isGreaterThan(increments / 8);
            for (int key = 0; key < increments / 2 / IDS_PER_KEY; key++) {
                assertThat(allReplicas.get("once" + key).counter("n"))
                        .as("key %s", key)
                        .isEqualTo(IDS_PER_KEY);
            }
        }
    }

    private void awaitProgress(int count) {
        while (started.get() < count) {
            int before = started.get();
            await("increments continue", () -> started.get() > before || before >= count);
        }
    }

    private void send(BlockingMapBucket maps, int increments) {
        for (int next = started.getAndIncrement();
                next < increments;
                next = started.getAndIncrement()) {
            int number = next / 2;
            if (next % 2 == 0) {
                attempted.incrementAndGet();
                acknowledged.addAndGet(
                        succeeds(() -> maps.update("plain", map -> map.increment("n", 1))) ? 1 : 0);
            } else {
                await(
                        "an increment succeeds",
                        () ->
                                succeeds(() ->
                                        maps.update(
                                                "once" + number / IDS_PER_KEY,
                                                map -> map.increment("n", 1).once("id" + number))));
            }
        }
    }

    private static boolean succeeds(Runnable request) {
        try {
            request.run();
            return true;
        } catch (CoterieException _) {
            return false;
        }
    }
}
