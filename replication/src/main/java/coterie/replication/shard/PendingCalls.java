package coterie.replication.shard;

import coterie.replication.api.Failure.ReplicaState;
import coterie.replication.transport.message.Message;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.PeerRequest;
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
    private final Latencies latencies;
    private final Map<Long, Call<?>> open = new LinkedHashMap<>();
    private final int shard;
    private long sequence;

    /**
     * @param latencies told of whoever is asked and answers
     * @param shard the shard's number, which stands in the ids of its requests
     */
    PendingCalls(Environment environment, Latencies latencies, int shard) {
        this.environment = environment;
        this.latencies = latencies;
        this.shard = shard;
        // Ids of this process must not be taken for those of its predecessor, whose replies may
        // still be in progress.
        this.sequence = environment.random().nextLong() >>> (Message.SHARD_BITS + 2);
    }

    /**
     * Receives the reply to a request. Called at most once, and never from inside {@link #ask}.
     *
     * @param <R> the reply if the request is served
     */
    public interface Asker<R extends PeerReply> {

        void answered(NodeId from, R reply);

        /** What hears of the steps that the other node has taken. */
        default Tracer tracer() {
            return Tracer.NONE;
        }

        /** The request was not served, and changed nothing. */
        default void rejected(NodeId from, PeerReply.Refused rejected) {
            failed(from, rejected.reason().state());
        }

        /**
         * No answer will come. Whether the request was carried out is unknown.
         *
         * @param state {@code UNREACHABLE} where the connection broke, {@code FAILED} where the
         *     answer is none to the request
         */
        void failed(NodeId to, ReplicaState state);
    }

    private record Call<R extends PeerReply>(
            NodeId to, Class<R> replyType, Asker<R> asker, long sinceNanos, boolean isRead) {

        void answer(PeerReply reply) {
            if (replyType.isInstance(reply)) {
                asker.answered(to, replyType.cast(reply));
            } else if (reply instanceof PeerReply.Refused rejected) {
                asker.rejected(to, rejected);
            } else {
                asker.failed(to, ReplicaState.FAILED);
            }
        }
    }

    /** Puts a request and returns its id. */
    <R extends PeerReply> long ask(
            NodeId to, LongFunction<? extends PeerRequest<R>> query, Asker<R> asker) {
        long id = sequence++ << Message.SHARD_BITS | shard;
        long now = environment.nanos();
        PeerRequest<R> request = query.apply(id);
        open.put(
                id,
                new Call<>(
                        to,
                        request.replyType(),
                        asker,
                        now,
                        request.timing() == PeerRequest.Timing.IMMEDIATE));
        if (request.timing() != PeerRequest.Timing.DELAYED) {
            latencies.asked(to, now);
        }
        environment.send(to, request);
        return id;
    }

    /** Does not wait for the answer any more. */
    void forget(long id) {
        open.remove(id);
    }

    /**
     * Hands the reply to its asker; false if nobody waits for it, or it comes from somebody else
     * than was asked.
     */
    public boolean answered(NodeId from, PeerReply reply) {
        long now = environment.nanos();
        latencies.heard(from, now);
        Call<?> call = open.get(reply.id());
        if (call == null || !call.to().equals(from)) {
            return false;
        }
        if (reply instanceof PeerReply.TraceSteps explained) {
            call.asker().tracer().explained(from, explained.steps());
            return true;
        }
        open.remove(reply.id());
        if (call.isRead() && call.replyType().isInstance(reply)) {
            latencies.observe(from, now - call.sinceNanos());
        }
        call.answer(reply);
        return true;
    }

    /** Fails every request to the peer, oldest first. */
    void lost(NodeId peer) {
        latencies.lost(peer);
        List<Call<?>> failed = new ArrayList<>();
        open.values().removeIf(call -> call.to().equals(peer) && failed.add(call));
        failed.forEach(call -> call.asker().failed(peer, ReplicaState.UNREACHABLE));
    }

    public int size() {
        return open.size();
    }
}
