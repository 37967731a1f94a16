package coterie.http.usage;

import coterie.cluster.bucket.Quorum;
import coterie.cluster.membership.ClusterView;
import coterie.console.UsageReport;
import coterie.console.UsageReport.Kind;
import coterie.console.UsageReport.Label;
import coterie.console.UsageReport.Space;
import coterie.http.protocol.ProblemCode;
import coterie.telemetry.Meters;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;

/**
 * Counts operations by bucket, caller, kind and quorum, and samples their keys. A row is exact
 * until it is evicted. Thread-safe.
 */
public final class UsageMeter {
    static final int MAX_ROWS = 500;

    /** How many rows one eviction removes, so that a flood of new rows does not sort each time. */
    private static final int EVICTED_ROWS = 32;

    /** The share of a row's weight that outlasts an eviction, so that idle rows give way. */
    private static final double DECAY = 63.0 / 64;

    private static final Map<Quorum.Kind, String> QUORUM_LABELS = new EnumMap<>(Quorum.Kind.class);

    static {
        for (Quorum.Kind kind : Quorum.Kind.values()) {
            QUORUM_LABELS.put(kind, kind.name().toLowerCase(Locale.ROOT));
        }
    }

    /**
     * How an operation has ended.
     *
     * @param readBytes the size of what it has returned
     * @param siblings how many the key has, or 0 if that is unknown
     */
    public record Outcome(boolean hasFailed, long nanos, long readBytes, int siblings) {}

    private final class Counts {
        private final long serial = serials.getAndIncrement();
        private final LongAdder requests = new LongAdder();
        private final LongAdder failures = new LongAdder();
        private final LongAdder bytes = new LongAdder();
        private final LongAdder micros = new LongAdder();
        private volatile boolean hasOwnQuorum;

        /** The row's recent requests, as of the last eviction. Only an eviction uses it. */
        private double weight;

        private long weighedRequests;

        void reweigh() {
            long total = requests.sum();
            weight = weight * DECAY + (total - weighedRequests);
            weighedRequests = total;
        }

        void add(long requestCount, long failureCount, long byteCount, long microCount) {
            requests.add(requestCount);
            if (failureCount > 0) {
                failures.add(failureCount);
            }
            bytes.add(byteCount);
            micros.add(microCount);
        }

        UsageReport.Row toRow(Label label) {
            return new UsageReport.Row(
                    label,
                    hasOwnQuorum,
                    serial,
                    requests.sum(),
                    failures.sum(),
                    bytes.sum(),
                    micros.sum());
        }
    }

    private final long startedMillis = System.currentTimeMillis();
    private final long startedNanos = System.nanoTime();
    private final AtomicLong serials = new AtomicLong();
    private final ClusterView cluster;
    private final KeySampler keys = new KeySampler(System::nanoTime, ThreadLocalRandom::current);

    /** The counts of the evicted rows, by kind. */
    private final Map<Kind, Counts> evicted = newCountsByKind();

    // Caffeine only estimates how often a key is used, and so evicts a busy row now and then during
    // a flood of new ones. The rows count their requests anyway, which gives an exact order.
    private final Map<Label, Counts> rows = new ConcurrentHashMap<>();

    private volatile Map<String, Map<Kind, Counts>> exported = Map.of();

    public UsageMeter(ClusterView cluster) {
        this.cluster = cluster;
    }

    private Map<Kind, Counts> newCountsByKind() {
        Map<Kind, Counts> byKind = new EnumMap<>(Kind.class);
        for (Kind kind : Kind.values()) {
            byKind.put(kind, new Counts());
        }
        return byKind;
    }

    /** Gives these buckets and tables metrics of their own. */
    public void export(Collection<String> buckets, Meters meters) {
        Map<String, Map<Kind, Counts>> byBucket = new HashMap<>();
        for (String bucket : buckets) {
            byBucket.computeIfAbsent(bucket, _ -> newCountsByKind())
                    .forEach((kind, counts) ->
                            register(meters, counts, "bucket", bucket, "kind", kind.label()));
        }
        exported = byBucket;
    }

    private static void register(Meters meters, Counts counts, String... tags) {
        meters.counter(
                "coterie.bucket.requests", "Operations on the bucket", counts.requests::sum, tags);
        meters.counter(
                "coterie.bucket.failures",
                "Those that ended with 429 or 5xx",
                counts.failures::sum,
                tags);
        meters.counter(
                "coterie.bucket.bytes",
                "The bytes that they wrote and returned",
                counts.bytes::sum,
                tags);
        meters.counter(
                "coterie.bucket.seconds",
                "The time that they took, except waits",
                () -> counts.micros.sum() / 1e6,
                tags);
    }

    public static boolean isFailure(int status) {
        return status == ProblemCode.OVERLOADED.status() || status >= 500;
    }

    /** A caller without access must not be able to create rows. */
    public static boolean isCounted(int status) {
        return status != ProblemCode.UNAUTHORIZED.status()
                && status != ProblemCode.FORBIDDEN.status();
    }

    public void record(Use use, String caller, Outcome outcome) {
        long bytes = use.kind() == Kind.WRITE ? use.writtenBytes() : outcome.readBytes();
        long micros = use.kind() == Kind.WAIT ? 0 : TimeUnit.NANOSECONDS.toMicros(outcome.nanos());
        int failures = outcome.hasFailed() ? 1 : 0;
        Label label = labelOf(use, caller);
        Counts counts = rows.get(label);
        if (counts == null) {
            counts = countInNewRow(label, failures, bytes, micros);
        } else {
            counts.add(1, failures, bytes, micros);
        }
        if (use.hasOwnQuorum() && !counts.hasOwnQuorum) {
            counts.hasOwnQuorum = true;
        }
        Map<Kind, Counts> metrics = exported.get(use.bucket());
        if (metrics != null) {
            Objects.requireNonNull(metrics.get(use.kind())).add(1, failures, bytes, micros);
        }
        keys.record(use, bytes, outcome.siblings());
    }

    /**
     * A new row has no weight, so another thread would evict it first. Its first request is
     * therefore counted under the lock, or it could miss both the row and the evicted counts.
     */
    private synchronized Counts countInNewRow(Label label, int failures, long bytes, long micros) {
        if (rows.size() >= MAX_ROWS && !rows.containsKey(label)) {
            rows.values().forEach(Counts::reweigh);
            rows.entrySet().stream()
                    .sorted(Comparator.comparingDouble(row -> row.getValue().weight))
                    .limit(EVICTED_ROWS)
                    .toList()
                    .forEach(row -> evict(row.getKey(), row.getValue()));
        }
        Counts counts = rows.computeIfAbsent(label, _ -> new Counts());
        counts.add(1, failures, bytes, micros);
        return counts;
    }

    private static Label labelOf(Use use, String caller) {
        Quorum quorum = use.quorum();
        return quorum == null
                ? new Label(use.space(), use.bucket(), caller, use.kind(), "", 0, 0)
                : new Label(
                        use.space(),
                        use.bucket(),
                        caller,
                        use.kind(),
                        Objects.requireNonNull(QUORUM_LABELS.get(quorum.kind())),
                        quorum.required(),
                        quorum.n());
    }

    private void evict(Label label, Counts counts) {
        rows.remove(label);
        Objects.requireNonNull(evicted.get(label.kind()))
                .add(
                        counts.requests.sum(),
                        counts.failures.sum(),
                        counts.bytes.sum(),
                        counts.micros.sum());
    }

    /** Groups thousands of samples, so it must not run on an event loop. */
    public UsageReport report() {
        List<UsageReport.Row> all = new ArrayList<>();
        rows.forEach((label, counts) -> all.add(counts.toRow(label)));
        evicted.forEach((kind, counts) -> {
            if (counts.requests.sum() > 0) {
                all.add(counts.toRow(new Label(Space.OTHER, "", "", kind, "", 0, 0)));
            }
        });
        KeySampler.Estimate estimate = keys.estimate(cluster);
        return new UsageReport(
                startedMillis,
                TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startedNanos),
                all,
                estimate.operationsPerSecond(),
                estimate.heaviest(),
                List.of());
    }
}
