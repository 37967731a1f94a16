package coterie.cluster.shard;

import coterie.cluster.api.Failure.ReplicaState;
import coterie.cluster.environment.Environment;
import coterie.cluster.message.Message;
import coterie.cluster.message.PeerReply;
import coterie.cluster.message.PeerRequest;
import coterie.ring.NodeId;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongFunction;

/**
 * The table of one shard's requests to other nodes that await a reply.
 *
 * <p>Each request belongs to an operation that has a deadline and removes its requests when it
 * ends. The operations in flight therefore bound the table.
 */
public final class PendingCalls {

    private final Environment environment;
    private final Quarantine quarantine;
    private final PeerMonitor peers;
    private final Map<Long, PendingCall<?>> callsById = new LinkedHashMap<>();
    private final int shardIndex;
    private long sequence;

    /**
     * @param peers is notified of requests and replies
     * @param shardIndex is embedded in request ids
     */
    PendingCalls(
            Environment environment, Quarantine quarantine, PeerMonitor peers, int shardIndex) {
        this.environment = environment;
        this.quarantine = quarantine;
        this.peers = peers;
        this.shardIndex = shardIndex;
        // A random start keeps the ids distinct from those used before a restart, whose replies may
        // still be in flight.
        this.sequence = environment.random().nextLong() >>> (Message.SHARD_BITS + 2);
    }

    /**
     * Receives the reply to a request. Called at most once, and never from inside {@link #send}.
     *
     * @param <R> the reply if the request is served
     */
    public interface ReplyHandler<R extends PeerReply> {

        void onReply(NodeId from, R reply);

        /** The tracer that receives the peer's trace steps. */
        default Tracer tracer() {
            return Tracer.NONE;
        }

        /** The request was not served, and changed nothing. */
        default void onRejected(NodeId from, PeerReply.Refused rejection) {
            onFailed(from, rejection.reason().toReplicaState());
        }

        /**
         * No valid reply will arrive. Whether the request was executed is unknown.
         *
         * @param state {@code UNREACHABLE} if the connection broke, {@code FAILED} if the reply has
         *     the wrong type
         */
        void onFailed(NodeId to, ReplicaState state);
    }

    private record PendingCall<R extends PeerReply>(
            NodeId to,
            Class<R> replyType,
            ReplyHandler<R> handler,
            long sentAtNanos,
            boolean isRead) {

        void dispatch(PeerReply reply) {
            if (replyType.isInstance(reply)) {
                handler.onReply(to, replyType.cast(reply));
            } else if (reply instanceof PeerReply.Refused rejection) {
                handler.onRejected(to, rejection);
            } else {
                handler.onFailed(to, ReplicaState.FAILED);
            }
        }
    }

    /** Sends a request and returns its id. */
    <R extends PeerReply> long send(
            NodeId to,
            LongFunction<? extends PeerRequest<R>> requestFactory,
            ReplyHandler<R> handler) {
        long id = sequence++ << Message.SHARD_BITS | shardIndex;
        long now = environment.nanos();
        PeerRequest<R> request = requestFactory.apply(id);
        callsById.put(
                tableKey(id),
                new PendingCall<>(
                        to,
                        request.replyType(),
                        handler,
                        now,
                        request.responseTiming() == PeerRequest.ResponseTiming.IMMEDIATE));
        if (request.responseTiming() != PeerRequest.ResponseTiming.DELAYED) {
            peers.onRequestSent(to, now);
        }
        quarantine.send(to, request);
        return id;
    }

    /**
     * All ids of a shard have the same low bits, which would put them into a few buckets of the
     * hash table.
     */
    private static long tableKey(long id) {
        return Long.rotateRight(id, Message.SHARD_BITS);
    }

    /** Stops waiting for the reply. */
    void abandon(long id) {
        callsById.remove(tableKey(id));
    }

    /**
     * Passes the reply to its handler. Returns false if the request is not pending, or was sent to
     * a different node.
     */
    public boolean onReply(NodeId from, PeerReply reply) {
        long now = environment.nanos();
        peers.onReply(from, now);
        Long key = tableKey(reply.id());
        PendingCall<?> call = callsById.get(key);
        if (call == null || !call.to().equals(from)) {
            return false;
        }
        if (reply instanceof PeerReply.TraceSteps trace) {
            call.handler().tracer().recordRemoteSteps(from, trace.steps());
            return true;
        }
        callsById.remove(key);
        if (call.isRead() && call.replyType().isInstance(reply)) {
            peers.recordReadLatency(from, call.sentAtNanos(), now);
        }
        call.dispatch(reply);
        return true;
    }

    /** Fails every request to the peer, oldest first. */
    void onDisconnected(NodeId peer) {

        List<PendingCall<?>> failed = new ArrayList<>();
        callsById.values().removeIf(call -> call.to().equals(peer) && failed.add(call));
        failed.forEach(call -> call.handler().onFailed(peer, ReplicaState.UNREACHABLE));
    }

    public int size() {
        return callsById.size();
    }
}
