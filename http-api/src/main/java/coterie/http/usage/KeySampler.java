package coterie.http.usage;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.cluster.bucket.Quorum;
import coterie.cluster.membership.ClusterView;
import coterie.cluster.metadata.StrongKeyMetadata;
import coterie.console.UsageReport.Kind;
import coterie.console.UsageReport.SampledKey;
import coterie.console.UsageReport.Space;
import coterie.http.protocol.PercentEncoding;
import coterie.ring.Key;
import coterie.ring.NodeId;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Finds the most used keys of the last minute in constant memory. Each second has a uniform sample
 * of its own (reservoir sampling), so a burst cannot displace earlier seconds. Thread-safe.
 */
final class KeySampler {
    static final int SECONDS = 60;
    static final int SAMPLES_PER_SECOND = 64;
    static final int MAX_REPORTED_KEYS = 100;

    private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final Pattern UNPRINTABLE = Pattern.compile("[\\p{Cc}\\p{Cf}\\p{Zl}\\p{Zp}]");
    private static final HexFormat ESCAPES = HexFormat.of().withUpperCase().withPrefix("%");

    record Estimate(double operationsPerSecond, List<SampledKey> heaviest) {}

    /** It holds the name's bytes, and not what they were taken from, which can be a large item. */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Sample(
            Space space,
            String bucket,
            byte[] name,
            Key key,
            @Nullable Quorum quorum,
            boolean isWrite,
            long bytes,
            int siblings) {}

    private record Second(
            long number, AtomicLong count, AtomicReferenceArray<@Nullable Sample> samples) {}

    private record Name(Space space, String bucket, String key) {}

    /**
     * @param perSecond the part of the node's rate for which the sample stands
     */
    private record Weighted(Sample sample, double perSecond) {}

    private final LongSupplier nanoClock;
    private final Supplier<RandomGenerator> random;
    private final long startNanos;
    private final AtomicReferenceArray<@Nullable Second> seconds =
            new AtomicReferenceArray<>(SECONDS);

    KeySampler(LongSupplier nanoClock, Supplier<RandomGenerator> random) {
        this.nanoClock = nanoClock;
        this.random = random;
        this.startNanos = nanoClock.getAsLong();
    }

    void record(Use use, long bytes, int siblings) {
        Key key = use.key();
        if (key == null) {
            return;
        }
        Second second = currentSecond();
        long earlier = second.count.getAndIncrement();
        long slot = earlier < SAMPLES_PER_SECOND ? earlier : random.get().nextLong(earlier + 1);
        if (slot < SAMPLES_PER_SECOND) {
            boolean isWrite = use.kind() == Kind.WRITE || use.space() == Space.LOCK;
            second.samples.set(
                    (int) slot,
                    new Sample(
                            use.space(),
                            use.bucket(),
                            nameOf(use, key),
                            key,
                            use.quorum(),
                            isWrite,
                            bytes,
                            siblings));
        }
    }

    private Second currentSecond() {
        long number = (nanoClock.getAsLong() - startNanos) / SECOND_NANOS;
        int index = (int) (number % SECONDS);
        while (true) {
            Second second = seconds.get(index);
            if (second != null && second.number >= number) {
                return second;
            }
            seconds.compareAndSet(
                    index,
                    second,
                    new Second(
                            number,
                            new AtomicLong(),
                            new AtomicReferenceArray<>(SAMPLES_PER_SECOND)));
        }
    }

    /** The keys of a collection share their replicas, so they count together. */
    private static byte[] nameOf(Use use, Key key) {
        Supplier<String> given = use.name();
        byte[] name = given == null ? key.bytes() : given.get().getBytes(UTF_8);
        if (given == null && Key.hasCollections(key.bucket())) {
            for (int i = 0; i < name.length; i++) {
                if (name[i] == '/') {
                    return Arrays.copyOf(name, i + 1);
                }
            }
        }
        return name.length > Key.MAX_KEY_BYTES ? Arrays.copyOf(name, Key.MAX_KEY_BYTES) : name;
    }

    Estimate estimate(ClusterView cluster) {
        long elapsedNanos = nanoClock.getAsLong() - startNanos;
        long first = Math.max(0, elapsedNanos / SECOND_NANOS - SECONDS + 1);
        double windowSeconds = Math.max(1, (double) elapsedNanos / SECOND_NANOS - first);
        Map<Name, List<Weighted>> byName = new HashMap<>();
        double total = 0;
        for (long number = first; number < first + SECONDS; number++) {
            Second second = seconds.get((int) (number % SECONDS));
            if (second == null || second.number != number) {
                continue;
            }
            long count = second.count.get();
            int size = (int) Math.min(count, SAMPLES_PER_SECOND);
            total += count / windowSeconds;
            for (int slot = 0; slot < size; slot++) {
                Sample sample = second.samples.get(slot);
                if (sample != null) {
                    byName.computeIfAbsent(
                                    new Name(sample.space, sample.bucket, printable(sample.name)),
                                    _ -> new ArrayList<>())
                            .add(new Weighted(sample, count / windowSeconds / size));
                }
            }
        }
        Comparator<Map.Entry<Name, List<Weighted>>> byRate =
                Comparator.comparingDouble(entry ->
                        perSecond(entry.getValue(), true) + perSecond(entry.getValue(), false));
        return new Estimate(
                total,
                byName.entrySet().stream()
                        .sorted(byRate.reversed())
                        .limit(MAX_REPORTED_KEYS)
                        .map(entry -> summarize(entry.getKey(), entry.getValue(), cluster))
                        .toList());
    }

    private static double perSecond(List<Weighted> samples, boolean isWrite) {
        double sum = 0;
        for (Weighted weighted : samples) {
            sum += weighted.sample.isWrite == isWrite ? weighted.perSecond : 0;
        }
        return sum;
    }

    private static SampledKey summarize(Name name, List<Weighted> weighted, ClusterView cluster) {
        List<Sample> samples = weighted.stream().map(Weighted::sample).toList();
        return new SampledKey(
                name.space,
                name.bucket,
                name.key,
                samples.size(),
                perSecond(weighted, false),
                perSecond(weighted, true),
                Math.round(
                        samples.stream()
                                .mapToLong(Sample::bytes)
                                .filter(bytes -> bytes > 0)
                                .average()
                                .orElse(0)),
                samples.stream().mapToInt(Sample::siblings).max().orElseThrow(),
                replicas(samples.getLast(), cluster));
    }

    private static List<String> replicas(Sample sample, ClusterView cluster) {
        Quorum quorum = sample.quorum;
        int n;
        if (sample.space == Space.ORDINARY) {
            n = quorum == null ? cluster.metadata().bucket(sample.bucket).n() : quorum.n();
        } else {
            StrongKeyMetadata strong = cluster.metadata().strong();
            n =
                    strong.hasReplicaCount()
                            ? strong.replicaCount()
                            : StrongKeyMetadata.DEFAULT_REPLICA_COUNT;
        }
        return cluster
                .preferenceList(
                        cluster.ring().partitioner().of(sample.key),
                        n,
                        quorum == null ? Quorum.Kind.STRICT : quorum.kind())
                .primaries()
                .stream()
                .map(NodeId::value)
                .toList();
    }

    /** The result can be shown in a terminal, and still decodes to the same bytes. */
    private static String printable(byte[] name) {
        return UNPRINTABLE
                .matcher(PercentEncoding.encode(name))
                .replaceAll(found -> ESCAPES.formatHex(found.group().getBytes(UTF_8)));
    }
}
