package coterie.replication.quorum;

import coterie.replication.api.BucketProperties;
import coterie.replication.api.Failure;
import coterie.replication.api.Failure.ReplicaState;
import coterie.replication.api.GetRequest;
import coterie.replication.api.KeyWrite;
import coterie.replication.api.ListOutcome;
import coterie.replication.api.ListRequest;
import coterie.replication.api.PutRequest;
import coterie.replication.api.Quorum;
import coterie.replication.api.QuorumSpec;
import coterie.replication.api.RangeOutcome;
import coterie.replication.api.RangeRequest;
import coterie.replication.api.ReadOutcome;
import coterie.replication.api.ReplicaCount;
import coterie.replication.api.RequestTrace;
import coterie.replication.api.WriteOutcome;
import coterie.replication.quorum.replica.PrunedContextEntries;
import coterie.replication.quorum.replica.Replica;
import coterie.replication.repair.hint.HintWriter;
import coterie.replication.shard.Call;
import coterie.replication.shard.Event;
import coterie.replication.shard.ForwardedRequests;
import coterie.replication.shard.Latencies;
import coterie.replication.shard.ShardContext;
import coterie.replication.shard.Tracer;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.PeerRequest;
import coterie.replication.transport.message.WriteRequest;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PreferenceList;
import coterie.ring.Target;
import coterie.storage.HybridClock;
import coterie.storage.map.MapUpdate;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Value;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Executes client requests for the keys of one shard (DeCandia et al., "Dynamo", SOSP 2007, §4.5).
 *
 * <p>Any node coordinates a read. A replica of the key coordinates a write, because only a replica
 * can create a dot. Other nodes forward the write in one hop.
 */
public final class Coordinator {

    private final ShardContext shard;
    private final Replica replica;
    private final PrunedContextEntries forgotten;
    private final HybridClock clock = new HybridClock();
    private final PeerWriteTime peerWriteTime = new PeerWriteTime();
    private final HintWriter hintKeeping;
    private final ForwardedRequests forwarded;

    /**
     * @param replica this node's own
     * @param forgotten what it has lately forgotten of its keys' contexts
     */
    public Coordinator(ShardContext shard, Replica replica, PrunedContextEntries forgotten) {
        this.shard = shard;
        this.replica = replica;
        this.forgotten = forgotten;
        this.hintKeeping = new HintWriter(shard);
        this.forwarded = new ForwardedRequests(shard);
    }

    ShardContext shard() {
        return shard;
    }

    /** The times of its writes where the last write wins. */
    HybridClock clock() {
        return clock;
    }

    PeerWriteTime peerWriteTime() {
        return peerWriteTime;
    }

    public HintWriter hintKeeping() {
        return hintKeeping;
    }

    PrunedContextEntries forgotten() {
        return forgotten;
    }

    /** Whether a session's request comes before changes of n are remembered. */
    private boolean isEarly(Quorum.@Nullable Kind kind) {
        return kind == Quorum.Kind.SESSION && !shard.rings().agreed().strong().hasCopies();
    }

    /** Lets such a request wait, as one of those in flight. */
    private void postpone(long timeoutNanos, Consumer<? super Failure> failed, LongConsumer again) {
        if (shard.inFlight().admit(failed)) {
            shard.awaitCopies(
                    timeoutNanos,
                    shard.inFlight().counted(failed),
                    shard.inFlight().<Long>counted(again::accept)::accept);
        }
    }

    public void get(GetRequest request, Consumer<ReadOutcome> listener) {
        if (isEarly(request.kind())) {
            postpone(request.timeoutNanos(), listener, left -> get(request.within(left), listener));
            return;
        }
        BucketProperties bucket = shard.rings().bucket(request.key().bucket());
        int members = shard.rings().reads().claimingMembers();
        QuorumSpec terms =
                QuorumSpec.settle(
                        request.n(), request.r(), request.kind(), bucket.r(), bucket, members);
        if (terms == null) {
            listener.accept(invalid(request.n(), request.r(), bucket.r(), bucket, members));
        } else if (hasLease(terms, listener) && shard.inFlight().admit(listener)) {
            // A majority by the bucket's n is to find what a majority by an earlier one has.
            boolean looksBack =
                    !bucket.earlierN().isEmpty()
                            && request.n() == null
                            && terms.among(members).overlapsItself();
            read(
                    request,
                    looksBack ? terms.alsoBy(bucket.earlierN()) : terms,
                    shown(bucket, shard.inFlight().counted(listener)));
        }
    }

    void read(GetRequest request, QuorumSpec terms, Consumer<ReadOutcome> listener) {
        long deadline = shard.environment().nanos() + request.timeoutNanos();
        Consumer<ReadOutcome> once =
                outcome -> {
                    long left = deadline - shard.environment().nanos();
                    if (left > 0
                            && lacksContextAlone(outcome)
                            && ClusterContextRead.hasRoom(shard)) {
                        readAllThatIsKnown(request, terms, left, outcome, listener);
                    } else {
                        listener.accept(outcome);
                    }
                };
        CausalContext atLeast = request.atLeast();
        if (atLeast == null) {
            new ReadOperation(shard, replica, request, terms, listener).start();
        } else {
            CausalContext known = atLeast.without(forgotten.of(request.key()));
            GetRequest asked = request.including(known, request.timeoutNanos());
            new ReadOperation(shard, replica, asked, terms, once).start();
        }
    }

    /** Whether enough have answered, and none of them knew all that the client has seen. */
    private static boolean lacksContextAlone(ReadOutcome outcome) {
        return outcome instanceof Failure.QuorumNotMet failure
                && failure.received() >= failure.required();
    }

    /** What nobody knows any more is not waited for; all else the answer must include. */
    private void readAllThatIsKnown(
            GetRequest request,
            QuorumSpec terms,
            long leftNanos,
            ReadOutcome failure,
            Consumer<ReadOutcome> listener) {
        shard.happened(Event.READ_ASKED_EVERYBODY);
        long deadline = shard.environment().nanos() + leftNanos;
        Consumer<@Nullable CausalContext> next =
                known -> {
                    long left = deadline - shard.environment().nanos();
                    if (known == null || left <= 0) {
                        listener.accept(failure);
                    } else {
                        GetRequest fromScratch = request.including(known, left);
                        new ReadOperation(shard, replica, fromScratch, terms, listener).start();
                    }
                };
        long timeout = Latencies.waitNanos(leftNanos);
        new ClusterContextRead(shard, request.key(), terms.copies(), timeout, next).start();
    }

    /**
     * Whether a request with such a quorum may be answered, as far as the lease is concerned. It is
     * looked at once more before the answer.
     */
    private boolean hasLease(QuorumSpec terms, Consumer<? super Failure.NoLease> listener) {
        if (terms.isSloppy() || shard.mayServeStrict()) {
            return true;
        }
        shard.happened(Event.LEASE_MISSING);
        listener.accept(new Failure.NoLease(shard.self()));
        return false;
    }

    private Consumer<ReadOutcome> shown(BucketProperties bucket, Consumer<ReadOutcome> listener) {
        return outcome ->
                listener.accept(
                        outcome instanceof ReadOutcome.Read read
                                ? read.visible(bucket, shard.readMillis())
                                : outcome);
    }

    public void put(PutRequest request, Consumer<WriteOutcome> listener) {
        if (isEarly(request.kind())) {
            postpone(request.timeoutNanos(), listener, left -> put(request.within(left), listener));
            return;
        }
        BucketProperties bucket = shard.rings().bucket(request.key().bucket());
        int members = shard.rings().reads().claimingMembers();
        QuorumSpec terms =
                QuorumSpec.settle(
                        request.n(), request.w(), request.kind(), bucket.w(), bucket, members);
        if (terms == null) {
            listener.accept(invalid(request.n(), request.w(), bucket.w(), bucket, members));
        } else if (hasLease(terms, listener) && shard.inFlight().admit(listener)) {
            Consumer<WriteOutcome> client = shard.inFlight().counted(listener);
            if (terms.kind() == Quorum.Kind.SESSION && SessionWrite.readsFirst(request, bucket)) {
                new SessionWrite(this, request, terms, bucket, client).start(replica);
            } else {
                put(request, terms, client);
            }
        }
    }

    /** Has the write coordinated by whoever may do so by the ring in force. */
    public void put(PutRequest request, QuorumSpec terms, Consumer<WriteOutcome> listener) {
        if (isReplica(request.key(), terms.n())) {
            write(request, Target.primary(shard.self()), terms, true, listener);
        } else {
            forward(request, terms, listener);
        }
    }

    void write(
            PutRequest request,
            Target self,
            QuorumSpec terms,
            boolean mayForward,
            Consumer<WriteOutcome> listener) {
        switch (request.action()) {
            case KeyWrite.UpdateMap(MapUpdate update) ->
                    new MapRequest(this, request, terms, mayForward, listener).update(update);
            case KeyWrite.Store(Value value) -> {
                Consumer<WriteOutcome> onOutcome =
                        request.seen() != null && self.isPrimary()
                                ? new MapRequest(this, request, terms, mayForward, listener)
                                        .unlessDeleted(value)
                                : listener;
                new WriteOperation(this, request, self, terms, mayForward, onOutcome).start(value);
            }
        }
    }

    private boolean isOther(NodeId node) {
        return !node.equals(shard.self());
    }

    /** Hands the write to another replica of its key. */
    void forward(PutRequest request, QuorumSpec terms, Consumer<WriteOutcome> listener) {
        PreferenceList list = shard.rings().replicas(request.key(), terms.n());
        List<NodeId> candidates =
                shard.inOrderOfAsking(list.primaries()).stream()
                        .filter(this::isOther)
                        .filter(node -> !terms.isSloppy() || shard.isInReach(node))
                        .toList();
        new ForwardOperation(this, request, terms, list, candidates, listener).start();
    }

    /**
     * Whether this node may coordinate a write of the key where no replica can. One that comes or
     * goes may not: it would be gone, if the change is undone or ends, with what nobody else has.
     */
    boolean mayStandIn(Key key, QuorumSpec terms) {
        return terms.isSloppy()
                && shard.takesHints()
                && shard.rings().topology().isSettledMember(shard.self())
                && !isReplica(key, terms.n());
    }

    /** Coordinates a write of which no replica has taken notice, as a fallback for the first. */
    void standIn(PutRequest request, QuorumSpec terms, Consumer<WriteOutcome> listener) {
        shard.happened(Event.WRITE_COORDINATED_BY_FALLBACK);
        PreferenceList list = shard.rings().replicas(request.key(), terms.n());
        Target self = new Target(shard.self(), list.primaries().getFirst());
        write(request, self, terms, false, listener);
    }

    /** Coordinates a write that another node has forwarded. */
    public void forwarded(NodeId from, WriteRequest.ForwardWrite request) {
        answerOnce(
                from,
                request,
                listener -> {
                    if (!isReplica(request.key(), request.terms().n())) {
                        shard.happened(Event.MISDIRECTED);
                        PeerReply.Reason reason =
                                request.epoch().equals(shard.epoch())
                                        ? PeerReply.Reason.MISDIRECTED
                                        : PeerReply.Reason.OTHER_EPOCH;
                        listener.accept(new PeerReply.Refused(request.id(), shard.epoch(), reason));
                        return;
                    }
                    coordinate(
                            from,
                            request,
                            outcome -> listener.accept(answer(request.id(), outcome)));
                });
    }

    /** Does not coordinate it, and will not do so where a duplicate comes. */
    public void rejectForwarded(
            NodeId from, WriteRequest.ForwardWrite request, PeerReply.Reason reason) {
        answerOnce(
                from,
                request,
                listener ->
                        listener.accept(
                                new PeerReply.Refused(request.id(), shard.epoch(), reason)));
    }

    /** Whether the write was forwarded here before. */
    public boolean remembers(NodeId from, WriteRequest.ForwardWrite request) {
        return forwarded.remembers(from, request.id());
    }

    private void answerOnce(
            NodeId from, WriteRequest.ForwardWrite request, Consumer<Consumer<PeerReply>> write) {
        forwarded.once(from, request.id(), write, reply -> shard.reply(from, reply));
    }

    private void coordinate(
            NodeId from, WriteRequest.ForwardWrite request, Consumer<WriteOutcome> listener) {
        if (hasLease(request.terms(), listener) && shard.inFlight().admit(listener)) {
            PutRequest put =
                    new PutRequest(
                            request.key(),
                            request.action(),
                            request.seen(),
                            request.latestMillis(),
                            request.terms().n(),
                            request.terms().count(),
                            request.terms().kind(),
                            request.timeoutMillis() * 1_000_000L,
                            request.isTraced() ? new RequestTrace() : null);
            Target self = Target.primary(shard.self());
            write(
                    put,
                    self,
                    request.terms(),
                    false,
                    Tracer.sendingBack(
                            shard,
                            put.trace(),
                            from,
                            request.id(),
                            shard.inFlight().counted(listener)));
        }
    }

    boolean isReplica(Key key, int n) {
        return shard.rings().writeLists(key, n).stream()
                .anyMatch(list -> list.isPrimary(shard.self()));
    }

    /**
     * A closed replica has done nothing, and says so in the way that lets the sender try the next
     * one.
     */
    private PeerReply answer(long id, WriteOutcome outcome) {
        return outcome instanceof Failure.NotReady
                ? new PeerReply.Refused(id, shard.epoch(), PeerReply.Reason.NOT_READY)
                : new PeerReply.Forwarded(id, shard.epoch(), outcome);
    }

    public void held(Key key, NodeId member, long timeoutNanos, Consumer<ReadOutcome> listener) {
        if (shard.inFlight().admit(listener)) {
            Consumer<ReadOutcome> asker =
                    timed(shard.rings().bucket(key.bucket()), shard.inFlight().counted(listener));
            Quorum one = new Quorum(1, 1, Quorum.Kind.STRICT);
            Round round = new Round(List.of(new ReplicaSet(one, List.of(member), List.of())));
            Target target = Target.primary(member);
            new Call(shard, member, timeoutNanos)
                    .send(
                            id -> new PeerRequest.Read(id, shard.epoch(), key, 1, 1, true),
                            held ->
                                    asker.accept(
                                            new ReadOutcome.Read(
                                                    held.record().siblings(),
                                                    round.with(target, ReplicaState.OK)
                                                            .evidence(
                                                                    shard.self(), shard.epoch()))),
                            failure ->
                                    asker.accept(
                                            round.with(target, failure.state())
                                                    .notMet(Failure.Outcome.NOTHING_DONE)));
        }
    }

    /** Who looks at a replica sees all siblings, and may write after them all the same. */
    private static Consumer<ReadOutcome> timed(
            BucketProperties bucket, Consumer<ReadOutcome> listener) {
        return switch (bucket.conflict()) {
            case SIBLINGS -> listener;
            case LAST_WRITE_WINS ->
                    outcome ->
                            listener.accept(
                                    outcome instanceof ReadOutcome.Read read
                                            ? read.timed()
                                            : outcome);
        };
    }

    public void list(ListRequest request, Consumer<ListOutcome> listener) {
        QuorumSpec terms =
                QuorumSpec.ofListing(
                        shard.rings().bucket(request.bucket()),
                        request.r() == null ? ReplicaCount.Word.ONE : request.r());
        if (shard.inFlight().admit(listener)) {
            OrdinaryListing keys = new OrdinaryListing(shard, terms, request.r() != null);
            new ListOperation<>(shard, request, keys, shard.inFlight().counted(listener)).start();
        }
    }

    public void range(RangeRequest request, Consumer<RangeOutcome> listener) {
        BucketProperties bucket = shard.rings().bucket(request.bucket());
        QuorumSpec terms =
                QuorumSpec.ofListing(bucket, request.r() == null ? bucket.r() : request.r());
        if (terms.among(shard.rings().reads().claimingMembers()).overlapsItself()) {
            terms = terms.alsoBy(bucket.earlierN());
        }
        OrdinaryRange keys = new OrdinaryRange(shard, replica, bucket, terms);
        if ((!keys.needsLease() || hasLease(terms, listener)) && shard.inFlight().admit(listener)) {
            new RangeOperation(shard, request, keys, shard.inFlight().counted(listener)).start();
        }
    }

    private static Failure.InvalidQuorum invalid(
            @Nullable Integer n,
            @Nullable ReplicaCount count,
            ReplicaCount defaultCount,
            BucketProperties bucket,
            int members) {
        int replicas = n != null ? n : Math.min(bucket.n(), members);
        ReplicaCount asked = count != null ? count : defaultCount;
        return new Failure.InvalidQuorum(replicas, asked.of(replicas), members);
    }
}
