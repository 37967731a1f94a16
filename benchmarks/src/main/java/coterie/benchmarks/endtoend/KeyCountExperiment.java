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

    /** Of the store. */
    private static final int CACHED_PART = 4;

    /** What each node may still grow by under the limit, outside its heap. */
    private static final long ROOM_BYTES = 64L << 20;

    private static final double NANOS_PER_SECOND = 1e9;

    /**
     * All of the heap from the start, so that what a node holds is settled before the rest is
     * limited: one that grows beyond the limit is killed.
     */
    private static final List<String> WHOLE_HEAP =
            List.of("env", "COTERIE_JAVA_OPTS=-Xms1g -Xmx1g -XX:+AlwaysPreTouch");

    private final Testbed ground;
    private final int nodes;
    private final boolean isStrong;
    private final List<String> remarks = new ArrayList<>();

    KeyCountExperiment(Testbed ground, int nodes, boolean isStrong) {
        this.ground = ground;
        this.nodes = nodes;
        this.isStrong = isStrong;
    }

    ExperimentResult measure() throws IOException, InterruptedException {
        List<Integer> counts = ground.scale().keyCounts();
        try (MemoryLimit limit = limit();
                ProcessCluster few = start(null);
                ProcessCluster many = start(limit)) {
            List<Testbed.Case> cases = new ArrayList<>(loaded(few, counts.getFirst()));
            List<Testbed.Case> ofMany = loaded(many, counts.getLast());
            cases.addAll(ofMany);
            readIntoPageCache(many, limit);
            ground.heat(cases.getFirst());
            ground.heat(ofMany.getFirst());
            ground.heat(cases);
            readIntoPageCache(many, limit);
            List<VariantSummary> rows = new ArrayList<>(ground.rows(cases));
            if (limit != null) {
                rows.addAll(limited(limit, many, ofMany));
            }
            return new ExperimentResult(
                    "keys",
                    format(
                            "%,d and %,d keys of %d B, uniform",
                            counts.getFirst(), counts.getLast(), VALUE_BYTES),
                    remarks,
                    rows);
        }
    }

    /**
     * The system may have evicted pages during a long load, even if there is room for all. The
     * reader joins the nodes' control group, so that its pages count towards their limit.
     */
    private static void readIntoPageCache(ProcessCluster cluster, @Nullable MemoryLimit limit)
            throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(limit == null ? List.of() : limit.joining());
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

    private @Nullable MemoryLimit limit() {
        try {
            return MemoryLimit.create();
        } catch (IOException e) {
            remarks.add("no row with a small page cache, since no memory could be limited: " + e);
            return null;
        }
    }

    /** Loading need not wait for the disks: nothing is measured that a crash could undo. */
    private ProcessCluster start(@Nullable MemoryLimit limit) throws IOException {
        List<String> launcher = new ArrayList<>(limit == null ? List.of() : limit.joining());
        launcher.addAll(WHOLE_HEAP);
        launcher.addAll(ground.launcher());
        return new ProcessCluster(launcher)
                .startServe(nodes, List.of("--storage.durability=async"));
    }

    private List<Testbed.Case> loaded(ProcessCluster cluster, int keys)
            throws IOException, InterruptedException {
        String count = format("%,d keys", keys);
        ground.progress().line("loading " + count);
        Variant loading =
                new Variant(
                        "loading",
                        Mix.W,
                        KeyDistribution.Name.uniform,
                        LOADING_CLIENTS,
                        0,
                        Testbed.quorums(1, 1).strong(isStrong));
        long begun = System.nanoTime();
        Testbed.Case load =
                ground.load(cluster.subject(), "keys", keys, VALUE_BYTES, loading).loaded();
        double seconds = (System.nanoTime() - begun) / NANOS_PER_SECOND;
        cluster.stop(ProcessCluster.STOP_TIMEOUT);
        cluster.startServe(nodes, List.of());
        remarks.add(
                format(
                        "%s: loaded in %.0f s%s, %,d MiB on all disks",
                        count,
                        seconds,
                        isStrong ? "" : " (W=1, not synced)",
                        cluster.bytesOnDisk() >> 20));
        Testbed.Case synced = load.at(cluster.subject());
        return List.of(
                synced.with(
                        variant(count + (isStrong || nodes == 1 ? ", A" : ", A, R=2, W=2"), Mix.A)),
                synced.with(variant(count + (isStrong || nodes == 1 ? ", C" : ", C, R=2"), Mix.C)));
    }

    private Variant variant(String name, Mix mix) {
        Variant majority = ground.uniform(name, mix, nodes / 2 + 1, nodes / 2 + 1);
        return majority.with(majority.quorums().strong(isStrong));
    }

    private List<VariantSummary> limited(
            MemoryLimit limit, ProcessCluster cluster, List<Testbed.Case> cases)
            throws IOException, InterruptedException {
        long store = cluster.bytesOnDisk();
        long held = limit.held();
        long cached = limit.cached();
        long cache = store / CACHED_PART;
        limit.set(held + nodes * ROOM_BYTES + cache);
        try {
            List<Testbed.Case> small = new ArrayList<>();
            for (Testbed.Case one : cases) {
                Variant free = one.trial().variant();
                small.add(one.with(variant(free.name() + ", small cache", free.mix())));
            }
            ground.heat(small.getFirst());
            List<VariantSummary> rows = ground.rows(small);
            remarks.add(
                    format(
                            "small cache: the nodes' memory limited to %,d MiB, of which their own was"
                                    + " %,d before; cached of files %,d MiB before and %,d in the end",
                            (held + nodes * ROOM_BYTES + cache) >> 20,
                            held >> 20,
                            cached >> 20,
                            limit.cached() >> 20));
            return rows;
        } catch (IllegalStateException | IOException e) {
            remarks.add("small cache: not measured: " + e.getMessage());
            return List.of();
        } finally {
            limit.lift();
        }
    }
}
