package coterie.node;

import coterie.cluster.membership.log.MetadataLog;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.Command;
import coterie.cluster.shard.ShardContext;

/**
 * Lets the leader complete the upgrade that makes buckets strict. Runs on the first shard's
 * mailbox.
 *
 * <p>A write that fallbacks have acknowledged may be only in hints, where no strict read looks. So
 * the upgrade first makes requests strict, and is final only after two checks of all members, in
 * this order:
 *
 * <ol>
 *   <li>Every request that may still have been sloppy has completed.
 *   <li>No member has a hint, or knows of a replica that may lack an ordinary write.
 * </ol>
 */
final class HintDrain {
    private static final long TIMEOUT_NANOS = 3_000_000_000L;
    private static final long POLL_NANOS = 250_000_000L;

    private final ShardContext shard;
    private final MetadataLog log;
    private boolean isBusy;

    HintDrain(ShardContext shard, MetadataLog log) {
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
        isBusy = metadata.isDrainingHints();
        if (!isBusy) {
            return;
        }
        // During a ring change, a delivered hint may be only on a replica that is about to be
        // replaced.
        if (!shard.self().equals(log.view().leader())
                || metadata.membership().pendingChange() != null) {
            retryLater();
            return;
        }
        Command drained = new Command.HintsDrained(shard.epoch());
        Runnable propose = () -> log.propose(drained, TIMEOUT_NANOS, _ -> retryLater());
        check(BucketChecks.DRAINED + log.nextSlot(), () -> check(BucketChecks.DELIVERED, propose));
    }

    private void check(String topic, Runnable onConfirmed) {
        BucketChange.checkMembers(
                shard,
                topic,
                TIMEOUT_NANOS,
                isConfirmed -> {
                    if (isConfirmed) {
                        onConfirmed.run();
                    } else {
                        retryLater();
                    }
                });
    }

    private void retryLater() {
        shard.environment().schedule(POLL_NANOS, this::beginTurn);
    }
}
