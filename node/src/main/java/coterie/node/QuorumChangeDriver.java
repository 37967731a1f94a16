package coterie.node;

import static coterie.node.barrier.MemberBarrier.TIMEOUT_NANOS;

import coterie.cluster.bucket.QuorumChange;
import coterie.cluster.environment.RepeatingTask;
import coterie.cluster.membership.log.MetadataLog;
import coterie.cluster.metadata.Command;
import coterie.cluster.shard.ShardContext;
import coterie.node.barrier.MemberBarrier;
import coterie.node.barrier.MemberCheck;
import coterie.replication.repair.ReplicaCountRaiser.Goal;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.storage.ShardMap;
import java.util.Iterator;
import java.util.List;
import java.util.Set;

/**
 * Lets the leader end each change of a bucket's n or w, once every shard of every member has done
 * its part. The proof names its check and epoch, so a deposed leader does no harm. Runs on the
 * first shard's mailbox.
 */
final class QuorumChangeDriver {

    private static final long POLL_NANOS = 500_000_000L;

    private final ShardContext shard;
    private final MetadataLog log;
    private final RepeatingTask turns;

    QuorumChangeDriver(ShardContext shard, MetadataLog log) {
        this.shard = shard;
        this.log = log;
        this.turns =
                new RepeatingTask(
                        shard.environment(),
                        POLL_NANOS,
                        () -> !changingBuckets().isEmpty(),
                        onDone -> visitNext(changingBuckets().iterator(), onDone));
    }

    void onMetadataChanged() {
        turns.wake();
    }

    private Set<String> changingBuckets() {
        return Goal.allIn(shard.rings().metadata()).keySet();
    }

    private void visitNext(Iterator<String> buckets, Runnable onDone) {
        if (!buckets.hasNext() || !shard.self().equals(log.view().leader())) {
            onDone.run();
            return;
        }
        Runnable next = () -> shard.environment().schedule(0, () -> visitNext(buckets, onDone));
        String bucket = buckets.next();
        QuorumChange change = shard.rings().bucketProperties(bucket).quorumChange();
        if (!change.isInProgress()) {
            next.run();
        } else if (change.checkId() == 0) {
            long id = shard.environment().random().nextLong() | 1;
            log.propose(new Command.BeginQuorumCheck(bucket, id), TIMEOUT_NANOS, _ -> next.run());
        } else {
            Command.EndQuorumChange end =
                    new Command.EndQuorumChange(bucket, change.checkId(), shard.epoch());
            List<NodeId> members =
                    shard.rings().readRing().members().stream().map(Member::id).toList();
            Runnable propose = () -> log.propose(end, TIMEOUT_NANOS, _ -> next.run());
            // This node comes first, so that a change that waits for a member costs no messages.
            askAll(end, List.of(shard.self()), () -> askAll(end, members, propose, next), next);
        }
    }

    private void askAll(
            Command.EndQuorumChange end,
            List<NodeId> members,
            Runnable onCopied,
            Runnable otherwise) {
        long timeoutNanos = TIMEOUT_NANOS * ShardMap.MAX_SHARDS;
        new MemberBarrier(shard, new MemberCheck.Copied(end), timeoutNanos, onCopied, otherwise)
                .ask(members);
    }
}
