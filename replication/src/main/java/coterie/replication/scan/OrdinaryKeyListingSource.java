package coterie.replication.scan;

import coterie.replication.api.QuorumSpec;
import coterie.replication.shard.ShardContext;
import coterie.replication.strong.register.Ballot;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.PeerRequest;
import coterie.replication.transport.message.RegisterReply.Listed;
import coterie.ring.PartitionId;
import coterie.ring.PreferenceList;
import java.util.List;
import org.jspecify.annotations.Nullable;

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
    public @Nullable Page toPage(PeerReply.Keys reply) {
        if (requiresVerifiedReplicas && !reply.complete()) {
            return null;
        }
        List<Listed.Entry> entries =
                reply.keys().stream().map(key -> new Listed.Entry(key, Ballot.NONE, true)).toList();
        return new Page(entries, reply.resumeAfter(), reply.complete());
    }

    /** A listing requests many partitions at once, so it may have caused the overload itself. */
    @Override
    public boolean isRetryable(PeerReply.Reason rejection) {
        return rejection == PeerReply.Reason.OVERLOADED;
    }
}
