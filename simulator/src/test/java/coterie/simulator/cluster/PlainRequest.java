package coterie.simulator.cluster;

import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.Ring;
import coterie.simulator.cluster.PlainRequest.Setting;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The circumstances of a request that has ended.
 *
 * @param states the metadata that the node may have used, beginning with what it had at the start
 * @param verifiedNodes the nodes that were running and not recovering at the start
 * @param isOutdated whether a recent fault has kept the node from learning of a change
 * @param kind the request's own kind of quorum, or null
 */
record PlainRequest(
        NodeId node,
        String bucketName,
        long startNanos,
        List<ClusterMetadata> states,
        List<NodeId> verifiedNodes,
        boolean isOutdated,
        Quorum.@Nullable Kind kind) {
    /** A bucket's n, r and w in a ring. */
    record Setting(int n, int r, int w) {
        static Setting of(BucketProperties bucket, Ring ring) {
            int n = Math.min(bucket.n(), ring.nonStandbyCount());
            return new Setting(
                    n, Math.min(n, bucket.r().resolve(n)), Math.min(n, bucket.w().resolve(n)));
        }

        boolean readsOverlap(Setting write) {
            return n == write.n ? r + write.w > n : r + w > n && write.r + write.w > write.n;
        }
    }

    Stream<BucketProperties> buckets() {
        return states.stream().map(state -> PlainDraw.inEffect(state, bucketName));
    }

    List<Setting> settings() {
        return states.stream()
                .flatMap(state ->
                        PlainTimeline.rings(state).stream()
                                .map(ring ->
                                        Setting.of(PlainDraw.inEffect(state, bucketName), ring)))
                .distinct()
                .toList();
    }

    /** The key's primaries in each ring and with each n that the request may have used. */
    Stream<List<NodeId>> primarySets(Key key) {
        return states.stream()
                .flatMap(state ->
                        PlainTimeline.rings(state).stream()
                                .map(ring ->
                                        PlainTimeline.primaries(
                                                ring,
                                                key,
                                                PlainDraw.inEffect(state, bucketName).n())));
    }

    boolean hasVerifiedPrimary(Key key) {
        return states.stream()
                .allMatch(state ->
                        PlainTimeline.primaries(
                                        PlainTimeline.rings(state).getFirst(),
                                        key,
                                        PlainDraw.inEffect(state, bucketName).n())
                                .stream()
                                .anyMatch(verifiedNodes::contains));
    }

    /** Whether only primaries count and R + W > N, whichever properties the node has used. */
    boolean promisesOverlap() {
        return !mayBeSloppy()
                && settings().stream().allMatch(setting -> setting.r + setting.w > setting.n);
    }

    boolean mayBeSloppy() {
        return kind == null && buckets().anyMatch(bucket -> bucket.kind() == Quorum.Kind.SLOPPY);
    }

    boolean isSloppyAndOutdated() {
        return isOutdated && mayBeSloppy();
    }

    /** Whether the node is outdated, and its reads are too small for a w that was set since. */
    boolean hasMissedLowerW() {
        BucketProperties known = PlainDraw.inEffect(states.getFirst(), bucketName);
        return isOutdated
                && buckets()
                        .anyMatch(bucket ->
                                bucket.w().overlap(known.n()) > known.w().overlap(known.n()));
    }
}
