package coterie.node;

import coterie.cluster.membership.log.MetadataLog;
import coterie.cluster.membership.log.ProposalResult;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.Command;
import coterie.cluster.shard.ShardContext;
import coterie.node.barrier.MemberBarrier;
import coterie.node.barrier.MemberCheck;
import coterie.node.barrier.MemberCheck.Applied;
import coterie.node.barrier.MemberCheck.Drained;
import coterie.node.barrier.MemberCheck.Empty;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Commits a change of a bucket's properties, and waits until the members use it. Runs on the first
 * shard.
 *
 * <p>Buckets are not created, so any bucket may have keys under the default n. Its earlier values
 * of n are therefore recorded first, and cleared only after this proof that no acknowledged write
 * used them: every member has completed the requests that began before the change, and after that
 * no member has a record of the bucket. Otherwise {@link QuorumChangeDriver} ends the change later.
 */
final class BucketChange {

    private final ShardContext shard;
    private final MetadataLog log;
    private final Command.OnBucket command;
    private final long deadlineNanos;

    BucketChange(ShardContext shard, MetadataLog log, Command.OnBucket command, long timeoutNanos) {
        this.shard = shard;
        this.log = log;
        this.command = command;
        this.deadlineNanos = shard.environment().nanos() + timeoutNanos;
    }

    void start(BiConsumer<ProposalResult, Boolean> listener) {
        log.propose(
                command,
                nanosLeft(),
                result -> {
                    if (result instanceof ProposalResult.Committed(ClusterMetadata state)) {
                        checkAll(
                                state,
                                new Applied(log.nextSlot().number()),
                                () ->
                                        clearEarlierNIfEmpty(
                                                state, () -> listener.accept(result, false)),
                                () -> listener.accept(result, true));
                    } else {
                        listener.accept(result, false);
                    }
                });
    }

    private void clearEarlierNIfEmpty(ClusterMetadata state, Runnable onDone) {
        String bucket = command.bucket();
        if (!state.bucket(bucket).quorumChange().isInProgress()) {
            onDone.run();
            return;
        }
        long id = shard.environment().random().nextLong() | 1;
        Command begin = new Command.BeginQuorumCheck(bucket, id);
        // This first check proves nothing, but spares a bucket with keys the further steps.
        checkAll(
                state,
                new Empty(bucket),
                () -> commit(begin, begun -> proveEmpty(begun, onDone), onDone),
                onDone);
    }

    private void proveEmpty(ClusterMetadata state, Runnable onDone) {
        long id = state.bucket(command.bucket()).quorumChange().checkId();
        if (id == 0) {
            onDone.run();
            return;
        }
        Command clear =
                new Command.EndQuorumChange(command.bucket(), id, state.membership().epoch());
        Consumer<ClusterMetadata> onCleared =
                cleared -> checkAll(cleared, new Applied(log.nextSlot().number()), onDone, onDone);
        Runnable onEmpty = () -> commit(clear, onCleared, onDone);
        MemberCheck empty = new Empty(command.bucket());
        // The second round finds a hint that was delivered during the first.
        Runnable onDrained =
                () -> checkAll(state, empty, () -> checkAll(state, empty, onEmpty, onDone), onDone);
        checkAll(state, new Drained(log.nextSlot().number()), onDrained, onDone);
    }

    private void commit(Command step, Consumer<ClusterMetadata> onCommitted, Runnable otherwise) {
        log.propose(
                step,
                nanosLeft(),
                result -> {
                    if (result instanceof ProposalResult.Committed(ClusterMetadata state)) {
                        onCommitted.accept(state);
                    } else {
                        otherwise.run();
                    }
                });
    }

    private void checkAll(
            ClusterMetadata state, MemberCheck check, Runnable onConfirmed, Runnable otherwise) {
        new MemberBarrier(shard, check, nanosLeft(), onConfirmed, otherwise).askAll(state);
    }

    private long nanosLeft() {
        return Math.max(1, deadlineNanos - shard.environment().nanos());
    }
}
