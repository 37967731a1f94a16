package coterie.replication.shard;

import coterie.replication.api.Failure.ReplicaState;
import coterie.replication.api.RequestTrace;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.PeerRequest;
import coterie.ring.Key;
import coterie.ring.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The base class of a shard's asynchronous operations. An operation lasts from its first request to
 * its last reply or its deadline, whichever comes first.
 *
 * <p>It owns its requests and timers. When it ends, they are released, and late replies are
 * ignored.
 *
 * @param <T> the result
 */
public abstract class Operation<T> {

    /** How long whoever has too much to do is left alone before it is asked again. */
    protected static final long OVERLOAD_PAUSE_NANOS = 50_000_000L;

    /** How often a request that waits for room in a peer's queue tries again. */
    private static final long CONGESTION_PAUSE_NANOS = 10_000_000L;

    private final ShardContext shard;
    private final long deadline;
    private final Tracer tracer;
    private final Consumer<T> listener;
    private final List<Long> requestIds = new ArrayList<>(2);
    private final List<Environment.Timer> timers = new ArrayList<>(2);
    private long reservedBytes;
    private int requestGeneration;
    private boolean ended;
    private boolean isRegistered;
    @Nullable Operation<?> previous;
    @Nullable Operation<?> next;

    protected Operation(ShardContext shard, long timeoutNanos, Consumer<T> listener) {
        this(shard, timeoutNanos, null, listener);
    }

    protected Operation(
            ShardContext shard,
            long timeoutNanos,
            @Nullable RequestTrace trace,
            Consumer<T> listener) {
        this.listener = listener;
        this.shard = shard;
        this.tracer = Tracer.of(shard, trace);
        this.deadline = shard.environment().nanos() + timeoutNanos;
    }

    /** The time is up: answer what there is to answer, and end. */
    protected abstract void onDeadline();

    /**
     * The shard goes by another ring from now on, and so does this operation, which has not ended.
     * Most have nothing to change: the few requests that are rejected are as good as lost.
     */
    protected void onRingChanged() {}

    protected final ShardContext shard() {
        return shard;
    }

    public final Tracer tracer() {
        return tracer;
    }

    /** For an operation that continues after its response, or hands its request to another. */
    protected final Consumer<T> listener() {
        return listener;
    }

    protected final boolean hasEnded() {
        return ended;
    }

    protected final long remainingNanos() {
        return Math.max(0, deadline - shard.environment().nanos());
    }

    /** What is left of the time, as messages carry it: at least 1. */
    protected final int remainingMillis() {
        return (int) Math.max(1, remainingNanos() / 1_000_000);
    }

    /** Counts a record of this size as held until the end, in the place of a smaller one. */
    protected final void reserveMemory(long bytes) {
        if (!ended && bytes > reservedBytes && bytes >= RecordMemoryUsage.MIN_COUNTED_BYTES) {
            shard.recordMemory().add(bytes - reservedBytes);
            reservedBytes = bytes;
        }
    }

    /**
     * Holds a reply's record. An operation that holds nothing yet must find room; one that does may
     * continue, so that some operation always finishes.
     */
    protected final boolean tryReserveMemory(long bytes) {
        boolean isAllowed = reservedBytes > 0 || hasMemoryFor(bytes);
        if (isAllowed) {
            reserveMemory(bytes);
        }
        return isAllowed;
    }

    /** Whether the node has room for one more record of this size. */
    protected final boolean hasMemoryFor(long bytes) {
        return bytes < RecordMemoryUsage.MIN_COUNTED_BYTES
                || !shard.recordMemory().isLimitReached();
    }

    protected final boolean hasMemoryToAwaitLateReplies() {
        return reservedBytes == 0 || shard.recordMemory().allowsAwaitingLateReplies();
    }

    /** Sees to it that the operation ends. */
    protected final void armDeadline() {
        if (!ended && !isRegistered) {
            isRegistered = true;
            shard.activeOperations().add(this);
        }
        schedule(remainingNanos(), this::onDeadline);
    }

    /** Runs the task after the delay, unless the operation has ended by then. */
    protected final Environment.Timer schedule(long delayNanos, Runnable task) {
        if (ended) {
            return () -> {};
        }
        timers.add(shard.environment().schedule(delayNanos, task));
        return timers.getLast();
    }

    /**
     * Puts a request to a peer, unless there is no connection to it or the operation has ended;
     * false then.
     */
    protected final <R extends PeerReply> boolean trySend(
            NodeId peer,
            LongFunction<? extends PeerRequest<R>> request,
            PendingCalls.ReplyHandler<R> handler) {
        if (ended || !shard.canSendTo(peer)) {
            return false;
        }
        if (!shard.environment().isCongested(peer)) {
            requestIds.add(shard.pendingCalls().send(peer, request, handler));
            return true;
        }
        // Back-pressure: the operation keeps its record, and so delays the admission of others.
        int generation = requestGeneration;
        schedule(
                CONGESTION_PAUSE_NANOS,
                () -> {
                    if (requestGeneration == generation && !trySend(peer, request, handler)) {
                        handler.onFailed(peer, ReplicaState.UNREACHABLE);
                    }
                });
        return true;
    }

    /** Sends a request. A failure to send is reported before this returns. */
    protected final <R extends PeerReply> void call(
            NodeId peer,
            LongFunction<? extends PeerRequest<R>> request,
            Consumer<R> onReply,
            Consumer<CallFailure> onFailure) {
        PendingCalls.ReplyHandler<R> handler =
                new PendingCalls.ReplyHandler<>() {
                    @Override
                    public void onReply(NodeId from, R reply) {
                        onReply.accept(reply);
                    }

                    @Override
                    public void onRejected(NodeId from, PeerReply.Refused rejection) {
                        onFailure.accept(
                                new CallFailure(rejection.reason().toReplicaState(), rejection));
                    }

                    @Override
                    public void onFailed(NodeId to, ReplicaState state) {
                        onFailure.accept(new CallFailure(state, null));
                    }
                };
        if (!trySend(peer, request, handler)) {
            handler.onFailed(peer, ReplicaState.UNREACHABLE);
        }
    }

    /** Finds out whether the peer's shard for the key responds. A rejection is a response too. */
    protected final void probe(NodeId peer, Key key, Consumer<Boolean> onResult) {
        call(
                peer,
                id -> new PeerRequest.Probe(id, shard.epoch(), shard.rings().partitionOf(key)),
                _ -> onResult.accept(true),
                failure -> onResult.accept(failure.rejection() != null));
    }

    /** Does not wait for the answers to its requests any more. */
    protected final void abandonRequests() {
        for (int i = 0; i < requestIds.size(); i++) {
            shard.pendingCalls().abandon(requestIds.get(i));
        }
        requestIds.clear();
        requestGeneration++;
    }

    /** Ends the operation and reports its result, unless it has already ended. */
    protected final void finish(@Nullable T result) {
        if (!ended) {
            endWithoutResult();
            listener.accept(result);
        }
    }

    protected final void endWithoutResult() {
        if (!ended) {
            ended = true;
            if (isRegistered) {
                shard.activeOperations().remove(this);
            }
            if (reservedBytes > 0) {
                shard.recordMemory().add(-reservedBytes);
            }
            abandonRequests();
            for (int i = 0; i < timers.size(); i++) {
                timers.get(i).cancel();
            }
            timers.clear();
        }
    }
}
