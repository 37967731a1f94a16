package coterie.console;

import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.Credential;
import coterie.cluster.metadata.Grant;
import coterie.console.UsageReport.Kind;
import coterie.console.UsageReport.Label;
import coterie.console.UsageReport.SampledKey;
import coterie.console.UsageReport.Space;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Who uses what in the cluster, as far as the caller may see it.
 *
 * @param notReporting the members that did not report
 * @param keys the most used keys of the last minute, heaviest first
 * @param slowed the callers that have been slowed, perhaps long ago; two reports show who is now
 */
public record Usage(
        List<Node> nodes,
        List<String> notReporting,
        List<Row> rows,
        List<HotKey> keys,
        List<Slowed> slowed) {
    /** Among many keys, fewer samples are a coincidence. */
    private static final int MIN_SAMPLES = 5;

    private static final int MAX_KEYS = 100;

    /** Two reports give rates only if they have the same {@code startedMillis}. */
    public record Node(String id, long startedMillis, long uptimeMillis) {}

    /**
     * The operations that have the same bucket, caller, kind and quorum.
     *
     * @param bucket null for locks, evicted rows, and requests that were rejected before their
     *     bucket was known
     * @param caller null if it is unknown, and for other callers unless the caller is an admin
     * @param quorum null unless ordinary keys are read or written with one
     * @param lowered whether the writes have chosen a weaker quorum than the bucket has now
     */
    public record Row(
            Space space,
            @Nullable String bucket,
            @Nullable String caller,
            Kind kind,
            @Nullable String quorum,
            int required,
            int n,
            boolean lowered,
            List<Count> counts) {
        public long requests() {
            return counts.stream().mapToLong(Count::requests).sum();
        }

        /** Describes a quorum as in "2 of 3, sloppy". */
        public @Nullable String describeQuorum() {
            return switch (space) {
                case STRONG, TABLE, LOCK -> "strong";
                case ORDINARY, OTHER ->
                        quorum == null ? null : required + " of " + n + ", " + quorum;
            };
        }
    }

    /** One node's part of a row. It never decreases while the node and the serial stay the same. */
    public record Count(
            String node, long serial, long requests, long failures, long bytes, long micros) {}

    /**
     * A caller whose requests for a bucket have waited for their share, or were shed.
     *
     * @param bucket null for large batches, locks and the DynamoDB API
     * @param caller null for other callers unless the caller is an admin
     * @param waiting the requests that wait now
     * @param counts the started requests, the shed ones as failures, no bytes, and the total wait.
     *     Their serials are unrelated to those of the rows
     */
    public record Slowed(
            @Nullable String bucket, @Nullable String caller, int waiting, List<Count> counts) {}

    /**
     * The sum of the members' estimates for one key.
     *
     * @param sharePercent of all operations that have a key
     */
    public record HotKey(
            Space space,
            @Nullable String bucket,
            String key,
            double readsPerSecond,
            double writesPerSecond,
            double sharePercent,
            long meanBytes,
            int siblings,
            List<String> replicas) {}

    /**
     * Merges the members' reports.
     *
     * @param reports null for a member that has sent none
     */
    public static Usage of(
            ClusterMetadata metadata,
            SortedMap<String, @Nullable UsageReport> reports,
            Credential caller) {
        List<Node> nodes = new ArrayList<>();
        List<String> notReporting = new ArrayList<>();
        Map<Label, List<Count>> counts = new HashMap<>();
        Set<Label> withOwnQuorum = new HashSet<>();
        Map<List<Object>, List<SampledKey>> keys = new HashMap<>();
        double totalPerSecond = 0;
        for (Map.Entry<String, @Nullable UsageReport> member : reports.entrySet()) {
            UsageReport report = member.getValue();
            if (report == null) {
                notReporting.add(member.getKey());
                continue;
            }
            nodes.add(new Node(member.getKey(), report.startedMillis(), report.uptimeMillis()));
            totalPerSecond += report.operationsPerSecond();
            for (UsageReport.Row row : report.rows()) {
                Label label = asSeenBy(caller, row.label());
                if (label != null) {
                    counts.computeIfAbsent(label, _ -> new ArrayList<>())
                            .add(
                                    new Count(
                                            member.getKey(),
                                            row.serial(),
                                            row.requests(),
                                            row.failures(),
                                            row.bytes(),
                                            row.micros()));
                    if (row.hasOwnQuorum()) {
                        withOwnQuorum.add(label);
                    }
                }
            }
            for (SampledKey key : report.keys()) {
                if (mayRead(caller, key.bucket())) {
                    keys.computeIfAbsent(
                                    List.of(key.space(), key.bucket(), key.key()),
                                    _ -> new ArrayList<>())
                            .add(key);
                }
            }
        }
        List<Row> rows = new ArrayList<>();
        counts.forEach((label, parts) ->
                rows.add(
                        row(
                                label,
                                withOwnQuorum.contains(label) && isLower(label, metadata),
                                parts)));
        rows.sort(Comparator.comparingLong(Row::requests).reversed().thenComparing(Row::toString));
        return new Usage(
                nodes,
                notReporting,
                rows,
                hotKeys(List.copyOf(keys.values()), totalPerSecond),
                slowed(reports, caller));
    }

    private static List<Slowed> slowed(
            SortedMap<String, @Nullable UsageReport> reports, Credential caller) {
        Map<List<String>, Slowed> byName = new LinkedHashMap<>();
        reports.forEach((node, report) -> {
            if (report == null) {
                return;
            }
            for (UsageReport.Slowed part : report.slowed()) {
                if (mayRead(caller, part.bucket())) {
                    String name = maySee(caller, part.caller()) ? part.caller() : "";
                    Count count =
                            new Count(
                                    node,
                                    part.serial(),
                                    part.started(),
                                    part.shed(),
                                    0,
                                    part.waitedMicros());
                    byName.merge(
                            List.of(part.bucket(), name),
                            new Slowed(
                                    orNull(part.bucket()),
                                    orNull(name),
                                    part.waiting(),
                                    List.of(count)),
                            Usage::sum);
                }
            }
        });
        return List.copyOf(byName.values());
    }

    private static Slowed sum(Slowed first, Slowed second) {
        return new Slowed(
                first.bucket,
                first.caller,
                first.waiting + second.waiting,
                Stream.concat(first.counts.stream(), second.counts.stream()).toList());
    }

    private static boolean maySee(Credential caller, String name) {
        return isAdmin(caller) || name.equals(caller.name());
    }

    private static boolean isAdmin(Credential caller) {
        return caller.allows(Grant.Role.ADMIN, Grant.ALL);
    }

    /** What has no bucket could belong to any. */
    private static boolean mayRead(Credential caller, String bucket) {
        return bucket.isEmpty() ? isAdmin(caller) : caller.allows(Grant.Role.READ, bucket);
    }

    /** Returns null for a row that the caller may not see. */
    private static @Nullable Label asSeenBy(Credential caller, Label label) {
        if (!mayRead(caller, label.bucket())) {
            return null;
        }
        return maySee(caller, label.caller())
                ? label
                : new Label(
                        label.space(),
                        label.bucket(),
                        "",
                        label.kind(),
                        label.quorum(),
                        label.required(),
                        label.n());
    }

    private static boolean isLower(Label label, ClusterMetadata metadata) {
        if (label.kind() != Kind.WRITE || label.quorum().isEmpty()) {
            return false;
        }
        BucketProperties bucket = metadata.bucket(label.bucket());
        int n = Math.min(bucket.n(), metadata.membership().ring().nonStandbyCount());
        return label.n() < n
                || label.required() < bucket.w().cappedAt(n).resolve(n)
                || (label.quorum().equals("sloppy") && bucket.kind() != Quorum.Kind.SLOPPY)
                || (label.quorum().equals("local")
                        && bucket.kind() == Quorum.Kind.STRICT
                        && metadata.membership().ring().hasSeveralRegions());
    }

    private static Row row(Label label, boolean isLowered, List<Count> counts) {
        return new Row(
                label.space(),
                orNull(label.bucket()),
                orNull(label.caller()),
                label.kind(),
                orNull(label.quorum()),
                label.required(),
                label.n(),
                isLowered,
                counts);
    }

    private static @Nullable String orNull(String text) {
        return text.isEmpty() ? null : text;
    }

    private static List<HotKey> hotKeys(List<List<SampledKey>> keys, double totalPerSecond) {
        return keys.stream()
                .filter(parts -> parts.stream().mapToInt(SampledKey::samples).sum() >= MIN_SAMPLES)
                .map(parts -> hotKey(parts, totalPerSecond))
                .sorted(
                        Comparator.comparingDouble(HotKey::sharePercent)
                                .reversed()
                                .thenComparing(HotKey::key))
                .limit(MAX_KEYS)
                .toList();
    }

    private static HotKey hotKey(List<SampledKey> parts, double totalPerSecond) {
        double reads = parts.stream().mapToDouble(SampledKey::readsPerSecond).sum();
        double writes = parts.stream().mapToDouble(SampledKey::writesPerSecond).sum();
        List<SampledKey> sized = parts.stream().filter(part -> part.meanBytes() > 0).toList();
        double bytesPerSecond =
                sized.stream().mapToDouble(part -> part.perSecond() * part.meanBytes()).sum();
        return new HotKey(
                parts.getFirst().space(),
                orNull(parts.getFirst().bucket()),
                parts.getFirst().key(),
                reads,
                writes,
                100 * (reads + writes) / totalPerSecond,
                sized.isEmpty()
                        ? 0
                        : Math.round(
                                bytesPerSecond
                                        / sized.stream().mapToDouble(SampledKey::perSecond).sum()),
                parts.stream().mapToInt(SampledKey::siblings).max().orElseThrow(),
                parts.stream()
                        .flatMap(part -> part.replicas().stream())
                        .distinct()
                        .sorted()
                        .toList());
    }
}
