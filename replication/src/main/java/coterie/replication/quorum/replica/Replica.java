package coterie.replication.quorum.replica;

import coterie.replication.api.BucketProperties;
import coterie.replication.api.BucketProperties.Conflict;
import coterie.replication.api.Quorum;
import coterie.replication.api.QuorumSpec;
import coterie.replication.shard.Event;
import coterie.replication.shard.ShardContext;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.PeerReply.Reason;
import coterie.replication.transport.message.PeerRequest;
import coterie.replication.transport.message.PeerRequest.ReadRange;
import coterie.replication.transport.message.RangeFetch;
import coterie.replication.transport.message.RangeRow;
import coterie.replication.transport.message.WriteRequest;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.Change;
import coterie.storage.Listing;
import coterie.storage.Merge;
import coterie.storage.MergeDelta;
import coterie.storage.Page;
import coterie.storage.RecordLookup;
import coterie.storage.Scan;
import coterie.storage.SharedRecord;
import coterie.storage.Slot;
import coterie.storage.Stamp;
import coterie.storage.StoreHint;
import coterie.storage.Update;
import coterie.storage.UpdateListener;
import coterie.storage.UpdateOutcome;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.version.Siblings;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Stores this node's replicas of one shard's keys, and serves other nodes' requests for them. */
public final class Replica {

    /** The most keys that one step of a listing may bring. */
    static final int MAX_LISTED = 10_000;

    /** The longest pause that a bringer of hints is asked for. */
    static final long LONGEST_PAUSE_MILLIS = 1_000;

    private final ShardContext shard;
    private final Completeness completeness;

    /**
     * @param completeness whether what it holds is all that it was ever told
     */
    public Replica(ShardContext shard, Completeness completeness) {
        this.shard = shard;
        this.completeness = completeness;
    }

    public void read(NodeId from, PeerRequest.Read request) {
        shard.budget().servedPeer();
        read(request, reply -> shard.reply(from, reply));
    }

    /** Tells what this node holds of the key, and whether that may count. */
    public void read(PeerRequest.Read request, Consumer<PeerReply.ReadReply> listener) {
        if (request.withHints()) {
            shard.engine()
                    .readWithHints(request.key(), held -> listener.accept(reply(request, held)));
        } else {
            shard.engine().read(request.key(), held -> listener.accept(reply(request, held)));
        }
    }

    private PeerReply.ReadReply reply(PeerRequest.Read request, RecordLookup held) {
        if (!held.verified()) {
            completeness.verify(request.key());
        }
        int copies = held instanceof RecordLookup.Found found ? found.record().copies() : 0;
        boolean verified =
                held.verified() && completeness.countsFor(request.key(), request.n(), request.r());
        PeerReply.ReadReply reply =
                new PeerReply.ReadReply(
                        request.id(),
                        shard.epoch(),
                        new SharedRecord(held.siblings(), copies),
                        verified);
        VersionDigest known = request.known();
        return known != null && known.equals(reply.record().digest(request.key()))
                ? reply.asKnown()
                : reply;
    }

    public void replicate(NodeId from, WriteRequest.Replicate request) {
        NodeId primary = request.hintFor();
        NodeId holder = primary == null ? shard.self() : primary;
        Reason rejection = rejection(request.epoch(), request.key(), holder);
        if (rejection != null) {
            reject(from, request, rejection);
        } else if (primary == null || primary.equals(shard.self())) {
            shard.budget().clientWrote(request.record().siblings().sizeBytes());
            Merge merge = new Merge(request.record(), false);
            Slot slot = new Slot.Own(request.key());
            store(from, slot, merge, request.timeoutMillis(), outcome -> stored(request, outcome));
        } else if (shard.takesHints()) {
            StoreHint hint = new StoreHint(request.record(), true);
            Slot slot = new Slot.Hint(primary, request.key());
            store(from, slot, hint, request.timeoutMillis(), outcome -> stored(request, outcome));
        } else {
            reject(from, request, Reason.MISDIRECTED);
        }
    }

    public void replicate(NodeId from, WriteRequest.ReplicateDelta request) {
        Reason rejection = rejection(request.epoch(), request.key(), shard.self());
        if (rejection != null) {
            reject(from, request, rejection);
            return;
        }
        MergeDelta merge = new MergeDelta(request.delta(), request.copies());
        shard.budget().clientWrote(merge.sizeBytes());
        Slot slot = new Slot.Own(request.key());
        store(from, slot, merge, request.timeoutMillis(), outcome -> stored(request, outcome));
    }

    /**
     * Why copies of the key are not for the holder, or null if they are. Where the sender goes by
     * another ring, that may be all that is wrong.
     */
    private @Nullable Reason rejection(Epoch epoch, Key key, NodeId holder) {
        if (shard.holders().isOne(shard.rings().partitionOf(key), holder)) {
            return null;
        }
        return epoch.equals(shard.epoch()) ? Reason.MISDIRECTED : Reason.OTHER_EPOCH;
    }

    private void reject(NodeId from, PeerRequest<?> request, Reason reason) {
        shard.happened(Event.MISDIRECTED);
        shard.reply(from, new PeerReply.Refused(request.id(), shard.epoch(), reason));
    }

    private PeerReply stored(PeerRequest<?> request, UpdateOutcome outcome) {
        if (outcome instanceof UpdateOutcome.Durable(Change.Differs _)) {
            return new PeerReply.Refused(request.id(), shard.epoch(), Reason.UNSUPPORTED);
        }
        return outcome instanceof UpdateOutcome.Durable
                ? new PeerReply.Stored(request.id(), shard.epoch())
                : new PeerReply.Refused(request.id(), shard.epoch(), Reason.of(outcome));
    }

    public void deliver(NodeId from, WriteRequest.Deliver request) {
        Reason rejection = rejection(request.epoch(), request.key(), shard.self());
        PartitionId partition = shard.rings().partitionOf(request.key());
        if (rejection == null
                && !shard.holders().isToHold(partition, shard.self(), request.record().copies())) {
            // What this node is about to give up could not be handed over any more.
            rejection = Reason.MISDIRECTED;
        }
        if (rejection != null) {
            reject(from, request, rejection);
            return;
        }
        Merge merge = new Merge(request.record(), false);
        Slot slot = new Slot.Own(request.key());
        store(from, slot, merge, request.timeoutMillis(), outcome -> delivered(request, outcome));
    }

    private void store(
            NodeId from,
            Slot slot,
            Update update,
            int timeoutMillis,
            Function<UpdateOutcome, PeerReply> answer) {
        long deadline = shard.environment().nanos() + timeoutMillis * 1_000_000L;
        shard.engine()
                .update(
                        slot,
                        update,
                        new UpdateListener() {
                            @Override
                            public boolean isStillWanted() {
                                return shard.environment().nanos() - deadline < 0;
                            }

                            @Override
                            public boolean needsMerged() {
                                return false;
                            }

                            @Override
                            public void completed(UpdateOutcome outcome) {
                                shard.reply(from, answer.apply(outcome));
                            }
                        });
    }

    /** The receiver sets the pace of what it is brought. */
    private PeerReply delivered(WriteRequest.Deliver request, UpdateOutcome outcome) {
        if (!(outcome instanceof UpdateOutcome.Durable)) {
            return new PeerReply.Refused(request.id(), shard.epoch(), Reason.of(outcome));
        }
        long pauseNanos = shard.budget().spendOnWrite(request.record().siblings().sizeBytes());
        int pauseMillis = (int) Math.min(LONGEST_PAUSE_MILLIS, pauseNanos / 1_000_000);
        return new PeerReply.Delivered(request.id(), shard.epoch(), pauseMillis);
    }

    public void list(NodeId from, PeerRequest.ListKeys request) {
        BucketProperties bucket = shard.rings().bucket(request.bucket());
        Quorum read =
                QuorumSpec.ofListing(bucket, bucket.r())
                        .among(shard.rings().reads().claimingMembers());
        Listing listing =
                new Listing(
                        request.partition(),
                        request.bucket(),
                        request.prefix(),
                        request.after(),
                        Math.clamp(request.limit(), 1, MAX_LISTED),
                        bucket.conflict() == Conflict.LAST_WRITE_WINS,
                        shard.readMillis());
        shard.engine()
                .scan(
                        listing,
                        page ->
                                shard.reply(
                                        from,
                                        page == null
                                                ? new PeerReply.Refused(
                                                        request.id(),
                                                        shard.epoch(),
                                                        Reason.OVERLOADED)
                                                : new PeerReply.Keys(
                                                        request.id(),
                                                        shard.epoch(),
                                                        page.entries(),
                                                        page.resumeAfter(),
                                                        completeness.countsFor(
                                                                request.partition(),
                                                                request.bucket(),
                                                                read.n(),
                                                                read.required()))));
    }

    /** Serves one page of a range read. */
    public void range(NodeId from, ReadRange request) {
        shard.budget().servedPeer();
        // A repair may complete this replica, or a ring change empty it, while the scan waits.
        boolean counted = counts(request.fetch());
        Epoch epoch = shard.epoch();
        Consumer<@Nullable Page<Scan.Entry, Key>> respond =
                page -> {
                    if (page == null || !epoch.equals(shard.epoch())) {
                        Reason reason = page == null ? Reason.OVERLOADED : Reason.OTHER_EPOCH;
                        shard.reply(
                                from, new PeerReply.Refused(request.id(), shard.epoch(), reason));
                    } else {
                        shard.reply(from, page(request, page, counted && counts(request.fetch())));
                    }
                };
        shard.engine().scan(request.fetch().records(), respond);
    }

    private boolean counts(RangeFetch fetch) {
        return completeness.countsFor(
                fetch.keys().partition(), fetch.keys().bucket(), fetch.n(), fetch.r());
    }

    private PeerReply page(ReadRange request, Page<Scan.Entry, Key> page, boolean counts) {
        List<RangeRow> rows =
                page.entries().stream()
                        .map(entry -> row(entry, request.fetch().withValues()))
                        .toList();
        return new PeerReply.RangePage(
                request.id(), shard.epoch(), rows, page.resumeAfter() != null, counts);
    }

    private static RangeRow row(Scan.Entry entry, boolean withValues) {
        if (!entry.held().verified()) {
            return RangeRow.unsettled(entry.key());
        }
        Siblings siblings = entry.held().siblings();
        // This digest covers the values, because folding can change a map without a new dot.
        VersionDigest digest = new SharedRecord(siblings, 1).digest(entry.key());
        return new RangeRow(
                entry.key().bytes(),
                new Stamp(digest.high(), digest.low(), 0),
                withValues ? siblings : null,
                null);
    }
}
