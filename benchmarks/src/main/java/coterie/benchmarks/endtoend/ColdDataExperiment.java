package coterie.benchmarks.endtoend;

import static coterie.benchmarks.harness.Formats.format;

import coterie.benchmarks.harness.ResultTable;
import coterie.benchmarks.harness.TempDirectory;
import coterie.benchmarks.load.AdminProbe;
import coterie.benchmarks.load.Endpoint;
import coterie.benchmarks.load.ProcessCluster;
import coterie.benchmarks.load.SystemUnderTest;
import coterie.benchmarks.load.VariantSummary;
import coterie.benchmarks.load.workload.Mix;
import coterie.benchmarks.load.workload.Variant;
import coterie.benchmarks.peers.Cassandra;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.FutureTask;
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
            List.of("-Xms256m", "-Xmx256m", "-XX:+AlwaysPreTouch");

    /** This makes the disk too slow for the clients' writes. */
    private static final int SLOWDOWN = 10;

    /** A slower refill's rate is taken from this much of it. */
    private static final int MAX_REFILL_SECONDS = 90;

    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
    private static final Duration JOIN_TIMEOUT = Duration.ofMinutes(30);

    private interface Condition {
        boolean holds() throws IOException, InterruptedException;
    }

    private record Setup(String name, List<String> launcher, Duration readDelay) {}

    private interface Measurement {
        void run(Run run) throws IOException, InterruptedException;
    }

    private final Testbed testbed;
    private final List<Setup> setups = new ArrayList<>();
    private final Cassandra cassandra;
    private final int keys;
    private final List<String> notes = new ArrayList<>();
    private final List<VariantSummary> rows = new ArrayList<>();

    /** For each kind of work, the result of each setup. */
    private final Map<String, Map<String, String>> cells = new LinkedHashMap<>();

    private final ResultTable<Map.Entry<String, Map<String, String>>> table =
            new ResultTable<Map.Entry<String, Map<String, String>>>().column("", Map.Entry::getKey);
    private long cacheBytes;

    /**
     * @param baseline the command that runs another build, or an empty list
     */
    ColdDataExperiment(Testbed testbed, List<String> baseline, Cassandra cassandra) {
        this.cassandra = cassandra;
        this.testbed = testbed;
        this.keys = 2 * testbed.size().keys();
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
        for (Setup setup : setups) {
            measure(setup, Run::measureCoterie);
        }
        String installCommand = cassandra.installCommandIfMissing();
        if (installCommand == null) {
            measure(
                    new Setup("Cassandra, reads of 1 ms", List.of(), READ_DELAY),
                    Run::measureCassandra);
        } else {
            notes.add("Cassandra: not installed (`" + installCommand + "`)");
        }
        StringWriter text = new StringWriter();
        table.printMarkdown(cells.entrySet(), new PrintWriter(text, true));
        return new ExperimentResult("cold", title, notes, rows, Optional.of(text.toString()));
    }

    private void measure(Setup setup, Measurement measurement)
            throws IOException, InterruptedException {
        table.column(setup.name(), row -> row.getValue().getOrDefault(setup.name(), "-"));
        List<String> launcher =
                concat(
                        List.of("env", "COTERIE_JAVA_OPTS=" + String.join(" ", SMALL_HEAP)),
                        setup.launcher());
        try (MemoryLimit limit = MemoryLimit.create();
                ProcessCluster cluster =
                        new ProcessCluster(concat(limit.commandPrefix(), launcher));
                SlowDisk disk = SlowDisk.mount(cluster.directory(), cluster.directory(0))) {
            try {
                measurement.run(new Run(setup, cluster, disk, limit));
            } finally {
                // The disk can be unmounted only afterwards.
                cluster.processes().forEach(node -> node.destroyForcibly().onExit().join());
            }
        }
    }

    /** A file that a compaction deletes meanwhile counts as empty. */
    private static long sizeOf(File file) {
        File[] children = file.listFiles();
        return children == null
                ? file.length()
                : Stream.of(children).mapToLong(ColdDataExperiment::sizeOf).sum();
    }

    private static List<String> concat(List<String> first, List<String> second) {
        return Stream.concat(first.stream(), second.stream()).toList();
    }

    /** The measurements of one setup. */
    private final class Run {
        private final Setup setup;
        private final ProcessCluster cluster;
        private final SlowDisk disk;
        private final MemoryLimit limit;
        private long startNanos;
        private double startReadSeconds;

        Run(Setup setup, ProcessCluster cluster, SlowDisk disk, MemoryLimit limit) {
            this.setup = setup;
            this.cluster = cluster;
            this.disk = disk;
            this.limit = limit;
        }

        void measureCoterie() throws IOException, InterruptedException {
            cluster.startServe(1, List.of("--storage.shards=1"));
            cluster.setBucketProperties(BUCKET, "{\"conflict\":\"last-write-wins\"}");
            SystemUnderTest node = cluster.allNodes();
            Path file = cluster.directory(0).resolve("shard-0/data.mdb");
            measureReads(node, file);
            measureBackupAndScrub(node);
            measureWrites(node);
            duringBackup(_ -> measureGrowth(node, file));
            measureJoinAndRefill();
        }

        void measureCassandra() throws IOException, InterruptedException {
            SystemUnderTest node =
                    cassandra.startOne(
                            cluster, limit.commandPrefix(), SMALL_HEAP, cluster.directory(0));
            measureReads(node, cluster.directory(0).resolve("data"));
            measureWrites(node);
        }

        /** Loads the keys first. Every store gets the page cache that the first one got. */
        private void measureReads(SystemUnderTest node, Path files)
                throws IOException, InterruptedException {
            Testbed.Case reads = load(node, "Reads", Mix.C, keys).preload();
            testbed.warmUp(reads.with(testbed.uniformClosedLoop("warm-up", Mix.A, 1, 1)));
            long storeBytes = sizeOf(files.toFile());
            if (cacheBytes == 0) {
                cacheBytes = Math.max(MIN_CACHE_BYTES, storeBytes / STORE_TO_CACHE_RATIO);
            }
            limit.limitPageCache(cacheBytes);
            notes.add(
                    format(
                            "%s: %,d MiB of data, %,d MiB of page cache",
                            setup.name(), storeBytes >> 20, limit.pageCacheBytes() >> 20));
            disk.setReadDelay(setup.readDelay());
            measureRequests(reads, 3);
        }

        private void measureWrites(SystemUnderTest node) throws IOException, InterruptedException {
            measureRequests(load(node, "Overwrites", Mix.W, keys), 10);
            measureRequests(load(node, "New keys", Mix.W, NEW_KEY_FACTOR * keys), 10);
            if (setup.readDelay().isPositive()) {
                disk.setReadDelay(setup.readDelay().multipliedBy(SLOWDOWN));
                // Another number of keys makes the same seed draw others.
                measureRequests(
                        load(
                                node,
                                "New keys, reads 10 times slower",
                                Mix.W,
                                (NEW_KEY_FACTOR + 1) * keys + 1),
                        20);
                disk.setReadDelay(setup.readDelay());
            }
        }

        private Testbed.Case load(SystemUnderTest node, String name, Mix mix, int keyCount) {
            Variant variant = testbed.uniformClosedLoop(name, mix, 1, 1);
            return testbed.newCase(node, BUCKET, keyCount, Testbed.VALUE_BYTES, variant);
        }

        private void measureRequests(Testbed.Case load, int periods)
                throws IOException, InterruptedException {
            begin();
            VariantSummary measured =
                    testbed.measureSustained(
                            load, testbed.size().runDuration().multipliedBy(periods));
            String failures =
                    measured.failureCount() == 0
                            ? ""
                            : format(", %,d failed", measured.failureCount());
            double slowestSeconds =
                    measured.median(run -> run.stats().latencies().getMaxValue() / 1e9);
            record(
                    load.name(),
                    format(
                            "%,.0f/s, slowest %.2f s%s",
                            measured.perSecond(), slowestSeconds, failures));
            VariantSummary row = new VariantSummary(load.name() + ", " + setup.name(), 0);
            measured.results().forEach(row::add);
            rows.add(row);
        }

        private void measureBackupAndScrub(SystemUnderTest node)
                throws IOException, InterruptedException {
            String file = cluster.directory().resolve("backup").toString();
            begin();
            ExternalCommand.run(command("backup", file));
            recordTime("Backup");

            duringBackup(_ -> measureRequests(load(node, "Reads during a backup", Mix.C, keys), 2));

            begin();
            ExternalCommand.run(command("scrub"));
            recordTime("Scrub");
        }

        /** The first half of the writes uses up the file's free pages. */
        private void measureGrowth(SystemUnderTest node, Path file)
                throws IOException, InterruptedException {
            Testbed.Case writes = load(node, "Overwrites during a backup", Mix.W, keys);
            Duration half = testbed.size().runDuration().multipliedBy(4);
            var _ = testbed.measureSustained(writes, half);
            long bytesBefore = Files.size(file);
            begin();
            long count = testbed.measureSustained(writes, half).sum(run -> run.stats().succeeded());
            record(
                    "Growth for each overwrite during a backup",
                    count == 0
                            ? "no write succeeded"
                            : format("%.1f kB", (Files.size(file) - bytesBefore) / 1e3 / count));
        }

        private void duringBackup(Measurement measurement)
                throws IOException, InterruptedException {
            Process backup =
                    new ProcessBuilder(command("backup", "-"))
                            .redirectError(Redirect.INHERIT)
                            .start();
            try (InputStream copy = backup.getInputStream()) {
                if (copy.read() < 0) {
                    notes.add(setup.name() + ": a backup failed before its first byte");
                    return;
                }
                Thread.ofPlatform()
                        .daemon()
                        .start(
                                new FutureTask<>(
                                        () -> copy.transferTo(OutputStream.nullOutputStream())));
                measurement.run(this);
                if (!backup.isAlive()) {
                    notes.add(setup.name() + ": a backup ended before its measurement did");
                }
            } finally {
                backup.destroyForcibly().waitFor();
            }
        }

        private List<String> command(String... arguments) {
            String url = "--url=http://" + cluster.allNodes().endpoints().getFirst();
            return concat(setup.launcher(), concat(List.of(arguments), List.of(url)));
        }

        /**
         * The node is the source of both, and the other has enough memory. They are rates, because
         * each setup has stored another number of new keys.
         */
        private void measureJoinAndRefill() throws IOException, InterruptedException {
            begin();
            Endpoint other = cluster.joinWith(setup.launcher());
            try (AdminProbe probe =
                    new AdminProbe(List.of(cluster.allNodes().endpoints().getFirst(), other))) {
                await(() -> probe.hasJoined("n2"));
                long storedKeys = probe.keyCount(0);
                record("Join", format("%,.0f keys/s", storedKeys / seconds()));

                cluster.kill(1);
                TempDirectory.delete(cluster.directory(1));
                begin();
                cluster.restart(1);
                await(() -> probe.keyCount(1) >= storedKeys || seconds() > MAX_REFILL_SECONDS);
                record("Refill", format("%,.0f keys/s", probe.keyCount(1) / seconds()));
            }
        }

        private void await(Condition isDone) throws IOException, InterruptedException {
            do {
                if (seconds() > JOIN_TIMEOUT.toSeconds()) {
                    throw new IOException(
                            "the node did not join within "
                                    + JOIN_TIMEOUT.toMinutes()
                                    + " minutes");
                }
                Thread.sleep(POLL_INTERVAL);
            } while (!isDone.holds());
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
            cells.computeIfAbsent(work, _ -> new LinkedHashMap<>()).put(setup.name(), cell);
        }
    }
}
