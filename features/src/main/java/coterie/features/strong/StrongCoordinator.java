package coterie.features.strong;

import coterie.cluster.api.Failure;
import coterie.cluster.api.Failure.ReplicaState;
import coterie.cluster.api.RequestTrace;
import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.StrongRequest;
import coterie.cluster.environment.Event;
import coterie.cluster.message.PeerReply;
import coterie.cluster.message.PeerReply.Reason;
import coterie.cluster.register.RegisterOperation;
import coterie.cluster.register.RegisterResult;
import coterie.cluster.register.Version;
import coterie.cluster.shard.ForwardedRequests;
import coterie.cluster.shard.ShardContext;
import coterie.cluster.shard.Tracer;
import coterie.features.strong.lock.LockName;
import coterie.features.strong.register.Proposal;
import coterie.features.strong.register.RegisterReply;
import coterie.features.strong.register.RegisterRequest;
import coterie.features.strong.replica.StrongPlacement;
import coterie.features.strong.transaction.TransactionCleanup;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.version.Content;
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

    /**
     * A quorum read is tried twice before a Paxos round, because replicas may disagree only due to
     * a write in flight.
     */
    private static final int MAX_READ_ATTEMPTS = 2;

    private final ShardContext shard;
    private final Proposers proposers;
    private final TransactionCleanup cleanup;
    private final ReceiptArchive archive;
    private final ForwardedRequests forwarded;
    private final KeyQueues queues;
    private final RegionTurns turns;
    private final ProposerSelector selector;

    StrongCoordinator(ShardContext shard, Proposers proposers, TransactionCleanup cleanup) {
        this.cleanup = cleanup;
        this.shard = shard;
        this.proposers = proposers;
        this.archive = new ReceiptArchive(shard, proposers);
        this.queues = new KeyQueues(shard.environment(), cleanup, this::proposeLocally);
        this.turns = new RegionTurns(shard.environment(), queues::propose);
        this.selector = new ProposerSelector(shard);
        this.forwarded = new ForwardedRequests(shard, RegisterRequest.messages());
    }

    void execute(StrongRequest request, Consumer<StrongOutcome> listener) {
        if (request.isRead()) {
            int readAttempts = request.fencingToken() == null ? MAX_READ_ATTEMPTS : 1;
            if (LockName.isLock(request.key())) {
                readWithAge(request, readAttempts, listener);
            } else {
                read(request, readAttempts, (_, _) -> {}, listener);
            }
        } else {
            propose(request.compressed(), listener);
        }
    }

    private void readWithAge(
            StrongRequest request, int readAttempts, Consumer<StrongOutcome> listener) {
        Map<Version, Long> ages = new HashMap<>();
        read(
                request,
                readAttempts,
                (version, nanos) -> ages.merge(version, nanos, Math::max),
                outcome ->
                        listener.accept(
                                outcome instanceof StrongOutcome.Found found
                                        ? new StrongOutcome.Found(
                                                found.version(),
                                                found.content(),
                                                ages.getOrDefault(found.version(), 0L))
                                        : outcome));
    }

    /**
     * Tries quorum reads, then falls back to a Paxos round. A round is needed if the replicas
     * disagree, or to record a new fencing token.
     */
    private void read(
            StrongRequest request,
            int readAttempts,
            ObjLongConsumer<Version> onVersionAge,
            Consumer<StrongOutcome> listener) {
        if (readAttempts == 0) {
            shard.recordEvent(Event.STRONG_READ_PROPOSED);
            propose(request, listener);
            return;
        }
        long deadline = shard.environment().nanos() + request.timeoutNanos();
        Proposal proposal =
                new Proposal(
                        new RegisterOperation.Read(request.fencingToken()),
                        outcome -> {
                            if (outcome instanceof RegisterResult.NoClusterTime) {
                                selector.avoid(shard.self());
                                propose(withDeadline(deadline, request), listener);
                            } else {
                                listener.accept(toOutcome(request, outcome, Map.of()));
                            }
                        });
        proposers
                .newQuorumRead(
                        request.key(),
                        proposal,
                        request.timeoutNanos(),
                        request.trace(),
                        () ->
                                read(
                                        withDeadline(deadline, request),
                                        hasDistantProposer(request.key()) ? 0 : readAttempts - 1,
                                        onVersionAge,
                                        listener))
                .withAgeListener(onVersionAge)
                .withOverloadListener(_ -> listener.accept(Failure.Overloaded.OVERLOADED))
                .start();
    }

    /**
     * If so, a busy key changes between the replies to every quorum read, and a retry is futile.
     */
    private boolean hasDistantProposer(Key key) {
        return selector.isInOtherRegion(selector.candidates(key).peek());
    }

    /** Whether this node would propose the key's next change itself. */
    boolean isProposer(Key key) {
        return shard.self().equals(selector.candidates(key).peek());
    }

    /** Executes the request in a Paxos round of the key's proposer, even if it is a read. */
    void propose(StrongRequest request, Consumer<StrongOutcome> listener) {
        Deque<NodeId> candidates = selector.candidates(request.key());
        if (!shard.self().equals(candidates.peek())) {
            new StrongForwardOperation(shard, request, selector, candidates, listener).start();
            return;
        }
        long deadline = shard.environment().nanos() + request.timeoutNanos();
        enqueue(
                shard.self(),
                request,
                outcome -> {
                    if (outcome instanceof Failure.NotReady && candidates.size() > 1) {
                        selector.avoid(candidates.remove());
                        new StrongForwardOperation(
                                        shard,
                                        withDeadline(deadline, request),
                                        selector,
                                        candidates,
                                        listener)
                                .start();
                    } else {
                        listener.accept(outcome);
                    }
                });
    }

    private StrongRequest withDeadline(long deadline, StrongRequest request) {
        return request.withTimeout(Math.max(1, deadline - shard.environment().nanos()));
    }

    /**
     * Executes a request that another node has forwarded. A duplicated read may run twice, but a
     * write must not.
     */
    void onForwardedRequest(
            NodeId from, RegisterRequest.Propose request, Consumer<PeerReply> onReply) {
        if (request.action() instanceof StrongRequest.Read
                || request.action() instanceof StrongRequest.Inspect) {
            executeForwarded(from, request, onReply);
        } else {
            forwarded.executeOnce(
                    from,
                    request,
                    request.action().heapBytes(),
                    onFirstReply -> executeForwarded(from, request, onFirstReply),
                    onReply);
        }
    }

    private void executeForwarded(
            NodeId from, RegisterRequest.Propose request, Consumer<PeerReply> onReply) {
        if (!request.epoch().equals(shard.epoch())) {
            onReply.accept(shard.rejection(request, Reason.OTHER_EPOCH));
            return;
        }
        if (!shard.rings().metadata().strong().hasReplicaCount()) {
            onReply.accept(shard.rejection(request, Reason.NOT_READY));
            return;
        }
        Consumer<StrongOutcome> onOutcome =
                outcome ->
                        onReply.accept(
                                new RegisterReply.ProposeReply(
                                        request.id(), shard.epoch(), outcome));
        if (shard.requestLimiter().admitOrReject(onOutcome)) {
            long timeoutNanos = request.timeoutMillis() * 1_000_000L;
            RequestTrace trace = request.isTraced() ? new RequestTrace() : null;
            enqueue(
                    from,
                    new StrongRequest(
                            request.key(),
                            request.action(),
                            request.fencingToken(),
                            timeoutNanos,
                            trace),
                    Tracer.withTraceReply(
                            shard,
                            trace,
                            from,
                            request.id(),
                            shard.requestLimiter().releaseOnCompletion(onOutcome)));
        }
    }

    /** Locks and transaction records have no turns, which would delay renewals and decisions. */
    private void enqueue(NodeId from, StrongRequest request, Consumer<StrongOutcome> listener) {
        if (shard.rings().topology().hasSeveralRegions()
                && !LockName.isLock(request.key())
                && !TransactionCleanup.isRecord(request.key())) {
            String region = shard.rings().metadata().membership().regionOf(from);
            turns.propose(new RegionTurns.Sender(from, region), request, listener);
        } else {
            queues.propose(request, listener);
        }
    }

    private void proposeLocally(StrongRequest request, Consumer<StrongOutcome> onOutcome) {
        Consumer<StrongOutcome> listener = proposers.attachTrace(request, onOutcome);
        KeyProposer.Listener onResult =
                (outcome, states) -> listener.accept(toOutcome(request, outcome, states));
        cleanup.onProposed(request);
        recordClientWrite(request.action());
        if (request.action() instanceof StrongRequest.Change change && change.requestId() != null) {
            new IdempotentWrite(shard, proposers, archive, request, change, onResult).start();
        } else {
            proposers.propose(
                    request.key(),
                    request.toOperation(proposers::nextVersion),
                    request.timeoutNanos(),
                    onResult);
        }
    }

    /** Lets the background budget follow the load. A value that expires implies a delete. */
    private void recordClientWrite(StrongRequest.Action action) {
        if (!(action instanceof StrongRequest.Read || action instanceof StrongRequest.Inspect)) {
            shard.budget().recordClientWrite(0);
        }
        if (action instanceof StrongRequest.Change change
                && change.value() instanceof Content content
                && content.hasExpiry()) {
            shard.budget().recordClientWrite(0);
        }
    }

    private StrongOutcome toOutcome(
            StrongRequest request, RegisterResult outcome, Map<NodeId, ReplicaState> states) {
        return request.toOutcome(
                outcome,
                shard.epoch(),
                failureOutcome ->
                        StrongPlacement.quorumFailure(
                                shard, request.key(), states, failureOutcome));
    }
}
