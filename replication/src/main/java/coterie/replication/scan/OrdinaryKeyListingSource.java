package coterie.replication.scan;

import coterie.replication.api.QuorumSpec;
import coterie.replication.shard.ShardContext;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.PeerReply.PartitionPage;
import coterie.replication.transport.message.PeerRequest;
import coterie.ring.PartitionId;
import coterie.ring.PreferenceList;
import java.util.List;

/**
 * The key space of ordinary keys, for listings.
 *
 * @param quorum the number of replicas of the bucket's keys, and how many must respond
 * @param requiresVerifiedReplicas whether a replica counts only if it has lost no writes
 */
record OrdinaryKeyListingSource(
        ShardContext shard, QuorumSpec quorum, boolean requiresVerifiedReplicas)
        implements ListingSource<PeerReply.Keys> {

    @Override
    public List<PreferenceList> preferenceLists(PartitionId partition) {
        return List.of(shard.placement().readList(partition, quorum.n(), quorum.kind()));
    }

    @Override
    public PeerRequest<PeerReply.Keys> pageRequest(PeerRequest.ListKeys keys, boolean withRuns) {
        return keys;
    }

    @Override
    public PartitionPage toPage(PeerReply.Keys reply) {
        return PartitionPage.ofOrdinaryKeys(reply.keys(), reply.resumeAfter(), reply.complete());
    }

    @Override
    public boolean isStrong() {
        return false;
    }

    /** The replica's queue of scans may soon have room again. */
    @Override
    public boolean isRetryable(PeerReply.Reason rejection) {
        return rejection == PeerReply.Reason.OVERLOADED;
    }
}
