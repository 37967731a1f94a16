package coterie.replication.strong;

import coterie.replication.api.Failure;
import coterie.replication.api.Failure.ReplicaState;
import coterie.replication.api.RequestTrace;
import coterie.replication.api.StrongOutcome;
import coterie.replication.api.StrongRequest;
import coterie.replication.shard.Event;
import coterie.replication.shard.ForwardedRequests;
import coterie.replication.shard.ShardContext;
import coterie.replication.shard.Tracer;
import coterie.replication.strong.lock.LockName;
import coterie.replication.strong.register.Proposal;
import coterie.replication.strong.register.RegisterOperation;
import coterie.replication.strong.register.RegisterResult;
import coterie.replication.strong.register.Version;
import coterie.replication.strong.transaction.TransactionCleanup;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.RegisterReply;
import coterie.replication.transport.message.RegisterRequest;
import coterie.ring.NodeId;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;

/**
 * Executes client requests for the strong keys of one shard.
 *
 * <p>Any node can read. A key's first reachable primary proposes its changes, so that proposers
 * rarely compete. Other nodes forward a change in one hop.
 */
final class StrongCoordinator {

    /** A read looks twice before it asks for a round, since a write may have been on its way. */
    private static final int LOOKS = 2;

    private final ShardContext shard;
    private final Proposers proposers;
    private final TransactionCleanup cleanup;
    private final ReceiptArchive archive;
    private final ForwardedRequests forwarded;
    private final KeyQueues queues;
    private final ProposerSelector selector;

    StrongCoordinator(ShardContext shard, Proposers proposers, TransactionCleanup cleanup) {
        this.cleanup = cleanup;
        this.shard = shard;
        this.proposers = proposers;
        this.archive = new ReceiptArchive(shard, proposers);
        this.queues = new KeyQueues(shard.environment(), cleanup, this::proposeHere);
        this.selector = new ProposerSelector(shard);
        this.forwarded = new ForwardedRequests(shard);
    }

    /** Carries out a client's request. */
    void request(StrongRequest request, Consumer<StrongOutcome> client) {
        if (request.isRead()) {
            int looks = request.fence() == null ? LOOKS : 1;
            if (LockName.isLock(request.key())) {
                readWithAge(request, looks, client);
            } else {
                read(request, looks, (_, _) -> {}, client);
            }
        } else {
            propose(request, client);
        }
    }

    private void readWithAge(StrongRequest request, int looks, Consumer<StrongOutcome> client) {
        Map<Version, Long> ages = new HashMap<>();
        read(
                request,
                looks,
                (version, nanos) -> ages.merge(version, nanos, Math::max),
                outcome ->
                        client.accept(
                                outcome instanceof StrongOutcome.Found found
                                        ? new StrongOutcome.Found(
                                                found.version(),
                                                found.content(),
                                                ages.getOrDefault(found.version(), 0L))
                                        : outcome));
    }

    /**
     * A round settles what the replicas cannot tell, and records a token that is new to the key.
     */
    private void read(
            StrongRequest request,
            int looks,
            ObjLongConsumer<Version> ages,
            Consumer<StrongOutcome> listener) {
        if (looks == 0) {
            shard.happened(Event.STRONG_READ_PROPOSED);
            propose(request, listener);
            return;
        }
        long deadline = shard.environment().nanos() + request.timeoutNanos();
        Proposal proposal =
                new Proposal(
                        new RegisterOperation.Read(request.fence()),
                        outcome -> {
                            if (outcome instanceof RegisterResult.NoTime) {
                                selector.avoid(shard.self());
                                propose(until(deadline, request), listener);
                            } else {
                                listener.accept(told(request, outcome, Map.of()));
                            }
                        });
        proposers.look(
                request.key(),
                proposal,
                request.timeoutNanos(),
                request.trace(),
                ages,
                () -> read(until(deadline, request), looks - 1, ages, listener));
    }

    private void propose(StrongRequest request, Consumer<StrongOutcome> listener) {
        Deque<NodeId> candidates = selector.candidates(request.key());
        if (!shard.self().equals(candidates.peek())) {
            new StrongForwardOperation(shard, request, selector, candidates, listener).start();
            return;
        }
        long deadline = shard.environment().nanos() + request.timeoutNanos();
        queues.propose(
                request,
                outcome -> {
                    if (outcome instanceof Failure.NotReady && candidates.size() > 1) {
                        selector.avoid(candidates.remove());
                        new StrongForwardOperation(
                                        shard,
                                        until(deadline, request),
                                        selector,
                                        candidates,
                                        listener)
                                .start();
                    } else {
                        listener.accept(outcome);
                    }
                });
    }

    private StrongRequest until(long deadline, StrongRequest request) {
        return request.within(Math.max(1, deadline - shard.environment().nanos()));
    }

    /** Proposes what another node was asked. A read may be answered twice, a change may not. */
    void handedOver(NodeId from, RegisterRequest.Propose request, Consumer<PeerReply> answer) {
        if (request.action() instanceof StrongRequest.Read
                || request.action() instanceof StrongRequest.Inspect) {
            take(from, request, answer);
        } else {
            forwarded.once(from, request.id(), first -> take(from, request, first), answer);
        }
    }

    private void take(NodeId from, RegisterRequest.Propose request, Consumer<PeerReply> answer) {
        if (!request.epoch().equals(shard.epoch())) {
            answer.accept(
                    new PeerReply.Refused(
                            request.id(), shard.epoch(), PeerReply.Reason.OTHER_EPOCH));
            return;
        }
        if (!shard.rings().agreed().strong().hasCopies()) {
            answer.accept(
                    new PeerReply.Refused(request.id(), shard.epoch(), PeerReply.Reason.NOT_READY));
            return;
        }
        Consumer<StrongOutcome> asker =
                outcome ->
                        answer.accept(
                                new RegisterReply.ProposeReply(
                                        request.id(), shard.epoch(), outcome));
        if (shard.inFlight().admit(asker)) {
            long timeoutNanos = request.timeoutMillis() * 1_000_000L;
            RequestTrace trace = request.isTraced() ? new RequestTrace() : null;
            queues.propose(
                    new StrongRequest(
                            request.key(), request.action(), request.fence(), timeoutNanos, trace),
                    Tracer.sendingBack(
                            shard, trace, from, request.id(), shard.inFlight().counted(asker)));
        }
    }

    private void proposeHere(StrongRequest request, Consumer<StrongOutcome> asker) {
        Consumer<StrongOutcome> listener = proposers.traced(request, asker);
        KeyProposer.Listener telling =
                (outcome, states) -> listener.accept(told(request, outcome, states));
        cleanup.proposed(request);
        if (request.action() instanceof StrongRequest.Change change && change.requestId() != null) {
            new IdempotentWrite(shard, proposers, archive, request, change, telling).start();
        } else {
            proposers.propose(
                    request.key(),
                    request.wish(proposers::nextVersion),
                    request.timeoutNanos(),
                    telling);
        }
    }

    private StrongOutcome told(
            StrongRequest request, RegisterResult outcome, Map<NodeId, ReplicaState> states) {
        return request.answer(
                outcome,
                shard.epoch(),
                left -> StrongPlacement.notMet(shard, request.key(), states, left));
    }
}
