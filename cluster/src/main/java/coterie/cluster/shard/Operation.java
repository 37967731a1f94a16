package coterie.cluster.shard;

import coterie.cluster.api.Failure.ReplicaState;
import coterie.cluster.api.RequestTrace;
import coterie.cluster.environment.Environment;
import coterie.cluster.environment.OperationTimers;
import coterie.cluster.message.PeerReply;
import coterie.cluster.message.PeerRequest;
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

    /** The delay before a request to an overloaded node is retried. */
    protected static final long OVERLOAD_PAUSE_NANOS = 50_000_000L;

    /** The retry interval while a peer's send queue is full. */
    private static final long CONGESTION_PAUSE_NANOS = 10_000_000L;

    private final ShardContext shard;
    private final long deadline;
    private final Tracer tracer;
    private final Consumer<T> listener;
    private final List<Long> requestIds = new ArrayList<>(2);
    private final OperationTimers timers;
    private long reservedBytes;
    private @Nullable Key sharedMap;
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
        this.timers = new OperationTimers(shard.environment());
        this.tracer = Tracer.of(shard, trace);
        this.deadline = shard.environment().nanos() + timeoutNanos;
    }

    /** Called at the deadline. It must report any outstanding result and end the operation. */
    protected abstract void onDeadline();

    /**
     * Called when the shard adopts a new ring while this operation is running. Most operations need
     * not react, and treat requests rejected for their old epoch as failed.
     */
    protected void onRingChanged() {}

    /** Called once, however the operation ends, and before its result is reported. */
    protected void onEnded() {}

    protected final ShardContext shard() {
        return shard;
    }

    public final Tracer tracer() {
        return tracer;
    }

    /**
     * Exposes the result listener, for operations that continue after responding or delegate to
     * another operation.
     */
    protected final Consumer<T> listener() {
        return listener;
    }

    protected final boolean hasEnded() {
        return ended;
    }

    protected final long remainingNanos() {
        return Math.max(0, deadline - shard.environment().nanos());
    }

    /** The remaining timeout for use in messages, at least 1. */
    protected final int remainingMillis() {
        return (int) Math.max(1, remainingNanos() / 1_000_000);
    }

    /**
     * Raises this operation's memory reservation to the size of a record. The reservation is
     * released when the operation ends.
     */
    protected final void reserveMemory(long bytes) {
        if (!ended && bytes > reservedBytes && bytes >= RecordMemoryUsage.MIN_COUNTED_BYTES) {
            shard.recordMemory().add(bytes - reservedBytes);
            reservedBytes = bytes;
        }
    }

    /** Counts records that come and go during a long operation. The delta may be negative. */
    protected final void adjustReservation(long deltaBytes) {
        if (!ended && deltaBytes != 0) {
            shard.recordMemory().add(deltaBytes);
            reservedBytes += deltaBytes;
        }
    }

    /** Reserves memory for a large map, whose entries the operations on its key share. */
    protected final void reserveSharedMemory(Key key, long bytes) {
        if (!ended && sharedMap == null) {
            sharedMap = key;
            shard.recordMemory().acquireShared(key, bytes);
        }
    }

    /**
     * Reserves memory for a reply's record. The limit applies only to an operation without a
     * reservation, so that some operation can always finish.
     */
    protected final boolean tryReserveMemory(long bytes) {
        if (reservedBytes > 0) {
            reserveMemory(bytes);
        }
        return tryGrowReservation(bytes);
    }

    /**
     * Like {@link #tryReserveMemory}, for an operation that collects many replies. Its first
     * reservation says little about its last, so the limit applies to each.
     */
    protected final boolean tryGrowReservation(long bytes) {
        if (ended || bytes <= reservedBytes || bytes < RecordMemoryUsage.MIN_COUNTED_BYTES) {
            return true;
        }
        boolean isReserved =
                shard.recordMemory().quota().reserve(bytes - reservedBytes, reservedBytes) == null;
        reservedBytes = isReserved ? bytes : reservedBytes;
        return isReserved;
    }

    protected final boolean hasMemoryToAwaitLateReplies() {
        return reservedBytes == 0 || shard.recordMemory().allowsAwaitingLateReplies();
    }

    /** Registers the operation as active, and starts its deadline timer. */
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
        return timers.schedule(delayNanos, task);
    }

    /** Sends a request. Returns false if the peer is disconnected or the operation has ended. */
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
        // Back-pressure: the operation keeps its memory reservation while it waits, which limits
        // the admission of new requests.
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

    /** Stops waiting for replies to all requests sent so far. */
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
            if (sharedMap != null) {
                shard.recordMemory().releaseShared(sharedMap);
            }
            abandonRequests();
            timers.cancelAll();
            onEnded();
        }
    }
}
