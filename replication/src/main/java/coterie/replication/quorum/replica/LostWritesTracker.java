package coterie.replication.quorum.replica;

import coterie.replication.api.Losses;
import coterie.replication.repair.hint.DroppedHintRepair;
import coterie.replication.shard.CorruptKeys;
import coterie.replication.shard.ShardContext;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Replicas;
import coterie.storage.PendingRepair;
import coterie.storage.PendingRepairChange;
import coterie.storage.RecordLookup;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeSet;

/**
 * Tracks whether this shard may have lost writes, and so whether its replies count for strict
 * reads. After its disk was lost or restored from a backup, a shard is unverified until it has been
 * compared with the replicas that may have those writes. The same applies to a corrupt record.
 *
 * <p>A replica that has lost a write must not be the only intersection of a read quorum with that
 * write's quorum. The shard must therefore be compared with all other nodes among the first N, or
 * the bucket's n if that is larger.
 *
 * <p>A write may have used a larger N' than the read's N. Suppose that comparisons with k peers
 * among the first N' are pending. A lost write with that N' was then acknowledged by at most this
 * shard and those peers, so W' ≤ k + 1. A read of R among N is guaranteed to see it only if R + W'
 * > N'. For peers beyond the first N, it is therefore enough that R + k + 1 ≤ N' for every N' that
 * includes one of them.
 *
 * <p>This weaker rule is not used among the first N. It holds only if the peers already compared
 * have not lost the write themselves, and it is not rare for a record to be corrupted on one node
 * just as another loses its disk.
 *
 * <p>An empty data directory does not prove that a node starts for the first time. Suppose that A
 * and B acknowledge a write with W = 2 before C, the third initial member, has ever started. Then B
 * goes down, A loses its disk, and C starts. A and C see two empty directories and an absent third
 * node, as in a new cluster. If they considered themselves verified, a read with R = 2 would miss
 * the write. No running node knows that A has run before, because only B has ever connected to it.
 * Asking a majority of the members does not help either, because the write's quorum may consist of
 * A and nodes outside that majority.
 */
public final class LostWritesTracker {

    private final ShardContext shard;
    private final DroppedHintRepair droppedHintRepair;
    private final CorruptKeys corruptRecords;
    private final LostKeys lostKeys;
    private final LostRanges lostRanges;
    private final Set<Key> recoveringKeys = new TreeSet<>();
    private final Set<PartitionId> partitionsToReschedule = new TreeSet<>();

    /**
     * @param droppedHintRepair is notified of partitions with a corrupt record
     */
    public LostWritesTracker(ShardContext shard, DroppedHintRepair droppedHintRepair) {
        this.shard = shard;
        this.droppedHintRepair = droppedHintRepair;
        this.corruptRecords = new CorruptKeys(shard.environment(), this::checkAndRecover);
        this.lostKeys = new LostKeys(shard, this::recoverRecord);
        this.lostRanges = new LostRanges(shard);
    }

    /** The records that are known to be corrupt or unverified. */
    public CorruptKeys corruptRecords() {
        return corruptRecords;
    }

    private void checkAndRecover(Key key, Runnable onWhole) {
        shard.engine()
                .read(
                        key,
                        lookup -> {
                            if (lookup.verified()) {
                                onWhole.run();
                            } else if (peers(shard.rings().partitionOf(key)).stream()
                                    .allMatch(shard::isResponsive)) {
                                recoverRecord(key);
                            }
                        });
    }

    /**
     * Whether this shard's reply for the key counts towards a strict read with this N and R. It
     * considers the loss of the whole disk, not the corruption of a single record.
     */
    boolean countsForStrictRead(Key key, int n, int r) {
        return countsForStrictRead(shard.rings().partitionOf(key), key.bucket(), n, r);
    }

    /**
     * Whether this shard's replies for the bucket's keys in the partition count towards a strict
     * read with this N and R.
     */
    public boolean countsForStrictRead(PartitionId partition, String bucket, int n, int r) {
        if (!shard.isRollbackCheckDone()) {
            return false;
        }
        SortedMap<PendingRepair, Long> pendingRepairs = shard.engine().pendingRepairs();
        boolean mayHaveLostData = shard.engine().mayHaveLostData();
        if (pendingRepairs.isEmpty() && !mayHaveLostData && partitionsToReschedule.isEmpty()) {
            return true;
        }
        Replicas replicas = shard.placement().readReplicas(partition);
        int effectiveN = Math.max(n, shard.rings().bucketProperties(bucket).n());
        if (partitionsToReschedule.contains(partition)
                || lostRanges.isUndecided(partition)
                || hasPendingRepairWithNonReplica(pendingRepairs, partition, replicas)) {
            return false;
        }
        int uncomparedPeers = 0;
        for (NodeId peer : replicas.nodes()) {
            boolean isUncompared =
                    !peer.equals(shard.self())
                            && (mayHaveLostData
                                    || pendingRepairs.containsKey(
                                            new PendingRepair(
                                                    partition,
                                                    peer,
                                                    PendingRepair.Reason.POSSIBLE_DATA_LOSS)));
            if (isUncompared) {
                uncomparedPeers++;
                int position = replicas.position(peer);
                if (position < effectiveN || r + uncomparedPeers + 1 > position + 1) {
                    return false;
                }
            }
        }
        return true;
    }

    private static boolean hasPendingRepairWithNonReplica(
            SortedMap<PendingRepair, Long> pendingRepairs,
            PartitionId partition,
            Replicas replicas) {
        return pendingRepairs.keySet().stream()
                .anyMatch(repair ->
                        repair.partition().equals(partition)
                                && repair.reason() == PendingRepair.Reason.POSSIBLE_DATA_LOSS
                                && !replicas.contains(repair.peer()));
    }

    /**
     * Called at start-up and on each new epoch. A partition with a pending repair from an empty
     * start must be compared with all current replicas again, because an uncompared peer may have
     * moved its data to a peer that was already compared.
     */
    public void onRingChanged() {
        partitionsToReschedule.clear();
        for (PendingRepair pendingRepair : shard.engine().pendingRepairs().keySet()) {
            if (pendingRepair.reason() == PendingRepair.Reason.POSSIBLE_DATA_LOSS) {
                partitionsToReschedule.add(pendingRepair.partition());
            }
        }
        reschedulePendingRepairs();
    }

    /**
     * Durably records pending repairs with the current replicas. It is called periodically, because
     * the disk write may fail, and a repair with a former replica may become durable after the ring
     * change.
     */
    public void reschedulePendingRepairs() {
        for (PendingRepair pendingRepair : shard.engine().pendingRepairs().keySet()) {
            if (pendingRepair.reason() == PendingRepair.Reason.POSSIBLE_DATA_LOSS
                    && !shard.placement()
                            .isReplica(pendingRepair.partition(), pendingRepair.peer())) {
                partitionsToReschedule.add(pendingRepair.partition());
            }
        }
        for (PartitionId partition : List.copyOf(partitionsToReschedule)) {
            recordPendingRepairs(partition, shard.epoch(), new ArrayDeque<>(peers(partition)));
        }
    }

    private List<NodeId> peers(PartitionId partition) {
        Replicas readReplicas = shard.placement().readReplicas(partition);
        Replicas extraWriteReplicas = shard.placement().extraWriteReplicas(partition);
        Replicas replicas = readReplicas.contains(shard.self()) ? readReplicas : extraWriteReplicas;
        return replicas.contains(shard.self())
                ? replicas.nodes().stream().filter(node -> !node.equals(shard.self())).toList()
                : List.of();
    }

    private void recordPendingRepairs(PartitionId partition, Epoch epoch, Deque<NodeId> peers) {
        NodeId peer = peers.poll();
        if (!epoch.equals(shard.epoch())) {
            return;
        }
        if (peer == null) {
            partitionsToReschedule.remove(partition);
            clearObsoleteRepairs(partition);
        } else {
            PendingRepair pendingRepair =
                    new PendingRepair(partition, peer, PendingRepair.Reason.POSSIBLE_DATA_LOSS);
            shard.engine()
                    .updatePendingRepairs(
                            new PendingRepairChange.MarkPending(pendingRepair),
                            () -> recordPendingRepairs(partition, epoch, peers));
        }
    }

    /**
     * Clears the pending repairs with former replicas, or with all peers if this node is no longer
     * a replica.
     */
    private void clearObsoleteRepairs(PartitionId partition) {
        boolean isLocalReplica = shard.placement().isReplica(partition, shard.self());
        shard.engine()
                .pendingRepairs()
                .forEach((pendingRepair, commit) -> {
                    if (pendingRepair.partition().equals(partition)
                            && pendingRepair.reason() == PendingRepair.Reason.POSSIBLE_DATA_LOSS
                            && !(isLocalReplica
                                    && shard.placement()
                                            .isReplica(partition, pendingRepair.peer()))) {
                        shard.engine()
                                .updatePendingRepairs(
                                        new PendingRepairChange.MarkRepaired(pendingRepair, commit),
                                        () -> {});
                    }
                });
    }

    /**
     * Starts recovery of a corrupt or unverified local record, unless it is already running or too
     * many recoveries are.
     */
    public void recoverRecord(Key key) {
        boolean _ = track(key);
        if (recoveringKeys.size() < RecordRecovery.MAX_IN_FLIGHT && recoveringKeys.add(key)) {
            if (!isKnownLost(key)) {
                droppedHintRepair.onCorruptRecord(shard.rings().partitionOf(key));
            }
            List<NodeId> peers =
                    shard.placement().readReplicas(shard.rings().partitionOf(key)).nodes().stream()
                            .filter(node -> !node.equals(shard.self()))
                            .toList();
            new RecordRecovery(
                            shard,
                            key,
                            peers,
                            isLost -> onDecided(key, isLost),
                            () -> recoveringKeys.remove(key))
                    .start();
        }
    }

    /** Returns false if the key needs repair, but there is no space to remember it. */
    public boolean track(Key key) {
        return lostKeys.isConfirmed(key) || corruptRecords.add(key);
    }

    private void onDecided(Key key, boolean isLost) {
        if (isLost) {
            lostKeys.confirm(key);
            corruptRecords.remove(key);
        } else {
            lostKeys.remove(key);
        }
    }

    /**
     * Whether recovery could add nothing to a record that was just read. Starts it if necessary. A
     * lost key is as complete as it can be, so its next write counts at once.
     */
    boolean checkRecord(Key key, RecordLookup lookup) {
        if (lookup.verified()) {
            return true;
        }
        if (lookup instanceof RecordLookup.Corrupt) {
            lostKeys.remove(key);
        }
        boolean wasLost = lostKeys.isConfirmed(key);
        if (!wasLost || !lookup.isLost()) {
            recoverRecord(key);
        }
        return wasLost;
    }

    /** Whether a recovery has found nothing on any replica. */
    public boolean isKnownLost(Key key) {
        return lostKeys.isConfirmed(key);
    }

    public LostRanges lostRanges() {
        return lostRanges;
    }

    /** Thread-safe. */
    public Losses losses() {
        return lostKeys.losses().plus(lostRanges.losses());
    }

    /** Called periodically, with the shard's partitions. */
    public void reviewLosses(List<PartitionId> partitions) {
        lostKeys.review();
        lostRanges.review(partitions);
    }

    /** Begins to give up the lost keys and ranges, and returns whether there are any. */
    public boolean acceptLosses() {
        boolean hasAny = losses().count() > 0;
        lostKeys.accept();
        lostRanges.accept();
        return hasAny;
    }

    /**
     * Whether the partition must not move, because its next replica would report lost keys as
     * absent. A recovery that is about to decide counts too: the transfer may have started it.
     */
    public boolean mustKeep(PartitionId partition) {
        return lostKeys.hasAnyIn(partition)
                || lostRanges.isLost(partition, 1)
                || (recoveringKeys.stream()
                                .map(shard.rings()::partitionOf)
                                .anyMatch(partition::equals)
                        && peers(partition).stream().allMatch(shard::isResponsive));
    }
}
