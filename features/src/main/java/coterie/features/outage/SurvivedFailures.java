package coterie.features.outage;

import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.settings.RingSettings;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Ring;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * How many nodes may fail at once, whichever they are, without stopping a read or a write of any
 * key. The component names are JSON fields.
 */
public record SurvivedFailures(int reads, int writes) {

    /** In a settled ring, every partition survives the same number of failures. */
    private static final PartitionId ANY_PARTITION = PartitionId.of(0);

    /** For a cluster of one region, with the default settings. */
    public static SurvivedFailures inClusterOf(int nodes, int n, int r, int w, Quorum.Kind kind) {
        List<NodeId> ids =
                IntStream.rangeClosed(1, nodes).mapToObj(i -> new NodeId("n" + i)).toList();
        int voters = Math.min(RingSettings.DEFAULT.voters(), nodes % 2 == 0 ? nodes - 1 : nodes);
        Ring ring = Ring.initial(ids.stream().map(Member::of).toList(), 1);
        return of(
                new Outage(ClusterMetadata.initial(ring), ids.subList(0, voters), true),
                n,
                r,
                w,
                kind);
    }

    /**
     * For a real cluster.
     *
     * @param healthy the cluster while all nodes run
     */
    public static SurvivedFailures of(Outage healthy, int n, int r, int w, Quorum.Kind kind) {
        BucketProperties bucket =
                new BucketProperties(
                        n,
                        new ReplicaCount.Exactly(r),
                        new ReplicaCount.Exactly(w),
                        kind,
                        BucketProperties.Conflict.SIBLINGS);
        return new SurvivedFailures(
                count(healthy, n, outage -> outage.toRead(bucket, ANY_PARTITION) == null),
                count(healthy, n, outage -> outage.toWrite(bucket, ANY_PARTITION) == null));
    }

    /**
     * Counts the failures that a request survives. Instead of trying every set of nodes, it fails
     * the voters and the nodes of each preference list in order, because those are the worst cases.
     */
    private static int count(Outage healthy, int n, Predicate<Outage> succeeds) {
        Ring ring = healthy.ring();
        List<List<NodeId>> orders = new ArrayList<>();
        orders.add(healthy.voters());
        orders.add(ring.preferenceList(ANY_PARTITION, n).all());
        ring.regions()
                .forEach(region ->
                        orders.add(ring.localPreferenceList(ANY_PARTITION, n, region).all()));
        int survived = ring.nonStandbyCount() - 1;
        for (List<NodeId> order : orders) {
            for (int failed = 1; failed <= Math.min(survived, order.size()); failed++) {
                if (!succeeds.test(healthy.without(order.subList(0, failed)))) {
                    survived = failed - 1;
                }
            }
        }
        return survived;
    }

    @Override
    public String toString() {
        return reads + ", " + writes;
    }
}
