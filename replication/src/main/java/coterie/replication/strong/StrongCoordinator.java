package coterie.replication.strong;

import coterie.replication.api.Failure;
import coterie.replication.api.Failure.ReplicaState;
import coterie.replication.api.StrongOutcome;
import coterie.replication.api.StrongRequest;
import coterie.replication.message.RegisterReply;
import coterie.replication.message.RegisterRequest;
import coterie.replication.message.Reply;
import coterie.replication.register.Outcome;
import coterie.replication.register.Proposal;
import coterie.replication.register.State;
import coterie.replication.register.Version;
import coterie.replication.register.Wish;
import coterie.replication.shard.Event;
import coterie.replication.shard.ForwardedRequests;
import coterie.replication.shard.ShardContext;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.version.Content;
import java.util.Deque;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Carries out clients' requests for the strong keys of one shard.
 *
 * <p>Any node reads. The changes of a key are proposed by one of its primaries, the first that is
 * in reach, so that proposers seldom compete; a node that is another one hands the change on, one
 * hop.
 */
final class StrongCoordinator {

    /** A read looks twice before it asks for a round, since a write may have been on its way. */
    private static final int LOOKS = 2;

    private final ShardContext shard;
    private final Proposers proposers;
    private final ReceiptArchive archive;
    private final ForwardedRequests forwarded;

    StrongCoordinator(ShardContext shard, Proposers proposers) {
        this.shard = shard;
        this.proposers = proposers;
        this.archive = new ReceiptArchive(shard, proposers);
        this.forwarded = new ForwardedRequests(shard.environment(), shard::happened);
    }

    /** Carries out a client's request. */
    void request(StrongRequest request, Consumer<StrongOutcome> client) {

        if (request.change() == null) {
            read(request, request.fence() == null ? LOOKS : 1, client);
        } else {
            propose(request, client.andThen(this::countIfUnknown));
        }
    }

    private void countIfUnknown(StrongOutcome outcome) {
        if (outcome instanceof Failure.QuorumNotMet missed
                && missed.outcome() == Failure.Outcome.UNKNOWN) {
            shard.happened(Event.STRONG_OUTCOME_UNKNOWN);
        }
    }

    /**
     * A round settles what the replicas cannot tell, and records a token that is new to the key.
     */
    private void read(StrongRequest request, int looks, Consumer<StrongOutcome> listener) {
        if (looks == 0) {
            shard.happened(Event.STRONG_READ_PROPOSED);
            propose(request, listener);
            return;
        }
        long deadline = shard.environment().nanos() + request.timeoutNanos();
        Proposal proposal =
                new Proposal(
                        new Wish.Read(request.fence()),
                        outcome -> listener.accept(told(request.key(), outcome, Map.of())));
        proposers.look(
                request.key(),
                proposal,
                request.timeoutNanos(),
                () -> {
                    long left = Math.max(1, deadline - shard.environment().nanos());
                    read(request.within(left), looks - 1, listener);
                });
    }

    private void propose(StrongRequest request, Consumer<StrongOutcome> listener) {
        Deque<NodeId> candidates = HandOver.candidates(shard, request.key());
        if (shard.self().equals(candidates.peek())) {
            proposeHere(request, listener);
        } else {
            new HandOver(shard, request, candidates, listener).start();
        }
    }

    /** Proposes what another node was asked. A read may be answered twice, a change may not. */
    void handedOver(NodeId from, RegisterRequest.Propose request, Consumer<Reply> answer) {
        if (request.change() == null) {
            take(request, answer);
        } else {
            forwarded.once(from, request.id(), first -> take(request, first), answer);
        }
    }

    private void take(RegisterRequest.Propose request, Consumer<Reply> answer) {
        if (!request.epoch().equals(shard.epoch())) {
            answer.accept(new Reply.Refused(request.id(), shard.epoch(), Reply.Reason.OTHER_EPOCH));
            return;
        }
        if (!shard.rings().agreed().strong().areAgreed()) {
            answer.accept(new Reply.Refused(request.id(), shard.epoch(), Reply.Reason.NOT_READY));
            return;
        }
        Consumer<StrongOutcome> asker =
                outcome ->
                        answer.accept(
                                new RegisterReply.Settled(request.id(), shard.epoch(), outcome));
        if (shard.inFlight().admit(asker)) {
            long timeoutNanos = request.timeoutMillis() * 1_000_000L;
            proposeHere(
                    new StrongRequest(
                            request.key(), request.change(), request.fence(), timeoutNanos),
                    shard.inFlight().counted(asker));
        }
    }

    private void proposeHere(StrongRequest request, Consumer<StrongOutcome> listener) {
        Key key = request.key();
        StrongRequest.Change change = request.change();
        KeyProposer.Listener telling =
                (outcome, states) -> listener.accept(told(key, outcome, states));
        if (change == null) {
            proposers.propose(key, new Wish.Read(request.fence()), request.timeoutNanos(), telling);
        } else if (change.requestId() == null) {
            Wish write =
                    new Wish.Write(
                            proposers.nextVersion(),
                            change.condition(),
                            change.content(),
                            request.fence());
            proposers.propose(key, write, request.timeoutNanos(), telling);
        } else {
            new IdempotentWrite(shard, proposers, archive, request, telling).start();
        }
    }

    /** What a client is told of an outcome. */
    private StrongOutcome told(Key key, Outcome outcome, Map<NodeId, ReplicaState> states) {
        return switch (outcome) {
            case Outcome.Found(State state) -> shown(state);
            case Outcome.Written written -> new StrongOutcome.Changed(written.version());
            case Outcome.ConditionFailed failed ->
                    new StrongOutcome.ConditionFailed(failed.present());
            case Outcome.Fenced fenced -> new StrongOutcome.Fenced(fenced.by());
            case Outcome.IdInUse _ -> StrongOutcome.IdInUse.ID_IN_USE;
            case Outcome.Unknown _ ->
                    StrongKeySpace.notMet(shard, key, states, Failure.Outcome.UNKNOWN);
            case Outcome.NotDone _, Outcome.AskArchive _ ->
                    StrongKeySpace.notMet(shard, key, states, Failure.Outcome.NOTHING_DONE);
        };
    }

    private static StrongOutcome shown(State state) {
        Version version = state.version();
        Content content = state.content();
        return version == null || content == null
                ? StrongOutcome.Absent.ABSENT
                : new StrongOutcome.Found(version, content);
    }
}
