package coterie.node;

import static coterie.node.barrier.MemberBarrier.TIMEOUT_NANOS;

import coterie.cluster.membership.log.MetadataLog;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.shard.ShardContext;
import coterie.consensus.LogSlot;
import coterie.node.barrier.MemberBarrier;
import coterie.node.barrier.MemberCheck;
import coterie.replication.repair.ReplicaCountRaiser.Goal;
import java.util.Map;
import java.util.TreeMap;

/**
 * Tells the shards when no further write of a bucket's earlier settings can arrive: every member
 * has completed the requests that used them, and after that has delivered its hints. Replicas
 * cannot tell such writes from those that ask for a lower N. Runs on the first shard's mailbox.
 */
final class QuorumChangeDrain {

    private static final long POLL_NANOS = 500_000_000L;

    private final Shards shards;
    private final ShardContext shard;
    private final MetadataLog log;
    private final Map<String, Goal> draining = new TreeMap<>();
    private final Map<String, Goal> drained = new TreeMap<>();
    private boolean isBusy;

    QuorumChangeDrain(Shards shards, MetadataLog log) {
        this.shards = shards;
        this.shard = shards.first().context();
        this.log = log;
    }

    void onMetadataChanged() {
        ClusterMetadata metadata = shard.rings().metadata();
        Map<String, Goal> goals = Goal.allIn(metadata);
        // Without an id, a change cannot be told from a later one with the same settings.
        goals.values().removeIf(goal -> goal.change().checkId() == 0);
        draining.entrySet().retainAll(goals.entrySet());
        if (drained.entrySet().retainAll(goals.entrySet())) {
            publish();
        }
        if (isBusy || drained.equals(goals)) {
            return;
        }
        isBusy = true;
        draining.putAll(goals);
        awaitRequests(log.nextSlot());
    }

    private void awaitRequests(LogSlot nextSlot) {
        Runnable retry =
                () -> {
                    if (draining.isEmpty()) {
                        startAgain();
                    } else {
                        shard.environment().schedule(TIMEOUT_NANOS, () -> awaitRequests(nextSlot));
                    }
                };
        new MemberBarrier(
                        shard,
                        new MemberCheck.Drained(nextSlot.number()),
                        TIMEOUT_NANOS,
                        () -> awaitHints(shard.environment().nanos()),
                        retry)
                .askAll(shard.rings().metadata());
    }

    private void awaitHints(long completedAtNanos) {
        if (draining.isEmpty()
                || shards.first()
                        .ordinaryShard()
                        .tombstoneCollector()
                        .areAllHintsNewerThan(completedAtNanos)) {
            drained.putAll(draining);
            publish();
            startAgain();
        } else {
            shard.publishOldestHintAge();
            shard.environment().schedule(POLL_NANOS, () -> awaitHints(completedAtNanos));
        }
    }

    private void startAgain() {
        isBusy = false;
        onMetadataChanged();
    }

    private void publish() {
        Map<String, Goal> copy = new TreeMap<>(drained);
        shards.postToAll(each -> each.ordinaryShard().replicaCountRaiser().onDrained(copy));
    }
}
