package coterie.replication.quorum;

import coterie.cluster.api.Failure;
import coterie.cluster.api.Failure.ReplicaState;
import coterie.cluster.api.GetRequest;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.api.RequestTrace;
import coterie.cluster.api.WriteOptions;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.QuorumSpec;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.environment.Event;
import coterie.cluster.message.PeerReply;
import coterie.cluster.metadata.ClusterVersion;
import coterie.cluster.shard.ForwardedRequests;
import coterie.cluster.shard.PeerCall;
import coterie.cluster.shard.PeerMonitor;
import coterie.cluster.shard.ShardContext;
import coterie.cluster.shard.Tracer;
import coterie.replication.hint.HintWriter;
import coterie.replication.replica.PrunedContextEntries;
import coterie.replication.replica.Replica;
import coterie.replication.replica.ReplicaRead;
import coterie.replication.replica.WriteRequest;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.PreferenceList;
import coterie.ring.Target;
import coterie.storage.update.HybridClock;
import coterie.storage.version.CausalContext;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Executes client requests for the keys of one shard (DeCandia et al., "Dynamo", SOSP 2007, §4.5).
 *
 * <p>Any node coordinates a read. A replica of the key coordinates a write, because only a replica
 * can create a dot. {@link WriteDispatch} chooses that replica.
 */
public final class Coordinator {

    /** Bounds the search for a request's group, which in a large cluster finds few. */
    private static final int MAX_COMPARED_REQUESTS = 256;

    private final ShardContext shard;
    private final Replica replica;
    private final PrunedContextEntries prunedEntries;
    private final HybridClock clock = new HybridClock();

    private final HintWriter hintWriter;
    private final ForwardedRequests forwardedRequests;
    private final RequestObserver observer;

    /** The groups that a read may join, or null outside {@link #startTogether}. */
    private @Nullable List<ReadGroup> openReadGroups;

    /** The groups that a write may join, or null outside {@link #writeTogether}. */
    private @Nullable List<WriteGroup> openWriteGroups;

    /**
     * @param replica the local replica
     * @param prunedEntries the context entries that this shard has recently pruned
     */
    public Coordinator(
            ShardContext shard,
            Replica replica,
            PrunedContextEntries prunedEntries,
            RequestObserver observer) {
        this.shard = shard;
        this.replica = replica;
        this.prunedEntries = prunedEntries;
        this.hintWriter = new HintWriter(shard);
        this.forwardedRequests = new ForwardedRequests(shard, WriteRequest.messages());
        this.observer = observer;
    }

    ShardContext shard() {
        return shard;
    }

    /** The source of timestamps for writes to last-write-wins buckets. */
    HybridClock clock() {
        return clock;
    }

    public HintWriter hintWriter() {
        return hintWriter;
    }

    PrunedContextEntries prunedEntries() {
        return prunedEntries;
    }

    /**
     * Starts requests that have arrived together. Those with the same replicas share a round: a
     * {@link ReadGroup} or a {@link WriteGroup}.
     *
     * @param requests each calls {@link #get} or {@link #put}
     */
    public void startTogether(List<Runnable> requests) {
        // A node of 0.10 would ignore all keys of a message but the first.
        if (requests.size() == 1 || !shard.rings().metadata().supports(ClusterVersion.V0_11)) {
            requests.forEach(Runnable::run);
            return;
        }
        for (int from = 0; from < requests.size(); from += MAX_COMPARED_REQUESTS) {
            List<ReadGroup> groups = new ArrayList<>();
            openReadGroups = groups;
            List<Runnable> part =
                    requests.subList(from, Math.min(requests.size(), from + MAX_COMPARED_REQUESTS));
            writeTogether(() -> part.forEach(Runnable::run));
            openReadGroups = null;
            groups.forEach(ReadGroup::start);
        }
    }

    /** Runs a task, whose writes may share rounds. */
    void writeTogether(Runnable task) {
        List<WriteGroup> outer = openWriteGroups;
        List<WriteGroup> groups = new ArrayList<>(1);
        openWriteGroups = groups;
        task.run();
        openWriteGroups = outer;
        groups.forEach(WriteGroup::start);
    }

    @Nullable List<WriteGroup> openWriteGroups() {
        return openWriteGroups;
    }

    public void get(GetRequest request, Consumer<ReadOutcome> listener) {
        BucketProperties bucket = shard.rings().bucketProperties(request.key().bucket());
        int memberCount = listSize(request.kind(), bucket);
        QuorumSpec quorum =
                QuorumSpec.fromRequest(
                        request.n(), request.r(), request.kind(), bucket.r(), bucket, memberCount);
        if (quorum == null) {
            listener.accept(
                    invalidQuorum(request.n(), request.r(), bucket.r(), bucket, memberCount));
        } else if (shard.shouldAwaitLease(quorum.kind())) {
            shard.awaitLease(
                    quorum.kind(),
                    request.timeoutNanos(),
                    listener,
                    nanos -> get(request.withTimeout(nanos), listener));
        } else if (checkLease(shard, quorum, listener)
                && shard.requestLimiter().admitOrReject(listener)) {
            QuorumRules rules = QuorumRules.of(shard, bucket, quorum.kind(), request.n());
            Consumer<ReadOutcome> respond =
                    withVisibleSiblings(
                            bucket, shard.requestLimiter().releaseOnCompletion(listener));
            Consumer<ReadOutcome> afterResponse = observer.onRead(request, quorum, bucket);
            if (afterResponse != null) {
                respond = respond.andThen(afterResponse);
            }
            QuorumSpec readQuorum =
                    request.overlapsWrites()
                            ? rules.forReplacingRead(quorum, request.r() != null)
                            : rules.forRead(quorum);
            read(request, readQuorum, ReadPurpose.RETURN, respond);
        }
    }

    private int listSize(Quorum.@Nullable Kind requested, BucketProperties bucket) {
        return shard.placement().listSize(requested == null ? bucket.kind() : requested);
    }

    /** Executes a read that has been admitted, or is part of a write. */
    void read(
            GetRequest request,
            QuorumSpec quorum,
            ReadPurpose purpose,
            Consumer<ReadOutcome> listener) {
        CausalContext clientContext = request.minContext();
        if (clientContext == null) {
            if (openReadGroups == null
                    || !ReadGroup.tryAdd(
                            openReadGroups, this, request, quorum, purpose, listener)) {
                new ReadOperation(shard, replica, request, quorum, purpose, listener).start();
            }
            return;
        }
        long deadline = shard.environment().nanos() + request.timeoutNanos();
        Consumer<ReadOutcome> onFirstAttempt =
                outcome -> {
                    long remainingNanos = deadline - shard.environment().nanos();
                    if (remainingNanos > 0
                            && failedOnlyOnContext(outcome)
                            && ClusterContextRead.hasCapacity(shard)) {
                        retryWithClusterContext(request, quorum, remainingNanos, outcome, listener);
                    } else {
                        listener.accept(outcome);
                    }
                };

        CausalContext requiredContext = clientContext.without(prunedEntries.forKey(request.key()));
        GetRequest prunedRequest = request.withMinContext(requiredContext, request.timeoutNanos());
        new ReadOperation(shard, replica, prunedRequest, quorum, purpose, onFirstAttempt).start();
    }

    /**
     * Whether the read met its quorum, but failed because the replies did not cover the client's
     * context.
     */
    private static boolean failedOnlyOnContext(ReadOutcome outcome) {
        return outcome instanceof Failure.QuorumNotMet failure
                && !failure.mayHaveLostData()
                && failure.received() >= failure.required();
    }

    /**
     * Retries a read, requiring the context that the whole cluster holds instead of the client's.
     * The client's context may include purged writes, which no reply can cover.
     */
    private void retryWithClusterContext(
            GetRequest request,
            QuorumSpec quorum,
            long timeoutNanos,
            ReadOutcome failure,
            Consumer<ReadOutcome> listener) {
        shard.recordEvent(Event.READ_QUERIED_ALL_MEMBERS);
        long deadline = shard.environment().nanos() + timeoutNanos;
        Consumer<@Nullable CausalContext> onClusterContext =
                clusterContext -> {
                    long remainingNanos = deadline - shard.environment().nanos();
                    if (clusterContext == null || remainingNanos <= 0) {
                        listener.accept(failure);
                    } else {
                        GetRequest retry = request.withMinContext(clusterContext, remainingNanos);
                        new ReadOperation(
                                        shard, replica, retry, quorum, ReadPurpose.RETURN, listener)
                                .start();
                    }
                };
        long contextTimeoutNanos = PeerMonitor.fallbackDelayNanos(timeoutNanos);
        new ClusterContextRead(
                        shard,
                        request.key(),
                        quorum.maxReplicaCount(),
                        contextTimeoutNanos,
                        onClusterContext)
                .start();
    }

    /**
     * Fails the request and returns false if it needs a ring lease and this node has none. The
     * lease is checked again before the response.
     */
    public static boolean checkLease(
            ShardContext shard, QuorumSpec quorum, Consumer<? super Failure.NoLease> listener) {
        if (shard.mayServe(quorum.kind())) {
            return true;
        }
        shard.recordEvent(Event.LEASE_MISSING);
        listener.accept(shard.noLease());
        return false;
    }

    private Consumer<ReadOutcome> withVisibleSiblings(
            BucketProperties bucket, Consumer<ReadOutcome> listener) {
        return outcome ->
                listener.accept(
                        outcome instanceof ReadOutcome.Read read
                                ? read.visibleToClient(
                                        bucket, shard.expiryCutoffMillis(), shard.storesReceipts())
                                : outcome);
    }

    public void put(PutRequest request, Consumer<WriteOutcome> listener) {
        WriteOptions options = request.options();

        BucketProperties bucket = shard.rings().bucketProperties(request.key().bucket());
        int memberCount = listSize(options.kind(), bucket);
        QuorumSpec quorum =
                QuorumSpec.fromRequest(
                        options.n(), options.w(), options.kind(), bucket.w(), bucket, memberCount);
        if (quorum == null) {
            listener.accept(
                    invalidQuorum(options.n(), options.w(), bucket.w(), bucket, memberCount));
        } else if (shard.shouldAwaitLease(quorum.kind())) {
            shard.awaitLease(
                    quorum.kind(),
                    request.timeoutNanos(),
                    listener,
                    nanos -> put(request.withTimeout(nanos), listener));
        } else if (checkLease(shard, quorum, listener)
                && shard.requestLimiter().admitOrReject(listener)) {
            observer.onWrite(request, quorum, bucket, memberCount);
            start(request, quorum, bucket, shard.requestLimiter().releaseOnCompletion(listener));
        }
    }

    private void start(
            PutRequest received,
            QuorumSpec quorum,
            BucketProperties bucket,
            Consumer<WriteOutcome> listener) {
        PutRequest request = ResendRules.prepare(received, bucket, shard.storesReceipts());
        QuorumRules rules = QuorumRules.of(shard, bucket, quorum.kind(), received.options().n());
        if (request == null) {
            listener.accept(ResendRules.UNSAFE);
        } else if (ReadBeforeWrite.isNeeded(request, quorum, bucket)) {
            new ReadBeforeWrite(this, request, quorum, rules, listener).start();
        } else {
            // No read is needed. If the client has sent a context, that says exactly which values
            // the write replaces, so the overwrite option is dropped.
            put(
                    request.options().overwrites() ? request.withOverwrite(false) : request,
                    rules.forWrite(quorum),
                    listener);
        }
    }

    /** Executes a write that has been admitted, and needs no further read on this node. */
    public void put(PutRequest request, QuorumSpec quorum, Consumer<WriteOutcome> listener) {
        new WriteDispatch(this, request.compressed(), quorum, listener).advance();
    }

    /** Coordinates a write that another node has forwarded. */
    public void onForwardedWrite(NodeId from, WriteRequest.ForwardWrite request) {
        executeOnce(
                from,
                request,
                request.action().heapBytes(),
                listener -> {
                    if (!isPrimary(request.key(), request.quorum())) {
                        shard.recordEvent(Event.MISDIRECTED);
                        PeerReply.Reason reason =
                                request.epoch().equals(shard.epoch())
                                        ? PeerReply.Reason.MISDIRECTED
                                        : PeerReply.Reason.OTHER_EPOCH;
                        listener.accept(new PeerReply.Refused(request.id(), shard.epoch(), reason));
                        return;
                    }
                    coordinate(from, request, listener);
                });
    }

    /** Rejects a forwarded write, and records the rejection so that duplicates are rejected too. */
    public void rejectForwarded(
            NodeId from, WriteRequest.ForwardWrite request, PeerReply.Reason reason) {
        executeOnce(
                from,
                request,
                0,
                listener ->
                        listener.accept(
                                new PeerReply.Refused(request.id(), shard.epoch(), reason)));
    }

    /** Whether this forwarded write has been received before. */
    public boolean isDuplicate(NodeId from, WriteRequest.ForwardWrite request) {
        return forwardedRequests.contains(from, request.id());
    }

    private void executeOnce(
            NodeId from,
            WriteRequest.ForwardWrite request,
            long heapBytes,
            Consumer<Consumer<PeerReply>> write) {
        forwardedRequests.executeOnce(
                from, request, heapBytes, write, reply -> shard.reply(from, reply));
    }

    private void coordinate(
            NodeId from, WriteRequest.ForwardWrite request, Consumer<PeerReply> onReply) {
        Consumer<Failure> listener = failure -> onReply.accept(toReply(request.id(), failure));
        if (checkLease(shard, request.quorum(), listener)
                && shard.requestLimiter().admitOrReject(listener)) {
            PutRequest put =
                    new PutRequest(
                            request.key(),
                            request.action(),
                            request.context(),
                            request.latestMillis(),
                            request.options(),
                            request.timeoutMillis() * 1_000_000L,
                            request.isTraced() ? new RequestTrace() : null);
            Consumer<PeerReply> respond =
                    Tracer.withTraceReply(
                            shard,
                            put.trace(),
                            from,
                            request.id(),
                            shard.requestLimiter().releaseOnCompletion(onReply));
            new WriteAttempt(
                            this,
                            put,
                            request.quorum(),
                            Target.primary(shard.self()),
                            request.refuseAfterMillis() * 1_000_000L,
                            outcome -> respond.accept(toReply(request.id(), outcome)))
                    .start();
        }
    }

    /** Whether this node is a primary in a list in which the write needs a quorum. */
    boolean isPrimary(Key key, QuorumSpec quorum) {
        PartitionId partition = shard.rings().partitionOf(key);
        for (PreferenceList list :
                shard.placement().writeLists(partition, quorum.n(), quorum.kind())) {
            if (list.isPrimary(shard.self())) {
                return true;
            }
        }
        return false;
    }

    private PeerReply toReply(long id, @Nullable WriteOutcome outcome) {
        if (outcome == null) {
            return new PeerReply.Refused(id, shard.epoch(), PeerReply.Reason.EXPIRED);
        }
        return outcome instanceof Failure.NotReady
                ? new PeerReply.Refused(id, shard.epoch(), PeerReply.Reason.NOT_READY)
                : new WriteRequest.ForwardReply(id, shard.epoch(), outcome);
    }

    public void readReplica(
            Key key, NodeId member, long timeoutNanos, Consumer<ReadOutcome> listener) {
        if (shard.requestLimiter().admitOrReject(listener)) {
            Consumer<ReadOutcome> onOutcome =
                    withLatestWriteTime(
                            shard.rings().bucketProperties(key.bucket()),
                            shard.requestLimiter().releaseOnCompletion(listener));
            Quorum singleReplica = new Quorum(1, 1, Quorum.Kind.STRICT);
            Round round =
                    new Round(List.of(new ReplicaSet(singleReplica, List.of(member), List.of())));
            Target target = Target.primary(member);
            new PeerCall(shard, member, timeoutNanos)
                    .send(
                            id -> new ReplicaRead(id, shard.epoch(), key, 1, 1, true),
                            reply ->
                                    onOutcome.accept(
                                            new ReadOutcome.Read(
                                                    reply.record().siblings(),
                                                    round.withState(target, ReplicaState.OK)
                                                            .receipt(shard.self(), shard.epoch()))),
                            failure ->
                                    onOutcome.accept(
                                            round.withState(target, failure.state())
                                                    .quorumNotMet(Failure.Outcome.NOTHING_DONE)));
        }
    }

    /**
     * Inspecting one replica returns all siblings. In a last-write-wins bucket, this adds their
     * latest timestamp so that the client's next write is ordered after them.
     */
    private static Consumer<ReadOutcome> withLatestWriteTime(
            BucketProperties bucket, Consumer<ReadOutcome> listener) {
        return switch (bucket.conflict()) {
            case SIBLINGS -> listener;
            case LAST_WRITE_WINS ->
                    outcome ->
                            listener.accept(
                                    outcome instanceof ReadOutcome.Read read
                                            ? read.withLatestWriteMillis()
                                            : outcome);
        };
    }

    private static Failure.InvalidQuorum invalidQuorum(
            @Nullable Integer n,
            @Nullable ReplicaCount count,
            ReplicaCount defaultCount,
            BucketProperties bucket,
            int memberCount) {
        int replicas = n != null ? n : Math.min(bucket.n(), memberCount);
        ReplicaCount requested = count != null ? count : defaultCount;
        return new Failure.InvalidQuorum(replicas, requested.resolve(replicas), memberCount);
    }

    Replica replica() {
        return replica;
    }
}
