package coterie.advice;

import coterie.replication.api.BucketProperties;
import coterie.replication.api.Freshness;
import coterie.replication.api.ReadCheckCount;
import coterie.replication.api.ReadCheckReport;
import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.replication.quorum.ReadCheckLog;
import coterie.ring.Ring;
import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * How stale the checked reads of all members were.
 *
 * @param checkPercents the distinct values of {@code reads.check-percent}, in ascending order
 * @param notReporting the members whose reads are missing, because they are down or older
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
            @Nullable Long oldestMissedMillis) {

        static Row of(ReadCheckCount count) {
            ReadCheckCount.Setting setting = count.setting();
            return new Row(
                    setting.bucket(),
                    setting.n(),
                    setting.w(),
                    setting.r(),
                    setting.trial(),
                    count.checked(),
                    count.stale(),
                    count.unknown(),
                    BigDecimal.valueOf(100 * count.upperBound())
                            .round(new MathContext(2, RoundingMode.UP))
                            .doubleValue(),
                    count.missedMillis() == Freshness.NO_AGE ? null : count.missedMillis());
        }
    }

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
                ReadCheckCount.sum(
                                received.stream()
                                        .flatMap(report -> report.counts().stream())
                                        .toList())
                        .stream()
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
                .map(row ->
                        new ReadCheckCount(
                                new ReadCheckCount.Setting(bucket, n, w, r, row.trial),
                                row.checked,
                                row.stale,
                                row.unknown,
                                row.oldestMissedMillis == null
                                        ? Freshness.NO_AGE
                                        : row.oldestMissedMillis))
                .reduce((sent, tried) -> tried.plus(sent))
                .map(Row::of)
                .orElse(null);
    }
}
