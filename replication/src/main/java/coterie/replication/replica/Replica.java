package coterie.replication.replica;

import coterie.cluster.environment.Event;
import coterie.cluster.message.PeerReply;
import coterie.cluster.message.PeerReply.Reason;
import coterie.cluster.message.PeerRequest;
import coterie.cluster.shard.Claim;
import coterie.cluster.shard.ShardContext;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.ShardMap;
import coterie.storage.memory.Quota;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.update.Change;
import coterie.storage.update.Merge;
import coterie.storage.update.MergeDelta;
import coterie.storage.update.Slot;
import coterie.storage.update.StoreHint;
import coterie.storage.update.Update;
import coterie.storage.update.UpdateListener;
import coterie.storage.update.UpdateOutcome;
import coterie.storage.version.Siblings;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Stores this node's replicas of one shard's keys, and serves other nodes' requests for them. */
public final class Replica {

    /**
     * The longest pause that this node requests from a node that sends it hints or hands over
     * records.
     */
    static final long MAX_PAUSE_MILLIS = 1_000;

    private final ShardContext shard;
    private final CorruptRecords corruptRecords;
    private final PatchReceiver patches;
    private final ShardMap shards;

    public Replica(ShardContext shard, CorruptRecords corruptRecords, ShardMap shards) {
        this.shards = shards;
        this.shard = shard;
        this.patches = new PatchReceiver(shard);
        this.corruptRecords = corruptRecords;
    }

    public void read(NodeId from, ReplicaRead request) {
        if (shard.engine().isStopped()) {
            shard.reply(
                    from,
                    new PeerReply.Refused(request.id(), shard.epoch(), Reason.STORAGE_FAILED));
            return;
        }
        shard.budget().recordPeerRequest();
        read(request, reply -> shard.reply(from, reply));
    }

    /**
     * Reads the local record, and reports whether it is verified and so counts towards a strict
     * quorum.
     */
    public void read(ReplicaRead request, Consumer<ReadReply> listener) {
        if (request.withHints()) {
            shard.engine()
                    .readWithHints(
                            request.key(), lookup -> listener.accept(readReply(request, lookup)));
        } else {
            shard.engine()
                    .read(
                            request.key(),
                            lookup ->
                                    listener.accept(
                                            withOthers(request, readReply(request, lookup))));
        }
    }

    /**
     * Answers the other keys up to the first that is not in memory, so that the first key does not
     * wait for their disk reads.
     */
    private ReadReply withOthers(ReplicaRead request, ReadReply first) {
        if (request.others().isEmpty()) {
            return first;
        }
        int ownShard = shards.shardOf(shard.rings().partitionOf(request.key()));
        List<ReadReply> replies = new ArrayList<>(request.others().size());
        for (ReplicaRead.OtherKey other : request.others()) {
            int count = replies.size();
            if (shards.shardOf(shard.rings().partitionOf(other.key())) == ownShard) {
                shard.engine()
                        .read(
                                other.key(),
                                lookup -> replies.add(otherReply(request, other, lookup)));
            }
            if (replies.size() == count) {
                break;
            }
        }
        return first.with(new ReadReply.Others(shards, List.copyOf(replies)));
    }

    /** A large record must be counted against the memory limit, which only its own read does. */
    private ReadReply otherReply(
            ReplicaRead request, ReplicaRead.OtherKey other, RecordLookup lookup) {
        return lookup.siblings().heapBytes() < Quota.MIN_POOLED_BYTES
                ? readReply(
                        new ReplicaRead(
                                request.id(),
                                request.epoch(),
                                other.key(),
                                request.n(),
                                request.r(),
                                false,
                                other.knownDigest(),
                                null),
                        lookup)
                : new ReadReply(
                        request.id(), shard.epoch(), new ReplicatedRecord(Siblings.NONE, 0), false);
    }

    private ReadReply readReply(ReplicaRead request, RecordLookup lookup) {
        Key key = request.key();
        Claim.Evidence evidence =
                shard.trust()
                        .evidenceFor(
                                shard.rings().partitionOf(key),
                                key.bucket(),
                                request.n(),
                                request.r());
        ReplicatedRecord record = corruptRecords.recordOf(key, lookup);
        Claim claim = record.siblings().hasNoWrite() ? evidence.claim() : Claim.COMPLETE;
        ReadReply reply =
                new ReadReply(
                        request.id(),
                        shard.epoch(),
                        request.selection() != null
                                ? new ReplicatedRecord(
                                        request.selection().applyTo(record.siblings()),
                                        record.replicaCount())
                                : record,
                        corruptRecords.checkRecord(key, lookup) && evidence.countsForStrictRead(),
                        false,
                        lookup.isLost() || claim == Claim.LOST,
                        claim == Claim.UNDECIDED);
        VersionDigest knownDigest = request.knownDigest();
        return knownDigest != null && knownDigest.equals(reply.record().digest(request.key()))
                ? reply.asDigestMatch()
                : reply;
    }

    /**
     * Rejects a range read if corruption may have destroyed keys of its partition, and returns
     * whether it did. The page would otherwise omit those keys as if they had never existed.
     */
    public void storeReplicatedWrite(NodeId from, WriteRequest.Replicate request) {
        NodeId primary = request.hintFor();
        NodeId intendedReplica = primary == null ? shard.self() : primary;
        Reason rejection = rejectionReason(request.epoch(), request.key(), intendedReplica);
        if (rejection != null) {
            reject(from, request, rejection);
        } else if (primary == null || primary.equals(shard.self())) {
            shard.budget().recordClientWrite(request.record().siblings().sizeBytes());
            Merge merge = new Merge(request.record(), false);
            Slot slot = new Slot.LocalReplica(request.key());
            store(
                    from,
                    slot,
                    merge,
                    request.timeoutMillis(),
                    outcome -> replicationReply(request, outcome));
        } else if (shard.areHintsEnabled()) {
            StoreHint hint = new StoreHint(request.record(), true);
            Slot slot = new Slot.Hint(primary, request.key());
            store(
                    from,
                    slot,
                    hint,
                    request.timeoutMillis(),
                    outcome -> replicationReply(request, outcome));
        } else {
            reject(from, request, Reason.MISDIRECTED);
        }
    }

    /** Each record has its own commit, because merging one may take much memory. */
    public void storeReplicatedWrites(NodeId from, WriteRequest.ReplicateGroup request) {
        int ownShard = shards.shardOf(shard.rings().partitionOf(request.key()));
        for (WriteRequest.ReplicateGroup.KeyedRecord each : request.records()) {
            Reason rejection =
                    shards.shardOf(shard.rings().partitionOf(each.key())) == ownShard
                            ? rejectionReason(request.epoch(), each.key(), shard.self())
                            : Reason.UNSUPPORTED;
            if (rejection != null) {
                reject(from, request, rejection);
                return;
            }
        }
        Consumer<UpdateOutcome> onOutcome =
                new Consumer<>() {
                    private int remaining = request.records().size();

                    @Override
                    public void accept(UpdateOutcome outcome) {
                        boolean isDurable = outcome instanceof UpdateOutcome.Durable;
                        // The reply follows the last record, or the first that has failed.
                        if (remaining > 0 && (!isDurable || --remaining == 0)) {
                            remaining = 0;
                            shard.reply(from, replicationReply(request, outcome));
                        }
                    }
                };
        for (WriteRequest.ReplicateGroup.KeyedRecord each : request.records()) {
            shard.budget().recordClientWrite(each.record().siblings().sizeBytes());
            store(
                    new Slot.LocalReplica(each.key()),
                    new Merge(each.record(), false),
                    request.timeoutMillis(),
                    onOutcome);
        }
    }

    public void storeReplicatedWrite(NodeId from, WriteRequest.ReplicateDelta request) {
        Reason rejection = rejectionReason(request.epoch(), request.key(), shard.self());
        if (rejection != null) {
            reject(from, request, rejection);
            return;
        }
        MergeDelta merge = new MergeDelta(request.delta(), request.replicaCount());
        shard.budget().recordClientWrite(merge.sizeBytes());
        Slot slot = new Slot.LocalReplica(request.key());
        store(
                from,
                slot,
                merge,
                request.timeoutMillis(),
                outcome -> replicationReply(request, outcome));
    }

    public void storeReplicatedWrite(NodeId from, WriteRequest.ReplicatePatch request) {
        Reason rejection = rejectionReason(request.epoch(), request.key(), shard.self());
        if (rejection != null) {
            reject(from, request, rejection);
            return;
        }
        shard.budget().recordClientWrite(request.patch().heapBytes());
        patches.store(request, outcome -> shard.reply(from, replicationReply(request, outcome)));
    }

    /**
     * Returns null if the node is a replica of the key. Otherwise the reason is {@code OTHER_EPOCH}
     * if the sender uses a different ring, and {@code MISDIRECTED} if not.
     */
    private @Nullable Reason rejectionReason(Epoch epoch, Key key, NodeId intendedReplica) {
        if (shard.placement().isReplica(shard.rings().partitionOf(key), intendedReplica)) {
            return null;
        }
        return epoch.equals(shard.epoch()) ? Reason.MISDIRECTED : Reason.OTHER_EPOCH;
    }

    private void reject(NodeId from, PeerRequest<?> request, Reason reason) {
        shard.recordEvent(Event.MISDIRECTED);
        shard.reply(from, new PeerReply.Refused(request.id(), shard.epoch(), reason));
    }

    private PeerReply replicationReply(PeerRequest<?> request, UpdateOutcome outcome) {
        if (outcome instanceof UpdateOutcome.Durable(Change.VersionMismatch _)) {
            return new PeerReply.Refused(request.id(), shard.epoch(), Reason.UNSUPPORTED);
        }
        return outcome instanceof UpdateOutcome.Durable
                ? new PeerReply.Stored(request.id(), shard.epoch())
                : new PeerReply.Refused(request.id(), shard.epoch(), Reason.of(outcome));
    }

    public void storeHandedOffRecord(NodeId from, WriteRequest.DeliverHint request) {
        Reason rejection = rejectionReason(request.epoch(), request.key(), shard.self());
        PartitionId partition = shard.rings().partitionOf(request.key());
        if (rejection == null
                && !shard.placement()
                        .shouldReceive(partition, shard.self(), request.record().replicaCount())) {
            // This node is losing the record's partition,
            // and may already have finished handing it over.
            rejection = Reason.MISDIRECTED;
        }
        if (rejection != null) {
            reject(from, request, rejection);
            return;
        }
        Merge merge = new Merge(request.record(), false);
        Slot slot = new Slot.LocalReplica(request.key());
        store(
                from,
                slot,
                merge,
                request.timeoutMillis(),
                outcome -> handoffReply(request, outcome));
    }

    private void store(
            NodeId from,
            Slot slot,
            Update update,
            int timeoutMillis,
            Function<UpdateOutcome, PeerReply> toReply) {
        store(slot, update, timeoutMillis, outcome -> shard.reply(from, toReply.apply(outcome)));
    }

    private void store(
            Slot slot, Update update, int timeoutMillis, Consumer<UpdateOutcome> onOutcome) {
        long deadline = shard.environment().nanos() + timeoutMillis * 1_000_000L;
        shard.engine()
                .update(
                        slot,
                        update,
                        new UpdateListener() {
                            @Override
                            public boolean isCallerWaiting() {
                                return shard.environment().nanos() - deadline < 0;
                            }

                            @Override
                            public boolean needsOnApplied() {
                                return false;
                            }

                            @Override
                            public void onCompleted(UpdateOutcome outcome) {
                                onOutcome.accept(outcome);
                                patches.onUpdated(slot.key(), outcome);
                                if (slot instanceof Slot.LocalReplica) {
                                    onWritten(slot.key(), outcome);
                                }
                            }
                        });
    }

    /**
     * Starts recovery if a write has left a record that needs it. The write may have been the first
     * to find the local record corrupt, or may have brought a {@code LOST} record from a peer.
     */
    public void onWritten(Key key, UpdateOutcome outcome) {
        if (outcome instanceof UpdateOutcome.Durable(Change.Store store)
                && new RecordLookup.Found(store.record()).needsRecovery()) {
            corruptRecords.recoverRecord(key);
        }
    }

    /** The reply tells the sender how long to pause, so the receiver controls the delivery rate. */
    private PeerReply handoffReply(WriteRequest.DeliverHint request, UpdateOutcome outcome) {
        if (!(outcome instanceof UpdateOutcome.Durable)) {
            return new PeerReply.Refused(request.id(), shard.epoch(), Reason.of(outcome));
        }
        long pauseNanos = shard.budget().spendOnWrite(request.record().siblings().sizeBytes());
        int pauseMillis = (int) Math.min(MAX_PAUSE_MILLIS, pauseNanos / 1_000_000);
        return new WriteRequest.HintDelivered(request.id(), shard.epoch(), pauseMillis);
    }
}
