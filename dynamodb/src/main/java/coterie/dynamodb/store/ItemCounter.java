package coterie.dynamodb.store;

import static java.util.concurrent.CompletableFuture.completedFuture;

import coterie.cluster.api.RangeOutcome;
import coterie.dynamodb.table.Index;
import coterie.dynamodb.table.ItemTotals;
import coterie.dynamodb.table.StorageKeys;
import coterie.dynamodb.table.Table;
import coterie.dynamodb.value.Item;
import coterie.storage.scan.KeyRange;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Counts a table's items when a client requests its description, within the background budget.
 *
 * <p>The result and the time of the next count are stored in the table description, so all nodes
 * share them. A long count keeps postponing that time, which acts as a lease that stops other nodes
 * from counting. Clock errors can only cause early or late counts.
 */
public final class ItemCounter {
    private static final int MAX_RUNNING = 4;
    private static final int MAX_CONSECUTIVE_FAILURES = 10;
    private static final int PAGE_KEYS = 256;
    private static final int PAGE_BYTES = 256 << 10;

    /** The approximate budget cost of reading an item, in addition to its size. */
    private static final int ITEM_COST_BYTES = 512;

    /** How long a request waits for the count. It is enough for a small table. */
    private static final long MAX_REQUEST_WAIT_NANOS = 500 * Loop.MILLI;

    private static final long LEASE_MILLIS = 60_000;

    /**
     * A result stays valid for the count's duration times this factor, up to DynamoDB's refresh
     * interval of six hours.
     */
    private static final int VALIDITY_TO_COUNT_TIME_RATIO = 50;

    private static final long MAX_VALIDITY_MILLIS = 6 * 3_600_000;

    private final Loop loop;
    private final Catalog catalog;
    private final Set<Long> runningTableIds = new HashSet<>();

    /**
     * @param loop the node's first event loop, which owns the background budget
     */
    ItemCounter(Loop loop) {
        this.loop = loop;
        this.catalog = new Catalog(loop);
    }

    /**
     * Starts a count if one is due, and waits briefly for it. Returns whether a new count was saved
     * in the description. May be called on any event loop.
     */
    public CompletableFuture<Boolean> refresh(Scope scope, Table table) {
        long dueInMillis = table.nextItemCountAtMillis() - scope.loop.wallMillis();
        // Counting is skipped during a backfill, when tools poll the description and the backfill
        // needs the budget.
        if (table.isDeleting()
                || !table.indexes().stream().allMatch(Index::isActive)
                || scope.isPastHalfTimeout()
                || (dueInMillis > 0 && dueInMillis < 2 * MAX_VALIDITY_MILLIS)) {
            return completedFuture(false);
        }
        CompletableFuture<Boolean> result = new CompletableFuture<>();
        scope.loop.schedule(MAX_REQUEST_WAIT_NANOS, () -> result.complete(false));
        loop.post(() ->
                Futures.detach(count(table).thenAcceptAsync(result::complete, scope.loop::post)));
        return result;
    }

    private CompletableFuture<Boolean> count(Table table) {
        if (runningTableIds.size() == MAX_RUNNING || !runningTableIds.add(table.id())) {
            return completedFuture(false);
        }
        CountTask count = new CountTask(table);
        count.advance(0);
        return count.wasSaved.whenComplete((_, _) -> runningTableIds.remove(table.id()));
    }

    private final class CountTask {
        private final CompletableFuture<Boolean> wasSaved = new CompletableFuture<>();
        private final Table table;
        private final ItemTotals totals;
        private final long startNanos = loop.nanos();
        private long renewalNanos = startNanos + MAX_REQUEST_WAIT_NANOS;
        private long leaseExpiryMillis;
        private @Nullable KeyRange remainingRange;

        CountTask(Table table) {
            this.table = table;
            this.totals = new ItemTotals(table);
            this.leaseExpiryMillis = table.nextItemCountAtMillis();
            this.remainingRange =
                    RangePages.partitionRange(StorageKeys.bucket(table.id()), 0, null);
        }

        /** Steps are not chained, so that a large table does not accumulate futures. */
        void advance(int failures) {
            if (failures == MAX_CONSECUTIVE_FAILURES) {
                wasSaved.complete(false);
            }
            if (!wasSaved.isDone()) {
                Futures.detach(
                        step(new Scope(loop))
                                .whenComplete((_, failure) -> {
                                    if (failure == null) {
                                        advance(0);
                                    } else {
                                        loop.schedule(Loop.SECOND, () -> advance(failures + 1));
                                    }
                                }));
            }
        }

        private CompletableFuture<Void> step(Scope scope) {
            long now = loop.wallMillis();
            if (remainingRange == null) {
                long validityMillis =
                        Math.min(
                                MAX_VALIDITY_MILLIS,
                                VALIDITY_TO_COUNT_TIME_RATIO
                                        * (loop.nanos() - startNanos)
                                        / Loop.MILLI);
                return catalog.updateStatistics(
                                scope,
                                table,
                                this::holdsLease,
                                old ->
                                        totals.applyTo(old)
                                                .withNextItemCountAt(now + validityMillis))
                        .thenAccept(wasSaved::complete);
            }
            return loop.nanos() - renewalNanos >= 0
                    ? renewLease(scope, now + LEASE_MILLIS)
                    : read(
                            new RangePages(
                                    scope, remainingRange, loop.node.partitioner().partitions()),
                            loop.nanos());
        }

        private boolean holdsLease(Table current) {
            return current.nextItemCountAtMillis() == leaseExpiryMillis;
        }

        private CompletableFuture<Void> renewLease(Scope scope, long untilMillis) {
            return catalog.updateStatistics(
                            scope,
                            table,
                            this::holdsLease,
                            old -> old.withNextItemCountAt(untilMillis))
                    .thenAccept(isRenewed -> {
                        leaseExpiryMillis = untilMillis;
                        renewalNanos = loop.nanos() + LEASE_MILLIS / 3 * Loop.MILLI;
                        if (!isRenewed) {
                            wasSaved.complete(false);
                        }
                    });
        }

        /**
         * Reads pages for about a second, which stays well within the timeout of their {@link
         * Scope}.
         */
        private CompletableFuture<Void> read(RangePages pages, long sinceNanos) {
            return pages.next(PAGE_KEYS, PAGE_BYTES)
                    .thenCompose(entries -> {
                        Table current = table.asOf(loop.node.expiryMillis());
                        long cost = 0;
                        for (RangeOutcome.Entry entry : entries) {
                            Item item = StoredItem.of(current, entry.strongValue()).item();
                            if (!item.isEmpty()) {
                                totals.add(item);
                            }
                            cost += ITEM_COST_BYTES + entry.sizeBytes();
                        }
                        remainingRange = pages.remainingRange();
                        long pageCost = cost;
                        return loop.throttle(budget -> budget.spend(pageCost));
                    })
                    .thenCompose(_ ->
                            remainingRange != null && loop.nanos() - sinceNanos < Loop.SECOND
                                    ? read(pages, sinceNanos)
                                    : Futures.done());
        }
    }
}
