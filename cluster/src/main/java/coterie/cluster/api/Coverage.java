package coterie.cluster.api;

import coterie.ring.NodeId;
import java.util.List;
import java.util.stream.Stream;

/**
 * What a successful request for many keys may have missed.
 *
 * @param missingReplicas the replicas that it wanted but did not read. They may be the only ones
 *     with a write that had a lower N or W than the bucket's
 * @param isPartial whether it may also have missed a write with its own N and the bucket's w
 * @param missingRegions the regions that were unreachable, and may have acknowledged any write
 */
public record Coverage(
        List<NodeId> missingReplicas, boolean isPartial, List<String> missingRegions) {

    public static final Coverage COMPLETE = new Coverage(List.of(), false);
    public static final Coverage PARTIAL = new Coverage(List.of(), true);

    public Coverage(List<NodeId> missingReplicas, boolean isPartial) {
        this(missingReplicas, isPartial, List.of());
    }

    public static Coverage withoutRegions(List<String> regions) {
        return new Coverage(List.of(), false, regions);
    }

    /** The coverage of a request that continues without the replicas that caused the failure. */
    public static Coverage despite(Failure.QuorumNotMet failure, boolean isPartial) {
        return new Coverage(
                failure.replicas().stream()
                        .filter(report ->
                                report.state() != Failure.ReplicaState.OK
                                        || !report.replica().isPrimary())
                        .filter(report -> report.state() != Failure.ReplicaState.PENDING)
                        .map(report -> report.replica().intendedPrimary())
                        .toList(),
                isPartial);
    }

    /** The coverage of a result that consists of both parts. */
    public Coverage and(Coverage other) {
        if (other.equals(COMPLETE)) {
            return this;
        }
        return new Coverage(
                union(missingReplicas, other.missingReplicas),
                isPartial || other.isPartial,
                union(missingRegions, other.missingRegions));
    }

    private static <T extends Comparable<T>> List<T> union(List<T> first, List<T> second) {
        return Stream.concat(first.stream(), second.stream()).distinct().sorted().toList();
    }
}
