package coterie.replication.purge;

import coterie.cluster.shard.ShardContext;
import coterie.replication.repair.RepairRequest;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.storage.scan.Page;
import coterie.storage.scan.PurgeLookup;
import coterie.storage.scan.TombstoneScan;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One pass over a partition's index of tombstones, on its first replica. It advances in
 * <em>turns</em>, each of which gathers one batch and proposes it. The next turn may begin while
 * that proposal is in flight, so a single partition, such as a collection's, is purged at full
 * speed.
 */
final class PurgePass {

    static final int MAX_BATCH_TOMBSTONES = RepairRequest.MAX_TOMBSTONES;

    /** A batch holds fewer contexts than tombstones, because each of those contexts is long. */
    private static final int MAX_BATCH_CONTEXTS = 32;

    private static final int PAGE_ROWS = 256;

    /** Enough to fill a batch if the share that {@link PurgeForecast} waits for is due. */
    private static final int MAX_PAGES_PER_TURN = 4 * PurgeForecast.ROWS_PER_PURGE;

    private static final long ROW_BYTES = 64;

    private final ShardContext shard;
    private final TombstoneCollector collector;
    private final PartitionId partition;
    private final PurgeForecast forecast;
    private final long startNanos;
    private final DeclinedTombstones declined = new DeclinedTombstones();
    private @Nullable Key position;
    private boolean isScanned;
    private boolean hasMissedRows;
    private int runningTurns;

    PurgePass(ShardContext shard, TombstoneCollector collector, PartitionId partition) {
        this.shard = shard;
        this.collector = collector;
        this.partition = partition;
        this.forecast = new PurgeForecast(shard.environment().wallMillis());
        this.startNanos = shard.environment().nanos();
    }

    PartitionId partition() {
        return partition;
    }

    boolean hasEnded() {
        return isScanned && runningTurns == 0;
    }

    /**
     * The forecast for the next pass, or null if this one missed rows because the storage was busy.
     */
    @Nullable PurgeForecast forecast() {
        return hasMissedRows ? null : forecast;
    }

    /** The time that the pass has taken so far, including the waits for its turns. */
    long elapsedMillis() {
        return (shard.environment().nanos() - startNanos) / 1_000_000;
    }

    /**
     * @param onNextTurn runs as soon as another turn may begin, unless this is the last
     */
    void takeTurn(Runnable onNextTurn, Runnable onDone) {
        runningTurns++;
        gather(
                new ArrayList<>(),
                MAX_PAGES_PER_TURN,
                keys -> {
                    if (!isScanned) {
                        onNextTurn.run();
                    }
                    lookUpAndPropose(
                            keys,
                            () -> {
                                runningTurns--;
                                onDone.run();
                            });
                });
    }

    private void gather(List<Key> keys, int pagesLeft, Consumer<List<Key>> listener) {
        shard.engine()
                .scan(
                        new TombstoneScan(partition, position, PAGE_ROWS),
                        page -> {
                            if (page == null) {
                                hasMissedRows = true;
                                isScanned = true;
                                listener.accept(keys);
                                return;
                            }
                            addDueKeys(page, keys);
                            boolean isGathered =
                                    isScanned
                                            || pagesLeft == 1
                                            || keys.size() == MAX_BATCH_TOMBSTONES;
                            shard.environment()
                                    .schedule(
                                            shard.budget().spend(page.entries().size() * ROW_BYTES),
                                            isGathered
                                                    ? () -> listener.accept(keys)
                                                    : () -> gather(keys, pagesLeft - 1, listener));
                        });
    }

    private void addDueKeys(Page<TombstoneScan.Entry, Key> page, List<Key> keys) {
        for (TombstoneScan.Entry row : page.entries()) {
            if (keys.size() == MAX_BATCH_TOMBSTONES) {
                return;
            }
            position = row.key();
            long dueMillis = collector.dueMillis(row);
            if (!declined.shouldSkip(row) && collector.canPurge(partition, row)) {
                keys.add(row.key());
            } else if (dueMillis > shard.environment().wallMillis()) {
                forecast.addWaiting(dueMillis);
            } else {
                forecast.addBlocked(dueMillis);
            }
        }
        position = page.resumeAfter();
        isScanned = position == null;
    }

    private void lookUpAndPropose(List<Key> keys, Runnable onDone) {
        if (keys.isEmpty()) {
            onDone.run();
            return;
        }
        long pauseNanos =
                shard.budget()
                        .spend(
                                shard.budget()
                                        .transferCostBytes(keys.size(), keys.size() * ROW_BYTES));
        Consumer<@Nullable List<PurgeLookup.Entry>> onFound =
                entries -> {
                    hasMissedRows |= entries == null;
                    propose(entries == null ? List.of() : entries, onDone);
                };
        shard.environment()
                .schedule(pauseNanos, () -> collector.findPurgeable(partition, keys, onFound));
    }

    /**
     * Proposes the entries, in several batches if necessary. The entries of one batch have the same
     * replica count, and are either all tombstones or all contexts.
     */
    private void propose(List<PurgeLookup.Entry> entries, Runnable onDone) {
        if (entries.isEmpty()) {
            onDone.run();
            return;
        }
        int replicaCount = entries.getFirst().replicaCount();
        boolean prunesContexts = entries.getFirst().purge().isContextPruning();
        List<PurgeLookup.Entry> batch = new ArrayList<>();
        List<PurgeLookup.Entry> remaining = new ArrayList<>();
        for (PurgeLookup.Entry entry : entries) {
            boolean fits =
                    entry.replicaCount() == replicaCount
                            && entry.purge().isContextPruning() == prunesContexts
                            && !(prunesContexts && batch.size() == MAX_BATCH_CONTEXTS);
            (fits ? batch : remaining).add(entry);
        }
        Consumer<Set<Key>> onEnded =
                purged -> {
                    batch.stream()
                            .map(PurgeLookup.Entry::indexed)
                            .filter(row -> !purged.contains(row.key()))
                            .forEach(row -> forecast.addBlocked(collector.dueMillis(row)));
                    batch.stream()
                            .map(PurgeLookup.Entry::indexed)
                            .forEach(row -> declined.record(row, purged.contains(row.key())));
                    propose(remaining, onDone);
                };
        new PurgeOperation(
                        shard,
                        collector,
                        shard.placement().readReplicas(partition).followers(replicaCount),
                        new PurgeOperation.PurgeBatch(partition, batch),
                        onEnded)
                .start();
    }
}
