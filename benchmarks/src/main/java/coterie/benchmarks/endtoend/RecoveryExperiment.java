package coterie.benchmarks.endtoend;

import static coterie.benchmarks.harness.Formats.format;
import static coterie.benchmarks.harness.Formats.percent;

import coterie.benchmarks.harness.Runs;
import coterie.benchmarks.harness.TempDirectory;
import coterie.benchmarks.load.AdminProbe;
import coterie.benchmarks.load.Mix;
import coterie.benchmarks.load.ProcessCluster;
import coterie.benchmarks.load.VariantSummary;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Measures how long a {@code serve} process needs to recover from an outage, a crash or a lost
 * disk.
 */
final class RecoveryExperiment {

    /** The index of the node that is killed. Clients use only the other nodes. */
    private static final int KILLED_NODE = Testbed.NODES - 1;

    private static final String BUCKET = "recovery";
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
    private static final Duration TIMEOUT = Duration.ofMinutes(30);

    private final Testbed testbed;
    private final int keys;
    private final Duration period;

    RecoveryExperiment(Testbed testbed) {
        this.testbed = testbed;
        // Hints for the same key are merged, so with few keys a long outage would leave few hints.
        this.keys = 5 * testbed.size().keyCountFor(Testbed.VALUE_BYTES);
        this.period = testbed.size().runDuration().multipliedBy(5);
    }

    /**
     * Kills a node at half of the peak load, restarts it later (after five minutes in a full run),
     * and times the delivery of its hints.
     */
    ExperimentResult measureOutage() throws IOException, InterruptedException {
        try (ProcessCluster cluster = testbed.startNodes();
                AdminProbe survivorProbe =
                        new AdminProbe(cluster.firstNodes(KILLED_NODE).endpoints())) {
            Testbed.Case load = preload(cluster);
            testbed.warmUp(load);
            VariantSummary peak = testbed.measureSustained(load, period);
            double rate = peak.perSecond() / 2;
            VariantSummary healthy =
                    testbed.measureSustained(load.atRate("half of the peak", rate), period);

            cluster.kill(KILLED_NODE);
            Duration downtime = period.multipliedBy(15);
            VariantSummary duringOutage =
                    testbed.measureSustained(
                            load.withServers(cluster.firstNodes(KILLED_NODE))
                                    .atRate("one node down", rate),
                            downtime);
            long hints = survivorProbe.pendingHintCount();

            long start = System.nanoTime();
            cluster.restartWithoutWaiting(KILLED_NODE);
            Testbed.Case catchUpLoad =
                    load.withServers(cluster.firstNodes(KILLED_NODE)).atRate("catching up", rate);
            VariantSummary catchingUp = catchUpLoad.newSummary();
            await(() -> {
                testbed.measureSustained(catchUpLoad, period).results().forEach(catchingUp::add);
                return survivorProbe.pendingHintCount() == 0;
            });
            String result =
                    format(
                            "after %d s of downtime, %,d hints were delivered within %.0f s",
                            downtime.toSeconds(), hints, secondsSince(start));
            return new ExperimentResult(
                    "absence",
                    title("Node outage"),
                    List.of(result),
                    List.of(peak, healthy, duringOutage, catchingUp));
        }
    }

    /**
     * Times a node's restart after a crash that follows peak load. Then deletes its data, and times
     * the refill from other replicas without client load.
     */
    ExperimentResult measureCrashAndRefill() throws IOException, InterruptedException {
        try (ProcessCluster cluster = testbed.startNodes();
                AdminProbe probe = new AdminProbe(cluster.allNodes().endpoints())) {
            VariantSummary peak = testbed.measureSustained(preload(cluster), period);
            long loadedMib = mibPerNode(cluster);
            List<String> results = new ArrayList<>();

            cluster.kill(KILLED_NODE);
            long start = System.nanoTime();
            cluster.restart(KILLED_NODE);
            double readySeconds = secondsSince(start);
            await(() -> probe.rebuildingTreeCount(KILLED_NODE) == 0);
            results.add(
                    format(
                            "crash: ready after %.1f s, Merkle trees usable after %.1f s",
                            readySeconds, secondsSince(start)));

            Runs<Double> refillTimes = new Runs<>();
            Runs<Double> copyTimes = new Runs<>();
            for (int run = 1; run <= testbed.size().runs(); run++) {
                testbed.progress().announceRun("refill and file copy", run, testbed.size().runs());
                refillTimes.add(refillSeconds(cluster, probe));
                copyTimes.add(copySeconds(cluster));
            }
            results.add(summary("start and refill", refillTimes));
            results.add(summary("file copy", copyTimes));

            results.add(
                    format(
                            "disk space of a node: %,d MiB after the load, %s",
                            loadedMib, compact(cluster)));
            return new ExperimentResult(
                    "recovery", title("Crash and lost disk"), results, List.of(peak));
        }
    }

    private Testbed.Case preload(ProcessCluster cluster) throws IOException, InterruptedException {
        cluster.setBucketProperties(BUCKET, "{\"conflict\":\"last-write-wins\"}");
        return testbed.newCase(
                        cluster.firstNodes(KILLED_NODE),
                        BUCKET,
                        keys,
                        Testbed.VALUE_BYTES,
                        testbed.uniformClosedLoop("the peak", Mix.A, 2, 2))
                .preload();
    }

    private static double refillSeconds(ProcessCluster cluster, AdminProbe probe)
            throws IOException, InterruptedException {
        cluster.kill(KILLED_NODE);
        TempDirectory.delete(cluster.directory(KILLED_NODE));
        // The refill begins before the node reports that it is ready.
        long start = System.nanoTime();
        cluster.restart(KILLED_NODE);
        await(() -> !probe.isRefilling(KILLED_NODE));
        return secondsSince(start);
    }

    private static double copySeconds(ProcessCluster cluster)
            throws IOException, InterruptedException {
        Path copy = cluster.directory().resolve("copy");
        long start = System.nanoTime();
        LoopbackCopy.copy(cluster.directory(0), copy);
        double seconds = secondsSince(start);
        Files.delete(copy);
        return seconds;
    }

    /**
     * Compacts the cluster and describes the outcome. A failure is reported, not thrown, because an
     * older build under test lacks the command.
     */
    private String compact(ProcessCluster cluster) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(testbed.launcher());
        command.addAll(
                List.of("compact", "--url=http://" + cluster.allNodes().endpoints().getFirst()));
        Process process =
                new ProcessBuilder(command)
                        .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                        .redirectError(ProcessBuilder.Redirect.INHERIT)
                        .start();
        int status = ProcessCluster.awaitExit(process, TIMEOUT);
        return status == 0
                ? format("%,d MiB after compaction", mibPerNode(cluster))
                : "and 'compact' failed with status " + status;
    }

    private static long mibPerNode(ProcessCluster cluster) throws IOException {
        return (cluster.bytesOnDisk() / Testbed.NODES) >> 20;
    }

    interface Condition {
        boolean holds() throws IOException, InterruptedException;
    }

    static void await(Condition recovered) throws IOException, InterruptedException {
        long start = System.nanoTime();
        do {
            if (secondsSince(start) > TIMEOUT.toSeconds()) {
                throw new IOException(
                        "the node did not recover within " + TIMEOUT.toMinutes() + " minutes");
            }
            Thread.sleep(POLL_INTERVAL);
        } while (!recovered.holds());
    }

    private static double secondsSince(long nanos) {
        return (System.nanoTime() - nanos) / 1e9;
    }

    private static String summary(String name, Runs<Double> seconds) {
        return format(
                "%s: %.1f s (spread %s)",
                name,
                seconds.median(Double::doubleValue),
                percent(seconds.spread(Double::doubleValue)));
    }

    private String title(String scenario) {
        return format("%s: %,d keys of 1 KiB, 50%% reads, uniform", scenario, keys);
    }
}
