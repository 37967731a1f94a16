package coterie.replication.shard;

import coterie.replication.api.BucketProperties;
import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.ring.PreferenceList;
import coterie.ring.Ring;
import coterie.ring.Topology;
import java.util.List;

/** One shard's copy of the active rings and the rest of the cluster metadata. */
public final class Rings {

    private ClusterMetadata agreed;
    private Topology topology;

    public Rings(ClusterMetadata agreed) {
        this.agreed = agreed;
        this.topology = agreed.membership().topology();
    }

    /**
     * Goes by this from now on.
     *
     * @param next no older than what it went by
     * @return whether it is another epoch's
     */
    public boolean adopt(ClusterMetadata next) {
        boolean isNewEpoch = !next.membership().epoch().equals(epoch());
        agreed = next;
        if (isNewEpoch) {
            topology = next.membership().topology();
        }
        return isNewEpoch;
    }

    public ClusterMetadata agreed() {
        return agreed;
    }

    public Topology topology() {
        return topology;
    }

    Epoch epoch() {
        return topology.epoch();
    }

    /** The ring of reads. */
    public Ring reads() {
        return topology.reads();
    }

    /** What holds for the bucket's requests that do not say otherwise. */
    public BucketProperties bucket(String name) {
        return agreed.bucket(name);
    }

    public PartitionId partitionOf(Key key) {
        return reads().partitioner().of(key);
    }

    /** The key's preference list, split after the first n; a smaller cluster has a shorter one. */
    public PreferenceList replicas(Key key, int n) {
        return replicas(partitionOf(key), n);
    }

    /** The same of a partition. */
    public PreferenceList replicas(PartitionId partition, int n) {
        return reads().preferenceList(partition, n);
    }

    /** The preference lists in each of which a write of the key needs its quorum. */
    public List<PreferenceList> writeLists(Key key, int n) {
        return topology.writeLists(partitionOf(key), n);
    }
}
