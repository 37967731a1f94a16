package coterie.simulator.cluster;

import coterie.ring.Key;
import coterie.ring.MemberState;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.Change;
import coterie.storage.CoordinatedWrite;
import coterie.storage.DiscardCorruptHint;
import coterie.storage.DropRecord;
import coterie.storage.ExpireHint;
import coterie.storage.ExpireValues;
import coterie.storage.FoldCounters;
import coterie.storage.Hint;
import coterie.storage.MapWrite;
import coterie.storage.MarkHintExpirable;
import coterie.storage.Merge;
import coterie.storage.MergeDelta;
import coterie.storage.PendingRepair;
import coterie.storage.Purge;
import coterie.storage.RecordLookup;
import coterie.storage.RemoveDeliveredHint;
import coterie.storage.ReplicatedRecord;
import coterie.storage.Slot;
import coterie.storage.StorageEngine;
import coterie.storage.StoreHint;
import coterie.storage.StoreWriteAsHint;
import coterie.storage.StoredRecord;
import coterie.storage.Update;
import coterie.storage.version.CausalContext;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/**
 * Tracks every hint that nodes have reported, until it is removed. Each must be delivered to its
 * target, or be known to be undelivered.
 */
final class HintChecker {

    private final SimulatedCluster cluster;
    private final Map<HintId, TrackedHint> hints = new TreeMap<>();

    /** What the hints held that cannot be read any more. */
    private final Map<HintId, StoredRecord> corruptHints = new TreeMap<>();

    /** What was given up or could not be kept, and is owed since. */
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

    /** A node's engine has made this change of a hint durable. */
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
                require(isRepairPending(hintId, engine), hintId + " was dropped without a word");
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
        require(mayHaveReachedAnyPrimary(hintId, record), hintId + " counts no more");
        hints.put(hintId, new TrackedHint(record, false));
    }

    private static boolean covers(StoredRecord record, StoredRecord other) {
        return record.siblings().context().covers(other.siblings().context());
    }

    /** The same, and is to be kept as often. */
    private static boolean coversWithReplicaCount(StoredRecord record, StoredRecord other) {
        return record.replicaCount() >= other.replicaCount() && covers(record, other);
    }

    /** This hint cannot be read any more; some primary has all of it. */
    void onHintCorrupted(Machine holder, NodeId target, Key key, Hint hint) {
        HintId hintId = new HintId(holder.id(), target, key);
        hints.remove(hintId);
        corruptHints.put(hintId, hint.record());
    }

    /**
     * Another hint stands durably in the place of one that had rotted. It may hold all of that one,
     * or follow its delivery, if it was on its way to the disk already when that rotted.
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
                hintId + " rotted, and was replaced without a word");
    }

    private void recordUndelivered(HintId hintId, StoredRecord record) {
        if (!mayHaveReachedNode(hintId.target(), hintId.key(), record)) {
            undelivered.computeIfAbsent(hintId, _ -> new ArrayList<>()).add(record);
        }
    }

    /**
     * A node no longer owes this: whatever it gave up must have come to its target, unless it is
     * nowhere any more.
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
                                    hintId + " was given up, and nothing is owed any more");
                }
            }
        }
    }

    /** Whether no replica has it on its disk, nor the holder as a hint for one. */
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
            case CoordinatedWrite _ -> true;
            case StoreWriteAsHint _,
                    MapWrite _,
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
            return; // It has rotted since it was looked at.
        }
        hints.merge(
                hintId,
                new TrackedHint(record, counted),
                (before, after) ->
                        new TrackedHint(after.record(), before.counted() || after.counted()));
    }

    /**
     * A machine is about to start, or the run has ended: what it said that it keeps must still be
     * there, and count as it did, unless it was brought away just before its process died.
     */
    void checkStoredHints(Machine machine) {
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
                hintId + " went without a word");
        require(
                !tracked.counted()
                        || mayHaveReachedAnyPrimary(hintId, tracked.record())
                        || (!mustReachTarget(hintId, tracked.record())
                                && isInAnotherCountedHint(hintId, tracked.record())),
                hintId + " counted, and went before any primary had it");
    }

    /** Disks were wiped, and what they kept for others with them. */
    void onDisksWiped(Machine machine, List<Integer> shards) {
        undelivered.keySet().removeIf(hintId -> hintId.holder().equals(machine.id()));
        hints.keySet()
                .removeIf(hintId ->
                        hintId.holder().equals(machine.id())
                                && shards.contains(machine.disks().shardOf(hintId.key())));
    }

    /** A machine has gone out of use: what it owed and kept is nobody's any more. */
    void onMachineRetired(Machine machine) {
        undelivered.keySet().removeIf(hintId -> hintId.holder().equals(machine.id()));
        hints.keySet().removeIf(hintId -> hintId.holder().equals(machine.id()));
    }

    /** Whether some primary has on its disk all that the hint holds. */
    boolean isVerifiedOnPrimary(Key key, StoredRecord record) {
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
     * Whether the target is to hold the key by every ring in force, and the holder stays. One that
     * goes brings what it keeps to whomever it reaches, and owes nothing any more.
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
                && cluster
                        .topology()
                        .writePreferenceLists(
                                cluster.partitioner().of(hintId.key()), record.replicaCount())
                        .stream()
                        .allMatch(list -> list.isPrimary(hintId.target()));
    }

    /**
     * Whether another hint that counted holds it, too. One for a newcomer counts towards the ring
     * that it would make, and with that is undone; the other ring's W stands as it was.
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

    /** A machine that was wiped, or whose record was damaged, may have had it. */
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

    /** But for what went with a tombstone that was collected. */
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
