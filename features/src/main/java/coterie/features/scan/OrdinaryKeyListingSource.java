package coterie.features.scan;

import coterie.cluster.api.GetRequest;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.QuorumSpec;
import coterie.cluster.message.PeerReply;
import coterie.cluster.shard.ShardContext;
import coterie.replication.quorum.QuorumRules;
import coterie.replication.quorum.ReadOperation;
import coterie.replication.quorum.ReadPurpose;
import coterie.replication.replica.Replica;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.ring.PreferenceList;
import java.util.List;
import java.util.function.Consumer;

/**
 * The key space of ordinary keys, for listings.
 *
 * @param quorum the number of replicas of the bucket's keys, and how many must respond
 * @param requiresVerifiedReplicas whether a replica counts only if it has lost no writes
 */
record OrdinaryKeyListingSource(
        ShardContext shard,
        Replica replica,
        QuorumSpec quorum,
        boolean requiresVerifiedReplicas,
        boolean mustBeComplete)
        implements ListingSource {

    @Override
    public List<PreferenceList> preferenceLists(PartitionId partition) {
        return List.of(shard.placement().readList(partition, quorum.n(), quorum.kind()));
    }

    @Override
    public boolean isStrong() {
        return false;
    }

    @Override
    public void read(Key key, long timeoutNanos, Consumer<ReadOutcome> listener) {
        BucketProperties bucket = shard.rings().bucketProperties(key.bucket());
        QuorumSpec overlapping =
                QuorumRules.of(shard, bucket, quorum.kind(), null)
                        .forOverlappingRead(quorum, false);
        GetRequest request = new GetRequest(key, null, null, null, quorum.kind(), timeoutNanos);
        new ReadOperation(shard, replica, request, overlapping, ReadPurpose.FIND_ALL, listener)
                .start();
    }

    /** The replica's queue of scans may soon have room again. */
    @Override
    public boolean isRetryable(PeerReply.Reason rejection) {
        return rejection == PeerReply.Reason.OVERLOADED;
    }
}
