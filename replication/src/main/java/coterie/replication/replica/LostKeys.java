package coterie.replication.replica;

import coterie.cluster.environment.BackgroundBudget;
import coterie.cluster.shard.PageWindow;
import coterie.cluster.shard.ShardContext;
import coterie.cluster.status.Losses;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.scan.Page;
import coterie.storage.scan.Scan;
import coterie.storage.update.Merge;
import coterie.storage.update.UpdateOutcome;
import coterie.storage.version.Siblings;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.stream.Collectors;

/**
 * Knows the names of the corrupt records that no replica could restore. Each is stored as {@link
 * Siblings#LOST}, and a marker on its partition leads a scan to it after a restart.
 */
final class LostKeys {
    /**
     * The limit on the lost keys that are listed in memory. A scan finds the others once these are
     * resolved. Reads of a lost key fail whether or not it is listed.
     */
    static final int CAPACITY = 1_024;

    private static final int PAGE_RECORDS = 128;
    private static final long PAGE_BYTES = 512L << 10;
    private static final Merge VERIFY = new Merge(new ReplicatedRecord(Siblings.NONE, 1), true);

    private final ShardContext shard;
    private final Consumer<Key> recover;

    /** The value tells whether this process has asked all replicas for the key. */
    private final Map<Key, Boolean> keys = new TreeMap<>();

    private final Set<PartitionId> toAccept = new TreeSet<>();

    /** The partitions that are known to have no lost key of an older cluster version. */
    private final Set<PartitionId> converted = new TreeSet<>();

    /** The partitions that may have such a key although they have no marker. */
    private final NavigableSet<PartitionId> unsearched = new TreeSet<>();

    private boolean isScanning;
    private volatile Losses known = Losses.NONE;

    LostKeys(ShardContext shard, Consumer<Key> recover) {
        this.shard = shard;
        this.recover = recover;
    }

    /** Whether this is a corrupt record, or a lost key of a cluster version before 0.8. */
    static boolean needsLostRecord(RecordLookup lookup) {
        return lookup.isLost() && !lookup.siblings().isLost();
    }

    /**
     * Returns the {@code LOST} record for a key. Corruption has destroyed the key's own N too, so
     * the record takes the bucket's n, and reaches the replicas that reads will ask.
     */
    static ReplicatedRecord lostRecord(ShardContext shard, Key key) {
        return new ReplicatedRecord(
                Siblings.LOST, shard.rings().bucketProperties(key.bucket()).n());
    }

    boolean isConfirmed(Key key) {
        return keys.getOrDefault(key, false);
    }

    void confirm(Key key) {
        if (!isConfirmed(key)) {
            if (!marked().contains(shard.rings().partitionOf(key))) {
                converted.add(shard.rings().partitionOf(key));
            }
            shard.trust().onKeyLost(key);
        }
        put(key, true);
    }

    private void put(Key key, boolean isConfirmed) {
        if (keys.size() < CAPACITY || keys.containsKey(key)) {
            keys.merge(key, isConfirmed, Boolean::logicalOr);
            publish();
        }
    }

    void remove(Key key) {
        if (keys.remove(key) != null) {
            publish();
        }
    }

    /**
     * Publishes the names for other threads. A scan also finds records that recovery may yet
     * restore, so keys are listed as unconfirmed until all replicas have been asked for them.
     */
    private void publish() {
        List<Key> lost = keys.keySet().stream().filter(this::isConfirmed).toList();
        List<Key> unconfirmed = keys.keySet().stream().filter(key -> !isConfirmed(key)).toList();
        known =
                new Losses(
                        lost.size(),
                        Losses.names(lost),
                        List.of(),
                        List.of(),
                        Losses.names(unconfirmed));
    }

    /** Thread-safe. A marker counts as one key until the scan has found its keys. */
    Losses losses() {
        Losses current = known;
        return new Losses(
                Math.max(current.keyCount(), marked().size()),
                current.keys(),
                List.of(),
                shard.trust().lostPartitions().stream().map(PartitionId::value).toList(),
                current.unconfirmedKeys());
    }

    private Set<PartitionId> marked() {
        return shard.trust().partitionsWithLostKeys().keySet();
    }

    private Set<PartitionId> partitionsOfKeys() {
        return keys.keySet().stream()
                .map(shard.rings()::partitionOf)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /** Whether a lost key may still have the form of a cluster version before 0.8. */
    boolean mayNeedConversion(PartitionId partition) {
        return unsearched.contains(partition)
                || (marked().contains(partition) && !converted.contains(partition));
    }

    boolean mayNeedConversion() {
        return !unsearched.isEmpty() || !converted.containsAll(marked());
    }

    /** See {@link CorruptRecords#searchForOldLostKeys}. */
    void search(List<PartitionId> partitions) {
        unsearched.addAll(partitions);
        scanNext();
    }

    /**
     * Rereads the listed keys locally, and removes those that have been written since. Peers are
     * not asked again about keys that are still lost.
     */
    void review() {
        for (Key key : List.copyOf(keys.keySet())) {
            shard.engine()
                    .read(
                            key,
                            lookup -> {
                                if (!lookup.needsRecovery()) {
                                    remove(key);
                                } else if (!lookup.isLost() && isConfirmed(key)) {
                                    // The key was written after all replicas confirmed its loss.
                                    // Mark it verified here, since a recovery would add nothing,
                                    // and would wait for any replica that is down.
                                    shard.engine().update(key, VERIFY, _ -> {});
                                } else if (!lookup.isLost()
                                        || lookup instanceof RecordLookup.Corrupt) {
                                    remove(key);
                                    recover.accept(key);
                                }
                            });
        }

        scanNext();
    }

    /** Accepts the loss: overwrites each lost key with a tombstone, so that it reads as absent. */
    void accept() {
        toAccept.addAll(marked());
        scanNext();
    }

    private void scanNext() {
        Set<PartitionId> listed = partitionsOfKeys();
        for (PartitionId partition : marked()) {
            boolean needsNames = keys.size() < CAPACITY && !listed.contains(partition);
            boolean converts = !converted.contains(partition);
            if (!isScanning && (needsNames || converts || toAccept.contains(partition))) {
                isScanning = true;
                new Search(partition).start();
            }
        }
        if (!isScanning && !unsearched.isEmpty()) {
            isScanning = true;
            searchIfItHasSingleCopies(unsearched.first());
        }
    }

    /**
     * Scans the partition only if its Merkle trees show that it may have records with N = 1. Older
     * releases stored lost keys with that N, so most partitions need no scan.
     */
    private void searchIfItHasSingleCopies(PartitionId partition) {
        shard.engine()
                .provesMinReplicaCount(
                        partition,
                        2,
                        hasNoSingleCopies -> {
                            if (hasNoSingleCopies) {
                                unsearched.remove(partition);
                                isScanning = false;
                                shard.environment().schedule(0, this::scanNext);
                            } else {
                                new Search(partition).start();
                            }
                        });
    }

    /** Lists or accepts a partition's lost keys, and clears its marker if none remains. */
    private final class Search {
        private final PartitionId partition;
        private final boolean accepts;
        private final long markedAt;
        private boolean converts = true;
        private boolean hasLostKeys;

        Search(PartitionId partition) {
            this.partition = partition;
            this.accepts = toAccept.remove(partition);
            this.markedAt = shard.trust().partitionsWithLostKeys().getOrDefault(partition, 0L);
        }

        void start() {
            PageWindow.scanAlone(
                    shard,
                    after -> new Scan(partition, after, PAGE_RECORDS, PAGE_BYTES),
                    () -> true,
                    this::onPage,
                    this::finish);
        }

        private void onPage(Page<Scan.Entry, Key> page, LongConsumer next) {
            long pauseNanos = shard.budget().spend(BackgroundBudget.readCostBytes(page));
            updateEach(
                    page.entries().stream()
                            .filter(entry ->
                                    entry.lookup() instanceof RecordLookup.Found found
                                            && found.isLost())
                            .iterator(),
                    () -> next.accept(pauseNanos));
        }

        private void updateEach(Iterator<Scan.Entry> lost, Runnable onDone) {
            while (lost.hasNext()) {
                Scan.Entry entry = lost.next();
                if (accepts || needsLostRecord(entry.lookup())) {
                    update(entry.key(), () -> updateEach(lost, onDone));
                    return;
                }
                list(entry.key());
            }
            onDone.run();
        }

        private void update(Key key, Runnable onDone) {
            ReplicatedRecord lost = lostRecord(shard, key);
            Merge giveUp =
                    new Merge(new ReplicatedRecord(Siblings.GIVEN_UP, lost.replicaCount()), true);
            if (!accepts) {
                // A replica that was refilled before the upgrade knows nothing of the key. Record a
                // missed write for each peer, so that repair sends it the LOST record.
                shard.placement().readReplicas(partition).nodes(lost.replicaCount()).stream()
                        .filter(peer -> !peer.equals(shard.self()))
                        .forEach(peer -> shard.trust().onWriteMissed(peer, key));
            }
            shard.engine()
                    .update(
                            key,
                            accepts ? giveUp : new Merge(lost, false),
                            outcome -> {
                                boolean isDurable = outcome instanceof UpdateOutcome.Durable;
                                converts &= isDurable;
                                if (accepts && isDurable) {
                                    remove(key);
                                } else {
                                    list(key);
                                }
                                onDone.run();
                            });
        }

        private void list(Key key) {
            hasLostKeys = true;
            if (!isConfirmed(key)) {
                put(key, false);
                recover.accept(key);
            }
        }

        private void finish() {
            isScanning = false;
            if (converts) {
                converted.add(partition);
                unsearched.remove(partition);
            }
            // The scan skips a listed key whose record has become corrupt again. The partition
            // keeps its marker for that key too, or a restart would not find it.
            if (hasLostKeys || partitionsOfKeys().contains(partition)) {
                scanNext();
            } else {
                toAccept.remove(partition);
                shard.trust().onLostKeysEnded(partition, markedAt, LostKeys.this::scanNext);
            }
        }
    }
}
