package coterie.benchmarks.endtoend;

import static coterie.benchmarks.harness.Formats.format;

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

/** Measures how long a {@code serve} process needs after an absence, a crash or a lost disk. */
final class RecoveryExperiment {

    /** The node that is killed. Clients use the nodes before it. */
    private static final int VICTIM = Testbed.NODES - 1;

    private static final String BUCKET = "recovery";
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
    private static final Duration TIMEOUT = Duration.ofMinutes(30);

    private final Testbed ground;
    private final int keys;
    private final Duration period;

    RecoveryExperiment(Testbed ground) {
        this.ground = ground;
        // Hints for one key merge, so few keys would make a long absence look short.
        this.keys = 5 * ground.scale().keys(Testbed.VALUE_BYTES);
        this.period = ground.scale().measured().multipliedBy(5);
    }

    /** At half of the peak load, a node is down for five minutes and then receives its hints. */
    ExperimentResult absence() throws IOException, InterruptedException {
        try (ProcessCluster cluster = ground.startNodes();
                AdminProbe survivors = new AdminProbe(cluster.firstOf(VICTIM).endpoints())) {
            Testbed.Case load = loaded(cluster);
            ground.heat(load);
            VariantSummary peak = ground.sustained(load, period);
            double rate = peak.perSecond() / 2;
            VariantSummary quiet = ground.sustained(load.atRate("half of the peak", rate), period);

            cluster.kill(VICTIM);
            Duration away = period.multipliedBy(15);
            VariantSummary down =
                    ground.sustained(
                            load.at(cluster.firstOf(VICTIM)).atRate("one node down", rate), away);
            long hints = survivors.hints();

            long start = System.nanoTime();
            cluster.relaunch(VICTIM);
            Testbed.Case after = load.at(cluster.firstOf(VICTIM)).atRate("catching up", rate);
            VariantSummary catchingUp = after.row();
            await(() -> {
                ground.sustained(after, period).results().forEach(catchingUp::add);
                return survivors.hints() == 0;
            });
            String result =
                    format(
                            "after %d s of absence, %,d hints were delivered within %.0f s",
                            away.toSeconds(), hints, secondsSince(start));
            return new ExperimentResult(
                    "absence",
                    title("A node is absent"),
                    List.of(result),
                    List.of(peak, quiet, down, catchingUp));
        }
    }

    /** A node is killed after saturating load, and later loses its disk while no clients run. */
    ExperimentResult crashAndRefill() throws IOException, InterruptedException {
        try (ProcessCluster cluster = ground.startNodes();
                AdminProbe probe = new AdminProbe(cluster.subject().endpoints())) {
            VariantSummary peak = ground.sustained(loaded(cluster), period);
            long loadedMib = mibPerNode(cluster);
            List<String> results = new ArrayList<>();

            cluster.kill(VICTIM);
            long start = System.nanoTime();
            cluster.restart(VICTIM);
            double ready = secondsSince(start);
            await(() -> probe.rebuildingTrees(VICTIM) == 0);
            results.add(
                    format(
                            "crash: ready after %.1f s, Merkle trees usable after %.1f s",
                            ready, secondsSince(start)));

            Runs<Double> refills = new Runs<>();
            Runs<Double> copies = new Runs<>();
            for (int run = 1; run <= ground.scale().runs(); run++) {
                ground.progress().begins("refill and file copy", run, ground.scale().runs());
                refills.add(refillSeconds(cluster, probe));
                copies.add(copySeconds(cluster));
            }
            results.add(summary("start and refill", refills));
            results.add(summary("file copy", copies));

            results.add(
                    format(
                            "disk space of a node: %,d MiB after the load, %s",
                            loadedMib, compact(cluster)));
            return new ExperimentResult(
                    "recovery", title("Crash and lost disk"), results, List.of(peak));
        }
    }

    private Testbed.Case loaded(ProcessCluster cluster) throws IOException, InterruptedException {
        cluster.setBucket(BUCKET, "{\"conflict\":\"last-write-wins\"}");
        return ground.load(
                        cluster.firstOf(VICTIM),
                        BUCKET,
                        keys,
                        Testbed.VALUE_BYTES,
                        ground.uniform("the peak", Mix.A, 2, 2))
                .loaded();
    }

    private static double refillSeconds(ProcessCluster cluster, AdminProbe probe)
            throws IOException, InterruptedException {
        cluster.kill(VICTIM);
        TempDirectory.delete(cluster.directory(VICTIM));
        // The refill begins before the node reports that it is ready.
        long start = System.nanoTime();
        cluster.restart(VICTIM);
        await(() -> !probe.isRefilling(VICTIM));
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

    /** A failure is a result, because an older build under test lacks the command. */
    private String compact(ProcessCluster cluster) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(ground.launcher());
        command.addAll(
                List.of("compact", "--url=http://" + cluster.subject().endpoints().getFirst()));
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

    private interface Condition {
        boolean holds() throws IOException, InterruptedException;
    }

    private static void await(Condition recovered) throws IOException, InterruptedException {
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
                "%s: %.1f s (spread %.0f %%)",
                name,
                seconds.median(Double::doubleValue),
                100 * seconds.spread(Double::doubleValue));
    }

    private String title(String subject) {
        return format("%s: %,d keys of 1 KiB, 50%% reads, uniform", subject, keys);
    }
}
