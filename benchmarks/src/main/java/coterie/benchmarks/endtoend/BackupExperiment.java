package coterie.benchmarks.endtoend;

import static coterie.benchmarks.harness.Formats.format;

import coterie.benchmarks.harness.Runs;
import coterie.benchmarks.harness.TempDirectory;
import coterie.benchmarks.load.ClientOperation;
import coterie.benchmarks.load.Mix;
import coterie.benchmarks.load.ProcessCluster;
import coterie.benchmarks.load.RunResult;
import coterie.benchmarks.load.VariantSummary;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Measures how long {@code backup-all} delays writes at saturation, and the time and memory of a
 * backup and its restore at two sizes.
 */
final class BackupExperiment {
    private static final String BUCKET = "original";
    private static final int SMALL_VALUE_BYTES = 100;
    private static final Pattern PAUSE = Pattern.compile("paused writes for (\\d+) ms");

    private final Testbed testbed;

    BackupExperiment(Testbed testbed) {
        this.testbed = testbed;
    }

    ExperimentResult measurePause() throws IOException, InterruptedException {
        try (ProcessCluster cluster = testbed.startNodes();
                ExecutorService commandThread = Executors.newSingleThreadExecutor()) {
            int keys = testbed.size().keyCountFor(Testbed.VALUE_BYTES);
            Testbed.Case writes = preload(cluster, keys / 5, Testbed.VALUE_BYTES);
            testbed.warmUp(writes);
            // Long enough for the command to start on the saturated machine.
            Duration period = testbed.size().runDuration().multipliedBy(2);
            VariantSummary without = new VariantSummary("no backup", 0);
            VariantSummary during = new VariantSummary("as a backup begins", 0);
            Runs<String> outputs = new Runs<>();
            for (int run = 0; run < testbed.size().runs(); run++) {
                testbed.measureSustained(writes, period).results().forEach(without::add);
                try (TempDirectory backup = TempDirectory.create()) {
                    Future<MeasuredCommand> command =
                            commandThread.submit(() -> run(cluster, "backup-all", backup));
                    testbed.measureSustained(writes, period).results().forEach(during::add);
                    outputs.add(command.get().output());
                }
            }
            return new ExperimentResult(
                    "pause",
                    "Saturating writes during backup-all: W=2, 1 KiB",
                    List.of(
                            format(
                                    "the pause took %.0f ms in the median backup, and at most %.0f"
                                            + " ms; %d attempts were repeated",
                                    outputs.median(BackupExperiment::pauseMillis),
                                    outputs.max(BackupExperiment::pauseMillis),
                                    outputs.sum(BackupExperiment::repeatedAttempts)),
                            describeSlowestWrite(during),
                            describeSlowestWrite(without)),
                    List.of(without, during));
        } catch (ExecutionException e) {
            throw new IOException(e.getCause());
        }
    }

    private static double pauseMillis(String output) {
        Matcher pause = PAUSE.matcher(output);
        return pause.find() ? Double.parseDouble(pause.group(1)) : Double.NaN;
    }

    private static long repeatedAttempts(String output) {
        return output.lines().filter(line -> line.contains("starting again")).count();
    }

    private static String describeSlowestWrite(VariantSummary row) {
        return format(
                "%s: the slowest write took %.0f ms in the median run, and at most %.0f ms",
                row.name(),
                row.median(BackupExperiment::slowestWriteMillis),
                row.max(BackupExperiment::slowestWriteMillis));
    }

    private static double slowestWriteMillis(RunResult run) {
        return run.percentileMillis(ClientOperation.Kind.WRITE, 100);
    }

    ExperimentResult measureSizes() throws IOException, InterruptedException {
        List<String> notes = new ArrayList<>();
        for (int keys : List.of(testbed.size().maxKeys(), 10 * testbed.size().maxKeys())) {
            try (ProcessCluster cluster = testbed.startNodes();
                    TempDirectory backup = TempDirectory.create();
                    TempDirectory work = TempDirectory.create()) {
                var _ = preload(cluster, keys, SMALL_VALUE_BYTES);
                MeasuredCommand backUp = run(cluster, "backup-all", backup);
                MeasuredCommand restore =
                        run(
                                cluster,
                                "restore-all",
                                backup,
                                "--bucket=" + BUCKET,
                                "--as=restored",
                                "--work=" + work.path());
                notes.add(
                        format(
                                "%,d keys: backup-all %.1f s and %d MiB, restore-all %.1f s and %d MiB",
                                keys,
                                backUp.seconds(),
                                backUp.peakMiB(),
                                restore.seconds(),
                                restore.peakMiB()));
            }
        }
        return new ExperimentResult(
                "backup", "Time and peak resident memory: values of 100 bytes", notes, List.of());
    }

    private Testbed.Case preload(ProcessCluster cluster, int keys, int valueBytes)
            throws IOException, InterruptedException {
        cluster.setBucketProperties(BUCKET, "{\"conflict\":\"last-write-wins\"}");
        return testbed.newCase(
                        cluster.allNodes(),
                        BUCKET,
                        keys,
                        valueBytes,
                        testbed.uniformClosedLoop("writes", Mix.W, 2, 2),
                        false)
                .preload();
    }

    private MeasuredCommand run(
            ProcessCluster cluster, String command, TempDirectory backup, String... options)
            throws IOException, InterruptedException {
        testbed.progress().println(command);
        String url = "--url=http://" + cluster.allNodes().endpoints().getFirst();
        return MeasuredCommand.run(
                Stream.of(
                                testbed.launcher(),
                                List.of(command, backup.path().toString(), url),
                                List.of(options))
                        .flatMap(List::stream)
                        .toList());
    }
}
