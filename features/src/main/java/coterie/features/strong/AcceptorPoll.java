package coterie.features.strong;

import coterie.cluster.api.Failure.ReplicaState;
import coterie.cluster.api.RequestTrace;
import coterie.cluster.message.PeerReply;
import coterie.cluster.register.RegisterState;
import coterie.cluster.register.Version;
import coterie.cluster.shard.Operation;
import coterie.cluster.shard.PendingCalls;
import coterie.cluster.shard.ShardContext;
import coterie.features.strong.register.AcceptorReply;
import coterie.features.strong.register.AcceptorRequest;
import coterie.features.strong.register.RegisterReply;
import coterie.features.strong.register.RegisterRequest;
import coterie.features.strong.replica.StrongPlacement;
import coterie.features.strong.replica.StrongReplica;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.Target;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Sends requests to the acceptors of a strong key, all in one epoch. Its listener may be called
 * before the sending method returns.
 */
final class AcceptorPoll extends Operation<Void>
        implements PendingCalls.ReplyHandler<RegisterReply.AcceptorResponse> {

    /** Receives the acceptors' responses. */
    interface Listener {

        void onReply(NodeId from, AcceptorReply reply);

        /**
         * Called before {@link #onReply} if the replica reports for how long it has held the
         * version.
         */
        default void onVersionAge(Version version, long nanos) {}

        /**
         * Called when a reply is slow, or all replies have arrived. The listener may query more
         * replicas.
         */
        default void onMoreRepliesNeeded() {}

        /**
         * Called when all replies have arrived, the timeout has expired, or the epoch has changed.
         */
        void onFinished();
    }

    private final StrongReplica localReplica;
    private final Key key;
    private final Epoch epoch;
    private final Listener listener;
    private final Map<NodeId, ReplicaState> replicaStates = new TreeMap<>();
    private final long startedAtNanos;
    private int pendingReplies;
    private long replyBytes;
    private long largestReplyBytes;
    private boolean hasDroppedReply;
    private boolean isVote;

    AcceptorPoll(
            ShardContext shard,
            StrongReplica localReplica,
            Key key,
            long timeoutNanos,
            @Nullable RequestTrace trace,
            Listener listener) {
        super(shard, timeoutNanos, trace, _ -> listener.onFinished());
        this.localReplica = localReplica;
        this.key = key;
        this.epoch = shard.epoch();
        this.listener = listener;
        this.startedAtNanos = shard.environment().nanos();
    }

    /** Queries all replicas of a key, and passes on the replies that arrive before the timeout. */
    static void queryAll(
            ShardContext shard,
            StrongReplica localReplica,
            Key key,
            AcceptorRequest query,
            Consumer<List<AcceptorReply>> onReplies) {
        List<AcceptorReply> replies = new ArrayList<>();
        Listener collector =
                new Listener() {
                    @Override
                    public void onReply(NodeId from, AcceptorReply reply) {
                        replies.add(reply);
                    }

                    @Override
                    public void onFinished() {
                        shard.environment().schedule(0, () -> onReplies.accept(replies));
                    }
                };
        new AcceptorPoll(
                        shard,
                        localReplica,
                        key,
                        Proposers.BACKGROUND_TIMEOUT_NANOS,
                        null,
                        collector)
                .sendTo(StrongPlacement.acceptorSet(shard, key).members(), _ -> query);
    }

    /**
     * Reserves memory for the value, if its size is known. Ends the poll as shed if there is none.
     */
    boolean reserveOrShed() {
        hasDroppedReply = !tryReserveMemory(shard().recordMemory().expectedBytes(key));
        if (hasDroppedReply) {
            replicaStates.put(shard().self(), ReplicaState.OVERLOADED);
            finish(null);
        }
        return !hasDroppedReply;
    }

    /** Whether this node, or most of the queried replicas, had no memory for a value. */
    boolean isShed() {
        return hasDroppedReply
                || 2 * Collections.frequency(replicaStates.values(), ReplicaState.OVERLOADED)
                        > replicaStates.size();
    }

    /** A live view of the state of each queried replica. */
    Map<NodeId, ReplicaState> replicaStates() {
        return replicaStates;
    }

    /**
     * Sends a request to each of the replicas. None of them may have been queried by this poll
     * before.
     */
    void sendTo(List<NodeId> replicas, Function<NodeId, AcceptorRequest> requests) {
        if (replicaStates.isEmpty()) {
            armDeadline();
        }
        pendingReplies += replicas.size();
        for (NodeId replica : replicas) {
            AcceptorRequest query = requests.apply(replica);
            if (query instanceof AcceptorRequest.Accept accept) {
                isVote = true;
                reserveMemory(accept.state().heapBytes());
            }
            replicaStates.put(replica, ReplicaState.PENDING);
            tracer().recordRequest(Target.primary(replica), nameOf(query));
            if (replica.equals(shard().self())) {
                localReplica.serve(newRequest(0, query), this::onLocalReply);
            } else if (!trySend(replica, id -> newRequest(id, query), this)) {
                onFailed(replica, ReplicaState.UNREACHABLE);
            }
        }
    }

    private static String nameOf(AcceptorRequest query) {
        return switch (query) {
            case AcceptorRequest.Prepare _ -> "prepare";
            case AcceptorRequest.Accept _ -> "accept";
            default -> "read";
        };
    }

    /** Lets the listener query more replicas after the delay, unless the poll has ended by then. */
    void hedgeAfter(long nanos) {
        schedule(
                nanos,
                () -> {
                    tracer().recordAction(shard().self(), "hedge");
                    listener.onMoreRepliesNeeded();
                });
    }

    /** Brings the deadline forward. */
    void finishAfter(long nanos) {
        schedule(nanos, this::onDeadline);
    }

    private RegisterRequest.AcceptorCall newRequest(long id, AcceptorRequest query) {
        return new RegisterRequest.AcceptorCall(id, epoch, key, query, remainingMillis());
    }

    private void onLocalReply(PeerReply reply) {
        if (reply instanceof RegisterReply.AcceptorResponse response) {
            onReply(shard().self(), response);
        } else if (reply instanceof PeerReply.Refused rejected) {
            onRejected(shard().self(), rejected);
        }
    }

    @Override
    public void onReply(NodeId from, RegisterReply.AcceptorResponse reply) {
        if (!reply.epoch().equals(shard().epoch())) {
            onFailed(from, ReplicaState.FAILED);
        } else if (reply.result() instanceof AcceptorReply.CurrentState stateReply
                && !tryReserveReply(stateReply.state())) {
            // Memory is reserved only now, because background tasks cannot know a register's size
            // before they read it.
            hasDroppedReply = true;
            onFailed(from, ReplicaState.OVERLOADED);
        } else if (!hasEnded()) {
            replicaStates.put(from, stateOf(reply.result()));
            tracer().recordReply(from, stateOf(reply.result()));
            Version version =
                    reply.result() instanceof AcceptorReply.CurrentState stateReply
                            ? stateReply.state().version()
                            : null;
            if (version != null && reply.ageNanos() > 0) {
                listener.onVersionAge(version, reply.ageNanos());
            }
            listener.onReply(from, reply.result());
            finishIfLastReply();
        }
    }

    /** The listener keeps every reply, and each has its own copy of the value. */
    private boolean tryReserveReply(RegisterState state) {
        // Most replies to a read omit the value.
        largestReplyBytes = Math.max(largestReplyBytes, state.heapBytes());
        shard().recordMemory().onRead(key, largestReplyBytes);
        boolean isReserved = tryReserveMemory(replyBytes + state.heapBytes());
        replyBytes += isReserved ? state.heapBytes() : 0;
        return isReserved;
    }

    private static ReplicaState stateOf(AcceptorReply reply) {
        return switch (reply) {
            case AcceptorReply.CurrentState stateReply ->
                    stateReply.isComplete() ? ReplicaState.OK : ReplicaState.UNVERIFIED;
            case AcceptorReply.Refused _ -> ReplicaState.OVERLOADED;
            case AcceptorReply.Voted _, AcceptorReply.Confirmation _ -> ReplicaState.OK;
        };
    }

    @Override
    public void onRejected(NodeId from, PeerReply.Refused rejected) {
        boolean _ = shard().fetchRingIfNewer(from, rejected);
        onFailed(from, rejected.reason().toReplicaState());
    }

    @Override
    public void onFailed(NodeId to, ReplicaState state) {
        if (!hasEnded()) {
            replicaStates.put(to, state);
            tracer().recordReply(to, state);
            finishIfLastReply();
        }
    }

    private void finishIfLastReply() {
        if (--pendingReplies == 0 && !hasEnded()) {
            listener.onMoreRepliesNeeded();
        }
        if (pendingReplies == 0) {
            finish(null);
        }
    }

    /**
     * Ends the poll early if memory is low, which frees the value that it holds. Otherwise the poll
     * keeps waiting for the remaining replicas.
     */
    void stopIfMemoryIsLow() {
        if (!hasMemoryToAwaitLateReplies()) {
            endWithoutResult();
        }
    }

    /** Ends the poll without notifying the listener. */
    void stop() {
        endWithoutResult();
    }

    @Override
    protected void onEnded() {
        if (isVote
                && Collections.frequency(replicaStates.values(), ReplicaState.OK)
                        < replicaStates.size()
                && StrongPlacement.acceptorSet(shard(), key)
                        .isQuorum(replica -> replicaStates.get(replica) == ReplicaState.OK)) {
            replicaStates.forEach((replica, state) -> {
                if (state != ReplicaState.OK) {
                    localReplica.maintenance().onVoteMissed(key, replica, startedAtNanos);
                }
            });
        }
    }

    /** Replies from different epochs must not be combined into a quorum. */
    @Override
    protected void onRingChanged() {
        if (!epoch.equals(shard().epoch())) {
            finish(null);
        }
    }

    @Override
    protected void onDeadline() {
        replicaStates.replaceAll(
                (_, state) -> state == ReplicaState.PENDING ? ReplicaState.TIMEOUT : state);
        finish(null);
    }
}
