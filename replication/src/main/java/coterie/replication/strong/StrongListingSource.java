package coterie.replication.strong;

import coterie.replication.api.Quorum;
import coterie.replication.api.QuorumSpec;
import coterie.replication.api.ReplicaCount;
import coterie.replication.scan.ListingSource;
import coterie.replication.shard.ShardContext;
import coterie.replication.transport.message.PeerReply.Reason;
import coterie.ring.PartitionId;
import coterie.ring.PreferenceList;
import java.util.List;

/**
 * Lists strong keys. The coordinator queries a majority of each set of primaries, and {@link
 * StrongListings} serves those queries on a replica.
 *
 * <p>Replies include deleted keys, singly or as runs. A replica that missed a delete still holds
 * the value, and only the tombstone's higher ballot shows that it is gone.
 */
record StrongListingSource(ShardContext shard) implements ListingSource {

    @Override
    public QuorumSpec quorum() {
        return new QuorumSpec(
                StrongPlacement.replicaCount(shard),
                ReplicaCount.Symbolic.QUORUM,
                Quorum.Kind.STRICT);
    }

    @Override
    public List<PreferenceList> preferenceLists(PartitionId partition) {
        return StrongPlacement.preferenceLists(shard, partition);
    }

    @Override
    public boolean isStrong() {
        return true;
    }

    @Override
    public boolean requiresVerifiedReplicas() {
        return true;
    }

    /** A replica that is switching epochs or catching up may be ready soon. */
    @Override
    public boolean isRetryable(Reason rejection) {
        return switch (rejection) {
            case OVERLOADED, NOT_READY, OTHER_EPOCH -> true;
            case UNSUPPORTED, FULL, EXPIRED, STORAGE_FAILED, MISDIRECTED, DATA_LOST -> false;
        };
    }
}
