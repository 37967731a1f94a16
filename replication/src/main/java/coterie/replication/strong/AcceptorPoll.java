package coterie.replication.strong;

import coterie.replication.api.Failure.ReplicaState;
import coterie.replication.api.RequestTrace;
import coterie.replication.shard.Operation;
import coterie.replication.shard.PendingCalls;
import coterie.replication.shard.ShardContext;
import coterie.replication.strong.register.AcceptorReply;
import coterie.replication.strong.register.AcceptorRequest;
import coterie.replication.strong.register.Version;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.RegisterReply;
import coterie.replication.transport.message.RegisterRequest;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.Target;
import java.util.ArrayList;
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
        implements PendingCalls.Asker<RegisterReply.AcceptorResponse> {

    /** Receives the acceptors' responses. */
    interface Listener {

        void said(NodeId from, AcceptorReply answer);

        /** Precedes {@link #said} if the replica has held the version for some time. */
        default void aged(Version version, long nanos) {}

        /** Some that were asked are late, or all have answered: it may ask others now. */
        default void askMore() {}

        /** No more answers are waited for. */
        void over();
    }

    private final StrongReplica own;
    private final Key key;
    private final Epoch epoch;
    private final Listener listener;
    private final Map<NodeId, ReplicaState> states = new TreeMap<>();
    private int outstanding;

    /**
     * @param own this node's own replica
     * @param timeoutNanos how long they are waited for
     */
    AcceptorPoll(
            ShardContext shard,
            StrongReplica own,
            Key key,
            long timeoutNanos,
            @Nullable RequestTrace trace,
            Listener listener) {
        super(shard, timeoutNanos, trace, _ -> listener.over());
        this.own = own;
        this.key = key;
        this.epoch = shard.epoch();
        this.listener = listener;
    }

    /** Asks all replicas of a key, and tells what those have said that answer in time. */
    static void all(
            ShardContext shard,
            StrongReplica own,
            Key key,
            AcceptorRequest query,
            Consumer<List<AcceptorReply>> done) {
        List<AcceptorReply> answers = new ArrayList<>();
        Listener gathering =
                new Listener() {
                    @Override
                    public void said(NodeId from, AcceptorReply answer) {
                        answers.add(answer);
                    }

                    @Override
                    public void over() {
                        shard.environment().after(0, () -> done.accept(answers));
                    }
                };
        new AcceptorPoll(shard, own, key, Proposers.BACKGROUND_NANOS, null, gathering)
                .ask(StrongPlacement.electorate(shard, key).members(), _ -> query);
    }

    /** What became of each request. */
    Map<NodeId, ReplicaState> states() {
        return states;
    }

    /** Puts its request to each of these, none of which was asked before. */
    void ask(List<NodeId> replicas, Function<NodeId, AcceptorRequest> requests) {
        if (states.isEmpty()) {
            armDeadline();
        }
        outstanding += replicas.size();
        for (NodeId replica : replicas) {
            AcceptorRequest query = requests.apply(replica);
            if (query instanceof AcceptorRequest.Accept accept) {
                hold(accept.state().valueBytes());
            }
            states.put(replica, ReplicaState.PENDING);
            tracer().asked(Target.primary(replica), nameOf(query));
            if (replica.equals(shard().self())) {
                own.answer(request(0, query), this::heardOwn);
            } else if (!ask(replica, id -> request(id, query), this)) {
                failed(replica, ReplicaState.UNREACHABLE);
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

    /** Lets the listener ask others after so long, unless the poll is over by then. */
    void hedgeAfter(long nanos) {
        after(
                nanos,
                () -> {
                    tracer().noted(shard().self(), "hedge");
                    listener.askMore();
                });
    }

    private RegisterRequest.Ask request(long id, AcceptorRequest query) {
        return new RegisterRequest.Ask(id, epoch, key, query, remainingMillis());
    }

    private void heardOwn(PeerReply reply) {
        if (reply instanceof RegisterReply.AcceptorResponse said) {
            answered(shard().self(), said);
        } else if (reply instanceof PeerReply.Refused rejected) {
            rejected(shard().self(), rejected);
        }
    }

    @Override
    public void answered(NodeId from, RegisterReply.AcceptorResponse reply) {
        if (!reply.epoch().equals(shard().epoch())) {
            failed(from, ReplicaState.FAILED);
        } else if (reply.answer() instanceof AcceptorReply.Known known
                && !tryToHold(known.state().valueBytes())) {
            // Clean-ups, repairs and archiving cannot know a register's size before they read it.
            failed(from, ReplicaState.OVERLOADED);
        } else if (!hasEnded()) {
            states.put(from, stateOf(reply.answer()));
            tracer().heard(from, stateOf(reply.answer()));
            Version version =
                    reply.answer() instanceof AcceptorReply.Known known
                            ? known.state().version()
                            : null;
            if (version != null && reply.ageNanos() > 0) {
                listener.aged(version, reply.ageNanos());
            }
            listener.said(from, reply.answer());
            endIfLast();
        }
    }

    private static ReplicaState stateOf(AcceptorReply answer) {
        return switch (answer) {
            case AcceptorReply.Known known ->
                    known.whole() ? ReplicaState.OK : ReplicaState.UNVERIFIED;
            case AcceptorReply.Refused _ -> ReplicaState.OVERLOADED;
            case AcceptorReply.Voted _, AcceptorReply.Holds _ -> ReplicaState.OK;
        };
    }

    @Override
    public void rejected(NodeId from, PeerReply.Refused rejected) {
        boolean _ = shard().isToCome(from, rejected);
        failed(from, rejected.reason().state());
    }

    @Override
    public void failed(NodeId to, ReplicaState state) {
        if (!hasEnded()) {
            states.put(to, state);
            tracer().heard(to, state);
            endIfLast();
        }
    }

    private void endIfLast() {
        if (--outstanding == 0 && !hasEnded()) {
            listener.askMore();
        }
        if (outstanding == 0) {
            finish(null);
        }
    }

    /** The remaining replicas may still vote, unless the node needs the memory of the value. */
    void stopUnlessThereIsRoom() {
        if (!hasRoomToLinger()) {
            end();
        }
    }

    /** Nobody needs more answers. */
    void stop() {
        end();
    }

    /** Answers of two epochs make no quorum together. */
    @Override
    protected void ringChanged() {
        if (!epoch.equals(shard().epoch())) {
            finish(null);
        }
    }

    @Override
    protected void expired() {
        states.replaceAll(
                (_, state) -> state == ReplicaState.PENDING ? ReplicaState.TIMEOUT : state);
        finish(null);
    }
}
