package coterie.benchmarks.endtoend;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.benchmarks.harness.ProgressPrinter;
import coterie.benchmarks.load.KeyDistribution;
import coterie.benchmarks.load.Mix;
import coterie.benchmarks.load.OperationStats;
import coterie.benchmarks.load.ProcessCluster;
import coterie.benchmarks.load.QuickLauncher;
import coterie.benchmarks.load.RateProfile;
import coterie.benchmarks.load.Variant;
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
 * 4,096 clients send three times the peak load to three nodes with heaps of 256 MiB. Memory is
 * checked, and throughput is reported.
 */
@Tag("long")
@Tag("load")
class OverloadMemoryTest {
    private static final int KEYS = 5_000;
    private static final int SAMPLES = 8;
    private static final Duration BETWEEN_SAMPLES = Duration.ofSeconds(6);

    @Test
    void memoryStaysFlatAndRequestsAreStillServed() throws Exception {
        Testbed ground =
                new Testbed(
                        QuickLauncher.words(),
                        ExperimentSize.FULL,
                        KeyDistribution.Name.uniform,
                        1,
                        new ProgressPrinter(new PrintWriter(Writer.nullWriter())));
        try (ProcessCluster cluster = ground.startNodes();
                ScheduledExecutorService sampler = Executors.newSingleThreadScheduledExecutor()) {
            Testbed.Case load =
                    ground.load(
                                    cluster.subject(),
                                    "b",
                                    KEYS,
                                    Testbed.VALUE_BYTES,
                                    ground.closed("peak", Mix.A, 2, 2))
                            .loaded();
            // Warm nodes bear three times the peak of cold ones, which would be no overload.
            ground.heat(load);
            double peak = ground.rows(List.of(load)).getFirst().perSecond();
            long node = cluster.subject().processes().pids().getFirst();
            List<Future<Long>> samples = new ArrayList<>();
            for (int i = 1; i <= SAMPLES; i++) {
                samples.add(
                        sampler.schedule(
                                () -> liveHeapMiB(node),
                                i * BETWEEN_SAMPLES.toSeconds(),
                                TimeUnit.SECONDS));
            }
            Variant crowd =
                    new Variant(
                            "crowd", Mix.A, ground.distribution(), 4_096, 0, Testbed.quorums(2, 2));
            RateProfile threefold =
                    new RateProfile(
                            List.of(
                                    new RateProfile.Step(
                                            BETWEEN_SAMPLES.multipliedBy(SAMPLES + 1), 3 * peak)),
                            Duration.ofMillis(100));

            List<OperationStats> tallies =
                    load.bench().follow(load.with(crowd).trial(), threefold, BETWEEN_SAMPLES);

            List<Long> heaps = new ArrayList<>();
            for (Future<Long> sample : samples) {
                heaps.add(sample.get());
            }
            List<Long> served =
                    tallies.stream()
                            .map(tally -> tally.succeeded() / BETWEEN_SAMPLES.toSeconds())
                            .toList();
            System.out.printf(
                    Locale.ROOT, "peak %.0f/s, served %s, live heap %s MiB%n", peak, served, heaps);
            ground.checkNodes(load);
            assertThat(tallies)
                    .as("requests are shed, and others are served in every interval")
                    .anyMatch(tally -> tally.failed() > 0)
                    .allMatch(tally -> tally.succeeded() > 0);
            assertThat(heaps).allMatch(heap -> heap < 160);
            // Records that wait for LMDB come and go, so the least of each half is compared.
            assertThat(Collections.min(heaps.subList(SAMPLES / 2, SAMPLES)))
                    .isLessThan(Collections.min(heaps.subList(0, SAMPLES / 2)) + 16);
        }
    }

    private static long liveHeapMiB(long pid) throws IOException {
        Process jcmd =
                new ProcessBuilder(
                                System.getProperty("java.home") + "/bin/jcmd",
                                "" + pid,
                                "GC.class_histogram")
                        .start();
        String total = new String(jcmd.getInputStream().readAllBytes(), UTF_8).strip();
        return Long.parseLong(total.substring(total.lastIndexOf(' ') + 1)) >> 20;
    }
}
