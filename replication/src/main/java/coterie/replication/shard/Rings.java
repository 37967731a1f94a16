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

    private ClusterMetadata metadata;
    private Topology topology;

    public Rings(ClusterMetadata metadata) {
        this.metadata = metadata;
        this.topology = metadata.membership().topology();
    }

    /**
     * Goes by this from now on.
     *
     * @param next no older than what it went by
     * @return whether it is another epoch's
     */
    public boolean adopt(ClusterMetadata next) {
        boolean isNewEpoch = !next.membership().epoch().equals(epoch());
        metadata = next;
        if (isNewEpoch) {
            topology = next.membership().topology();
        }
        return isNewEpoch;
    }

    public ClusterMetadata metadata() {
        return metadata;
    }

    public Topology topology() {
        return topology;
    }

    Epoch epoch() {
        return topology.epoch();
    }

    /** The ring of reads. */
    public Ring readRing() {
        return topology.readRing();
    }

    /** What holds for the bucket's requests that do not say otherwise. */
    public BucketProperties bucketProperties(String name) {
        return metadata.bucket(name);
    }

    public PartitionId partitionOf(Key key) {
        return readRing().partitioner().of(key);
    }

    /** The key's preference list, split after the first n; a smaller cluster has a shorter one. */
    public PreferenceList readPreferenceList(Key key, int n) {
        return readPreferenceList(partitionOf(key), n);
    }

    /** The same of a partition. */
    public PreferenceList readPreferenceList(PartitionId partition, int n) {
        return readRing().preferenceList(partition, n);
    }

    /** The preference lists in each of which a write of the key needs its quorum. */
    public List<PreferenceList> writePreferenceLists(Key key, int n) {
        return topology.writePreferenceLists(partitionOf(key), n);
    }
}
