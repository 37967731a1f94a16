package coterie.benchmarks.endtoend;

import static coterie.benchmarks.harness.Formats.format;

import coterie.benchmarks.load.KeyDistribution;
import coterie.benchmarks.load.Mix;
import coterie.benchmarks.load.ProcessCluster;
import coterie.benchmarks.load.Variant;
import coterie.benchmarks.load.VariantSummary;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Measures the cost of a request by the number of keys, also with a store that is larger than the
 * page cache. Keys are drawn uniformly, so that every page of the store is accessed.
 */
final class KeyCountExperiment {
    private static final int VALUE_BYTES = 100;
    private static final int LOADING_CLIENTS = 256;

    /** Under the memory limit, the store is this many times as large as the page cache. */
    private static final int STORE_TO_CACHE_RATIO = 4;

    /** How much each node's off-heap memory may grow under the memory limit. */
    private static final long HEADROOM_BYTES = 64L << 20;

    private static final double NANOS_PER_SECOND = 1e9;

    /**
     * Commits the entire heap at start-up, so that a node's memory use is stable before the limit
     * is set. A node that grew beyond the limit would be killed.
     */
    private static final List<String> PRETOUCHED_HEAP =
            List.of("env", "COTERIE_JAVA_OPTS=-Xms1g -Xmx1g -XX:+AlwaysPreTouch");

    private final Testbed testbed;
    private final int nodes;
    private final boolean isStrong;
    private final List<String> notes = new ArrayList<>();

    KeyCountExperiment(Testbed testbed, int nodes, boolean isStrong) {
        this.testbed = testbed;
        this.nodes = nodes;
        this.isStrong = isStrong;
    }

    ExperimentResult measure() throws IOException, InterruptedException {
        List<Integer> counts = testbed.size().keyCounts();
        try (MemoryLimit limit = tryCreateLimit();
                ProcessCluster smallCluster = start(null);
                ProcessCluster largeCluster = start(limit)) {
            List<Testbed.Case> cases = new ArrayList<>(loadKeys(smallCluster, counts.getFirst()));
            List<Testbed.Case> largeCases = loadKeys(largeCluster, counts.getLast());
            cases.addAll(largeCases);
            readIntoPageCache(largeCluster, limit);
            testbed.warmUp(cases.getFirst());
            testbed.warmUp(largeCases.getFirst());
            testbed.warmUp(cases);
            readIntoPageCache(largeCluster, limit);
            List<VariantSummary> rows = new ArrayList<>(testbed.measureInterleaved(cases));
            if (limit != null) {
                rows.addAll(measureWithSmallCache(limit, largeCluster, largeCases));
            }
            return new ExperimentResult(
                    "keys",
                    format(
                            "%,d and %,d keys of %d B, uniform",
                            counts.getFirst(), counts.getLast(), VALUE_BYTES),
                    notes,
                    rows);
        }
    }

    /**
     * The kernel may have evicted pages during a long load, even if all of them fit in memory. The
     * reading process joins the nodes' control group, so that its pages count towards their limit.
     */
    private static void readIntoPageCache(ProcessCluster cluster, @Nullable MemoryLimit limit)
            throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(limit == null ? List.of() : limit.commandPrefix());
        command.addAll(List.of("sh", "-c", "cat n*/shard-*/data.mdb"));
        Process reader =
                new ProcessBuilder(command)
                        .directory(cluster.directory().toFile())
                        .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                        .start();
        if (reader.waitFor() != 0) {
            throw new IOException("the files in " + cluster.directory() + " cannot be read");
        }
    }

    private @Nullable MemoryLimit tryCreateLimit() {
        try {
            return MemoryLimit.create();
        } catch (IOException e) {
            notes.add("small cache: not measured, because memory cannot be limited: " + e);
            return null;
        }
    }

    /**
     * Starts the nodes with asynchronous durability, which speeds up loading. They are restarted
     * with the default durability before the measurement.
     */
    private ProcessCluster start(@Nullable MemoryLimit limit) throws IOException {
        List<String> launcher = new ArrayList<>(limit == null ? List.of() : limit.commandPrefix());
        launcher.addAll(PRETOUCHED_HEAP);
        launcher.addAll(testbed.launcher());
        return new ProcessCluster(launcher)
                .startServe(nodes, List.of("--storage.durability=async"));
    }

    private List<Testbed.Case> loadKeys(ProcessCluster cluster, int keys)
            throws IOException, InterruptedException {
        String keyCountLabel = format("%,d keys", keys);
        testbed.progress().println("loading " + keyCountLabel);
        Variant loading =
                new Variant(
                        "loading",
                        Mix.W,
                        KeyDistribution.Name.uniform,
                        LOADING_CLIENTS,
                        0,
                        Testbed.quorums(1, 1).withStrong(isStrong));
        long startNanos = System.nanoTime();
        Testbed.Case load =
                testbed.newCase(cluster.allNodes(), "keys", keys, VALUE_BYTES, loading).preload();
        double seconds = (System.nanoTime() - startNanos) / NANOS_PER_SECOND;
        cluster.stop(ProcessCluster.STOP_TIMEOUT);
        cluster.startServe(nodes, List.of());
        notes.add(
                format(
                        "%s: loaded in %.0f s%s, %,d MiB on all disks",
                        keyCountLabel,
                        seconds,
                        isStrong ? "" : " (W=1, not synced)",
                        cluster.bytesOnDisk() >> 20));
        Testbed.Case syncedCase = load.withServers(cluster.allNodes());
        return List.of(
                syncedCase.with(
                        variant(
                                keyCountLabel + (isStrong || nodes == 1 ? ", A" : ", A, R=2, W=2"),
                                Mix.A)),
                syncedCase.with(
                        variant(
                                keyCountLabel + (isStrong || nodes == 1 ? ", C" : ", C, R=2"),
                                Mix.C)));
    }

    private Variant variant(String name, Mix mix) {
        Variant majority = testbed.uniformClosedLoop(name, mix, nodes / 2 + 1, nodes / 2 + 1);
        return majority.with(majority.quorums().withStrong(isStrong));
    }

    private List<VariantSummary> measureWithSmallCache(
            MemoryLimit limit, ProcessCluster cluster, List<Testbed.Case> cases)
            throws IOException, InterruptedException {
        long storeBytes = cluster.bytesOnDisk();
        long processBytes = limit.unreclaimableBytes();
        long cachedBytes = limit.pageCacheBytes();
        long targetCacheBytes = storeBytes / STORE_TO_CACHE_RATIO;
        limit.set(processBytes + nodes * HEADROOM_BYTES + targetCacheBytes);
        try {
            List<Testbed.Case> smallCacheCases = new ArrayList<>();
            for (Testbed.Case original : cases) {
                Variant unlimited = original.trial().variant();
                smallCacheCases.add(
                        original.with(
                                variant(unlimited.name() + ", small cache", unlimited.mix())));
            }
            testbed.warmUp(smallCacheCases.getFirst());
            List<VariantSummary> rows = testbed.measureInterleaved(smallCacheCases);
            notes.add(
                    format(
                            "small cache: memory limit %,d MiB, process memory %,d MiB;"
                                    + " page cache %,d MiB before the limit and %,d MiB at the end",
                            (processBytes + nodes * HEADROOM_BYTES + targetCacheBytes) >> 20,
                            processBytes >> 20,
                            cachedBytes >> 20,
                            limit.pageCacheBytes() >> 20));
            return rows;
        } catch (IllegalStateException | IOException e) {
            notes.add("small cache: not measured: " + e.getMessage());
            return List.of();
        } finally {
            limit.removeLimit();
        }
    }
}
