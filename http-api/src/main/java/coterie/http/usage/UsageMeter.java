package coterie.http.usage;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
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
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * Counts operations by bucket, caller, kind and quorum, and samples their keys. A row is exact
 * until it is evicted. Thread-safe.
 */
public final class UsageMeter {
    static final int MAX_ROWS = 500;

    /** The cache counts the accesses to a row only up to this. */
    private static final int MAX_FREQUENCY = 15;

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

        /** A lost update only records one more. */
        private int recordedAccesses;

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

    // The initial capacity makes the cache count accesses from the start, so that it knows the busy
    // rows when a flood of new ones begins.
    private final Cache<Label, Counts> rows =
            Caffeine.newBuilder()
                    .initialCapacity(MAX_ROWS)
                    .maximumSize(MAX_ROWS)
                    .executor(Runnable::run)
                    .<Label, Counts>evictionListener((label, counts, _) -> onEvicted(label, counts))
                    .build();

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
        Counts counts = countsOf(labelOf(use, caller));
        if (use.hasOwnQuorum() && !counts.hasOwnQuorum) {
            counts.hasOwnQuorum = true;
        }
        counts.add(1, failures, bytes, micros);
        Map<Kind, Counts> metrics = exported.get(use.bucket());
        if (metrics != null) {
            Objects.requireNonNull(metrics.get(use.kind())).add(1, failures, bytes, micros);
        }
        keys.record(use, bytes, outcome.siblings());
    }

    /** Recording an access is a third of the cost, and changes nothing until rows are evicted. */
    private Counts countsOf(Label label) {
        Counts counts =
                rows.estimatedSize() < MAX_ROWS ? rows.policy().getIfPresentQuietly(label) : null;
        if (counts == null || counts.recordedAccesses < MAX_FREQUENCY) {
            counts = rows.get(label, _ -> new Counts());
            if (counts.recordedAccesses < MAX_FREQUENCY) {
                counts.recordedAccesses++;
            }
        }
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

    private void onEvicted(@Nullable Label label, @Nullable Counts counts) {
        if (label != null && counts != null) {
            Objects.requireNonNull(evicted.get(label.kind()))
                    .add(
                            counts.requests.sum(),
                            counts.failures.sum(),
                            counts.bytes.sum(),
                            counts.micros.sum());
        }
    }

    /** Groups thousands of samples, so it must not run on an event loop. */
    public UsageReport report() {
        rows.cleanUp();
        List<UsageReport.Row> all = new ArrayList<>();
        rows.asMap().forEach((label, counts) -> all.add(counts.toRow(label)));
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
                estimate.heaviest());
    }
}
