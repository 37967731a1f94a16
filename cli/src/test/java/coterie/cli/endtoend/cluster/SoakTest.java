package coterie.cli.endtoend.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.testkit.Load;
import coterie.cli.testkit.NodeUnderTest;
import coterie.cli.testkit.PartitionableCluster;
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
 * A quarter of an hour of kills, pauses and cuts under checked load. n1 is never killed, so its
 * leaks would add up.
 */
@Tag("long")
@Tag("soak")
class SoakTest {

    private static final int NODES = 4;
    private static final Duration DURATION = Duration.ofMinutes(Long.getLong("soak.minutes", 15));

    @Test
    void noPromiseIsBrokenAndNothingLeaks(@TempDir Path directory) throws Exception {
        RandomGenerator random = new SplittableRandom(Long.getLong("soak.seed", 1));
        try (PartitionableCluster cluster =
                        new PartitionableCluster(directory, NODES, "--anti-entropy.interval=1m")
                                .startAll();
                Load load =
                        new Load(
                                new Canary(
                                        Coterie.of(
                                                IntStream.range(0, NODES)
                                                        .mapToObj(cluster::url)
                                                        .toArray(String[]::new)),
                                        "soak",
                                        true))) {
            List<NodeUnderTest.Footprint> footprints = new ArrayList<>();
            Map<String, Integer> faults = new TreeMap<>();
            for (int fifth = 0; fifth < 5; fifth++) {
                long end = System.nanoTime() + DURATION.toNanos() / 5;
                while (System.nanoTime() - end < 0) {
                    faults.merge(strike(cluster, random), 1, Integer::sum);
                    for (int i = 0; i < 5; i++) {
                        load.proceed();
                    }
                }
                footprints.add(Objects.requireNonNull(cluster.process(0)).footprint());
            }
            System.out.println(faults + "\n" + footprints);
            System.out.println(load.assertGood());

            assertThat(footprints.getLast().liveHeapMiB())
                    .isLessThan(footprints.getFirst().liveHeapMiB() + 16);
            assertThat(footprints.getLast().residentMiB())
                    .isLessThan(footprints.getFirst().residentMiB() + 64);
            assertThat(footprints.getLast().descriptors())
                    .isLessThan(footprints.getFirst().descriptors() + 16);
        }
    }

    /** Some faults are shorter than a lease, and some longer. */
    private static String strike(PartitionableCluster cluster, RandomGenerator random)
            throws InterruptedException {
        int node = random.nextInt(1, NODES);
        Duration lasts = Duration.ofMillis(random.nextLong(200, 14_000));
        return switch (random.nextInt(3)) {
            case 0 -> {
                cluster.kill(node);
                Thread.sleep(lasts);
                cluster.start(node);
                yield "kills";
            }
            case 1 -> {
                NodeUnderTest paused =
                        Objects.requireNonNull(cluster.process(random.nextInt(NODES)));
                paused.pause();
                Thread.sleep(lasts);
                paused.resume();
                yield "pauses";
            }
            default -> {
                cluster.cutAfter(node);
                Thread.sleep(lasts);
                cluster.heal();
                yield "cuts";
            }
        };
    }
}
