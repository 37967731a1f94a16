package coterie.node.migration;

import static coterie.node.barrier.MemberBarrier.TIMEOUT_NANOS;

import coterie.cluster.environment.RepeatingTask;
import coterie.cluster.membership.log.MetadataLog;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.Command;
import coterie.cluster.shard.ShardContext;
import coterie.node.barrier.MemberBarrier;
import coterie.node.barrier.MemberCheck;

/**
 * Lets the leader complete a migration by making buckets strict. Runs on the first shard's mailbox.
 *
 * <p>Before cluster version 0.10, the default quorum was sloppy. A write that fallbacks have
 * acknowledged may be only in hints, where no strict read looks. So nodes accept no requests for
 * data until two checks of all members have succeeded, in this order:
 *
 * <ol>
 *   <li>Every request that a node of the last release may have begun as sloppy has completed.
 *   <li>No member has a hint, or knows of a replica that may lack an ordinary write.
 * </ol>
 */
public final class HintDrain {

    private static final long POLL_NANOS = 250_000_000L;

    private final ShardContext shard;
    private final MetadataLog log;
    private final RepeatingTask turns;

    public HintDrain(ShardContext shard, MetadataLog log) {
        this.shard = shard;
        this.log = log;
        this.turns =
                new RepeatingTask(
                        shard.environment(),
                        POLL_NANOS,
                        () -> shard.rings().metadata().isDrainingHints(),
                        this::takeTurn);
    }

    public void onMetadataChanged() {
        turns.wake();
    }

    private void takeTurn(Runnable onDone) {
        ClusterMetadata metadata = shard.rings().metadata();
        // During a ring change, a delivered hint may be only on a replica that is about to be
        // replaced.
        if (!metadata.isDrainingHints()
                || !shard.self().equals(log.view().leader())
                || metadata.membership().pendingChange() != null) {
            onDone.run();
            return;
        }
        Command drained = new Command.HintsDrained(shard.epoch());
        Runnable propose = () -> log.propose(drained, TIMEOUT_NANOS, _ -> onDone.run());
        askAll(
                new MemberCheck.Drained(log.nextSlot().number()),
                () -> askAll(new MemberCheck.Delivered(), propose, onDone),
                onDone);
    }

    private void askAll(MemberCheck check, Runnable onConfirmed, Runnable otherwise) {
        new MemberBarrier(shard, check, TIMEOUT_NANOS, onConfirmed, otherwise)
                .askAll(shard.rings().metadata());
    }
}
