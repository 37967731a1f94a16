package coterie.benchmarks.endtoend;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.benchmarks.harness.ProgressPrinter;
import coterie.benchmarks.harness.Rounds;
import coterie.benchmarks.load.ClassPathLauncher;
import coterie.benchmarks.load.OperationStats;
import coterie.benchmarks.load.ProcessCluster;
import coterie.benchmarks.load.workload.KeyDistribution;
import coterie.benchmarks.load.workload.Mix;
import coterie.benchmarks.load.workload.PayloadGenerator;
import coterie.benchmarks.load.workload.RateProfile;
import coterie.benchmarks.load.workload.Variant;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Checks that memory stays bounded while 4,096 clients send three times the peak load to three
 * nodes with heaps of 256 MiB. Throughput is only reported.
 */
@Tag("long")
@Tag("load")
class OverloadMemoryTest {
    private static final int KEYS = 5_000;
    private static final int SAMPLES = 8;
    private static final Duration SAMPLE_INTERVAL = Duration.ofSeconds(6);

    @Test
    void memoryStaysFlatAndRequestsAreStillServed() throws Exception {
        Testbed testbed = newTestbed();
        try (ProcessCluster cluster = testbed.startNodes();
                ScheduledExecutorService sampler = Executors.newSingleThreadScheduledExecutor()) {
            Testbed.Case load =
                    testbed.newCase(
                                    cluster.allNodes(),
                                    "b",
                                    KEYS,
                                    Testbed.VALUE_BYTES,
                                    testbed.closedLoop("peak", Mix.A, 2, 2))
                            .preload();
            // Warm up first: three times the peak rate of cold nodes would not overload warm ones.
            testbed.warmUp(load);
            double peak = testbed.measureInterleaved(List.of(load)).getFirst().perSecond();
            long nodePid = cluster.allNodes().cpuTime().pids().getFirst();
            List<Future<Long>> samples = new ArrayList<>();
            for (int i = 1; i <= SAMPLES; i++) {
                samples.add(
                        sampler.schedule(
                                () -> liveHeapMiB(nodePid),
                                i * SAMPLE_INTERVAL.toSeconds(),
                                TimeUnit.SECONDS));
            }
            Variant manyClients =
                    new Variant(
                            "overload",
                            Mix.A,
                            testbed.distribution(),
                            4_096,
                            0,
                            Testbed.quorums(2, 2));
            RateProfile overload =
                    new RateProfile(
                            List.of(
                                    new RateProfile.Step(
                                            SAMPLE_INTERVAL.multipliedBy(SAMPLES + 1), 3 * peak)),
                            Duration.ofMillis(100));

            List<OperationStats> intervalStats =
                    load.bench()
                            .runProfile(load.with(manyClients).trial(), overload, SAMPLE_INTERVAL);

            List<Long> heapSizes = new ArrayList<>();
            for (Future<Long> sample : samples) {
                heapSizes.add(sample.get());
            }
            List<Long> servedPerSecond =
                    intervalStats.stream()
                            .map(stats -> stats.succeeded() / SAMPLE_INTERVAL.toSeconds())
                            .toList();
            System.out.printf(
                    Locale.ROOT,
                    "peak %.0f/s, served %s, live heap %s MiB%n",
                    peak,
                    servedPerSecond,
                    heapSizes);
            testbed.requireNodesAlive(load);
            assertThat(intervalStats)
                    .as("requests are shed, and others are served in every interval")
                    .anyMatch(stats -> stats.failed() > 0)
                    .allMatch(stats -> stats.succeeded() > 0);
            assertHeapIsFlat(heapSizes);
        }
    }

    private static void assertHeapIsFlat(List<Long> heapSizes) {
        assertThat(heapSizes).allMatch(heap -> heap < 160);
        // Heap usage varies with the memtable's size,
        // so compare the minimum of each half of the samples.
        assertThat(Collections.min(heapSizes.subList(SAMPLES / 2, SAMPLES)))
                .isLessThan(Collections.min(heapSizes.subList(0, SAMPLES / 2)) + 16);
    }

    private static Testbed newTestbed() {
        return new Testbed(
                ClassPathLauncher.command(),
                ExperimentSize.FULL,
                KeyDistribution.Name.uniform,
                PayloadGenerator.Values.random,
                1,
                new Rounds(Duration.ZERO),
                new ProgressPrinter(new PrintWriter(Writer.nullWriter())));
    }

    private static long liveHeapMiB(long pid) throws IOException {
        Process jcmd =
                new ProcessBuilder(
                                System.getProperty("java.home") + "/bin/jcmd",
                                "" + pid,
                                "GC.class_histogram")
                        .start();
        String histogram = new String(jcmd.getInputStream().readAllBytes(), UTF_8).strip();
        return Long.parseLong(histogram.substring(histogram.lastIndexOf(' ') + 1)) >> 20;
    }
}
