package coterie.node;

import coterie.cluster.membership.log.MetadataLog;
import coterie.cluster.membership.log.ProposalResult;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.Command;
import coterie.cluster.shard.Operation;
import coterie.cluster.shard.ShardContext;
import coterie.node.report.ReportRequest;
import coterie.ring.MemberState;
import coterie.ring.NodeId;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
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

    private static final long POLL_NANOS = 20_000_000L;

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
                                BucketChecks.APPLIED + log.nextSlot(),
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
        Command begin = new Command.BeginEmptinessCheck(bucket, id);
        // This first check proves nothing, but spares a bucket with keys the further steps.
        checkAll(
                state,
                BucketChecks.EMPTY + bucket,
                () -> commit(begin, begun -> proveEmpty(begun, onDone), onDone),
                onDone);
    }

    private void proveEmpty(ClusterMetadata state, Runnable onDone) {
        long id = state.bucket(command.bucket()).quorumChange().checkId();
        if (id == 0) {
            onDone.run();
            return;
        }
        Command clear = new Command.ClearEarlierN(command.bucket(), id, state.membership().epoch());
        Consumer<ClusterMetadata> onCleared =
                cleared -> checkAll(cleared, BucketChecks.APPLIED + log.nextSlot(), onDone, onDone);
        Runnable onEmpty = () -> commit(clear, onCleared, onDone);
        String empty = BucketChecks.EMPTY + command.bucket();
        // The second round finds a hint that was delivered during the first.
        Runnable onDrained =
                () -> checkAll(state, empty, () -> checkAll(state, empty, onEmpty, onDone), onDone);
        checkAll(state, BucketChecks.DRAINED + log.nextSlot(), onDrained, onDone);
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
            ClusterMetadata state, String topic, Runnable onConfirmed, Runnable otherwise) {
        new Check(
                        shard,
                        nanosLeft(),
                        topic,
                        isConfirmed -> (isConfirmed ? onConfirmed : otherwise).run())
                .start(state);
    }

    /** Reports whether all members have confirmed a topic of {@link BucketChecks}. */
    static void checkMembers(
            ShardContext shard, String topic, long timeoutNanos, Consumer<Boolean> listener) {
        new Check(shard, timeoutNanos, topic, listener).start(shard.rings().metadata());
    }

    private long nanosLeft() {
        return Math.max(1, deadlineNanos - shard.environment().nanos());
    }

    /**
     * Waits for every reachable member, and reports whether all members have confirmed the topic.
     */
    private static final class Check extends Operation<Boolean> {
        private final String topic;
        private final Set<NodeId> awaited = new TreeSet<>();
        private boolean isConfirmed = true;

        Check(ShardContext shard, long timeoutNanos, String topic, Consumer<Boolean> listener) {
            super(shard, timeoutNanos, listener);
            this.topic = topic;
        }

        void start(ClusterMetadata metadata) {
            metadata.membership()
                    .states()
                    .forEach((member, state) -> {
                        if (state != MemberState.REMOVED) {
                            awaited.add(member);
                        }
                    });
            armDeadline();
            List.copyOf(awaited).forEach(this::send);
            schedule(POLL_NANOS, this::skipUnreachableMembers);
        }

        private void send(NodeId member) {
            call(
                    member,
                    id -> new ReportRequest(id, shard().epoch(), topic),
                    reply -> {
                        if (reply.text().equals(BucketChecks.RETRY)) {
                            schedule(POLL_NANOS, () -> send(member));
                        } else {
                            complete(member, reply.text().equals(BucketChecks.YES));
                        }
                    },
                    _ -> complete(member, false));
        }

        private void skipUnreachableMembers() {
            for (NodeId member : List.copyOf(awaited)) {
                if (!shard().isReachable(member) || shard().healthOf(member).isDiskUnusable()) {
                    complete(member, false);
                }
            }
            schedule(POLL_NANOS, this::skipUnreachableMembers);
        }

        private void complete(NodeId member, boolean hasConfirmed) {
            isConfirmed &= hasConfirmed;
            if (awaited.remove(member) && awaited.isEmpty()) {
                finish(isConfirmed);
            }
        }

        @Override
        protected void onDeadline() {
            finish(false);
        }
    }
}
