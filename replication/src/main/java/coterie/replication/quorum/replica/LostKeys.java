package coterie.replication.quorum.replica;

import coterie.replication.api.Losses;
import coterie.replication.shard.BackgroundBudget;
import coterie.replication.shard.PartitionScanner;
import coterie.replication.shard.ShardContext;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.storage.Merge;
import coterie.storage.Page;
import coterie.storage.RecordLookup;
import coterie.storage.ReplicatedRecord;
import coterie.storage.Scan;
import coterie.storage.UpdateOutcome;
import coterie.storage.version.Siblings;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Tracks the corrupt records that no replica could restore. Each stays on disk as an empty
 * unverified record. A marker on its partition leads a scan to it after a restart.
 */
final class LostKeys {
    /** Further keys are found when these are resolved. Their reads fail all the same. */
    static final int CAPACITY = 1_024;

    private static final int PAGE_RECORDS = 128;
    private static final long PAGE_BYTES = 512L << 10;
    private static final Merge VERIFY = new Merge(new ReplicatedRecord(Siblings.NONE, 1), true);

    private final ShardContext shard;
    private final Consumer<Key> recover;

    /** The value tells whether this process has asked all replicas for the key. */
    private final Map<Key, Boolean> keys = new TreeMap<>();

    private final Set<PartitionId> toAccept = new TreeSet<>();
    private boolean isScanning;
    private volatile Losses known = Losses.NONE;

    LostKeys(ShardContext shard, Consumer<Key> recover) {
        this.shard = shard;
        this.recover = recover;
    }

    boolean isConfirmed(Key key) {
        return keys.getOrDefault(key, false);
    }

    void confirm(Key key) {
        if (!isConfirmed(key)) {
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

    private void publish() {
        known = new Losses(keys.size(), Losses.names(keys.keySet()), List.of(), List.of());
    }

    /** Thread-safe. A marker counts as one key until the scan has found its keys. */
    Losses losses() {
        Losses current = known;
        return new Losses(
                Math.max(current.keyCount(), marked().size()),
                current.keys(),
                List.of(),
                shard.trust().lostPartitions().stream().map(PartitionId::value).toList());
    }

    private Set<PartitionId> marked() {
        return shard.trust().partitionsWithLostKeys().keySet();
    }

    private Set<PartitionId> partitionsOfKeys() {
        return keys.keySet().stream()
                .map(shard.rings()::partitionOf)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    boolean isSearching() {
        return isScanning || (keys.size() < CAPACITY && !partitionsOfKeys().containsAll(marked()));
    }

    Stream<Key> keys() {
        return keys.keySet().stream();
    }

    boolean hasAnyIn(PartitionId partition) {
        return marked().contains(partition) || partitionsOfKeys().contains(partition);
    }

    /** Notices the keys that were written since. It asks no peer about the others. */
    void review() {
        for (Key key : List.copyOf(keys.keySet())) {
            shard.engine()
                    .read(
                            key,
                            lookup -> {
                                if (lookup.verified()) {
                                    remove(key);
                                } else if (!lookup.isLost() && isConfirmed(key)) {
                                    // No replica had more, so this must not wait for one that is
                                    // down.
                                    shard.engine().update(key, VERIFY, _ -> {});
                                } else if (!lookup.isLost()) {
                                    remove(key); // a scan also finds records that only await
                                    // recovery
                                    recover.accept(key);
                                }
                            });
        }

        scanNext();
    }

    /** Makes the lost keys absent. */
    void accept() {
        toAccept.addAll(marked());
        scanNext();
    }

    private void scanNext() {
        Set<PartitionId> listed = partitionsOfKeys();
        for (PartitionId partition : marked()) {
            boolean needsNames = keys.size() < CAPACITY && !listed.contains(partition);
            if (!isScanning && (needsNames || toAccept.contains(partition))) {
                isScanning = true;
                new Search(partition).start();
            }
        }
    }

    /** Lists or accepts a partition's lost keys, and clears its marker if none remains. */
    private final class Search {
        private final PartitionId partition;
        private final boolean accepts;
        private final long markedAt;
        private boolean hasLostKeys;

        Search(PartitionId partition) {
            this.partition = partition;
            this.accepts = toAccept.remove(partition);
            this.markedAt = shard.trust().partitionsWithLostKeys().getOrDefault(partition, 0L);
        }

        void start() {
            new PartitionScanner<Scan.Entry>(
                            shard,
                            after -> new Scan(partition, after, PAGE_RECORDS, PAGE_BYTES),
                            () -> true)
                    .run(this::onPage, this::finish);
        }

        private void onPage(Page<Scan.Entry, Key> page, LongConsumer next) {
            long pauseNanos = shard.budget().spend(BackgroundBudget.readCostBytes(page));
            List<Key> lost =
                    page.entries().stream()
                            .filter(entry ->
                                    entry.lookup() instanceof RecordLookup.Found found
                                            && found.isLost())
                            .map(Scan.Entry::key)
                            .toList();
            if (accepts) {
                acceptEach(lost.iterator(), () -> next.accept(pauseNanos));
                return;
            }
            for (Key key : lost) {
                hasLostKeys = true;
                put(key, false);
                recover.accept(key);
            }
            next.accept(pauseNanos);
        }

        private void acceptEach(Iterator<Key> lost, Runnable onDone) {
            if (!lost.hasNext()) {
                onDone.run();
                return;
            }
            Key key = lost.next();
            shard.engine()
                    .update(
                            key,
                            VERIFY,
                            outcome -> {
                                if (outcome instanceof UpdateOutcome.Durable) {
                                    remove(key);
                                } else {
                                    hasLostKeys = true;
                                }
                                acceptEach(lost, onDone);
                            });
        }

        private void finish() {
            isScanning = false;
            if (hasLostKeys) {
                scanNext();
            } else {
                toAccept.remove(partition);
                shard.trust().onLostKeysEnded(partition, markedAt, LostKeys.this::scanNext);
            }
        }
    }
}
