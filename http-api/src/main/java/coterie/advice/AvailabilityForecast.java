package coterie.advice;

import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.features.outage.Outage;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Which requests fail while some members are down.
 *
 * @param down the members that are down now
 * @param without the members that the caller has asked to count as down too
 * @param available whether all requests succeed, also in the buckets that the caller may not read
 * @param warnings a sentence for what is stopped, and for what one more failure would stop
 */
public record AvailabilityForecast(
        List<String> down,
        List<String> without,
        int voters,
        int runningVoters,
        boolean available,
        List<Keys> keys,
        List<String> warnings) {

    /**
     * Keys that share their quorums.
     *
     * @param scope {@code bucket}, {@code default} for all buckets without properties, or {@code
     *     strong}
     */
    public record Keys(
            String scope,
            @Nullable String bucket,
            int n,
            int r,
            int w,
            String quorum,
            Impact reads,
            Impact writes) {

        Keys named(String name) {
            return new Keys("bucket", name, n, r, w, quorum, reads, writes);
        }

        boolean isAvailable() {
            return reads.reason == null && writes.reason == null;
        }
    }

    /**
     * What happens to the reads, or to the writes.
     *
     * @param stoppedPercent the share of the partitions in which they fail, rounded up
     * @param reason null if they succeed everywhere
     * @param stoppedBy the running members whose failure alone would stop more of them
     */
    public record Impact(double stoppedPercent, @Nullable String reason, List<String> stoppedBy) {}

    public static AvailabilityForecast of(
            Outage running,
            Collection<NodeId> down,
            Collection<NodeId> without,
            Predicate<String> mayRead) {
        Outage outage = running.without(down).without(without);
        ClusterMetadata metadata = outage.metadata();
        List<Keys> all = new ArrayList<>();
        Map<List<Object>, Keys> byQuorums = new HashMap<>();
        metadata.buckets()
                .forEach((name, bucket) -> {
                    if (Key.isClientBucket(name)) {
                        List<Object> quorums =
                                List.of(
                                        bucket.n(),
                                        bucket.r(),
                                        bucket.w(),
                                        bucket.kind(),
                                        bucket.quorumChange().earlierW());
                        all.add(
                                byQuorums
                                        .computeIfAbsent(quorums, _ -> ordinaryKeys(outage, bucket))
                                        .named(name));
                    }
                });
        all.add(ordinaryKeys(outage, metadata.defaults()));
        if (metadata.strong().isInUse()) {
            all.add(strongKeys(outage));
        }
        List<Keys> shown =
                all.stream()
                        .filter(keys -> keys.bucket == null || mayRead.test(keys.bucket))
                        .toList();
        return new AvailabilityForecast(
                names(down),
                names(without),
                outage.voters().size(),
                (int) outage.voters().stream().filter(outage::isUp).count(),
                all.stream().allMatch(Keys::isAvailable),
                shown,
                AvailabilityWarnings.of(shown, without.isEmpty()));
    }

    private static Keys ordinaryKeys(Outage outage, BucketProperties bucket) {
        int n = Math.min(bucket.n(), outage.ring().nonStandbyCount());
        return new Keys(
                "default",
                null,
                n,
                bucket.r().cappedAt(n).resolve(n),
                bucket.w().cappedAt(n).resolve(n),
                label(bucket.kind()),
                impact(outage, (each, partition) -> each.toRead(bucket, partition)),
                impact(outage, (each, partition) -> each.toWrite(bucket, partition)));
    }

    private static Keys strongKeys(Outage outage) {
        int n =
                Math.min(
                        outage.metadata().strong().replicaCount(), outage.ring().nonStandbyCount());
        int majority = ReplicaCount.Symbolic.QUORUM.resolve(n);
        Impact impact = impact(outage, Outage::toUseStrongKeys);
        return new Keys(
                "strong", null, n, majority, majority, label(Quorum.Kind.STRICT), impact, impact);
    }

    static String label(Quorum.Kind kind) {
        return kind.name().toLowerCase(Locale.ROOT);
    }

    private static Impact impact(Outage outage, Outage.Request request) {
        List<PartitionId> partitions = outage.ring().partitioner().all();
        List<Outage.Obstacle> obstacles =
                partitions.stream()
                        .map(partition -> request.obstacleIn(outage, partition))
                        .filter(Objects::nonNull)
                        .toList();
        return new Impact(
                Math.ceilDiv(1_000 * obstacles.size(), partitions.size()) / 10.0,
                obstacles.isEmpty()
                        ? null
                        : obstacles.stream()
                                .distinct()
                                .sorted()
                                .map(AvailabilityForecast::describe)
                                .collect(Collectors.joining(", or ")),
                // That a single node is a single point of failure needs no warning.
                outage.ring().nonStandbyCount() == 1
                        ? List.of()
                        : names(outage.singlePointsOfFailure(request)));
    }

    private static String describe(Outage.Obstacle obstacle) {
        return switch (obstacle) {
            case NO_VOTER_MAJORITY -> "most voters are down";
            case TOO_FEW_PRIMARIES -> "too few primaries run";
            case TOO_FEW_NODES -> "too few primaries and fallbacks run";
            case NO_PRIMARY -> "all primaries are down";
            case FULL_OR_REFILLING -> "a running replica is full or still refilling";
        };
    }

    private static List<String> names(Collection<NodeId> nodes) {
        return nodes.stream().sorted().map(NodeId::value).toList();
    }
}
