package coterie.node;

import coterie.cluster.bucket.QuorumChange;
import coterie.cluster.membership.log.MetadataLog;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.Command;
import coterie.cluster.shard.PeerCall;
import coterie.cluster.shard.PeerShards;
import coterie.cluster.shard.ShardContext;
import coterie.replication.repair.IsCopied;
import coterie.replication.repair.ReplicaCountRaiser.Goal;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.IntConsumer;

/**
 * Lets the leader end each change of a bucket's n or w, once every shard of every member has done
 * its part. The proof names its check and epoch, so a deposed leader does no harm. Runs on the
 * first shard's mailbox.
 */
final class QuorumChangeDriver {

    private static final long TIMEOUT_NANOS = 3_000_000_000L;
    private static final long POLL_NANOS = 500_000_000L;

    private final ShardContext shard;
    private final MetadataLog log;

    private boolean isBusy;

    QuorumChangeDriver(ShardContext shard, MetadataLog log) {
        this.shard = shard;
        this.log = log;
    }

    void onMetadataChanged() {
        if (!isBusy) {
            beginTurn();
        }
    }

    private void beginTurn() {
        ClusterMetadata metadata = shard.rings().metadata();
        Set<String> buckets = Goal.allIn(metadata).keySet();
        isBusy = !buckets.isEmpty();
        if (isBusy) {
            visitNext(buckets.iterator());
        }
    }

    private void visitNext(Iterator<String> buckets) {
        if (!buckets.hasNext() || !shard.self().equals(log.view().leader())) {
            shard.environment().schedule(POLL_NANOS, this::beginTurn);
            return;
        }
        Runnable next = () -> shard.environment().schedule(0, () -> visitNext(buckets));
        String bucket = buckets.next();
        QuorumChange change = shard.rings().bucketProperties(bucket).quorumChange();
        if (!change.isInProgress()) {
            next.run();
        } else if (change.checkId() == 0) {
            long id = shard.environment().random().nextLong() | 1;
            log.propose(
                    new Command.BeginEmptinessCheck(bucket, id), TIMEOUT_NANOS, _ -> next.run());
        } else {
            Command.ClearEarlierN end =
                    new Command.ClearEarlierN(bucket, change.checkId(), shard.epoch());
            List<NodeId> members =
                    shard.rings().readRing().members().stream().map(Member::id).toList();
            Runnable propose = () -> log.propose(end, TIMEOUT_NANOS, _ -> next.run());
            // This node comes first, so that a change that waits for a member costs no messages.
            askAll(end, List.of(shard.self()), () -> askAll(end, members, propose, next), next);
        }
    }

    private void askAll(
            Command.ClearEarlierN end,
            List<NodeId> members,
            Runnable onCopied,
            Runnable otherwise) {
        List<Boolean> replies = new ArrayList<>();
        for (NodeId member : members) {
            askShards(
                    end,
                    member,
                    isCopied -> {
                        replies.add(isCopied);
                        if (replies.size() == members.size()) {
                            (replies.contains(false) ? otherwise : onCopied).run();
                        }
                    });
        }
    }

    private void askShards(Command.ClearEarlierN end, NodeId member, Consumer<Boolean> listener) {
        PeerShards.visitAll(
                shard.rings().readRing().partitioner().all(),
                (partition, next) ->
                        askShard(end, member, partition, next, () -> listener.accept(false)),
                () -> listener.accept(true));
    }

    private void askShard(
            Command.ClearEarlierN end,
            NodeId member,
            PartitionId partition,
            IntConsumer onCopied,
            Runnable otherwise) {
        new PeerCall(shard, member, TIMEOUT_NANOS)
                .send(
                        id -> new IsCopied(id, end.at(), partition, end.bucket(), end.checkId()),
                        reply -> {
                            if (reply.isCopied()) {
                                onCopied.accept(reply.shardCount());
                            } else {
                                otherwise.run();
                            }
                        },
                        _ -> otherwise.run());
    }
}
