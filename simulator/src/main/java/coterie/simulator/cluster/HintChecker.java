package coterie.simulator.cluster;

import coterie.ring.Key;
import coterie.ring.MemberState;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.simulator.check.KeyHistory;
import coterie.simulator.check.Rule;
import coterie.storage.StorageEngine;
import coterie.storage.row.Hint;
import coterie.storage.row.PendingRepair;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.row.StoredRecord;
import coterie.storage.update.Change;
import coterie.storage.update.CoordinatedWrite;
import coterie.storage.update.DiscardCorruptHint;
import coterie.storage.update.DropRecord;
import coterie.storage.update.ExpireHint;
import coterie.storage.update.ExpireValues;
import coterie.storage.update.FoldCounters;
import coterie.storage.update.MapWrite;
import coterie.storage.update.MarkHintExpirable;
import coterie.storage.update.Merge;
import coterie.storage.update.MergeDelta;
import coterie.storage.update.Purge;
import coterie.storage.update.RemoveDeliveredHint;
import coterie.storage.update.Slot;
import coterie.storage.update.StoreHint;
import coterie.storage.update.StoreWriteAsHint;
import coterie.storage.update.Update;
import coterie.storage.version.CausalContext;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/**
 * Tracks every hint that nodes have stored, until it is removed. Each must be delivered to its
 * target, or leave a pending repair. A hint is <em>counted</em> if it counted towards a write
 * quorum.
 */
public final class HintChecker {

    private final SimulatedCluster cluster;
    private final Map<HintId, TrackedHint> hints = new TreeMap<>();

    /** The records that corrupt hints contained before their corruption. */
    private final Map<HintId, StoredRecord> corruptHints = new TreeMap<>();

    /**
     * The records of hints that were discarded or could not be stored, which a pending repair must
     * deliver.
     */
    private final Map<HintId, List<StoredRecord>> undelivered = new TreeMap<>();

    HintChecker(SimulatedCluster cluster) {
        this.cluster = cluster;
    }

    private record HintId(NodeId holder, NodeId target, Key key) implements Comparable<HintId> {
        @Override
        public int compareTo(HintId other) {
            int byHolder = holder.compareTo(other.holder);
            int byTarget = byHolder != 0 ? byHolder : target.compareTo(other.target);
            return byTarget != 0 ? byTarget : key.compareTo(other.key);
        }

        @Override
        public String toString() {
            return "the hint of " + key + " that " + holder + " kept for " + target;
        }
    }

    private record TrackedHint(StoredRecord record, boolean counted) {}

    /** Called when a node's engine has made a change to a hint durable. */
    void onHintChanged(
            NodeId holder, Slot.Hint slot, Update update, Change change, StorageEngine engine) {
        HintId hintId = new HintId(holder, slot.target(), slot.key());
        switch (change) {
            case Change.Store store -> track(hintId, store.record(), countsTowardsQuorum(update));
            case Change.Unchanged keep -> {
                if (update instanceof MarkHintExpirable) {
                    markExpirable(hintId, keep.record());
                } else {
                    track(hintId, keep.record(), countsTowardsQuorum(update));
                }
            }
            case Change.Remove _ -> {
                TrackedHint tracked = hints.remove(hintId);
                if (tracked != null) {
                    checkRemoval(hintId, tracked, isRepairPending(hintId, engine));
                    recordUndelivered(hintId, tracked.record());
                }
            }
            case Change.HintDropped _ -> {
                require(
                        isRepairPending(hintId, engine),
                        hintId + " was dropped without a pending repair");
                if (update instanceof StoreHint(ReplicatedRecord record, boolean _)) {
                    recordUndelivered(
                            hintId,
                            new StoredRecord(record.siblings(), record.replicaCount(), null, true));
                }
            }
            case Change.VersionMismatch _, Change.WriteRejection _ -> {}
        }
    }

    private void markExpirable(HintId hintId, StoredRecord record) {
        require(
                mayHaveReachedAnyPrimary(hintId, record),
                hintId + " became expirable before any primary stored it");
        hints.put(hintId, new TrackedHint(record, false));
    }

    private static boolean covers(StoredRecord record, StoredRecord other) {
        return record.siblings().context().covers(other.siblings().context());
    }

    /** Whether the record covers the other's context, and has at least its replica count. */
    private static boolean coversWithReplicaCount(StoredRecord record, StoredRecord other) {
        return record.replicaCount() >= other.replicaCount() && covers(record, other);
    }

    /** Stops tracking a hint that was corrupted. Some primary stores all its content. */
    void onHintCorrupted(Machine holder, NodeId target, Key key, Hint hint) {
        HintId hintId = new HintId(holder.id(), target, key);
        hints.remove(hintId);
        corruptHints.put(hintId, hint.record());
    }

    /**
     * Called when a new hint has durably replaced a corrupt one. A repair must be pending, unless
     * the new hint covers the old one or the old one was delivered. Both can happen if the new hint
     * was already being written at the time of the corruption.
     */
    void onCorruptHintReplaced(NodeId holder, NodeId target, Key key, StorageEngine engine) {
        HintId hintId = new HintId(holder, target, key);
        StoredRecord lostRecord = corruptHints.remove(hintId);
        Hint hint = cluster.machine(holder).disks().hint(target, key);
        require(
                isRepairPending(hintId, engine)
                        || lostRecord == null
                        || (hint != null && coversWithReplicaCount(hint.record(), lostRecord))
                        || mayHaveReachedNode(target, key, lostRecord),
                hintId + " was corrupt and was replaced without a pending repair");
    }

    private void recordUndelivered(HintId hintId, StoredRecord record) {
        if (!mayHaveReachedNode(hintId.target(), hintId.key(), record)) {
            undelivered.computeIfAbsent(hintId, _ -> new ArrayList<>()).add(record);
        }
    }

    /**
     * Called when a pending repair is marked as done. The writes of the discarded hints that caused
     * it must have reached their target, unless no copy of them is left.
     */
    void onPendingRepairCompleted(NodeId holder, PendingRepair pendingRepair) {
        for (HintId hintId : List.copyOf(undelivered.keySet())) {
            if (hintId.holder().equals(holder) && pendingRepairFor(hintId).equals(pendingRepair)) {
                for (StoredRecord record : Objects.requireNonNull(undelivered.remove(hintId))) {
                    cluster.violations()
                            .require(
                                    mayHaveReachedNode(hintId.target(), hintId.key(), record)
                                            || !mustReachTarget(hintId, record)
                                            || hasNoRepairSource(hintId, record),
                                    Rule.OWED_IS_PAID,
                                    hintId + " was discarded, but its repair did not deliver it");
                }
            }
        }
    }

    /**
     * Whether no other primary stores the record, and the holder has no hint with it for such a
     * primary.
     */
    private boolean hasNoRepairSource(HintId hintId, StoredRecord record) {
        Disks holderDisks = cluster.machine(hintId.holder()).disks();
        return cluster.primaries(hintId.key(), record.replicaCount()).stream()
                .filter(primary -> !primary.equals(hintId.target()))
                .noneMatch(primary -> {
                    Hint hint = holderDisks.hint(primary, hintId.key());
                    return (hint != null && coversWithReplicaCount(hint.record(), record))
                            || (cluster.machine(primary).durableRecord(hintId.key())
                                            instanceof RecordLookup.Found(StoredRecord found)
                                    && found.verified()
                                    && coversWithReplicaCount(found, record));
                });
    }

    private static boolean countsTowardsQuorum(Update update) {
        return switch (update) {
            case StoreHint hint -> hint.isQuorumHint();
            case CoordinatedWrite _, Merge.Touch _ -> true;
            case StoreWriteAsHint _,
                    MapWrite _,
                    CoordinatedWrite.Restore _,
                    FoldCounters _,
                    Merge _,
                    MergeDelta _,
                    Purge _,
                    ExpireValues _,
                    DropRecord _,
                    RemoveDeliveredHint _,
                    ExpireHint _,
                    MarkHintExpirable _,
                    DiscardCorruptHint _ ->
                    false;
        };
    }

    private void track(HintId hintId, StoredRecord record, boolean counted) {
        Disks disks = cluster.machine(hintId.holder()).disks();
        if (disks.hasCorruptHint(hintId.target(), hintId.key())) {
            return; // The hint was corrupted after the engine read it.
        }
        hints.merge(
                hintId,
                new TrackedHint(record, counted),
                (before, after) ->
                        new TrackedHint(after.record(), before.counted() || after.counted()));
    }

    /**
     * Called before a machine starts and at the end of a run. Its tracked hints must still be on
     * disk and still be counted, unless they were delivered just before its process died.
     */
    public void checkStoredHints(Machine machine) {
        for (HintId hintId : List.copyOf(hints.keySet())) {
            if (!hintId.holder().equals(machine.id())) {
                continue;
            }
            TrackedHint tracked = Objects.requireNonNull(hints.get(hintId));
            Hint found = machine.disks().hint(hintId.target(), hintId.key());
            if (found == null) {
                hints.remove(hintId);
                checkRemoval(
                        hintId,
                        tracked,
                        machine.disks().hasPendingRepair(pendingRepairFor(hintId)));
            } else if (tracked.counted() && !found.countsTowardsQuorum()) {
                markExpirable(hintId, tracked.record());
            }
        }
    }

    private void checkRemoval(HintId hintId, TrackedHint tracked, boolean isRepairPending) {
        require(
                mayHaveReachedNode(hintId.target(), hintId.key(), tracked.record())
                        || isRepairPending
                        || (!mustReachTarget(hintId, tracked.record())
                                && mayHaveReachedAnyPrimary(hintId, tracked.record())),
                hintId + " was removed undelivered, without a pending repair");
        require(
                !tracked.counted()
                        || mayHaveReachedAnyPrimary(hintId, tracked.record())
                        || (!mustReachTarget(hintId, tracked.record())
                                && isInAnotherCountedHint(hintId, tracked.record())),
                hintId + " counted towards W, but was removed before a primary stored it");
    }

    /** Stops tracking the hints that were lost with the disks. */
    void onDisksWiped(Machine machine, List<Integer> shards) {
        undelivered.keySet().removeIf(hintId -> hintId.holder().equals(machine.id()));
        hints.keySet()
                .removeIf(hintId ->
                        hintId.holder().equals(machine.id())
                                && shards.contains(machine.disks().shardOf(hintId.key())));
    }

    /** Stops tracking the machine's hints and pending repairs. */
    void onMachineRetired(Machine machine) {
        undelivered.keySet().removeIf(hintId -> hintId.holder().equals(machine.id()));
        hints.keySet().removeIf(hintId -> hintId.holder().equals(machine.id()));
    }

    /** Whether some primary has a verified record on disk that covers the hint's record. */
    public boolean isVerifiedOnPrimary(Key key, StoredRecord record) {
        return cluster.primaries(key, record.replicaCount()).stream()
                .anyMatch(primary ->
                        cluster.machine(primary).durableRecord(key)
                                        instanceof RecordLookup.Found(var stored)
                                && stored.verified()
                                && stored.replicaCount() >= record.replicaCount()
                                && covers(stored, record));
    }

    private boolean mayHaveReachedAnyPrimary(HintId hintId, StoredRecord record) {
        return cluster.primariesInAnyRing(hintId.key(), StoredRecord.MAX_REPLICA_COUNT).stream()
                .anyMatch(primary -> mayHaveReachedNode(primary, hintId.key(), record));
    }

    /**
     * Whether the target is a primary in every active ring, and the holder remains a member. A
     * leaving holder delivers its hints to any replica that it can reach, and keeps no pending
     * repairs.
     */
    private boolean mustReachTarget(HintId hintId, StoredRecord record) {
        MemberState holderState =
                cluster.metadataChecker()
                        .latestMetadata()
                        .membership()
                        .states()
                        .get(hintId.holder());
        boolean holderStays = holderState != null && holderState != MemberState.LEAVING;
        return holderStays
                && cluster.isPrimaryInAllRings(
                        cluster.machine(hintId.target()), hintId.key(), record.replicaCount());
    }

    /**
     * Whether another counted hint also covers the record. A hint for a joining node counts only
     * towards the new ring's quorum, and is void if the join is cancelled. The old ring's quorum is
     * unaffected.
     */
    private boolean isInAnotherCountedHint(HintId hintId, StoredRecord record) {
        return hints.entrySet().stream()
                .anyMatch(other ->
                        other.getKey().key().equals(hintId.key())
                                && other.getValue().counted()
                                && isTargetReplica(other.getKey(), record)
                                && coversWithReplicaCount(other.getValue().record(), record));
    }

    private boolean isTargetReplica(HintId hintId, StoredRecord record) {
        return cluster.primariesInAnyRing(hintId.key(), record.replicaCount())
                .contains(hintId.target());
    }

    /**
     * True if the node stores the record. Also true if the machine was wiped or its record is
     * corrupt or unverified, because it may have stored the record before.
     */
    private boolean mayHaveReachedNode(NodeId node, Key key, StoredRecord record) {
        Machine machine = cluster.machine(node);
        return machine.wipedOrRestoredAtNanos() >= 0
                || switch (machine.durableRecord(key)) {
                    case RecordLookup.Corrupt _ -> true;
                    case RecordLookup.Missing _ -> isCovered(key, record, CausalContext.EMPTY);
                    case RecordLookup.Found(StoredRecord found) ->
                            !found.verified()
                                    || (found.replicaCount() >= record.replicaCount()
                                            && isCovered(key, record, found.siblings().context()));
                };
    }

    /** Whether the context covers all the record's writes, except those that were purged. */
    private boolean isCovered(Key key, StoredRecord record, CausalContext context) {
        KeyHistory history = cluster.history(key);
        BitSet uncovered = history.writesCoveredBy(record.siblings().context());
        uncovered.andNot(history.writesCoveredBy(context));
        return history.withoutPurged(uncovered).isEmpty();
    }

    private boolean isRepairPending(HintId hintId, StorageEngine engine) {
        return engine.pendingRepairs().containsKey(pendingRepairFor(hintId));
    }

    private PendingRepair pendingRepairFor(HintId hintId) {
        PartitionId partition = cluster.partitioner().of(hintId.key());
        return new PendingRepair(partition, hintId.target(), PendingRepair.Reason.MISSED_HINT);
    }

    private void require(boolean condition, String description) {
        cluster.violations().require(condition, Rule.HINTS_END_WELL, description);
    }
}
