package coterie.cli.testkit;

import static java.util.Collections.max;
import static java.util.Collections.min;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Repeats a round of work, and fails if anything that a node holds grows with every round. */
public final class LeakCheck {

    /*
     * A census finds requests in flight, and pools that a burst has enlarged, so neither equality
     * nor a fixed allowance would do: one is flaky, and the other hides a slow leak. What tells a
     * leak apart is that it never stops. The last six censuses form three pairs, and a count is
     * suspect if each pair lies above the one before, by at least one for each round. Further
     * rounds run until every suspect has stopped growing.
     */

    /** The rounds after the warm-up, unless there are suspects. */
    private static final int ROUNDS = 5;

    private static final int MAX_ROUNDS = 12;

    /** Native memory is counted in these units, because the JVM's own use of it drifts. */
    private static final int NATIVE_UNIT_BYTES = 256 << 10;

    /** What fills for longer than a test runs. Each has a limit, and a test of its own for that. */
    private static final Set<String> BOUNDED_HOLDERS =
            Set.of(
                    // Weak and soft references.
                    "java.lang.ref.Reference.referent",
                    // What the JVM links when a line of code first runs.
                    "java.lang.invoke.",
                    "java.lang.ClassLoader.parallelLockMap",
                    // 20,480 TLS sessions.
                    "sun.security.ssl.SSLSessionContextImpl.sessionCache",
                    // Netty's pools of 4,096 objects, and one task for each open connection.
                    "io.netty.util.Recycler",
                    "io.netty.channel.ChannelOutboundBuffer.fireChannelWritabilityChangedTask",
                    // 256 strings.
                    "coterie.storage.binary.RecentStrings.CACHE",
                    // 1,024 items.
                    "coterie.dynamodb.store.WritePacing.burstsByKey",
                    // One for each second of the last ten minutes.
                    "coterie.cluster.environment.RetentionClock.readings",
                    // 4 MiB.
                    "coterie.storage.core.memtable.DeletedRunCache.runs",
                    // 74 KiB for each partition.
                    "coterie.storage.merkle.MerkleTree.levels",
                    // 512 samples, of which two arrive each second.
                    "coterie.advice.WriteSampler.sampledWrites",
                    // 64 samples for each second of the last minute.
                    "coterie.http.usage.KeySampler.seconds",
                    // The replies to the forwarded writes of the last minute.
                    "coterie.cluster.shard.ForwardedRequests.recent",
                    // The ballots of recently used strong keys, up to 16 MiB.
                    "coterie.features.strong.Proposers.suspended");

    /** The same amount of work in each call. */
    public interface Round {

        /** Returns further counts that must stay flat. */
        Map<String, Long> run() throws Exception;
    }

    /** A node needs this option, so that its native memory can be counted. */
    public static final String JAVA_OPTION = "-XX:NativeMemoryTracking=summary";

    private final NodeUnderTest node;
    private final Path directory;
    private final List<Map<String, Long>> censuses = new ArrayList<>();

    private LeakCheck(NodeUnderTest node, Path directory) {
        this.node = node;
        this.directory = directory;
    }

    /**
     * Call it after the warm-up.
     *
     * @param directory for temporary files
     * @param counts the round's further counts after the warm-up
     */
    public static void assertFlat(
            NodeUnderTest node, Path directory, Map<String, Long> counts, Round round)
            throws Exception {
        LeakCheck check = new LeakCheck(node, directory);
        check.takeCensus(counts);
        for (int i = 0; i < ROUNDS; i++) {
            check.takeCensus(round.run());
        }
        Set<String> suspects = new TreeSet<>(check.censuses.getLast().keySet());
        suspects.removeIf(name -> !check.isGrowing(name));
        for (int i = ROUNDS; i < MAX_ROUNDS && !suspects.isEmpty(); i++) {
            System.out.println("still growing: " + check.describe(suspects));
            check.takeCensus(round.run());
            suspects.removeIf(name -> !check.isGrowing(name));
        }
        assertThat(suspects).withFailMessage(() -> "leaks: " + check.describe(suspects)).isEmpty();
    }

    private boolean isGrowing(String name) {
        List<Long> counts = history(name).reversed();
        return isAbove(counts.subList(0, 2), counts.subList(2, 4))
                && isAbove(counts.subList(2, 4), counts.subList(4, 6));
    }

    private static boolean isAbove(List<Long> later, List<Long> earlier) {
        return min(later) > max(earlier) && min(later) - min(earlier) >= later.size();
    }

    private List<Long> history(String name) {
        return censuses.stream().map(census -> census.getOrDefault(name, 0L)).toList();
    }

    private String describe(Set<String> names) {
        StringBuilder text = new StringBuilder();
        names.forEach(name -> text.append("\n  ").append(name).append(' ').append(history(name)));
        return text.toString();
    }

    private void takeCensus(Map<String, Long> furtherCounts) throws IOException {
        Path dump = directory.resolve("census.hprof");
        String report =
                node.jcmd(
                        "GC.heap_dump -overwrite \"" + dump + "\"",
                        "VM.native_memory summary scale=b",
                        "System.native_heap_info");
        Map<String, Long> census = new HashMap<>(furtherCounts);
        // "Other" has the direct buffers and the arenas.
        census.put("direct memory", sum(report, "Other \\(reserved=(\\d+)") / NATIVE_UNIT_BYTES);
        Path proc = Path.of("/proc/" + node.pid());
        if (Files.exists(proc)) {
            census.put("native memory", untrackedBytes(report) / NATIVE_UNIT_BYTES);
            census.put("threads", countFiles(proc.resolve("task")));
            census.put("descriptors", countFiles(proc.resolve("fd")));
            census.put("mappings", (long) Files.readAllLines(proc.resolve("maps")).size());
        }
        System.out.println("census " + censuses.size() + ": " + census);
        census.putAll(HeapDump.countObjects(Files.readAllBytes(dump), BOUNDED_HOLDERS));
        censuses.add(census);
    }

    /** What glibc has handed out to others than the JVM, such as LMDB. */
    private static long untrackedBytes(String report) {
        String totals = report.substring(report.lastIndexOf("</heap>") + 1);
        return sum(totals, "(?:system type=\"current\"|type=\"mmap\").* size=\"(\\d+)")
                - sum(totals, "type=\"(?:fast|rest)\".* size=\"(\\d+)")
                - sum(report, "malloc: (\\d+)");
    }

    private static long sum(String text, String pattern) {
        return Pattern.compile(pattern)
                .matcher(text)
                .results()
                .mapToLong(match -> Long.parseLong(match.group(1)))
                .sum();
    }

    /** The size of a directory whose files may come and go meanwhile. */
    public static long bytesIn(Path directory) {
        File[] entries = directory.toFile().listFiles();
        return entries == null
                ? directory.toFile().length()
                : Stream.of(entries).mapToLong(entry -> bytesIn(entry.toPath())).sum();
    }

    private static long countFiles(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.count();
        }
    }
}
