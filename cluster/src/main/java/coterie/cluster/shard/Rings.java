package coterie.cluster.shard;

import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.ring.Ring;
import coterie.ring.Topology;

/** One shard's copy of the active rings and the rest of the cluster metadata. */
public final class Rings {

    private ClusterMetadata metadata;
    private Topology topology;

    public Rings(ClusterMetadata metadata) {
        this.metadata = metadata;
        this.topology = metadata.membership().topology();
    }

    /**
     * Replaces the metadata.
     *
     * @param next must not be older than the current metadata
     * @return whether the epoch changed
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

    /** The ring that serves reads. */
    public Ring readRing() {
        return topology.readRing();
    }

    /** Returns the bucket's properties, which are the defaults for its requests. */
    public BucketProperties bucketProperties(String name) {
        return metadata.bucketInEffect(name);
    }

    public PartitionId partitionOf(Key key) {
        return readRing().partitioner().of(key);
    }
}
