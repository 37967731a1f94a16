package coterie.benchmarks.endtoend;

import static coterie.benchmarks.harness.Formats.format;

import coterie.benchmarks.harness.ResultTable;
import coterie.benchmarks.harness.TempDirectory;
import coterie.benchmarks.load.AdminProbe;
import coterie.benchmarks.load.Endpoint;
import coterie.benchmarks.load.Mix;
import coterie.benchmarks.load.ProcessCluster;
import coterie.benchmarks.load.Variant;
import coterie.benchmarks.load.VariantSummary;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Measures requests and background work on one node whose data is four times its page cache, with
 * instant reads and with reads of 1 ms.
 */
final class ColdDataExperiment {
    private static final String BUCKET = "cold";
    private static final Duration READ_DELAY = Duration.ofMillis(1);
    private static final int STORE_TO_CACHE_RATIO = 4;

    /** A node would be killed if its process outgrew the memory limit. */
    private static final long MIN_CACHE_BYTES = 64L << 20;

    /** Writes draw new keys from this many times as many as are stored. */
    private static final int NEW_KEY_FACTOR = 20;

    /** A small heap makes flushes frequent. It is committed at once, as the limit requires. */
    private static final List<String> SMALL_HEAP =
            List.of("env", "COTERIE_JAVA_OPTS=-Xms256m -Xmx256m -XX:+AlwaysPreTouch");

    private record Setup(String name, List<String> launcher, Duration readDelay) {}

    private final Testbed testbed;
    private final List<Setup> setups = new ArrayList<>();
    private final int keys;
    private final List<String> notes = new ArrayList<>();
    private final List<VariantSummary> rows = new ArrayList<>();

    /** For each kind of work, the result of each setup. */
    private final Map<String, List<String>> cells = new LinkedHashMap<>();

    /**
     * @param baseline the command that runs another build, or an empty list
     */
    ColdDataExperiment(Testbed testbed, List<String> baseline) {
        this.testbed = testbed;
        this.keys = 2 * testbed.size().maxKeys();
        setups.add(new Setup("instant reads", testbed.launcher(), Duration.ZERO));
        setups.add(new Setup("reads of 1 ms", testbed.launcher(), READ_DELAY));
        if (!baseline.isEmpty()) {
            setups.add(new Setup("baseline, reads of 1 ms", baseline, READ_DELAY));
        }
    }

    ExperimentResult measure() throws IOException, InterruptedException {
        String title =
                format("%,d keys of 1 KiB beyond memory; in brackets, the reads in flight", keys);
        try (MemoryLimit _ = MemoryLimit.create();
                TempDirectory work = TempDirectory.create();
                SlowDisk _ = SlowDisk.mount(work.path(), work.path().resolve("disk"))) {
            testbed.progress().println("measuring data beyond memory");
        } catch (IOException e) {
            return new ExperimentResult(
                    "cold", title, List.of("not measured: " + e.getMessage()), List.of());
        }
        ResultTable<Map.Entry<String, List<String>>> table =
                new ResultTable<Map.Entry<String, List<String>>>().column("", Map.Entry::getKey);
        for (Setup setup : setups) {
            measure(setup);
            table.column(setup.name(), row -> row.getValue().get(setups.indexOf(setup)));
        }
        StringWriter text = new StringWriter();
        table.printMarkdown(cells.entrySet(), new PrintWriter(text, true));
        return new ExperimentResult(
                "cold", title, notes, rows, Optional.empty(), Optional.of(text.toString()));
    }

    private void measure(Setup setup) throws IOException, InterruptedException {
        try (MemoryLimit limit = MemoryLimit.create();
                ProcessCluster cluster =
                        new ProcessCluster(
                                concat(
                                        limit.commandPrefix(),
                                        concat(SMALL_HEAP, setup.launcher())));
                SlowDisk disk = SlowDisk.mount(cluster.directory(), cluster.directory(0))) {
            try {
                cluster.startServe(1, List.of("--storage.shards=1"));
                cluster.setBucketProperties(BUCKET, "{\"conflict\":\"last-write-wins\"}");
                Run run = new Run(setup, cluster, disk);
                Testbed.Case reads = run.load("Reads", Mix.C, keys).preload();
                testbed.warmUp(reads.with(testbed.uniformClosedLoop("warm-up", Mix.A, 1, 1)));
                long storeBytes = Files.size(cluster.directory(0).resolve("shard-0/data.mdb"));
                limit.set(
                        limit.unreclaimableBytes()
                                + Math.max(MIN_CACHE_BYTES, storeBytes / STORE_TO_CACHE_RATIO));
                notes.add(
                        format(
                                "%s: %,d MiB of data, %,d MiB of page cache",
                                setup.name(), storeBytes >> 20, limit.pageCacheBytes() >> 20));
                disk.setReadDelay(setup.readDelay());

                run.measureRequests(reads, 3);
                run.measureBackupAndScrub();
                run.measureRequests(run.load("Overwrites", Mix.W, keys), 10);
                run.measureRequests(run.load("New keys", Mix.W, NEW_KEY_FACTOR * keys), 10);
                run.measureJoinAndRefill();
            } finally {
                // The disk can be unmounted only afterwards.
                cluster.processes().forEach(node -> node.destroyForcibly().onExit().join());
            }
        }
    }

    private static List<String> concat(List<String> first, List<String> second) {
        return Stream.concat(first.stream(), second.stream()).toList();
    }

    /** The measurements of one setup. */
    private final class Run {
        private final Setup setup;
        private final ProcessCluster cluster;
        private final SlowDisk disk;
        private long startNanos;
        private double startReadSeconds;

        Run(Setup setup, ProcessCluster cluster, SlowDisk disk) {
            this.setup = setup;
            this.cluster = cluster;
            this.disk = disk;
        }

        Testbed.Case load(String name, Mix mix, int keyCount) {
            Variant variant = testbed.uniformClosedLoop(name, mix, 1, 1);
            return testbed.newCase(
                    cluster.allNodes(), BUCKET, keyCount, Testbed.VALUE_BYTES, variant);
        }

        void measureRequests(Testbed.Case load, int periods)
                throws IOException, InterruptedException {
            begin();
            VariantSummary measured =
                    testbed.measureSustained(
                            load, testbed.size().runDuration().multipliedBy(periods));
            String failures =
                    measured.failureCount() == 0
                            ? ""
                            : format(", %,d failed", measured.failureCount());
            record(load.name(), format("%,.0f/s%s", measured.perSecond(), failures));
            VariantSummary row = new VariantSummary(load.name() + ", " + setup.name(), 0);
            measured.results().forEach(row::add);
            rows.add(row);
        }

        void measureBackupAndScrub() throws IOException, InterruptedException {
            String url = "--url=http://" + cluster.allNodes().endpoints().getFirst();
            String file = cluster.directory().resolve("backup").toString();
            begin();
            var _ = MeasuredCommand.run(concat(setup.launcher(), List.of("backup", file, url)));
            recordTime("Backup");
            begin();
            var _ = MeasuredCommand.run(concat(setup.launcher(), List.of("scrub", url)));
            recordTime("Scrub");
        }

        /**
         * The node is the source of both, and the other has enough memory. They are rates, because
         * each setup has stored another number of new keys.
         */
        void measureJoinAndRefill() throws IOException, InterruptedException {
            begin();
            Endpoint other = cluster.joinWith(setup.launcher());
            try (AdminProbe probe =
                    new AdminProbe(List.of(cluster.allNodes().endpoints().getFirst(), other))) {
                RecoveryExperiment.await(() -> probe.hasJoined("n2"));
                long storedKeys = probe.keyCount(0);
                record("Join", format("%,.0f keys/s", storedKeys / seconds()));

                cluster.kill(1);
                TempDirectory.delete(cluster.directory(1));
                begin();
                cluster.restart(1);
                RecoveryExperiment.await(() -> probe.keyCount(1) >= storedKeys);
                record("Refill", format("%,.0f keys/s", storedKeys / seconds()));
            }
        }

        private void begin() {
            startNanos = System.nanoTime();
            startReadSeconds = disk.readSeconds();
        }

        private double seconds() {
            return (System.nanoTime() - startNanos) / 1e9;
        }

        private void recordTime(String work) {
            record(work, format("%.1f s", seconds()));
        }

        private void record(String work, String result) {
            String cell =
                    format(
                            "%s (%.1f)",
                            result, (disk.readSeconds() - startReadSeconds) / seconds());
            testbed.progress().println(setup.name() + ": " + work + ": " + cell);
            cells.computeIfAbsent(work, _ -> new ArrayList<>()).add(cell);
        }
    }
}
