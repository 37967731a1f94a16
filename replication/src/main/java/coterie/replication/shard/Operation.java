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
    private final List<Long> requests = new ArrayList<>(2);
    private final List<Environment.Timer> timers = new ArrayList<>(2);
    private long heldBytes;
    private int forgotten;
    private boolean ended;
    private boolean isInProgress;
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
    protected abstract void expired();

    /**
     * The shard goes by another ring from now on, and so does this operation, which has not ended.
     * Most have nothing to change: the few requests that are rejected are as good as lost.
     */
    protected void ringChanged() {}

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
    protected final void hold(long bytes) {
        if (!ended && bytes > heldBytes && bytes >= RecordMemoryUsage.MIN_COUNTED_BYTES) {
            shard.heldRecords().add(bytes - heldBytes);
            heldBytes = bytes;
        }
    }

    /**
     * Holds a reply's record. An operation that holds nothing yet must find room; one that does may
     * continue, so that some operation always finishes.
     */
    protected final boolean tryToHold(long bytes) {
        boolean hasRoom = heldBytes > 0 || mayHold(bytes);
        if (hasRoom) {
            hold(bytes);
        }
        return hasRoom;
    }

    /** Whether the node has room for one more record of this size. */
    protected final boolean mayHold(long bytes) {
        return bytes < RecordMemoryUsage.MIN_COUNTED_BYTES || !shard.heldRecords().areTooMany();
    }

    protected final boolean hasRoomToLinger() {
        return heldBytes == 0 || shard.heldRecords().leaveRoomToLinger();
    }

    /** Sees to it that the operation ends. */
    protected final void armDeadline() {
        if (!ended && !isInProgress) {
            isInProgress = true;
            shard.inProgress().add(this);
        }
        after(remainingNanos(), this::expired);
    }

    /** Runs the task after the delay, unless the operation has ended by then. */
    protected final Environment.Timer after(long delayNanos, Runnable task) {
        if (ended) {
            return () -> {};
        }
        timers.add(shard.environment().after(delayNanos, task));
        return timers.getLast();
    }

    /**
     * Puts a request to a peer, unless there is no connection to it or the operation has ended;
     * false then.
     */
    protected final <R extends PeerReply> boolean ask(
            NodeId peer,
            LongFunction<? extends PeerRequest<R>> query,
            PendingCalls.Asker<R> asker) {
        if (ended || !shard.canSendTo(peer)) {
            return false;
        }
        if (!shard.environment().isCongested(peer)) {
            requests.add(shard.calls().ask(peer, query, asker));
            return true;
        }
        // Back-pressure: the operation keeps its record, and so delays the admission of others.
        int forgottenBefore = forgotten;
        after(
                CONGESTION_PAUSE_NANOS,
                () -> {
                    if (forgotten == forgottenBefore && !ask(peer, query, asker)) {
                        asker.failed(peer, ReplicaState.UNREACHABLE);
                    }
                });
        return true;
    }

    /** Sends a request. A failure to send is reported before this returns. */
    protected final <R extends PeerReply> void call(
            NodeId peer,
            LongFunction<? extends PeerRequest<R>> request,
            Consumer<R> onReply,
            Consumer<NoReply> onFailure) {
        PendingCalls.Asker<R> asker =
                new PendingCalls.Asker<>() {
                    @Override
                    public void answered(NodeId from, R reply) {
                        onReply.accept(reply);
                    }

                    @Override
                    public void rejected(NodeId from, PeerReply.Refused rejected) {
                        onFailure.accept(new NoReply(rejected.reason().state(), rejected));
                    }

                    @Override
                    public void failed(NodeId to, ReplicaState state) {
                        onFailure.accept(new NoReply(state, null));
                    }
                };
        if (!ask(peer, request, asker)) {
            asker.failed(peer, ReplicaState.UNREACHABLE);
        }
    }

    /** Finds out whether the peer's shard for the key responds. A rejection is a response too. */
    protected final void probe(NodeId peer, Key key, Consumer<Boolean> isUp) {
        call(
                peer,
                id -> new PeerRequest.Probe(id, shard.epoch(), shard.rings().partitionOf(key)),
                _ -> isUp.accept(true),
                failure -> isUp.accept(failure.rejection() != null));
    }

    /** Does not wait for the answers to its requests any more. */
    protected final void forgetRequests() {
        for (int i = 0; i < requests.size(); i++) {
            shard.calls().forget(requests.get(i));
        }
        requests.clear();
        forgotten++;
    }

    /** Ends the operation and reports its result, unless it has already ended. */
    protected final void finish(@Nullable T result) {
        if (!ended) {
            end();
            listener.accept(result);
        }
    }

    protected final void end() {
        if (!ended) {
            ended = true;
            if (isInProgress) {
                shard.inProgress().remove(this);
            }
            if (heldBytes > 0) {
                shard.heldRecords().add(-heldBytes);
            }
            forgetRequests();
            for (int i = 0; i < timers.size(); i++) {
                timers.get(i).cancel();
            }
            timers.clear();
        }
    }
}
