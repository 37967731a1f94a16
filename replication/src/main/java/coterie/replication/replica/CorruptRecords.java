package coterie.replication.replica;

import coterie.cluster.shard.CorruptKeys;
import coterie.cluster.shard.ShardContext;
import coterie.cluster.status.Losses;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.version.Siblings;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * Recovers a shard's corrupt records from the other replicas, and remembers those that none has.
 */
public final class CorruptRecords {

    private final ShardContext shard;
    private final Consumer<PartitionId> onCorruption;
    private final CorruptKeys unrepaired;
    private final LostKeys lostKeys;

    private final Set<Key> recoveringKeys = new TreeSet<>();

    /**
     * @param onCorruption is notified of partitions with a corrupt record
     */
    public CorruptRecords(ShardContext shard, Consumer<PartitionId> onCorruption) {
        this.shard = shard;
        this.onCorruption = onCorruption;
        this.unrepaired = new CorruptKeys(shard.environment(), this::checkAndRecover);
        this.lostKeys = new LostKeys(shard, this::recoverRecord);
    }

    /** The number of records that await recovery. Thread-safe. */
    public int unrepairedCount() {
        return unrepaired.count();
    }

    private void checkAndRecover(Key key, Runnable onWhole) {
        shard.engine()
                .read(
                        key,
                        lookup -> {
                            if (!lookup.needsRecovery()) {
                                onWhole.run();
                            } else if (arePeersResponsive(shard.rings().partitionOf(key))) {
                                recoverRecord(key);
                            }
                        });
    }

    private boolean arePeersResponsive(PartitionId partition) {
        return shard.trust().peers(partition).stream().allMatch(shard::isResponsive);
    }

    /**
     * Starts recovery of a corrupt, unverified or lost local record, unless it is already running
     * or too many recoveries are.
     */
    public void recoverRecord(Key key) {
        boolean _ = track(key);
        if (recoveringKeys.size() < RecordRecovery.MAX_IN_FLIGHT && recoveringKeys.add(key)) {
            if (!isKnownLost(key)) {
                onCorruption.accept(shard.rings().partitionOf(key));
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
        return lostKeys.isConfirmed(key) || unrepaired.add(key);
    }

    private void onDecided(Key key, boolean isLost) {
        if (isLost) {
            lostKeys.confirm(key);
            unrepaired.remove(key);
        } else {
            lostKeys.remove(key);
        }
    }

    /**
     * Returns whether a record that was just read counts as verified, and starts its recovery if
     * necessary. A key that is confirmed lost counts, because no replica could add anything to it.
     * Its next write therefore counts at once.
     */
    boolean checkRecord(Key key, RecordLookup lookup) {
        if (!lookup.needsRecovery()) {
            return true;
        }
        if (lookup instanceof RecordLookup.Corrupt) {
            lostKeys.remove(key);
        }
        boolean wasLost = lostKeys.isConfirmed(key);
        if (!wasLost || !lookup.isLost()) {
            recoverRecord(key);
        }
        return wasLost || lookup.verified();
    }

    /** Whether a recovery has found nothing on any replica. */
    public boolean isKnownLost(Key key) {
        return lostKeys.isConfirmed(key);
    }

    /**
     * Returns the local record in the form that is sent to other replicas. A corrupt record is sent
     * as a {@code LOST} record, which any intact copy replaces in a merge.
     */
    public ReplicatedRecord recordOf(Key key, RecordLookup lookup) {
        if (LostKeys.needsLostRecord(lookup)) {
            return LostKeys.lostRecord(shard, key);
        }
        return lookup instanceof RecordLookup.Found found
                ? found.record().toReplicated()
                : new ReplicatedRecord(Siblings.NONE, 0);
    }

    /**
     * Whether a comparison could overlook a lost key, because an older release has stored it in a
     * form that does not spread. The scan after a start converts such keys.
     */
    public boolean mayHideLostKeys(PartitionId partition) {
        return lostKeys.mayNeedConversion(partition);
    }

    /**
     * Searches the partitions for the lost keys of an older release, at the end of a migration.
     * That release marked a partition only once all replicas had responded about its corrupt
     * record. If one was down, no marker leads to the record, and a new or damaged replica could be
     * compared with this one and take the key for absent.
     */
    public void searchForOldLostKeys(List<PartitionId> partitions) {
        // Peers cannot compare a partition until it has been searched. A new cluster migrates too,
        // but has no keys, so it skips the search and its first comparisons succeed.
        if (shard.engine().statistics().keys() > 0) {
            lostKeys.search(partitions);
        }
    }

    /** Whether only this replica knows of a loss, so that a new one would report absent keys. */
    public boolean hasUnsharedLoss(PartitionId partition) {
        return shard.trust().markedLosses().lostN(partition) > 0 || mayHideLostKeys(partition);
    }

    /**
     * Whether only this replica may know of a loss in the bucket, so that the new replicas of a
     * raised n would report the lost keys as absent.
     */
    public boolean hasUnsharedLoss(String bucket) {
        return shard.trust().markedLosses().affects(bucket) || lostKeys.mayNeedConversion();
    }

    /** The shard's lost keys and ranges. Thread-safe. */
    public Losses losses() {
        return lostKeys.losses();
    }

    /** Called periodically. */
    public void review() {
        lostKeys.review();
    }

    /** Begins to give up the lost keys. */
    public void acceptLoss() {
        lostKeys.accept();
    }
}
