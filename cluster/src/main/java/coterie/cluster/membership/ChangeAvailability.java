package coterie.cluster.membership;

import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.PreferenceList;
import coterie.ring.Ring;
import java.util.HashSet;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Finds the requests that a ring change stops. A write needs its quorum in both rings, so members
 * that the old ring can do without may be too many for the new one.
 */
final class ChangeAvailability {

    /** A quorum that requests use unless they name their own. */
    private record Need(int n, ReplicaCount count, boolean isLocal) {

        boolean isMetBy(PreferenceList list, Set<NodeId> failed) {
            long working = list.primaries().stream().filter(node -> !failed.contains(node)).count();
            return working >= Math.min(count.resolve(list.n()), list.n());
        }
    }

    private ChangeAvailability() {}

    /**
     * Whether the current ring has a quorum for some partition that the target ring lacks.
     *
     * @param failed the members that cannot serve requests
     */
    static boolean stopsRequests(ClusterMetadata metadata, Ring targetRing, Set<NodeId> failed) {
        Ring ring = metadata.membership().ring();
        for (Need need : needs(metadata)) {
            for (PartitionId partition : ring.partitioner().all()) {
                if (isStopped(need, partition, ring, targetRing, failed)) {
                    return true;
                }
            }
        }
        return false;
    }

    private static boolean isStopped(
            Need need, PartitionId partition, Ring ring, Ring targetRing, Set<NodeId> failed) {
        if (!need.isLocal()) {
            return need.isMetBy(ring.preferenceList(partition, need.n()), failed)
                    && !need.isMetBy(targetRing.preferenceList(partition, need.n()), failed);
        }
        return ring.regions().stream()
                .filter(targetRing.regions()::contains)
                .anyMatch(region ->
                        need.isMetBy(ring.localPreferenceList(partition, need.n(), region), failed)
                                && !need.isMetBy(
                                        targetRing.localPreferenceList(partition, need.n(), region),
                                        failed));
    }

    /** Sloppy quorums are left out, because fallbacks replace their failed primaries. */
    private static Set<Need> needs(ClusterMetadata metadata) {
        Set<Need> needs = new HashSet<>();
        Stream.concat(Stream.of(BucketProperties.DEFAULT), metadata.buckets().values().stream())
                .filter(bucket -> bucket.kind() != Quorum.Kind.SLOPPY)
                .forEach(bucket -> {
                    needs.add(new Need(bucket.n(), bucket.r(), bucket.kind().usesLocalList()));
                    needs.add(new Need(bucket.n(), bucket.w(), bucket.kind().usesLocalList()));
                });
        if (metadata.strong().isInUse()) {
            needs.add(
                    new Need(
                            metadata.strong().replicaCount(), ReplicaCount.Symbolic.QUORUM, false));
        }
        return needs;
    }
}
