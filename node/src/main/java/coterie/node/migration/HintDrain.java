package coterie.node.migration;

import coterie.cluster.membership.log.MetadataLog;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.Command;
import coterie.cluster.shard.ShardContext;
import java.util.function.Consumer;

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

    /** Each check tells its listener whether all members have confirmed it. */
    public interface MemberChecks {
        void checkRequestsCompleted(Consumer<Boolean> listener);

        void checkWritesDelivered(Consumer<Boolean> listener);
    }

    private static final long TIMEOUT_NANOS = 3_000_000_000L;
    private static final long POLL_NANOS = 250_000_000L;

    private final ShardContext shard;
    private final MetadataLog log;
    private final MemberChecks checks;
    private boolean isBusy;

    public HintDrain(ShardContext shard, MetadataLog log, MemberChecks checks) {
        this.shard = shard;
        this.log = log;
        this.checks = checks;
    }

    public void onMetadataChanged() {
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
        checks.checkRequestsCompleted(
                onceConfirmed(() -> checks.checkWritesDelivered(onceConfirmed(propose))));
    }

    private Consumer<Boolean> onceConfirmed(Runnable next) {
        return isConfirmed -> {
            if (isConfirmed) {
                next.run();
            } else {
                retryLater();
            }
        };
    }

    private void retryLater() {
        shard.environment().schedule(POLL_NANOS, this::beginTurn);
    }
}
