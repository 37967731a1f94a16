package coterie.advice;

import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.status.Freshness;
import coterie.cluster.status.ReadCheckCount;
import coterie.cluster.status.ReadCheckReport;
import coterie.features.staleness.ReadCheckLog;
import coterie.ring.Ring;
import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * How stale the checked reads of all members were.
 *
 * @param checkPercents the distinct values of {@code reads.check-percent}, in ascending order
 * @param notReporting the members whose reads are missing, because they did not report
 * @param paused the buckets whose reads are not checked while their n or w changes
 * @param restarted the buckets whose earlier counts are left out, because their n or w has changed
 * @param regional whether sloppy and local reads are judged only within their region
 */
public record Staleness(
        int minutes,
        List<Integer> checkPercents,
        List<Row> rows,
        List<String> notReporting,
        List<String> paused,
        List<String> restarted,
        boolean regional) {

    /**
     * The reads of one bucket with one R.
     *
     * @param bucket {@code *} for the sum of the buckets that have found no room
     * @param trial whether these reads were sent with another R
     * @param atMostPercent the 95% upper bound of the stale and unknown reads, rounded up
     */
    public record Row(
            String bucket,
            int n,
            int w,
            int r,
            boolean trial,
            long checked,
            long stale,
            long unknown,
            double atMostPercent,
            @Nullable Long oldestMissedMillis,
            Estimate estimate) {

        static Row of(ReadCheckCount count) {
            ReadCheckCount.Setting setting = count.setting();
            ReadCheckCount.Doubts doubts = count.doubts();
            return new Row(
                    setting.bucket(),
                    setting.n(),
                    setting.w(),
                    setting.r(),
                    setting.trial(),
                    count.checked(),
                    count.stale(),
                    count.unknown(),
                    percent(count.upperBound()),
                    count.missedMillis() == Freshness.NO_AGE ? null : count.missedMillis(),
                    new Estimate(
                            count.weights().all(),
                            count.weights().stale(),
                            count.weights().unknown(),
                            count.effectiveSize(),
                            count.unknown() - doubts.silentPrimary() - doubts.weakerWrite(),
                            doubts.silentPrimary(),
                            doubts.weakerWrite(),
                            count.readsToDecide(0.01)));
        }

        private static double percent(double share) {
            return BigDecimal.valueOf(100 * share)
                    .round(new MathContext(2, RoundingMode.UP))
                    .doubleValue();
        }

        /** The share of the reads that are known to be stale. */
        public double stalePercent() {
            return 100 * estimate.staleReads / estimate.reads;
        }

        private ReadCheckCount toCount() {
            return new ReadCheckCount(
                    new ReadCheckCount.Setting(bucket, n, w, r, trial),
                    checked,
                    stale,
                    unknown,
                    Objects.requireNonNullElse(oldestMissedMillis, Freshness.NO_AGE),
                    new ReadCheckCount.Doubts(estimate.silentPrimary, estimate.weakerWrite, 0),
                    new ReadCheckCount.Weights(
                            estimate.reads,
                            estimate.reads * estimate.reads / estimate.effectiveChecks,
                            estimate.staleReads,
                            estimate.unknownReads,
                            0));
        }
    }

    /**
     * What the checks say about all reads. Each check stands for more of them under heavy traffic.
     *
     * @param effectiveChecks how many checks with one probability would tell as much
     * @param silentQuorum like the next two, the unknown checks with this {@link Freshness.Doubt}
     * @param readsNeeded how many more fresh reads would show 99%, or 0 if that is decided
     */
    public record Estimate(
            double reads,
            double staleReads,
            double unknownReads,
            double effectiveChecks,
            long silentQuorum,
            long silentPrimary,
            long weakerWrite,
            long readsNeeded) {}

    /**
     * Sums the members' reports.
     *
     * @param reports by member, with null for one that has sent none
     */
    public static Staleness of(
            ClusterMetadata metadata,
            Map<String, @Nullable ReadCheckReport> reports,
            Predicate<String> mayRead) {
        List<ReadCheckReport> received =
                reports.values().stream().filter(report -> report != null).toList();
        List<ReadCheckCount> counts =
                ReadCheckReport.combine(received).stream()
                        .filter(count -> mayRead.test(count.setting().bucket()))
                        .toList();
        return new Staleness(
                ReadCheckLog.WINDOW_MINUTES,
                received.stream().map(ReadCheckReport::percent).distinct().sorted().toList(),
                counts.stream()
                        .filter(count -> isCurrent(count.setting(), metadata))
                        .map(Row::of)
                        .toList(),
                reports.keySet().stream().filter(member -> reports.get(member) == null).toList(),
                metadata.buckets().keySet().stream()
                        .filter(
                                mayRead.and(name ->
                                        metadata.bucket(name).quorumChange().isInProgress()))
                        .toList(),
                counts.stream()
                        .map(ReadCheckCount::setting)
                        .filter(setting -> !isCurrent(setting, metadata))
                        .map(ReadCheckCount.Setting::bucket)
                        .distinct()
                        .toList(),
                metadata.membership().ring().hasSeveralRegions());
    }

    /** The n in effect is limited by the members of the cluster, or of a region. */
    private static boolean isCurrent(ReadCheckCount.Setting setting, ClusterMetadata metadata) {
        BucketProperties bucket = metadata.bucket(setting.bucket());
        Ring ring = metadata.membership().topology().readRing();
        return setting.equals(ReadCheckCount.Setting.OTHER)
                || IntStream.concat(
                                IntStream.of(ring.nonStandbyCount()),
                                ring.regions().stream().mapToInt(ring::localListSize))
                        .map(members -> Math.min(members, bucket.n()))
                        .anyMatch(n ->
                                n == setting.n()
                                        && bucket.w().cappedAt(n).resolve(n) == setting.w());
    }

    /** Sums the reads that were sent or tried with this setting. Returns null if there are none. */
    @Nullable Row sum(String bucket, int n, int r, int w) {
        return rows.stream()
                .filter(row -> row.bucket.equals(bucket) && row.n == n && row.r == r && row.w == w)
                .map(Row::toCount)
                .reduce((sent, tried) -> tried.plus(sent))
                .map(Row::of)
                .orElse(null);
    }
}
