package coterie.replication.request;

import coterie.replication.api.QuorumTerms;
import coterie.replication.message.RegisterReply.Listed;
import coterie.replication.message.Reply;
import coterie.replication.message.Request;
import coterie.replication.register.Ballot;
import coterie.replication.shard.ShardContext;
import coterie.ring.PartitionId;
import coterie.ring.PreferenceList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The key space of ordinary keys, for listings. A key is listed if any queried replica holds it.
 *
 * @param terms the number of replicas of the bucket's keys, and how many must respond
 * @param mustBeComplete whether a replica counts only if it has lost no writes
 */
record OrdinaryKeys(ShardContext shard, QuorumTerms terms, boolean mustBeComplete)
        implements KeySpace<Reply.Keys> {

    @Override
    public List<PreferenceList> lists(PartitionId partition) {
        return List.of(shard.rings().replicas(partition, terms.n()));
    }

    @Override
    public Request<Reply.Keys> query(Request.ListKeys keys) {
        return keys;
    }

    @Override
    public @Nullable Page page(Reply.Keys reply) {
        if (mustBeComplete && !reply.complete()) {
            return null;
        }
        List<Listed.Entry> entries =
                reply.keys().stream().map(key -> new Listed.Entry(key, Ballot.NONE, true)).toList();
        return new Page(entries, reply.resumeAfter());
    }

    /** A listing asks for many partitions at once, and may itself be what fills the queue. */
    @Override
    public boolean mayPass(Reply.Reason rejection) {
        return rejection == Reply.Reason.OVERLOADED;
    }
}
