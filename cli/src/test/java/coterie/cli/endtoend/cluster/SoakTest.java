package coterie.cli.endtoend.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.testkit.NodeUnderTest;
import coterie.cli.testkit.PartitionableCluster;
import coterie.cli.testkit.VerifyLoad;
import coterie.client.Coterie;
import coterie.verify.Canary;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Injects kills, pauses and network partitions for 8 minutes while checking every response. n1 is
 * never killed, so that any leaks accumulate there.
 */
@Tag("long")
@Tag("soak")
class SoakTest {

    private static final int NODES = 4;
    private static final Duration DURATION = Duration.ofMinutes(Long.getLong("soak.minutes", 8));

    @Test
    void guaranteesHoldAndNoResourcesLeak(@TempDir Path directory) throws Exception {
        RandomGenerator random =
                new SplittableRandom(Long.getLong("soak.seed", Long.getLong("seeds.first", 1)));
        try (PartitionableCluster cluster =
                        new PartitionableCluster(directory, NODES, "--anti-entropy.interval=1m")
                                .startAll();
                VerifyLoad load =
                        new VerifyLoad(
                                new Canary(
                                        Coterie.of(
                                                IntStream.range(0, NODES)
                                                        .mapToObj(cluster::url)
                                                        .toArray(String[]::new)),
                                        "soak",
                                        true,
                                        false,
                                        false))) {
            List<NodeUnderTest.Footprint> footprints = new ArrayList<>();
            Map<String, Integer> faults = new TreeMap<>();
            for (int period = 0; period < 5; period++) {
                long deadlineNanos = System.nanoTime() + DURATION.toNanos() / 5;
                while (System.nanoTime() - deadlineNanos < 0) {
                    faults.merge(injectFault(cluster, random), 1, Integer::sum);
                    for (int i = 0; i < 5; i++) {
                        load.awaitProgress();
                    }
                }
                footprints.add(Objects.requireNonNull(cluster.process(0)).footprint());
            }
            System.out.println(faults + "\n" + footprints);
            System.out.println(load.stopAndAssertPassed());

            assertThat(footprints.getLast().liveHeapMiB())
                    .isLessThan(footprints.getFirst().liveHeapMiB() + 16);
            assertThat(footprints.getLast().residentMiB())
                    .isLessThan(footprints.getFirst().residentMiB() + 64);
            assertThat(footprints.getLast().descriptors())
                    .isLessThan(footprints.getFirst().descriptors() + 16);
        }
    }

    /** Some faults are shorter than the ring lease, and some longer. */
    private static String injectFault(PartitionableCluster cluster, RandomGenerator random)
            throws InterruptedException {
        int node = random.nextInt(1, NODES);
        Duration duration = Duration.ofMillis(random.nextLong(200, 14_000));
        return switch (random.nextInt(3)) {
            case 0 -> {
                cluster.kill(node);
                Thread.sleep(duration);
                cluster.start(node);
                yield "kills";
            }
            case 1 -> {
                NodeUnderTest paused =
                        Objects.requireNonNull(cluster.process(random.nextInt(NODES)));
                paused.pause();
                Thread.sleep(duration);
                paused.resume();
                yield "pauses";
            }
            default -> {
                cluster.isolateFirstNodes(node);
                Thread.sleep(duration);
                cluster.heal();
                yield "network partitions";
            }
        };
    }
}
